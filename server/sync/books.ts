/** What sync keeps of rows, read and written for many of them at a time: a statement costs more than a row. */
import type { Alteration, Copy, Note } from '../../replication/sync/copy.ts'
import { readHistory } from '../../replication/sync/message.ts'
import type { Step } from './ledger.ts'

export interface RowName {
  readonly table: string
  readonly key: string
}

export interface StoredCopy {
  readonly sequence: number
  readonly bytes: number
  readonly history: string
  readonly shown: string | null
}
export interface StoredNote {
  readonly id: number
  readonly operation: Note['operation']
  readonly columns: string[] | null
  /** Of an insert: the baggage from its former key (baggage.ts). */
  readonly found: Record<string, string | null> | null
  readonly at: number
}
interface NewCopy extends RowName, StoredCopy {
  readonly source: string | null
}

export const idOf = ({ table, key }: RowName): string => `${table}\0${key}`
export const OF_ROWS = 'table_name = $1 AND key = ANY ($2)'

/** Runs a statement with OF_ROWS for each table among the names. Its rows, which have a `key`, by idOf. */
export async function overRows<R>(
  { sql }: Step,
  text: string,
  names: readonly RowName[],
): Promise<ReadonlyMap<string, readonly R[]>> {
  const found = new Map<string, R[]>()
  for (const table of new Set(names.map((name) => name.table))) {
    const keys = names.filter((name) => name.table === table).map(({ key }) => key)
    for (const row of await sql.query<R & { key: string }>(text, [table, keys])) {
      const id = idOf({ table, key: row.key })
      ;(found.get(id) ?? found.set(id, []).get(id)!).push(row)
    }
  }
  return found
}

export const readCopies = (step: Step, names: readonly RowName[]) =>
  overRows<StoredCopy>(
    step,
    `SELECT key, sequence::float8, bytes, history, shown FROM alopex_sync.rows WHERE ${OF_ROWS}`,
    names,
  )

export function copyOf(stored: StoredCopy): Copy {
  const history = readHistory(JSON.parse(stored.history))
  return { history, shown: (stored.shown === null ? history : readHistory(JSON.parse(stored.shown))).writes }
}

/**
 * A check's `columns` tell of an alteration (sql/ddl/tables/sync-columns.ts). An insert's or a delete's tell of a changed key: the other
 * key, and its table if that is another partition. Only within a table do peers learn that the two are one row.
 */
export function noteOf({ operation, columns, found, at }: StoredNote): Note {
  if ((operation === 'insert' || operation === 'delete') && columns !== null)
    return { operation, at, ...(columns.length === 1 && { otherKey: columns[0]! }) }
  if (operation !== 'check' || columns === null)
    return {
      operation,
      at,
      ...(columns !== null && { columns }),
      ...(found !== null && { values: new Map(Object.entries(found)) }),
    }
  const [kind, column, detail, value = null, scale] = columns as [
    Alteration['kind'],
    string,
    string,
    (string | null)?,
    string?,
  ]
  const alteration: Alteration =
    kind === 'renamed'
      ? { kind, column, to: detail }
      : kind === 'converted'
        ? { kind, column, factor: detail, value, ...(scale !== undefined && { scale: Number(scale) }) }
        : kind === 'dropped' || kind === 'kept'
          ? { kind, column }
          : { kind, column, value }
  return { operation, at, alteration }
}

export const readNotes = (step: Step, names: readonly RowName[]) =>
  overRows<StoredNote>(
    step,
    `SELECT key, o.id::float8, operation, columns, found, floor(date_part('epoch', written_at) * 1000) AS at
     FROM alopex_sync.outbox o WHERE ${OF_ROWS} AND stage = 'new' ORDER BY o.id`,
    names,
  )

/** What is to be written of some rows, each of which comes once. */
export class Entries {
  readonly copies: NewCopy[] = []
  /** Their `check` entries of the outbox go; the others are recorded. */
  readonly checked: RowName[] = []
  readonly recorded: RowName[] = []
  /** No dead letters. */
  readonly applied: RowName[] = []

  async write(step: Step): Promise<void> {
    const columns = (['table', 'key', 'sequence', 'bytes', 'source', 'history', 'shown'] as const).map((name) =>
      this.copies.map((copy) => copy[name]?.toString() ?? null),
    )
    if (this.copies.length > 0)
      await step.sql.execute(
        `INSERT INTO alopex_sync.rows (table_name, key, sequence, bytes, source, history, shown)
         SELECT * FROM unnest($1::text[], $2::text[], $3::bigint[], $4::int[], $5::text[], $6::text[], $7::text[])
         ON CONFLICT (table_name, key) DO UPDATE SET sequence = excluded.sequence, bytes = excluded.bytes,
           source = excluded.source, history = excluded.history, shown = excluded.shown`,
        columns,
      )
    await overRows(step, `DELETE FROM alopex_sync.outbox WHERE ${OF_ROWS} AND operation = 'check'`, this.checked)
    const record = `UPDATE alopex_sync.outbox SET stage = 'recorded', found = NULL WHERE ${OF_ROWS} AND stage = 'new'`
    await overRows(step, record, this.recorded)
    await overRows(step, `DELETE FROM alopex_sync.unapplied WHERE ${OF_ROWS}`, this.applied)
  }
}
