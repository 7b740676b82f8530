/** Loads the rows of a dump's INSERTs. A value that has no place here, such as the 31st of February, costs only its own row. */
import type pg from 'pg'
import { copyIn } from '../copy-streams.ts'
import { quoted } from '../formats.ts'
import type { MysqlColumn } from './tables.ts'

/** For one table: each costs another try of its INSERT. */
const REFUSED_ROWS_MAX = 20

export interface RefusedRow {
  /** In its INSERT, from 1. */
  readonly number: number
  readonly firstValue: string
  readonly message: string
}
export interface Copied {
  readonly count: number
  readonly refused: readonly RefusedRow[]
}

export class RowCopier {
  readonly #client: pg.ClientBase
  /** By table. */
  readonly #refusals = new Map<string, number>()

  constructor(client: pg.ClientBase) {
    this.#client = client
  }

  /** `rows`: in COPY's text format, a character for each byte. Throws where no row may be skipped, or none is to blame. */
  async copy(
    table: string,
    columns: readonly MysqlColumn[],
    rows: readonly string[],
    maySkip: boolean,
  ): Promise<Copied> {
    const into = columns.filter((column) => column.isLeftOut !== true).map((column) => quoted(column.name))
    const command = `COPY ${quoted(table)} (${into.join(', ')}) FROM STDIN`
    if (!maySkip) return { count: await copyIn(this.#client, command, piecesOf(rows)), refused: [] }
    const kept = rows.map((_, i) => i)
    const refused: RefusedRow[] = []
    await this.#client.query('SAVEPOINT alopex_rows')
    for (;;) {
      try {
        const count = await copyIn(this.#client, command, piecesOf(kept.map((i) => rows[i]!)))
        await this.#client.query('RELEASE alopex_rows')
        return { count, refused }
      } catch (error) {
        const line = lineOf(error as pg.DatabaseError, table)
        const refusals = this.#refusals.get(table) ?? 0
        if (line === undefined || line > kept.length || refusals >= REFUSED_ROWS_MAX) throw error
        this.#refusals.set(table, refusals + 1)
        await this.#client.query('ROLLBACK TO alopex_rows')
        const [i] = kept.splice(line - 1, 1) as [number]
        const firstValue = Buffer.from(/^[^\t\n]{0,40}/.exec(rows[i]!)![0], 'latin1').toString()
        refused.push({ number: i + 1, firstValue, message: (error as Error).message })
      }
    }
  }
}

/** Of a value that its column does not take. The context of a JSON value comes before COPY's own. */
function lineOf({ code = '', where = '' }: pg.DatabaseError, table: string): number | undefined {
  const head = `COPY ${table}, line `
  const own = where.split('\n').find((line) => line.startsWith(head))
  return code.startsWith('22') && own !== undefined ? Number.parseInt(own.slice(head.length), 10) : undefined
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
