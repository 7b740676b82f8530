/** Loads the rows of one INSERT of a dump. A value that has no place here, such as the 31st of February, costs only its own row. */
import type pg from 'pg'
import { copyIn } from '../copy-streams.ts'

/** For one table: each costs another try of its INSERT. */
export const REFUSED_ROWS_MAX = 20

export interface RefusedRow {
  /** In its INSERT, from 1. */
  readonly number: number
  readonly firstValue: string
  readonly message: string
}

/** `rows`: in COPY's text format, a character for each byte. Throws if more than `refusedMax` are refused, or for any other cause. */
export async function copyRows(
  client: pg.ClientBase,
  command: string,
  rows: readonly string[],
  refusedMax: number,
): Promise<{ readonly count: number; readonly refused: readonly RefusedRow[] }> {
  const kept = rows.map((_, i) => i)
  const refused: RefusedRow[] = []
  await client.query('SAVEPOINT alopex_rows')
  for (;;) {
    try {
      const count = await copyIn(client, command, piecesOf(kept.map((i) => rows[i]!)))
      await client.query('RELEASE alopex_rows')
      return { count, refused }
    } catch (error) {
      const { code = '', where = '', message } = error as pg.DatabaseError
      const line = Number(/^COPY .*?, line (\d+)/s.exec(where)?.[1])
      if (!code.startsWith('22') || !(line <= kept.length) || refused.length >= refusedMax) throw error
      await client.query('ROLLBACK TO alopex_rows')
      const [i] = kept.splice(line - 1, 1) as [number]
      const firstValue = Buffer.from(/^[^\t\n]{0,40}/.exec(rows[i]!)![0], 'latin1').toString()
      refused.push({ number: i + 1, firstValue, message })
    }
  }
}

function* piecesOf(rows: readonly string[]): Generator<Buffer> {
  let piece = ''
  for (const row of rows) {
    piece += row
    if (piece.length < 1 << 16) continue
    yield Buffer.from(piece, 'latin1')
    piece = ''
  }
  yield Buffer.from(piece, 'latin1')
}
