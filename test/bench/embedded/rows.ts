/** A table of a million orders with ten columns: opened, read by key beside SQLite, and moved by Parquet beside PostgreSQL's COPY. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import pg from 'pg'
import type { Database } from '../../../server/library/alopex.ts'
import { startPostgres } from '../../support/server.ts'
import { median } from '../contest.ts'
import { random } from '../vector/vector-data.ts'
import { counted, type Figure, inTurns, LIBRARY, open, peer } from './measure.ts'

const COLUMNS = `(id integer PRIMARY KEY, customer bigint, quantity smallint, price numeric(12,2), weight float8, paid boolean,
  due date, placed timestamptz, state text, note text)`
const filled = (rows: number): string => `CREATE TABLE orders ${COLUMNS};
  INSERT INTO orders SELECT g, g::bigint * 7919 % 100003, g % 50, g % 99991 / 100.0, g / 7::float8, g % 3 = 0, date '2020-01-01' + g % 2000,
    timestamptz '2020-01-01' + g * interval '1 s', 'state ' || g % 7, md5(g::text) FROM generate_series(1, ${rows}) g`
const POINT = 'SELECT id, quantity, note FROM orders WHERE id = '
const READS = 30_000

export async function* rowFigures(folder: string, scale: number): AsyncGenerator<Figure> {
  const rows = 1_000_000 * scale
  const data = join(folder, 'orders')
  const writer = await open(data)
  await writer.execute(`${filled(rows)}; ANALYZE orders`)
  await writer.close()
  yield opening(data, rows)
  const db = await open(data)
  try {
    yield await pointReads(db, folder, rows)
    yield* parquet(db, folder, rows)
  } finally {
    await db.close()
  }
}

function opening(data: string, rows: number): Figure {
  const program = `const began = performance.now()
    const { Database } = require(process.argv[1])
    const loaded = performance.now()
    Database.open(process.argv[2]).then(async (db) => {
      assert.equal((await db.query('${POINT}$1', [7]))[0].id, 7)
      console.log(JSON.stringify({ loading: loaded - began, opening: performance.now() - loaded }))
      await db.close()
    })`
  const runs = Array.from({ length: 5 }, (): { loading: number; opening: number } =>
    JSON.parse(execFileSync(process.execPath, ['-e', program, LIBRARY, data], { encoding: 'utf8' })),
  )
  return {
    work: `open a folder of ${counted(rows)} rows, to the first row`,
    measured: `in a new process, after ${counted(median(runs.map((run) => run.loading)))} ms for loading the package`,
    value: median(runs.map((run) => run.opening)),
    unit: 'ms',
    floor: 400,
    aim: 150,
  }
}

interface Sqlite {
  exec(text: string): void
  prepare(text: string): { get(key: number): { id: number } }
  close(): void
}

async function pointReads(db: Database, folder: string, rows: number): Promise<Figure> {
  const sqlite = new (peer<new (file: string) => Sqlite>('better-sqlite3'))(join(folder, 'orders.sqlite'))
  sqlite.exec(`CREATE TABLE orders ${COLUMNS};
    WITH RECURSIVE series (g) AS (SELECT 1 UNION ALL SELECT g + 1 FROM series WHERE g < ${rows})
    INSERT INTO orders SELECT g, g * 7919 % 100003, g % 50, g % 99991 / 100.0, g / 7.0, g % 3 = 0, 18262 + g % 2000,
      1577836800 + g, 'state ' || (g % 7), hex(randomblob(16)) FROM series;
    PRAGMA journal_mode = WAL; PRAGMA cache_size = -131072`)
  const own = db.prepare<{ id: number }>(`${POINT}$1`)
  const other = sqlite.prepare(`${POINT}?`)
  const chance = random(1)
  const keys = Array.from({ length: 15 }, () => Array.from({ length: READS }, () => Math.ceil(chance() * rows)))
  const { ours, theirs } = await inTurns(
    keys.length,
    async (round) => {
      for (const key of keys[round]!) assert.equal((await own.first([key]))?.id, key)
    },
    (round) => {
      for (const key of keys[round]!) assert.equal(other.get(key).id, key)
    },
  )
  sqlite.close()
  const each = (ms: number): string => `${((1000 * ms) / READS).toFixed(1)} µs`
  return {
    work: 'prepared SELECT by random key, speed beside better-sqlite3 (WAL, 128 MB of cache)',
    measured: `${each(ours)} against ${each(theirs)}`,
    value: theirs / ours,
    unit: '×',
    floor: 0.2,
    aim: 0.5,
  }
}

async function* parquet(db: Database, folder: string, rows: number): AsyncGenerator<Figure> {
  const postgres = await startPostgres()
  const client = new pg.Client({ host: postgres.host, port: postgres.port, user: 'postgres', database: 'alopex' })
  try {
    await client.connect()
    await client.query(filled(rows))
    const own = pg.escapeLiteral(join(folder, 'orders.parquet'))
    const other = pg.escapeLiteral(join(postgres.folder, 'orders.txt'))
    const copies = {
      export: () => 'COPY orders TO',
      import: (round: number) => `CREATE TABLE again${round} ${COLUMNS}; COPY again${round} FROM`,
    }
    for (const [name, copy] of Object.entries(copies)) {
      const { ours, theirs } = await inTurns(
        3,
        async (round) => assert.equal(await db.execute(`${copy(round)} ${own} (FORMAT parquet)`), rows),
        (round) => client.query(`${copy(round)} ${other}`),
      )
      yield {
        work: `Parquet ${name} of ${counted(rows)} rows with 10 columns, time beside PostgreSQL's COPY as text`,
        measured: `${counted(ours)} ms against ${counted(theirs)} ms`,
        value: ours / theirs,
        unit: '×',
        floor: 10,
        aim: 3,
      }
    }
  } finally {
    await client.end()
    await postgres.dispose()
  }
}
