/** A whole table: copied from one server to the other, and compared on both. */
import type pg from 'pg'
import { copyIn, copyOut } from '../copy-streams.ts'
import { nameOf, quoted } from '../formats.ts'
import { copyFrom } from './applier.ts'
import type { Table } from './tables.ts'

/** The target holds a transaction's rows in memory: a large table takes several. */
const TRANSACTION_BYTES = 16 << 20
const MESSAGE_BYTES = 64 << 10

/** Gives the number of rows. */
export async function copyTable(
  source: pg.ClientBase,
  target: pg.ClientBase,
  table: Table,
  statementBytes = TRANSACTION_BYTES,
): Promise<number> {
  // Each piece is one row.
  const lines = copyOut(
    source,
    `COPY (SELECT ${table.columns.map(quoted).join(', ')} FROM ONLY ${nameOf(table)}) TO STDOUT`,
  )
  let isOver = false
  async function gather(): Promise<Buffer> {
    const some: Buffer[] = []
    for (let bytes = 0; bytes < MESSAGE_BYTES && !isOver;) {
      const line = await lines.next()
      if (line.done === true) isOver = true
      else bytes += some[some.push(line.value) - 1]!.length
    }
    return Buffer.concat(some)
  }
  async function* transaction(): AsyncGenerator<Buffer> {
    for (let bytes = 0; bytes < statementBytes && !isOver;) {
      const message = await gather()
      bytes += message.length
      yield message
    }
  }
  let rows = 0
  while (!isOver) rows += await copyIn(target, copyFrom(table), transaction())
  return rows
}

export interface Sum {
  readonly rows: string
  /** Of the rows' texts, in any order. */
  readonly checksum: string | null
}

/** Domains over it too. */
const XML_COLUMNS = `SELECT attname FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
  WHERE attrelid = $1::text::regclass AND typoutput = 'xml_out'::regproc`

/** Each time that XML is printed it loses a line break at its beginning, or behind its declaration: so does a copy. */
const xmlAsCopied = (name: string): string =>
  `CASE WHEN ${quoted(name)} IS NOT NULL THEN ltrim(format('%s', ${quoted(name)}), chr(10)) END`

export async function sumOf(client: pg.ClientBase, table: Table): Promise<Sum> {
  const ofXml = await client.query<{ attname: string }>(XML_COLUMNS, [nameOf(table)])
  const cells = table.columns.map((name) =>
    (ofXml.rows.some(({ attname }) => attname === name) ? xmlAsCopied : quoted)(name),
  )
  const text = `convert_to(ROW(${cells.join(', ')})::text, 'UTF8')`
  const { rows } = await client.query<Sum>(
    `SELECT count(*) AS rows, sum(('x' || left(md5(${text}), 15))::bit(60)::int8) AS checksum FROM ONLY ${nameOf(table)}`,
  )
  return rows[0]!
}
