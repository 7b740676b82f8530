/**
 * A group of Raft under a bad network: messages are lost, doubled and overtaken, members die with what they had not saved,
 * voters change. Every run is told by its seed. After each step: one leader a term at most, and what was committed anywhere
 * stays as it was. At the end everything heals, and the group must go on.
 */
import { expect, test } from 'vitest'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { type Entry, type HardState, type Members, type Message, NO_DATA } from '../../replication/raft/message.ts'
import { Raft, type RaftOptions, type Ready } from '../../replication/raft/raft.ts'
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'
import { Disk } from './disk.ts'

const SEEDS = Number(process.env.RAFT_SEEDS ?? 200)
const FIRST_SEED = Number(process.env.RAFT_SEED ?? 1)
const STEPS = 2000
const NODES = [1, 2, 3, 4, 5].map(nodeId)

/** Mulberry32. */
function generator(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}

type Options = Pick<RaftOptions, 'random' | 'preVote' | 'checkQuorum' | 'sendsTogether'>

class Member {
  readonly id: NodeId
  readonly disk: Disk
  #state: HardState = { term: 0, votedFor: undefined, commit: 0 }
  raft!: Raft
  /** Handed out and not on disk yet, oldest first. */
  saving: Ready[] = []
  applying: (readonly Entry[])[] = []
  readonly #options: Options

  constructor(id: NodeId, members: Members, options: Options) {
    this.id = id
    // The founders begin behind entry 1; who joins later begins with nothing, and gets a copy.
    const index = members.voters.size > 0 ? 1 : 0
    this.disk = new Disk({ index, term: index, members, data: NO_DATA })
    this.#options = options
    this.start()
  }

  /** With what is on disk. */
  start(): void {
    this.saving = []
    this.applying = []
    const { index, members } = this.disk.snapshot()
    this.raft = new Raft({
      id: this.id,
      store: this.disk,
      state: this.#state,
      members,
      applied: index,
      electionTicks: 10,
      heartbeatTicks: 2,
      window: { messages: 4, bytes: 400 },
      messageBytes: 100,
      applyingBytes: 200,
      uncommittedBytes: 1000,
      appliesUnsaved: false,
      stepsDownWhenRemoved: true,
      ...this.#options,
    })
  }

  save(send: (message: Message) => void): void {
    const ready = this.saving.shift()
    if (ready === undefined) return
    if (ready.state !== undefined) this.#state = ready.state
    this.disk.save(ready.entries, ready.snapshot)
    for (const message of ready.afterSave)
      if (message.to === this.id) this.raft.step(message)
      else send(message)
    if (ready.saveMark !== undefined) this.raft.saved(ready.saveMark)
  }

  apply(): void {
    const entries = this.applying.shift()
    if (entries === undefined) return
    for (const { index, term, change } of entries) {
      const members = change === undefined ? this.disk.snapshot().members : this.raft.changeMembers(change)
      this.disk.history.push({ index, term, members, data: NO_DATA })
    }
    this.raft.applied(entries)
  }
}

function run(seed: number): number {
  const random = generator(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const pick = <T>(from: readonly T[]): T => from[below(from.length)]!
  const voters: Members = { ...NO_MEMBERS, voters: new Set(NODES.slice(0, 3)) }
  const options = { random, preVote: random() < 0.7, checkQuorum: random() < 0.7, sendsTogether: random() < 0.5 }
  const members = new Map(NODES.map((id) => [id, new Member(id, voters.voters.has(id) ? voters : NO_MEMBERS, options)]))
  const leaders = new Map<number, NodeId>()
  const committed: Entry[] = []
  const reads = new Map<number, number>()
  let wire: Message[] = []
  let cut = new Set<NodeId>()
  let proposals = 0
  let acknowledged = 0
  const send = (message: Message): void => {
    wire.push(message)
  }

  function deliver(message: Message, isLost: boolean): void {
    if (!isLost) members.get(message.to)!.raft.step(message)
    // A copy is large: the transport says how its sending ended.
    if (message.kind === 'snapshot') members.get(message.from)!.raft.snapshotSent(message.to, !isLost)
  }

  function look(member: Member): void {
    if (!member.raft.isReady) return
    const ready = member.raft.ready()
    if (ready.leadership?.role === 'leader') {
      const { term } = member.raft
      expect(leaders.get(term) ?? member.id, `two leaders in term ${term}`).toBe(member.id)
      leaders.set(term, member.id)
    }
    for (const entry of ready.committed) {
      const known = committed[entry.index]
      if (known === undefined) committed[entry.index] = entry
      else if (known.term !== entry.term || known.data !== entry.data)
        expect.fail(`entry ${entry.index} was committed in term ${known.term}, then in ${entry.term}`)
      if (member.raft.role === 'leader') acknowledged = Math.max(acknowledged, entry.index)
    }
    for (const { id, index } of ready.reads) expect(index, `read ${id} is stale`).toBeGreaterThanOrEqual(reads.get(id)!)
    wire.push(...ready.messages)
    member.saving.push(ready)
    if (ready.committed.length > 0) member.applying.push(ready.committed)
  }

  function act(): void {
    const member = members.get(pick(NODES))!
    const chance = random()
    if (chance < 0.25) member.raft.tick()
    else if (chance < 0.28) member.raft.sendDeferred()
    else if (chance < 0.7 && wire.length > 0) {
      const [message] = wire.splice(random() < 0.8 ? 0 : below(wire.length), 1)
      const isLost = cut.has(message!.from) !== cut.has(message!.to) || random() < 0.05
      if (random() < 0.03) wire.push(message!)
      deliver(message!, isLost)
    } else if (chance < 0.82) member.save(send)
    else if (chance < 0.9) member.apply()
    else if (chance < 0.95) member.raft.propose(Buffer.from(`${proposals++}`))
    else if (chance < 0.97) {
      reads.set(proposals, acknowledged)
      member.raft.read(proposals++)
    } else if (chance < 0.98) {
      const kind = pick(['voter', 'voter', 'learner', 'remove'] as const)
      const steps = [
        { kind, node: pick(NODES) },
        ...(random() < 0.3 ? [{ kind: 'voter' as const, node: pick(NODES) }] : []),
      ]
      member.raft.proposeChange({ steps, transition: 'auto' })
    } else if (chance < 0.985) member.start()
    else if (chance < 0.99) cut = new Set(NODES.filter(() => random() < 0.4))
    else if (chance < 0.992) member.raft.transfer(pick(NODES))
    else if (member.saving.length === 0 && member.disk.snapshot().index > member.disk.start.index + 3)
      member.disk.compact(member.disk.snapshot().index - below(3))
    look(member)
    for (const each of members.values()) look(each)
  }

  for (let step = 0; step < STEPS; step++) act()

  // Everything heals: the group takes a proposal, and everybody in it gets it.
  cut = new Set()
  const wanted = Buffer.from('healed')
  for (let round = 0; round < 2000; round++) {
    for (const member of members.values()) {
      member.raft.tick()
      if (member.raft.role === 'leader' && round % 50 === 49) member.raft.propose(wanted)
    }
    for (let pass = 0; pass < 5; pass++) {
      const delivered = wire
      wire = []
      for (const message of delivered) deliver(message, false)
      for (const member of members.values()) {
        look(member)
        while (member.saving.length > 0) member.save(send)
        while (member.applying.length > 0) member.apply()
      }
    }
    const leaders = [...members.values()].filter(({ raft }) => raft.role === 'leader')
    const leader = leaders.sort((a, b) => b.raft.term - a.raft.term)[0]
    const isEverywhere = [...(leader?.raft.progress.keys() ?? [])].every(
      (id) => committed[members.get(id)!.disk.snapshot().index]?.data === wanted,
    )
    if (leader !== undefined && isEverywhere) return committed.length
  }
  const states = [...members.values()].map(({ id, raft }) => {
    const { voters, outgoing, learners } = raft.members
    const { committed: commit, lastIndex } = raft.log
    return `${id} ${raft.role} of ${raft.leader} at ${raft.term}, ${commit}/${lastIndex}, voters ${[...voters]}/${[...outgoing]}, learners ${[...learners]}`
  })
  expect.fail(`the group does not go on:\n${states.join('\n')}`)
}

test(`${SEEDS} runs keep what was committed`, () => {
  let entries = 0
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
    try {
      entries += run(seed)
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error })
    }
  }
  // Otherwise the storms were so bad that nothing was tried.
  expect(entries).toBeGreaterThan(SEEDS * 10)
})

test('a successor that has yet to apply a change of members is asked again', () => {
  const voters: Members = { ...NO_MEMBERS, voters: new Set(NODES.slice(0, 3)) }
  const options = { random: () => 0, preVote: true, checkQuorum: true, sendsTogether: false }
  const members = [...voters.voters].map((id) => new Member(id, voters, options))
  const [leader, successor] = members as [Member, Member]
  const send = (message: Message): void => members.find(({ id }) => id === message.to)?.raft.step(message)
  const settle = (slow?: Member): void => {
    for (let round = 0; round < 20; round++)
      for (const member of members) {
        const ready = member.raft.ready()
        member.saving.push(ready)
        if (ready.committed.length > 0) member.applying.push(ready.committed)
        for (const message of ready.messages) send(message)
        member.save(send)
        if (member !== slow) member.apply()
      }
  }
  leader.raft.campaign()
  settle()
  leader.raft.proposeChange({ steps: [{ kind: 'learner', node: NODES[3]! }], transition: 'auto' })
  settle(successor)
  leader.raft.transfer(successor.id)
  settle(successor)
  settle()
  expect(leader.raft.role).toBe('leader')
  leader.raft.tick()
  leader.raft.tick()
  settle()
  expect(successor.raft.role).toBe('leader')
})

test('votes that were given for entries which a crash has taken elect nobody', () => {
  const voters: Members = { ...NO_MEMBERS, voters: new Set(NODES.slice(0, 3)) }
  const options = { random: () => 0, preVote: true, checkQuorum: false, sendsTogether: false }
  const members = [...voters.voters].map((id) => new Member(id, voters, options))
  const [leader, voter, slow] = members as [Member, Member, Member]
  const send = (message: Message): void => members.find(({ id }) => id === message.to)!.raft.step(message)
  const settle = (saving: readonly Member[], answer = send): void => {
    for (let round = 0; round < 10; round++)
      for (const member of members) {
        const ready = member.raft.ready()
        member.saving.push(ready)
        for (const message of ready.messages) send(message)
        while (saving.includes(member) && member.saving.length > 0) member.save(answer)
      }
  }
  leader.raft.campaign()
  settle(members)
  leader.raft.propose(Buffer.from('agreed'))
  settle([leader, voter])
  const agreed = leader.raft.log.at(leader.raft.log.committed)
  // Trial votes arrive twice, and the others late.
  const late: Message[] = []
  slow.raft.campaign()
  settle([leader, voter], (message) => {
    if (message.kind === 'vote-answer' && message.isTrial) send(message)
    late.push(message)
  })
  slow.start()
  slow.raft.campaign()
  for (const message of late) {
    send(message)
    slow.saving.push(slow.raft.ready())
    slow.save(send)
  }
  expect(slow.raft.log.has(agreed)).toBe(false)
  expect(slow.raft.role).not.toBe('leader')
})

/** The first member is the least patient, and each of its saves takes `saveTicks`. Gives who leads in the end. */
function electedBesideSlowDisk(count: number, saveTicks: number, isUrged = false): NodeId | undefined {
  const voters: Members = { ...NO_MEMBERS, voters: new Set(NODES.slice(0, count)) }
  const options = { preVote: true, checkQuorum: true, sendsTogether: false }
  const members = [...voters.voters].map((id) => new Member(id, voters, { ...options, random: () => (id - 1) / 3 }))
  const slow = members[0]!
  const send = (message: Message): void => members.find(({ id }) => id === message.to)!.raft.step(message)
  for (let tick = 0, waited = 0; tick < 200; tick++) {
    if (isUrged) slow.raft.campaign()
    for (const member of members) member.raft.tick()
    for (let round = 0; round < 10; round++)
      for (const member of members) {
        const ready = member.raft.ready()
        member.saving.push(ready)
        for (const message of ready.messages) send(message)
        while (member.saving.length > 0 && !(member === slow && member.saving[0]!.mustSync)) member.save(send)
      }
    waited = slow.saving.length === 0 ? 0 : (waited + 1) % saveTicks
    if (waited === 0) slow.save(send)
  }
  return members.find(({ raft }) => raft.role === 'leader')?.id
}

test('an election ends though a save takes longer than the candidate would wait', () => {
  expect.soft(electedBesideSlowDisk(1, 12)).toBe(1)
  expect.soft(electedBesideSlowDisk(3, 12)).toBe(1)
  expect.soft(electedBesideSlowDisk(5, 3, true)).toBe(1)
  expect.soft(electedBesideSlowDisk(3, Number.POSITIVE_INFINITY)).toBe(2)
})
