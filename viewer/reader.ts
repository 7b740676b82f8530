/**
 * A snapshot's database: queries run here, in a browser's worker or in Node, one after the other. What a query misses of the file is
 * loaded, and the query run again (storage/engine/snapshot.ts). A miss fails its transaction and its cursor like any error, so the
 * statements that have led to them are run again too.
 */

import { type EmbeddedDatabase, openDatabase } from '../sql/embedded/database.ts'
import type { Field, Session, Sink } from '../sql/session/session.ts'
import { sqlError } from '../sql/types/error.ts'
import type { CallContext } from '../sql/types/function.ts'
import type { Row } from '../sql/types/value.ts'
import {
  openSnapshotEngine,
  type SnapshotCodec,
  type SnapshotEngine,
  type SnapshotSource,
} from '../storage/engine/snapshot.ts'
import { systemClock } from '../storage/keys/clock.ts'
import { openKv } from '../storage/kv/open-kv.ts'
import { openLocalLog } from '../storage/range/local-log.ts'
import type { Answer, Column } from './answer.ts'
import { Chance } from './chance.ts'
import { textOf } from './parameters.ts'

/** Something of which parts are loaded when a run has missed them. */
export interface Loaded {
  readonly isMissing: boolean
  load(): Promise<void>
}

interface Asked {
  readonly text: string
  readonly values: readonly unknown[] | undefined
  readonly hasFailed: boolean
}

/** These may match too much, which only costs time. */
const LEAVES_STATE =
  /\b(begin|start|savepoint|release|commit|rollback|abort|declare|fetch|move|close|prepare|deallocate|discard|(re)?set(_config)?)\b/i
const OUTLIVES_TRANSACTION = /\b(prepare|hold)\b/i

const MAINTENANCE: ReadonlySet<string> = new Set(['postgres', 'template0', 'template1'])

export class SnapshotReader {
  readonly #engine: SnapshotEngine
  readonly #parts: readonly Loaded[]
  readonly #database: EmbeddedDatabase
  readonly #session: Session
  readonly #chance: Chance
  /** What has made the open transaction, the cursors and the prepared statements. */
  #journal: Asked[] = []
  #last: Promise<unknown> = Promise.resolve()

  private constructor(engine: SnapshotEngine, parts: readonly Loaded[], database: EmbeddedDatabase, session: Session) {
    this.#engine = engine
    this.#parts = parts
    this.#database = database
    this.#chance = new Chance(session.typeContext as CallContext)
    this.#session = session
  }

  /** `others`: what else a query may find missing. */
  static async open(
    source: SnapshotSource,
    codec: SnapshotCodec,
    others: readonly Loaded[] = [],
  ): Promise<SnapshotReader> {
    const engine = await openSnapshotEngine(source, codec)
    const parts = [engine, ...others]
    const kv = await whole(parts, () =>
      openKv(engine, { clock: systemClock, openLog: openLocalLog(engine), readOnly: true }),
    )
    const options = { osUser: 'viewer', settings: [], log: SILENT, readOnly: true }
    const database = await whole(parts, () => openDatabase(kv, options))
    const session = await whole(parts, async () => {
      const names = database.figures().map(({ name }) => name)
      return await database.connect({
        user: database.superusers().find(({ canLogin }) => canLogin)!.name,
        database: names.find((name) => !MAINTENANCE.has(name)) ?? 'postgres',
        // Whatever the database has set, this is the only session that there will be.
        parameters: new Map([
          ['idle_session_timeout', '0'],
          ['idle_in_transaction_session_timeout', '0'],
        ]),
        clientAddress: undefined,
        clientPort: undefined,
        idleSink: undefined,
        onTerminate: () => {},
      })
    })
    return new SnapshotReader(engine, parts, database, session)
  }

  /** Bytes of the file that were asked for so far. */
  get loadedBytes(): number {
    return this.#engine.loadedBytes
  }

  /** `isExact`: of the nearest vectors none is missed; else so many are found as alopex.min_recall says. */
  query(text: string, values?: readonly unknown[], isExact = false): Promise<Answer> {
    const answer = this.#last.then(() => (isExact ? this.#exactly(text, values) : this.#whole(text, values)))
    this.#last = answer.catch(() => {})
    return answer
  }

  async #exactly(text: string, values: readonly unknown[] | undefined): Promise<Answer> {
    const before = (await this.#whole('show alopex.min_recall')).rows[0]![0]!
    await this.#whole('set alopex.min_recall = 1')
    try {
      return await this.#whole(text, values)
    } finally {
      // A failed transaction takes it back itself.
      if (this.#session.transactionStatus !== 'E') await this.#whole(`set alopex.min_recall = ${before}`)
    }
  }

  async #whole(text: string, values?: readonly unknown[]): Promise<Answer> {
    const leavesState = LEAVES_STATE.test(text) || this.#session.transactionStatus !== 'I'
    let runs = 0
    let hasFailed = true
    try {
      const answer = await whole(this.#parts, async () => {
        if (runs > 0 && leavesState) await this.#restore()
        this.#chance.beginRun(runs++ === 0)
        return await this.#run(text, values)
      })
      hasFailed = false
      return answer
    } finally {
      if (leavesState) this.#journal.push({ text, values, hasFailed })
      if (
        this.#session.transactionStatus === 'I' &&
        !this.#journal.some((each) => OUTLIVES_TRANSACTION.test(each.text))
      )
        this.#journal = []
    }
  }

  async #restore(): Promise<void> {
    await this.#run('rollback; close all; deallocate all', undefined)
    for (const { text, values, hasFailed } of this.#journal)
      await this.#run(text, values).catch((error: unknown) => {
        if (!hasFailed) throw error
      })
  }

  async #run(text: string, values: readonly unknown[] | undefined): Promise<Answer> {
    const session = this.#session
    const answer = new Answers(session)
    if (values === undefined) {
      await session.query(text, answer)
      return answer
    }
    try {
      await session.parse('', text, [])
      const { parameters } = await session.describeStatement('')
      const texts = values.map((value, i) => textOf(value, parameters[i]))
      const given = texts.map((value) => (value === null ? null : Buffer.from(value)))
      await session.bind('', '', [], given, [])
      const { fields } = await session.describePortal('')
      answer.fields(fields ?? [])
      await session.execute('', 0, answer)
    } finally {
      await session.sync(answer)
    }
    return answer
  }

  async close(): Promise<void> {
    await this.#last
    await this.#session.close()
    await this.#database.close(0)
    await this.#engine.close()
  }
}

/** Runs it until nothing was missing on the way. */
async function whole<T>(parts: readonly Loaded[], run: () => Promise<T>): Promise<T> {
  for (;;) {
    let outcome: { readonly value: T } | { readonly error: unknown }
    try {
      outcome = { value: await run() }
    } catch (error) {
      outcome = { error }
    }
    const missing = parts.filter(({ isMissing }) => isMissing)
    if (missing.length === 0) {
      if ('error' in outcome) throw outcome.error
      return outcome.value
    }
    await Promise.all(missing.map((part) => part.load()))
  }
}

const SILENT = { info() {}, warn() {}, error() {} }

/** The last statement's. */
class Answers implements Sink, Answer {
  readonly #session: Session
  #fields: readonly Field[] = []
  columns: Column[] = []
  rows: (string | null)[][] = []

  constructor(session: Session) {
    this.#session = session
  }

  fields(fields: readonly Field[]): void {
    this.#fields = fields
    this.columns = fields.map(({ name, typeOid }) => ({ name, type: typeOid }))
    this.rows = []
  }
  row(values: Row): void {
    const { typeContext } = this.#session
    this.rows.push(values.map((value, i) => (value === null ? null : this.#fields[i]!.type.output(value, typeContext))))
  }
  flow(): undefined {}
  commandComplete(): void {}
  emptyQuery(): void {}
  portalSuspended(): void {}
  notice(): void {}
  parameterStatus(): void {}
  notification(): void {}
  copyIn(): AsyncIterable<Buffer> {
    throw sqlError('25006', 'cannot execute COPY FROM in a read-only transaction')
  }
  copyOut(): void {
    throw sqlError('0A000', 'COPY TO STDOUT is not supported in a viewer', { hint: 'SELECT gives the same rows.' })
  }
  copyData(): void {}
  copyDone(): void {}
}
