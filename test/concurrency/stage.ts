/**
 * Plays programs on a server, one statement at a time. After each it waits until every session has answered or waits for a
 * lock, as the server itself tells (pg_blocking_pids), so that the next statement meets the same situation every time:
 *
 *     send the first statement whose session is free → has everyone answered, or is blocked? → write down what finished
 *
 * One statement may let several go on at once, and then the processor decides who is first. PostgreSQL's processes can be held
 * back, so that they go on in the order in which they came, or in the opposite one: what it may answer, it then does answer.
 *
 * A session's deadlock_timeout is a millisecond, and a wait in a circle does not count. So it is always the statement that
 * closes a circle that ends with 40P01, never one that waited before.
 */
import { readFileSync } from 'node:fs'
import { invariant } from '../../storage/keys/invariant.ts'
import type { TestServer } from '../support/server.ts'
import { TextClient } from '../support/text-client.ts'
import type { Program } from './program.ts'

/** Every program has a fresh schema of this name. */
const SCHEMA = 'play'

/** How long a session waits before it looks for a deadlock: it does so once. */
const PATIENCE = '1ms'
/** A busy server's timers are late, but keep their order: when this answers, those who wait have looked. */
const OUTLAST_PATIENCE = 'select pg_sleep(0.002)'
/** Of one who is to end a circle that others close, and of these; both less than it takes for a session to count as hanging. */
const VICTIM_PATIENCE = '250ms'
const OTHERS_PATIENCE = '1500ms'

const SETTINGS = [`search_path=${SCHEMA}`, `deadlock_timeout=${PATIENCE}`, 'client_min_messages=warning']

/**
 * Rows are met, and locked, in the order of the keys, as they are stored here. PostgreSQL's heap would give them in the order
 * in which they were last written.
 */
const IN_ORDER_OF_KEYS = ['seqscan', 'bitmapscan', 'hashjoin', 'mergejoin', 'hashagg'].map((way) => `enable_${way}=off`)

const optionsFor = ({ kind }: TestServer): string =>
  [...SETTINGS, ...(kind === 'postgres' ? IN_ORDER_OF_KEYS : [])].map((setting) => `-c ${setting}`).join(' ')

const CHANGES_SCHEMA = /^(create|alter|drop)\b/

/** A statement that neither answers nor waits for a lock hangs: its server has answered so many questions meanwhile. */
const LOOKS_MAX = 1000

export type Waking = 'oldest first' | 'newest first' | readonly number[]

/** What PostgreSQL leaves to time. */
export interface Chances {
  /** In which order those who waited go on, if need be by session: undefined leaves it to the processor. */
  readonly waking?: Waking | undefined
  /** Which session ends when it waits in a circle: undefined for the one that closes it. */
  readonly victim?: number | undefined
}

interface Party {
  readonly client: TextClient
  /** The answer of the statement that was sent last, once it is there. */
  answer: string | undefined
  /** Sent, and its answer not yet written down. */
  isBusy: boolean
  /** Whom it waits for, when that was last written down. */
  waitsFor: string
  /** The number of the step that it was sent. */
  since: number
  /** Its process is stopped. */
  isHeld: boolean
  /** Its deadlock_timeout. */
  patience: string
}

const isAsleep = (pid: number): boolean => readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') S ')

const isRunning = (party: Party): boolean => party.isBusy && !party.isHeld && party.answer === undefined

/** Nobody goes on after a statement that leaves its transaction open. */
const keepsLocks = ({ client }: Party, sql: string): boolean => client.status === 'T' && !sql.startsWith('rollback to')

export class Stage {
  readonly #server: TestServer
  readonly #database: string
  readonly #observer: TextClient
  readonly #parties = new Map<number, Party>()
  /** In the last program, several sessions waited at once. */
  isRace = false
  /** What the schema was made with, unless it may have been changed since. */
  #schema: string | undefined
  /** Wakes up who waits for an answer. */
  #answered: () => void = () => {}

  private constructor(server: TestServer, database: string, observer: TextClient) {
    this.#server = server
    this.#database = database
    this.#observer = observer
  }

  static async open(server: TestServer, database = 'alopex'): Promise<Stage> {
    return new Stage(server, database, await TextClient.connect(server, database, optionsFor(server)))
  }

  /** The server has ended, or cut everybody off: this stage is of no more use. */
  get isGone(): boolean {
    return this.#observer.isClosed || [...this.#parties.values()].some(({ client }) => client.isClosed)
  }

  close(): void {
    this.#observer.close()
    for (const { client } of this.#parties.values()) client.close()
  }

  /** The program's text with this server's answers. Only PostgreSQL takes chances. */
  async play(program: Program, chances: Chances = {}): Promise<string> {
    const lines = [`## ${program.name}`, ...program.setUp.map((sql) => `0> ${sql}`)]
    const made = await this.#setUp(program)
    if (/^(ERROR|FATAL|the )/m.test(made)) return [...lines, made].join('\n')
    const isComplete = await this.#playSteps(program, chances, lines)
    if (this.isGone) lines.push('… the server is gone')
    else if (!isComplete) await this.#dismissAll()
    else {
      for (const sql of program.lastLook) lines.push(`0> ${sql}`, await this.#observer.ask(sql))
      for (const { client } of this.#parties.values()) if (client.status !== 'I') await client.ask('rollback')
    }
    return lines.join('\n')
  }

  /** In a new schema; or in the last program's, emptied, when it was the same and is as it was. */
  #setUp({ setUp, steps }: Program): Promise<string> {
    const isRow = (sql: string) => sql.startsWith('insert')
    const schema = setUp.filter((sql) => !isRow(sql)).join('; ')
    const tables = [...schema.matchAll(/\bcreate table (\w+)/g)].map((match) => match[1])
    const isKept = schema === this.#schema && tables.length > 0
    const begin = isKept
      ? [`truncate ${tables.join()} cascade`, ...setUp.filter(isRow)]
      : [`drop schema if exists ${SCHEMA} cascade`, `create schema ${SCHEMA}`, ...setUp]
    this.#schema = steps.some(({ sql }) => CHANGES_SCHEMA.test(sql)) ? undefined : schema
    return this.#observer.ask(begin.join('; '))
  }

  /** False when somebody is left without an answer. */
  async #playSteps(program: Program, { waking, victim }: Chances, lines: string[]): Promise<boolean> {
    const waiting = [...program.steps]
    this.isRace = false
    while (waiting.length > 0) {
      const next = waiting.findIndex(({ session }) => this.#parties.get(session)?.isBusy !== true)
      if (next < 0) break
      const [{ session, sql }] = waiting.splice(next, 1) as [Program['steps'][number]]
      lines.push(`${session}> ${sql}`)
      const party = await this.#party(session)
      if (party === undefined) return false
      const patience = victim === undefined ? PATIENCE : victim === session ? VICTIM_PATIENCE : OTHERS_PATIENCE
      if (party.patience !== patience && party.client.status === 'I') {
        await party.client.ask(`set deadlock_timeout = '${patience}'`)
        party.patience = patience
      }
      const held = waking === undefined ? [] : await this.#holdBack(waking)
      party.isBusy = true
      party.answer = undefined
      party.waitsFor = ''
      party.since = program.steps.length - waiting.length
      void party.client.ask(sql).then((answer) => {
        party.answer = answer
        this.#answered()
      })
      let isSettled = await this.#settle(party, sql)
      for (const each of held) {
        process.kill(each.client.pid, 'SIGCONT')
        each.isHeld = false
        isSettled = (await this.#settle(party, sql)) && isSettled
      }
      if (!isSettled) {
        lines.push('… hangs')
        return false
      }
      this.#writeDown(session, lines)
      this.isRace ||= [...this.#parties.values()].filter((party) => party.isBusy).length > 1
    }
    const stuck = [...this.#parties.values()].some((party) => party.isBusy)
    if (stuck) lines.push('… nobody is left who could end the wait')
    return !stuck
  }

  /** Stops the processes of those who wait, but for the first who is to go on; returns them in the order of their turns. */
  async #holdBack(waking: Waking): Promise<Party[]> {
    invariant(this.#server.kind === 'postgres', 'only PostgreSQL has a process for each session')
    const waiting = [...this.#parties.values()].filter((party) => party.isBusy).sort((a, b) => a.since - b.since)
    if (waking === 'newest first') waiting.reverse()
    else if (waking !== 'oldest first') {
      const turn = new Map(waking.map((session, i) => [this.#parties.get(session), i]))
      waiting.sort((a, b) => turn.get(a)! - turn.get(b)!)
    }
    const held = waiting.slice(1)
    for (const party of held) {
      // One that is still looking for deadlocks has the lock table, which others would then miss.
      while (!isAsleep(party.client.pid)) await new Promise((resolve) => setTimeout(resolve, 1))
      process.kill(party.client.pid, 'SIGSTOP')
      party.isHeld = true
    }
    return held
  }

  /** Undefined when the server is gone. */
  async #party(session: number): Promise<Party | undefined> {
    const known = this.#parties.get(session)
    if (known !== undefined) return known
    const client = await TextClient.open(this.#server, this.#database, optionsFor(this.#server))
    if (client === undefined) return undefined
    const party: Party = {
      client,
      answer: undefined,
      isBusy: false,
      waitsFor: '',
      since: 0,
      isHeld: false,
      patience: PATIENCE,
    }
    this.#parties.set(session, party)
    return party
  }

  /** Until each session has answered or waits for a lock; false when one hangs. */
  async #settle(sender: Party, sql: string): Promise<boolean> {
    let before = ''
    for (let looks = 0; looks < LOOKS_MAX; looks++) {
      await this.#answerWithin(Math.min(1 + looks, 20))
      const running = [...this.#parties].filter(([, party]) => isRunning(party))
      if (running.length === 0 || (sender.answer !== undefined && keepsLocks(sender, sql))) return true
      await this.#look(running)
      const isAnswered = running.some(([, party]) => party.answer !== undefined)
      const now = running.map(([session, { waitsFor }]) => `${session} ${waitsFor}`).join()
      // One may be about to go on while it is looked at: then the same picture twice.
      if (!isAnswered && now === before && running.every(([, party]) => this.#isStuck(party))) {
        await this.#observer.ask(OUTLAST_PATIENCE)
        if (running.every(([, party]) => party.answer === undefined)) return true
      }
      before = isAnswered ? '' : now
    }
    return false
  }

  /** Nobody waits for long for one whose transaction is over: the server has not come to that yet. */
  #isStuck({ waitsFor }: Party): boolean {
    const isOver = (session: string) => {
      const other = this.#parties.get(Number(session))!
      return other.client.status === 'I' && !isRunning(other)
    }
    return waitsFor !== '' && !waitsFor.split(', ').some(isOver)
  }

  #answerWithin(ms: number): Promise<void> {
    if (![...this.#parties.values()].some(isRunning)) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms)
      this.#answered = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /** Notes for each running session whom it waits for, directly or through others; '' when it does not wait, or in a circle. */
  async #look(running: readonly (readonly [number, Party])[]): Promise<void> {
    const pids = running.map(([, { client }]) => client.pid)
    const answer = await this.#observer.ask(
      `select pid, pg_blocking_pids(pid) from unnest('{${pids.join()}}'::int[]) pid`,
    )
    const sessionOf = new Map([...this.#parties].map(([session, { client }]) => [client.pid, session]))
    const blockers = new Map(
      [...answer.matchAll(/^(\d+)\|\{(.*)\}$/gm)].map(([, pid, by]) => [
        sessionOf.get(Number(pid))!,
        by!.split(',').flatMap((each) => sessionOf.get(Number(each)) ?? []),
      ]),
    )
    for (const [session, party] of running) {
      const all = new Set(blockers.get(session))
      for (const each of all) for (const next of blockers.get(each) ?? []) all.add(next)
      party.waitsFor = all.has(session) ? '' : [...all].sort().join(', ')
    }
  }

  /** The sender's answer first, then those of others, who waited until now. */
  #writeDown(sender: number, lines: string[]): void {
    const others = [...this.#parties].filter(([session]) => session !== sender).sort(([a], [b]) => a - b)
    for (const [session, party] of [[sender, this.#parties.get(sender)!] as const, ...others]) {
      if (!party.isBusy) continue
      const isSender = session === sender
      if (party.answer !== undefined) {
        lines.push(isSender ? party.answer : party.answer.replace(/^/gm, `${session}: `))
        party.isBusy = false
      } else if (isSender) lines.push(`… waits for ${party.waitsFor}`)
    }
  }

  /** Others' transactions end when their connections do; the next program gets new ones. */
  async #dismissAll(): Promise<void> {
    const pids = [...this.#parties.values()].map(({ client }) => client.pid)
    await this.#observer.ask(`select pg_terminate_backend(pid, 5000) from unnest('{${pids.join()}}'::int[]) pid`)
    for (const { client } of this.#parties.values()) client.close()
    this.#parties.clear()
  }
}
