/**
 * Finds the rows that a scan has locked on the other server. Nobody else can change them, but the change of one may change another,
 * by a foreign key or a trigger, and so give it a new ctid:
 *
 *     PostgreSQL           currtid2 leads to the newest version, within one partition
 *     Alopex               the primary key does, unless that has changed
 */
import type { Pause } from '../executor/operator.ts'
import { sqlError } from '../types/error.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import type { Remote } from './remote.ts'
import { quoted } from './remote-table.ts'

type Asking<T> = Generator<Pause, T, undefined>

const IS_ALOPEX = "current_setting('server_version') LIKE '%Alopex%'"

const PLAIN_TYPES =
  "'{int2,int4,int8,numeric,text,varchar,bpchar,bytea,uuid,date,timestamp,timestamptz}'::regtype[]::oid[]"

/** `byKey`: a condition on its primary key. */
type Key = readonly [tableoid: string, ctid: string, byKey: string | null]

/** What a scan selects for a row's key, which is the three texts as JSON. */
export function* keyColumns(remote: Remote, name: string): Asking<readonly string[]> {
  const { rows } = yield* remote.ask(
    `SELECT attname, atttypid = ANY (${PLAIN_TYPES}) AND has_column_privilege(attrelid, attnum, 'SELECT')
       FROM pg_class t JOIN pg_constraint ON conrelid = t.oid JOIN pg_attribute ON attrelid = t.oid AND attnum = ANY (conkey)
       WHERE ${IS_ALOPEX} AND t.oid = ${quoteLiteral(name)}::regclass AND contype = 'p' AND NOT condeferrable AND (relkind = 'p' OR NOT relhassubclass)`,
  )
  const equations = rows.map(([column]) => `format('%I = %L', ${quoteLiteral(column!)}, ${quoted(column!)})`)
  const isUsable = rows.length > 0 && rows.every(([, isPlain]) => isPlain === 't')
  return ['tableoid', 'ctid', isUsable ? equations.join(" || ' AND ' || ") : 'NULL']
}

export class LockedRows {
  readonly #remote: Remote
  readonly #name: string
  /** As SQL names its oid. */
  readonly #table: string
  /** By tableoid: its name for currtid2, if its rows may move and can be followed. */
  readonly #followed = new Map<string, string | undefined>()

  constructor(remote: Remote, name: string) {
    this.#remote = remote
    this.#name = name
    this.#table = `${quoteLiteral(name)}::regclass`
  }

  /** A condition for the row. It follows beforehand: afterwards, a trigger that has updated its own row and skipped the change would run twice. */
  *finding(key: string, mayHaveMoved: boolean): Asking<string> {
    const [oid, ctid, byKey] = JSON.parse(key) as Key
    const inTable = `tableoid = ${quoteLiteral(oid)}`
    if (mayHaveMoved && byKey !== null) return `${inTable} AND ${byKey}`
    const name = mayHaveMoved ? yield* this.#nameToFollow(oid) : undefined
    const place = quoteLiteral(ctid)
    return `${inTable} AND ctid = ${name === undefined ? place : `(SELECT currtid2(${quoteLiteral(name)}, ${place}))`}`
  }

  /** After a change that has counted no row: throws if a foreign key may have put the row where it cannot be followed. */
  *requireNotLost(key: string, kind: 'update' | 'delete'): Asking<void> {
    const [oid, , byKey] = JSON.parse(key) as Key
    const isFollowed = (yield* this.#nameToFollow(oid)) !== undefined
    // Before PostgreSQL 15 a delete's action sets all the key's columns.
    const changed =
      kind === 'update'
        ? 'f.conkey'
        : "coalesce(translate(to_jsonb(f) ->> 'confdelsetcols', '[]', '{}')::int2[], f.conkey)"
    // The columns that partition a table are among those of each of its unique keys.
    const movesRows = isFollowed
      ? `${quoteLiteral(oid)}::oid <> conrelid AND ${changed} && confkey`
      : `NOT ${IS_ALOPEX} OR EXISTS (SELECT FROM pg_constraint k WHERE k.conrelid = f.conrelid AND k.contype = 'p' AND ${byKey === null ? 'true' : `k.conkey && ${changed}`})`
    const { rows } = yield* this.#remote.ask(
      `SELECT conname FROM pg_constraint f WHERE conrelid = ${this.#table} AND confrelid = conrelid AND (${movesRows})
         AND ${kind === 'delete' ? "confdeltype IN ('n', 'd')" : "confupdtype IN ('c', 'n', 'd')"}
         AND NOT EXISTS (SELECT FROM ${this.#name} WHERE ${yield* this.finding(key, true)})`,
    )
    if (rows.length > 0)
      throw sqlError(
        '27000',
        `a row to be ${kind}d was moved by the foreign key "${rows[0]![0]}" on the other server`,
        {
          hint: 'Run the statement there, or through a view there.',
        },
      )
  }

  *#nameToFollow(oid: string): Asking<string | undefined> {
    if (!this.#followed.has(oid)) {
      const { rows } = yield* this.#remote.ask(
        `SELECT oid::regclass FROM pg_class WHERE oid = ${quoteLiteral(oid)} AND relkind = 'r' AND (relhastriggers OR relhasrules OR oid <> ${this.#table})
           AND NOT ${IS_ALOPEX} AND has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')`,
      )
      this.#followed.set(oid, rows[0]?.[0] ?? undefined)
    }
    return this.#followed.get(oid)
  }
}
