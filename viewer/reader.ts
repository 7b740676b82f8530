/**
 * A snapshot's database: queries run here, in a browser's worker or in Node, one after the other. What a query misses of the file is
 * loaded, and the query run again (storage/engine/snapshot.ts). A miss is an error like any other, so in a transaction each
 * statement has a savepoint to go back to, and a cursor is read through once when it is opened.
 */

import { type EmbeddedDatabase, openDatabase } from '../sql/embedded/database.ts'
import { type ParsedStatement, parse, tagOf } from '../sql/parser/parser.ts'
import type { ClientSession } from '../sql/session/client-session.ts'
import type { Field, Session, Sink } from '../sql/session/session.ts'
import { SqlError, sqlError } from '../sql/types/error.ts'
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
import { cursorNames, markCursors } from './cursors.ts'
import { textOf } from './parameters.ts'

/** Something of which parts are loaded when a run has missed them. */
export interface Loaded {
  readonly isMissing: boolean
  load(): Promise<void>
}

/** What a rollback does not take back, or cannot be begun again after one. The words only spare other texts being parsed twice. */
const NOT_REPEATABLE = /^(Transaction|DeclareCursor|Fetch|ClosePortal|Prepare|Deallocate)Stmt$/
const THEIR_WORDS = /\b(begin|start|commit|declare|fetch|move|close|prepare|deallocate)\b/i
const SAVEPOINT = 'alopex_loading'

const MAINTENANCE: ReadonlySet<string> = new Set(['postgres', 'template0', 'template1'])

export class SnapshotReader {
  readonly #engine: SnapshotEngine
  readonly #parts: readonly Loaded[]
  readonly #database: EmbeddedDatabase
  readonly #session: ClientSession
  readonly #chance: Chance
  #last: Promise<unknown> = Promise.resolve()

  private constructor(engine: SnapshotEngine, parts: readonly Loaded[], database: EmbeddedDatabase, session: Session) {
    this.#engine = engine
    this.#parts = parts
    this.#database = database
    this.#chance = new Chance(session.typeContext as CallContext)
    this.#session = session as ClientSession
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
    const statements = !this.#isIdle() || THEIR_WORDS.test(text) ? await statementsOf(text) : []
    if (statements.length === 1) return await this.#statement({ ...statements[0]!, text }, values)
    const isRepeatable = this.#isIdle() && !statements.some(({ node }) => NOT_REPEATABLE.test(tagOf(node)))
    return isRepeatable || statements.length === 0 || values !== undefined
      ? await this.#repeated(() => this.#run(text, values))
      : await this.#oneByOne(statements)
  }

  #isIdle(): boolean {
    return this.#session.transactionStatus === 'I'
  }

  /** A block stands for the implicit transaction that they would share. */
  async #oneByOne(statements: readonly ParsedStatement[]): Promise<Answer> {
    let answer: Answer = { columns: [], rows: [] }
    let isImplicit = false
    try {
      for (const statement of statements) {
        const isControl = 'TransactionStmt' in statement.node
        if (this.#isIdle() && !isControl) {
          await this.#run('begin')
          isImplicit = true
        }
        const own = await this.#statement(statement)
        if (own.columns.length + own.rows.length > 0) answer = own
        isImplicit &&= !isControl
      }
      return answer
    } finally {
      if (isImplicit) await this.#run('commit')
    }
  }

  async #statement({ node, text }: ParsedStatement, values?: readonly unknown[]): Promise<Answer> {
    const run = () => this.#run(text, values)
    // SET TRANSACTION is refused under a savepoint.
    const setsMode = 'VariableSetStmt' in node && /^transaction/i.test(node.VariableSetStmt.name ?? '')
    if (this.#session.transactionStatus !== 'T' || 'TransactionStmt' in node || setsMode)
      return await this.#repeated(run)
    await this.#run(`savepoint ${SAVEPOINT}`)
    const earlier = cursorNames(this.#session)
    const answer = await this.#repeated(async (beginAgain) => {
      await this.#run(`rollback to ${SAVEPOINT}`)
      const first = await run()
      const opened = cursorNames(this.#session).filter((name) => !earlier.includes(name))
      // A function would give its cursors other names the second time.
      if ((await this.#readThrough(opened)) && !('DeclareCursorStmt' in node)) return first
      await this.#run(`rollback to ${SAVEPOINT}`)
      beginAgain()
      return await run()
    })
    await this.#run(`release ${SAVEPOINT}`)
    return answer
  }

  /** False after an error, which comes again at the FETCH that meets it. */
  async #readThrough(cursors: readonly string[]): Promise<boolean> {
    const rewind = markCursors(this.#session)
    try {
      for (const name of cursors) await this.#run(`fetch all "${name.replaceAll('"', '""')}"`)
    } catch {
      return false
    }
    rewind()
    return true
  }

  #repeated(run: (beginAgain: () => void) => Promise<Answer>): Promise<Answer> {
    const rewind = markCursors(this.#session)
    const { objectPlaces } = this.#session.runner
    let runs = 0
    const begin = (): void => {
      this.#chance.beginRun(runs++ === 0)
      this.#session.runner.objectPlaces = objectPlaces
      rewind()
    }
    return whole(this.#parts, () => {
      begin()
      return run(begin)
    })
  }

  async #run(text: string, values?: readonly unknown[]): Promise<Answer> {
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

/** None of a text with a mistake, which the session tells when it is run. */
async function statementsOf(text: string): Promise<readonly ParsedStatement[]> {
  try {
    return await parse(text)
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    return []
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
