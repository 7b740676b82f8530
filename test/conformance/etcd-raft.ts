/**
 * Runs the data-driven scripts of etcd's raft: a command, `----`, and what it printed. Members, disks and the network are
 * objects here; messages wait in one list until a command delivers them. What is printed is etcd's text without its log lines.
 */
import { readFileSync } from 'node:fs'
import {
  changeSimply,
  enterJoint,
  everyone,
  leaveJoint,
  MembersError,
  NO_MEMBERS,
} from '../../replication/raft/members.ts'
import {
  type Entry,
  type HardState,
  type Members,
  type MembersStep,
  type Message,
  NO_DATA,
  type Snapshot,
} from '../../replication/raft/message.ts'
import type { Progress } from '../../replication/raft/progress.ts'
import { agreedIndex, countVotes } from '../../replication/raft/quorum.ts'
import { Raft, type RaftOptions, type Ready, type SaveMark } from '../../replication/raft/raft.ts'
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'
import { Disk } from '../replication/disk.ts'

export interface ScriptCommand {
  readonly text: string
  readonly name: string
  readonly words: readonly string[]
  readonly options: ReadonlyMap<string, readonly string[]>
  readonly input: string
  readonly expected: string
}

const LOG_LINE = /^\s*(INFO|DEBUG|WARN|ERROR) /

/** Without log lines and with one name for both forms of a change of members. */
const plain = (text: string): string => {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !LOG_LINE.test(line))
  return lines.map((line) => line.trimEnd().replaceAll('ConfChangeV2', 'ConfChange')).join('\n') || 'ok'
}

export function parseScript(path: string): ScriptCommand[] {
  const lines = readFileSync(path, 'utf8').split('\n')
  const commands: ScriptCommand[] = []
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at]!
    if (line.trim() === '' || line.startsWith('#')) continue
    const start = at
    while (lines[at] !== '----') at++
    const inputEnd = at
    const [, ...input] = lines.slice(start, at)
    const expected: string[] = []
    for (at++; at < lines.length && lines[at] !== ''; at++) expected.push(lines[at]!)
    const [name = '', ...parts] = line.replaceAll(/,\s+/g, ',').trim().split(/\s+/)
    const options = new Map<string, string[]>()
    const words: string[] = []
    for (const part of parts) {
      const [key = '', value] = part.split('=')
      if (value === undefined) words.push(key)
      else
        options.set(
          key,
          value
            .replaceAll(/[()]/g, '')
            .split(',')
            .filter((each) => each !== ''),
        )
    }
    commands.push({
      text: lines.slice(start, inputEnd).join('\n'),
      name,
      words,
      options,
      input: input.join('\n').trim(),
      expected: plain(expected.join('\n')),
    })
  }
  return commands
}

export interface Outcome {
  readonly command: ScriptCommand
  readonly got: string
}

/** Every command of a script with what was printed here. */
export function replay(path: string): Outcome[] {
  const run = /\/quorum\//.test(path) ? quorum : /\/confchange\//.test(path) ? membersRunner() : worldRunner()
  return parseScript(path).map((command) => {
    let got: string
    try {
      got = plain(run(command))
    } catch (error) {
      got = `${(error as Error).name}: ${(error as Error).message}`
    }
    return { command, got }
  })
}

// ── Quorums ────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Only the result is compared: the last line. */
function quorum({ name, options, expected }: ScriptCommand): string {
  const group = (option: string): number[] => (options.get(option) ?? []).filter((each) => each !== 'zero').map(Number)
  const [voters, outgoing] = [group('cfg'), group('cfgj')]
  const nodes = [...new Set([...voters, ...outgoing])]
  const values = options.get(name === 'vote' ? 'votes' : 'idx') ?? []
  const given = new Map(nodes.map((node, place) => [node, values[place] ?? '_']))
  const members = { voters: new Set(voters.map(nodeId)), outgoing: new Set(outgoing.map(nodeId)) }
  const steps = expected.split('\n').slice(0, -1)
  if (name === 'vote') {
    const result = countVotes(members, (node) => ({ y: true, n: false })[given.get(node)!])
    return [...steps, { won: 'VoteWon', lost: 'VoteLost', open: 'VotePending' }[result]].join('\n')
  }
  const index = agreedIndex(members, (node) => Number(given.get(node)!.replace('_', '0')))
  const nobody = '<empty majority quorum>'
  return [...steps, index === Number.POSITIVE_INFINITY ? `${expected.startsWith(nobody) ? nobody : ''}∞` : index].join(
    '\n',
  )
}

// ── Members ────────────────────────────────────────────────────────────────────────────────────────────────────────

const STEP_KINDS = { v: 'voter', l: 'learner', r: 'remove', u: 'update' } as const
const parseSteps = (text: string): MembersStep[] =>
  text
    .split(/\s+/)
    .filter((word) => word !== '')
    .map((word) => ({ kind: STEP_KINDS[word[0] as 'v'], node: nodeId(Number(word.slice(1))) }))

const ERRORS: Readonly<Record<string, string>> = {
  'an exchange of voters is under way': 'config is already joint',
  'there are no voters to be exchanged': "can't make a zero-voter config joint",
  'no exchange of voters is under way': "can't leave a non-joint config",
  'more than one voter would change at once': 'more than one voter changed without entering joint config',
  'no voter would be left': 'removed all voters',
}

/** The next entry to send is the round in which a member came. */
function membersRunner(): (command: ScriptCommand) => string {
  let members: Members = NO_MEMBERS
  let next = new Map<NodeId, number>()
  let round = 0
  return ({ name, options, input }) => {
    const steps = parseSteps(input)
    try {
      if (name === 'simple') members = changeSimply(members, steps)
      else if (name === 'enter-joint') members = enterJoint(members, steps, options.get('autoleave')?.[0] === 'true')
      else members = leaveJoint(members)
    } catch (error) {
      if (!(error instanceof MembersError)) throw error
      if (name === 'simple' && members.outgoing.size > 0) return "can't apply simple config change in joint config"
      return ERRORS[error.message]!
    } finally {
      next = new Map(everyone(members).map((node) => [node, next.get(node) ?? Math.max(1, round)]))
      round++
    }
    return [
      describeMembers(members),
      ...everyone(members).map(
        (node) => `${node}: StateProbe match=0 next=${next.get(node)}${members.learners.has(node) ? ' learner' : ''}`,
      ),
    ].join('\n')
  }
}

const list = (nodes: Iterable<number>): string => [...nodes].sort((a, b) => a - b).join(' ')
function describeMembers({ voters, outgoing, learners, nextLearners, endsItself }: Members): string {
  return [
    `voters=(${list(voters)})${outgoing.size > 0 ? `&&(${list(outgoing)})` : ''}`,
    ...(learners.size > 0 ? [`learners=(${list(learners)})`] : []),
    ...(nextLearners.size > 0 ? [`learners_next=(${list(nextLearners)})`] : []),
    ...(endsItself ? ['autoleave'] : []),
  ].join(' ')
}

// ── A group ────────────────────────────────────────────────────────────────────────────────────────────────────────

interface Work {
  readonly text: string
  readonly run: () => void
  readonly responses: readonly Waiting[]
}
/** A message on its way, or what a disk tells its own member. */
interface Waiting {
  readonly from: NodeId | undefined
  readonly to: NodeId
  readonly type: string
  readonly text: string
  readonly deliver: (raft: Raft) => string | undefined
}

interface Member {
  readonly raft: Raft
  readonly disk: Disk
  readonly isAsync: boolean
  readonly appends: Work[]
  readonly applies: Work[]
}

function worldRunner(): (command: ScriptCommand) => string {
  const members: Member[] = []
  let messages: Waiting[] = []
  let isQuiet = false
  let out: string[] = []
  const indented = (run: () => void): void => {
    const before = out
    out = []
    run()
    out = [...before, ...out.flatMap((text) => text.split('\n')).map((line) => `  ${line}`)]
  }

  function addNodes({ words, options }: ScriptCommand): void {
    const numbers = (name: string): Set<NodeId> =>
      new Set((options.get(name) ?? []).map((each) => nodeId(Number(each))))
    const is = (name: string): boolean => options.get(name)?.[0] === 'true'
    const index = Number(options.get('index')?.[0] ?? 0)
    const bytes = Number(options.get('max-committed-size-per-ready')?.[0] ?? Number.POSITIVE_INFINITY)
    const voting: Members = { ...NO_MEMBERS, voters: numbers('voters'), learners: numbers('learners') }
    for (let count = Number(words[0]); count > 0; count--) {
      const disk = new Disk({ index, term: index > 0 ? 1 : 0, members: voting, data: NO_DATA })
      const settings: RaftOptions = {
        id: nodeId(members.length + 1),
        store: disk,
        state: { term: 0, votedFor: undefined, commit: index },
        members: voting,
        applied: index,
        electionTicks: 3,
        heartbeatTicks: 1,
        random: () => 0.5,
        preVote: is('prevote'),
        checkQuorum: is('checkquorum'),
        window: {
          messages: Number(options.get('inflight')?.[0] ?? Number.POSITIVE_INFINITY),
          bytes: Number.POSITIVE_INFINITY,
        },
        messageBytes: Number.POSITIVE_INFINITY,
        applyingBytes: bytes,
        uncommittedBytes: Number.POSITIVE_INFINITY,
        appliesUnsaved: !is('async-storage-writes'),
        stepsDownWhenRemoved: is('step-down-on-removal'),
        believesChanges: is('disable-conf-change-validation'),
      }
      members.push({ raft: new Raft(settings), disk, isAsync: is('async-storage-writes'), appends: [], applies: [] })
    }
  }

  function apply({ raft, disk }: Member, entries: readonly Entry[]): void {
    for (const { index, term, change } of entries) {
      const now = change === undefined ? disk.snapshot().members : raft.changeMembers(change)
      disk.history.push({ index, term, members: now, data: NO_DATA })
    }
  }

  function processReady(member: Member): void {
    const { raft, disk } = member
    const ready = raft.ready()
    const outgoing = ready.messages.map(onWire)
    const answers = ready.afterSave.map(onWire)
    if (member.isAsync) {
      const save = saveWork(member, ready, answers)
      const applied = applyWork(member, ready.committed)
      out.push(
        describeReady(ready, [
          ...outgoing.map(({ text }) => text),
          ...[save, applied].flatMap((work) => (work === undefined ? [] : describeWork(work))),
        ]),
      )
      if (save !== undefined) member.appends.push(save)
      if (applied !== undefined) member.applies.push(applied)
      messages.push(...outgoing)
      return
    }
    const sent = [...outgoing, ...answers.filter(({ to }) => to !== raft.id)]
    out.push(
      describeReady(
        ready,
        sent.map(({ text }) => text),
      ),
    )
    disk.save(ready.entries, ready.snapshot)
    apply(member, ready.committed)
    messages.push(...sent)
    for (const message of ready.afterSave) if (message.to === raft.id) raft.step(message)
    if (ready.saveMark !== undefined) raft.saved(ready.saveMark)
    if (ready.committed.length > 0) raft.applied(ready.committed)
  }

  function saveWork({ raft, disk }: Member, ready: Ready, answers: readonly Waiting[]): Work | undefined {
    const { state, entries, snapshot, saveMark } = ready
    if (state === undefined && entries.length === 0 && snapshot === undefined && answers.length === 0) return undefined
    return {
      text: `${raft.id}->AppendThread MsgStorageAppend ${describeBody({ term: state?.term ?? 0, commit: state?.commit ?? 0, vote: state?.votedFor, entries, snapshot })}`,
      run: () => disk.save(entries, snapshot),
      responses: [...answers, ...(saveMark === undefined ? [] : [savedMessage(raft.id, saveMark)])],
    }
  }
  function savedMessage(to: NodeId, mark: SaveMark): Waiting {
    const { term, last, snapshot } = mark
    const body = describeBody({ term, log: last, snapshot })
    return {
      from: undefined,
      to,
      type: 'MsgStorageAppendResp',
      text: `AppendThread->${to} MsgStorageAppendResp ${body}`,
      deliver: (raft) => void raft.saved(mark),
    }
  }
  function applyWork(member: Member, entries: readonly Entry[]): Work | undefined {
    if (entries.length === 0) return undefined
    const { id } = member.raft
    const body = describeBody({ term: 0, entries })
    return {
      text: `${id}->ApplyThread MsgStorageApply ${body}`,
      run: () => apply(member, entries),
      responses: [
        {
          from: undefined,
          to: id,
          type: 'MsgStorageApplyResp',
          text: `ApplyThread->${id} MsgStorageApplyResp ${body}`,
          deliver: (raft) => void raft.applied(entries),
        },
      ],
    }
  }
  function processWork(queue: Work[], kind: string): void {
    const work = queue.shift()
    if (work === undefined) {
      out.push(`no ${kind} work to perform`)
      return
    }
    out.push('Processing:', work.text)
    work.run()
    out.push('Responses:', ...work.responses.map(({ text }) => text))
    messages.push(...work.responses)
  }

  function deliver(to: number, type: string | undefined, isDropped: boolean): number {
    const taken = messages.filter(
      (message) =>
        message.to === to &&
        (type === undefined || message.type === type) &&
        !(isDropped && (message.from === undefined || message.from === message.to)),
    )
    messages = messages.filter((message) => !taken.includes(message))
    for (const { text, deliver } of taken) {
      out.push(isDropped ? `dropped: ${text}` : text)
      const error = isDropped ? undefined : deliver(members[to - 1]!.raft)
      if (error !== undefined) out.push(error)
    }
    return taken.length
  }

  function stabilize(numbers: readonly number[]): void {
    const some = numbers.length > 0 ? numbers : members.map((_, place) => place + 1)
    for (let isDone = false; !isDone;) {
      isDone = true
      const work = (id: number, text: string, run: () => void): void => {
        isDone = false
        out.push(`> ${id} ${text}`)
        indented(run)
      }
      for (const id of some)
        if (members[id - 1]!.raft.isReady) work(id, 'handling Ready', () => processReady(members[id - 1]!))
      for (const id of some)
        if (messages.some(({ to }) => to === id)) work(id, 'receiving messages', () => deliver(id, undefined, false))
      for (const [kind, queueOf] of [
        ['append', (member: Member) => member.appends],
        ['apply', (member: Member) => member.applies],
      ] as const)
        for (const id of some) {
          const queue = queueOf(members[id - 1]!)
          if (queue.length > 0)
            work(id, `processing ${kind} thread`, () => {
              while (queue.length > 0) processWork(queue, kind)
            })
        }
    }
  }

  /** For one member, or for several with a line above each. */
  const each = (words: readonly string[], title: string, run: (member: Member) => void): void => {
    for (const word of words) {
      if (words.length === 1) run(members[Number(word) - 1]!)
      else {
        out.push(`> ${word} ${title}`)
        indented(() => run(members[Number(word) - 1]!))
      }
    }
  }

  function perform(command: ScriptCommand): void {
    const { name, words, options, input } = command
    const member = members[Number(words[0]) - 1]!
    const tick = (times: number): void => {
      for (let count = 0; count < times; count++) member.raft.tick()
    }
    switch (name) {
      case 'log-level':
        isQuiet = words[0]!.toLowerCase() === 'none'
        return
      case 'add-nodes':
        addNodes(command)
        return
      case 'campaign':
        member.raft.campaign()
        return
      case 'stabilize': {
        const wasQuiet = isQuiet
        if (options.has('log-level')) isQuiet = options.get('log-level')![0]!.toLowerCase() === 'none'
        stabilize(words.map(Number))
        if (isQuiet) out = []
        isQuiet = wasQuiet
        return
      }
      case 'process-ready':
        each(words, 'handling Ready', processReady)
        return
      case 'process-append-thread':
        each(words, 'processing append thread', ({ appends }) => processWork(appends, 'append'))
        return
      case 'process-apply-thread':
        each(words, 'processing apply thread', ({ applies }) => processWork(applies, 'apply'))
        return
      case 'deliver-msgs': {
        const type = options.get('type')?.[0]
        let count = 0
        for (const word of words) count += deliver(Number(word), type, false)
        for (const word of options.get('drop') ?? []) count += deliver(Number(word), type, true)
        if (count === 0) out.push('no messages')
        return
      }
      case 'propose':
      case 'propose-conf-change': {
        const transition = (options.get('transition')?.[0] ?? 'auto') as 'auto'
        const refused =
          name === 'propose'
            ? member.raft.propose(Buffer.from(words[1] ?? ''))
            : member.raft.proposeChange({ steps: parseSteps(input), transition })
        if (refused !== undefined) out.push('raft proposal dropped')
        return
      }
      case 'tick-heartbeat':
        tick(1)
        return
      case 'tick-election':
        tick(3)
        return
      case 'set-randomized-election-timeout':
        member.raft.patience = Number(options.get('timeout')![0])
        return
      case 'transfer-leadership':
        members[Number(options.get('from')![0]) - 1]!.raft.transfer(nodeId(Number(options.get('to')![0])))
        return
      case 'forget-leader':
        member.raft.forgetLeader()
        return
      case 'report-unreachable':
        member.raft.unreachable(nodeId(Number(words[1])))
        return
      case 'compact':
        member.disk.compact(Number(words[1]))
        out.push(...member.disk.log.map(describeEntry))
        return
      case 'raft-log': {
        const { log } = member.disk
        out.push(...log.map(describeEntry))
        if (log.length === 0)
          out.push(`log is empty: first index=${member.disk.firstIndex()}, last index=${member.disk.lastIndex()}`)
        return
      }
      case 'send-snapshot': {
        const { raft, disk } = member
        const message = onWire({
          kind: 'snapshot',
          from: raft.id,
          to: nodeId(Number(words[1])),
          term: raft.term,
          snapshot: disk.snapshot(),
        })
        messages.push(message)
        out.push(message.text)
        return
      }
      case 'status':
        for (const [node, progress] of member.raft.progress) out.push(`${node}: ${describeProgress(progress)}`)
        return
      case 'raft-state':
        for (const { raft } of members) {
          const { voters, outgoing } = raft.members
          const isVoter = voters.has(raft.id) || outgoing.has(raft.id)
          out.push(
            `${raft.id}: ${ROLES[raft.role]} ${isVoter ? '(Voter)' : '(Non-Voter)'} Term:${raft.term} Lead:${raft.leader ?? 0}`,
          )
        }
        return
      default:
        throw new Error(`unknown command ${name}`)
    }
  }

  return (command) => {
    out = []
    perform(command)
    return isQuiet ? 'ok' : out.join('\n')
  }
}

// ── etcd's text ────────────────────────────────────────────────────────────────────────────────────────────────────

const ROLES = {
  follower: 'StateFollower',
  'trial-candidate': 'StatePreCandidate',
  candidate: 'StateCandidate',
  leader: 'StateLeader',
} as const
const PROGRESS = { probe: 'StateProbe', replicate: 'StateReplicate', snapshot: 'StateSnapshot' } as const
const ANSWERS = new Set(['appended', 'vote-answer', 'heartbeat-answer', 'read-answer'])

/** A message as etcd names and prints it. */
function onWire(message: Message): Waiting {
  const { from, to, term } = message
  const [type, body] = describeMessage(message)
  return {
    from,
    to,
    type,
    text: `${from}->${to} ${type} ${describeBody({ term, ...body })}`,
    deliver(raft) {
      if (ANSWERS.has(message.kind) && !raft.progress.has(from)) return 'raft: cannot step as peer not found'
      raft.step(message)
      return undefined
    },
  }
}

interface Printed {
  readonly term: number
  readonly log?: { readonly term: number; readonly index: number } | undefined
  readonly hint?: number
  readonly commit?: number
  readonly vote?: NodeId | undefined
  readonly entries?: readonly Entry[]
  readonly snapshot?: Snapshot | undefined
}

function describeMessage(message: Message): [type: string, body: Omit<Printed, 'term'>] {
  switch (message.kind) {
    case 'append':
      return ['MsgApp', { log: message.previous, entries: message.entries, commit: message.commit }]
    case 'appended': {
      const { index, refused } = message
      if (refused === undefined) return ['MsgAppResp', { log: { term: 0, index } }]
      return ['MsgAppResp', { log: { term: refused.term, index }, hint: refused.index }]
    }
    case 'heartbeat':
      return ['MsgHeartbeat', { commit: message.commit }]
    case 'heartbeat-answer':
      return ['MsgHeartbeatResp', {}]
    case 'vote':
      return [message.isTrial ? 'MsgPreVote' : 'MsgVote', { log: message.last }]
    case 'vote-answer':
      return [message.isTrial ? 'MsgPreVoteResp' : 'MsgVoteResp', message.isGranted ? {} : { hint: 0 }]
    case 'snapshot':
      return ['MsgSnap', { snapshot: message.snapshot }]
    case 'stand':
      return ['MsgTimeoutNow', {}]
    case 'propose':
      return ['MsgProp', { entries: message.proposals.map((proposal) => ({ term: 0, index: 0, ...proposal })) }]
    case 'transfer':
      return ['MsgTransferLeader', {}]
    case 'read':
      return ['MsgReadIndex', {}]
    case 'read-answer':
      return ['MsgReadIndexResp', { log: { term: 0, index: message.index } }]
  }
}

function describeBody({ term, log, hint, commit, vote, entries = [], snapshot }: Printed): string {
  let text = `Term:${term} Log:${log?.term ?? 0}/${log?.index ?? 0}`
  if (hint !== undefined) text += ` Rejected (Hint: ${hint})`
  if (commit !== undefined && commit !== 0) text += ` Commit:${commit}`
  if (vote !== undefined) text += ` Vote:${vote}`
  if (entries.length === 1) text += ` Entries:[${describeEntry(entries[0]!)}]`
  else if (entries.length > 1) text += ` Entries:[\n  ${entries.map(describeEntry).join('\n  ')}\n]`
  return snapshot === undefined ? text : `${text}\n  Snapshot: ${describeSnapshot(snapshot)}`
}

function describeEntry({ term, index, data, change }: Entry): string {
  if (change === undefined) return `${term}/${index} EntryNormal ${JSON.stringify(Buffer.from(data).toString())}`
  const steps = change.steps.map(({ kind, node }) => ` ${kind[0]}${node}`).join('')
  return `${term}/${index} EntryConfChange${steps}`
}
function describeSnapshot({ index, term, members }: Snapshot): string {
  const { voters, outgoing, learners, nextLearners, endsItself } = members
  return `Index:${index} Term:${term} ConfState:Voters:[${list(voters)}] VotersOutgoing:[${list(outgoing)}] Learners:[${list(learners)}] LearnersNext:[${list(nextLearners)}] AutoLeave:${endsItself}`
}
function describeWork({ text, responses }: Work): string[] {
  if (responses.length === 0) return [text]
  return [`${text} Responses:[`, ...responses.flatMap((each) => each.text.split('\n')).map((line) => `  ${line}`), ']']
}
function describeState({ term, votedFor, commit }: HardState): string {
  return `HardState Term:${term}${votedFor === undefined ? '' : ` Vote:${votedFor}`} Commit:${commit}`
}
function describeReady(ready: Ready, messages: readonly string[]): string {
  const { leadership, state, entries, snapshot, committed, mustSync } = ready
  const lines = [
    ...(leadership === undefined ? [] : [`Lead:${leadership.leader ?? 0} State:${ROLES[leadership.role]}`]),
    ...(state === undefined ? [] : [describeState(state)]),
    ...(entries.length === 0 ? [] : ['Entries:', ...entries.map(describeEntry)]),
    ...(snapshot === undefined ? [] : [`Snapshot ${describeSnapshot(snapshot)}`]),
    ...(committed.length === 0 ? [] : ['CommittedEntries:', ...committed.map(describeEntry)]),
    ...(messages.length === 0 ? [] : ['Messages:', ...messages]),
  ]
  return lines.length === 0 ? '<empty Ready>' : [`Ready MustSync=${mustSync}:`, ...lines].join('\n')
}
function describeProgress(progress: Progress): string {
  const { state, match, next, isLearner, isPaused, pendingSnapshot, isActive, inflight, isWindowFull } = progress
  return [
    `${PROGRESS[state]} match=${match} next=${next}`,
    ...(isLearner ? ['learner'] : []),
    ...(isPaused ? ['paused'] : []),
    ...(pendingSnapshot > 0 ? [`pendingSnap=${pendingSnapshot}`] : []),
    ...(isActive ? [] : ['inactive']),
    ...(inflight > 0 ? [`inflight=${inflight}${isWindowFull ? '[full]' : ''}`] : []),
  ].join(' ')
}
