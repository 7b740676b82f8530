/** Runs a script of statements through a session of a database in memory and prints what psql prints (unaligned, verbose errors). */
import { openDatabase } from '../../sql/embedded/database.ts'
import type { Database, Field, Session, Sink } from '../../sql/session/session.ts'
import type { Notice } from '../../sql/types/error.ts'
import { SqlError } from '../../sql/types/error.ts'
import type { Row } from '../../sql/types/value.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { type Clock, systemClock } from '../../storage/keys/clock.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { manualClock } from '../storage/manual-clock.ts'
import { openOnCluster } from '../support/cluster-database.ts'
import { isCluster } from '../support/target.ts'

export interface Open {
  connect(user?: string, database?: string): Promise<Session>
  close(): Promise<void>
}

/** Time stands still, but a large commit gets the turns that it asks for. With TEST_NODES=3 it is a cluster's database. */
export async function openMemory(): Promise<Open> {
  if (isCluster) return sessionsOf(await openOnCluster())
  const still = manualClock()
  const after: Clock['after'] = (milliseconds, then) =>
    (milliseconds === 0 ? systemClock : still).after(milliseconds, then)
  return await openOn(openMemoryEngine(), { ...still, after })
}

/** A store on disk, as some release left it. */
export const openFolder = (path: string, errors: string[] = []): Promise<Open> =>
  openOn(openRocksEngine({ path }), systemClock, errors)

async function openOn(engine: Engine, clock: Clock, errors: string[] = []): Promise<Open> {
  const kv = await openKv(engine, { clock, openLog: openLocalLog(engine) })
  const quiet = { info() {}, warn() {}, error: (_: object, message: string) => void errors.push(message) }
  return sessionsOf(await openDatabase(kv, { osUser: 'someone', settings: new Map(), log: quiet }))
}

function sessionsOf(database: Database): Open {
  return {
    connect: async (user = 'postgres', name = 'postgres') =>
      database.connect({
        user,
        database: name,
        parameters: new Map(),
        clientAddress: undefined,
        clientPort: undefined,
        idleSink: undefined,
        onTerminate() {},
      }),
    close: () => database.close(0),
  }
}

/** Statements end with a semicolon at the end of a line, outside of $$ … $$. */
export const statementsOf = (script: string): string[] =>
  (script.match(/(?:\$\$[\s\S]*?\$\$|[\s\S])*?(?:;[ \t]*\n|$)/g) ?? [])
    .map((text) => text.replace(/;[ \t]*\n$/, ''))
    .map((text) => text.replaceAll(/^--.*$/gm, '').trim())
    .filter((text) => text !== '')

export async function runScript(session: Session, script: string): Promise<string> {
  const out: string[] = []
  for (const statement of statementsOf(script)) {
    out.push(`>> ${statement}`)
    try {
      await session.query(statement, printer(session, out))
    } catch (error) {
      out.push(...errorLines(error))
    }
  }
  return `${out.join('\n')}\n`
}

function errorLines(error: unknown): string[] {
  if (!(error instanceof SqlError)) throw error
  return messageLines('ERROR', error.code, error.message, error.fields)
}

function messageLines(severity: string, code: string, message: string, fields: Notice['fields']): string[] {
  const lines = [`${severity}:  ${code}: ${message}`]
  const add = (word: string, text: string | undefined): void => {
    if (text !== undefined) lines.push(`${word}:  ${text}`)
  }
  add('DETAIL', fields.detail)
  add('HINT', fields.hint)
  add('QUERY', fields.internalQuery)
  add('CONTEXT', fields.context)
  add('SCHEMA NAME', fields.schema)
  add('TABLE NAME', fields.table)
  add('COLUMN NAME', fields.column)
  add('DATATYPE NAME', fields.dataType)
  add('CONSTRAINT NAME', fields.constraint)
  return lines
}

function printer(session: Session, out: string[]): Sink {
  let fields: readonly Field[] = []
  // psql prints the head of a result when it is whole.
  let head: string | undefined
  const headFirst = (): void => {
    if (head !== undefined) out.push(head)
    head = undefined
  }
  const none = (): never => {
    throw new Error('no COPY in these scripts')
  }
  return {
    fields(given) {
      fields = given
      head = given.map((field) => field.name).join('|')
    },
    row(values: Row) {
      headFirst()
      out.push(
        values.map((value, i) => (value === null ? '' : fields[i]!.type.output(value, session.typeContext))).join('|'),
      )
    },
    flow: () => undefined,
    commandComplete(tag) {
      headFirst()
      if (fields.length === 0 || /^(INSERT|UPDATE|DELETE)/.test(tag)) out.push(tag)
    },
    emptyQuery() {},
    portalSuspended() {},
    notice(notice) {
      // psql shows where errors happened, not notices.
      const { context: _, ...fields } = notice.fields
      out.push(...messageLines(notice.severity, notice.code, notice.message, fields))
    },
    parameterStatus() {},
    notification() {},
    copyIn: none,
    copyOut: none,
    copyData: none,
    copyDone: none,
  }
}
