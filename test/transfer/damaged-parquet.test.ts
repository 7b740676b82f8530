/** A Parquet file with a changed byte is refused with 22P04, or gives the rows that it had. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import { parquetMetadata, parquetReadObjects, type SchemaElement } from 'hyparquet'
import { ByteWriter, ParquetWriter, parquetWriteBuffer } from 'hyparquet-writer'
import { afterAll, expect, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { describeParquet } from '../../sql/transfer/parquet/describe.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-damaged-'))
const file = join(folder, 'rows.parquet')
const db = await Database.open(':memory:')
afterAll(async () => {
  await db.close()
  rmSync(folder, { recursive: true })
})

/** Each different answer to `query`, or SQLSTATE, with the first change that has led to it. */
async function outcomes(table: string, query: string, withFooter = true): Promise<Map<string, string>> {
  const whole = readFileSync(file)
  const found = new Map<string, string>()
  const end = withFooter ? whole.length : whole.length - 8 - whole.readUInt32LE(whole.length - 8)
  for (let at = 0; at < end; at++)
    for (const bit of [1, 2, 16]) {
      writeFileSync(file, whole.with(at, whole[at]! ^ bit))
      const outcome = await db.execute(`COPY ${table} FROM '${file}' (FORMAT parquet)`).then(
        async () =>
          JSON.stringify(await db.query(`WITH loaded AS (DELETE FROM ${table.split(' ')[0]} RETURNING *) ${query}`)),
        ({ code }) => code,
      )
      if (!found.has(outcome)) found.set(outcome, `bit ${bit} of byte ${at}`)
    }
  return found
}

test('no change of an exported file changes its rows', async () => {
  const rows = 'SELECT nullif(n, 3) AS n, n % 2 AS few, ARRAY[n, NULL] AS list FROM generate_series(1, 12) n'
  await db.execute(`CREATE TABLE own AS ${rows} LIMIT 0; COPY (${rows}) TO '${file}' (FORMAT parquet)`)
  const found = await outcomes('own', 'TABLE loaded ORDER BY n')
  expect(found.delete(JSON.stringify(await db.query(`${rows} ORDER BY 1`)))).toBe(true)
  // A list that has lost its mark is a struct, which is no array.
  found.delete('22P02')
  expect([...found]).toEqual([['22P04', expect.any(String)]])
})

test('without checksums, no value turns into NULL', { tags: 'slow' }, async () => {
  const instance = await DuckDBInstance.create(':memory:')
  const connection = await instance.connect()
  await connection.run(`COPY (SELECT nullif(n, 3)::int AS n, (n % 2)::int AS few FROM range(20) r(n))
    TO '${file}' (COMPRESSION uncompressed)`)
  connection.closeSync()
  instance.closeSync()
  await db.execute('CREATE TABLE theirs (n numeric, few numeric)')
  const found = await outcomes('theirs', 'SELECT count(n)::int AS n, count(few)::int AS few FROM loaded')
  expect(found.delete('[{"n":19,"few":20}]')).toBe(true)
  expect([...found]).toEqual([['22P04', expect.any(String)]])
})

test('the index of pages allows for their checksums', async () => {
  const rows = "SELECT n, lpad(n::text, 1000, '0') AS wide FROM generate_series(0, 2999) n"
  await db.execute(`COPY (${rows}) TO '${file}' (FORMAT parquet)`)
  const { buffer } = new Uint8Array(readFileSync(file))
  expect(parquetMetadata(buffer).row_groups[0]!.columns[1]!.offset_index_offset).toBeDefined()
  expect(await parquetReadObjects({ file: buffer, rowStart: 2999, useOffsetIndex: true })).toEqual([
    { n: 2999, wide: '2999'.padStart(1000, '0') },
  ])
})

test("fastparquet's false for a column without NULLs is no damage", async () => {
  const whole = Buffer.from(
    parquetWriteBuffer({ columnData: [{ name: 'n', data: [4, 5], type: 'INT32', nullable: false }] }),
  )
  // In Thrift: the repetition as the integer 0, and the name.
  const at = whole.indexOf(Buffer.from('250018016e', 'hex'))
  expect(at).toBeGreaterThan(0)
  const changed = Buffer.concat([whole.subarray(0, at), Buffer.of(0x22), whole.subarray(at + 2)])
  changed.writeUInt32LE(changed.readUInt32LE(changed.length - 8) - 1, changed.length - 8)
  writeFileSync(file, changed)
  await db.execute(`CREATE TABLE inferred (n int); COPY inferred FROM '${file}' (FORMAT parquet)`)
  expect(await db.query('TABLE inferred')).toEqual([{ n: 4 }, { n: 5 }])
})

test('an index for which pandas has written no column is named', async () => {
  const value = '{"index_columns": [{"kind": "range", "name": "id", "start": 1}, {"kind": "range", "name": null}, "n"]}'
  const columnData = [{ name: 'n', data: [4, 5] }]
  writeFileSync(file, Buffer.from(parquetWriteBuffer({ columnData, kvMetadata: [{ key: 'pandas', value }] })))
  expect((await describeParquet(file)).unwritten).toEqual(['id'])
})

test('nanoseconds are cut towards the past, also before 1970', async () => {
  const logical_type = { type: 'TIMESTAMP', isAdjustedToUTC: false, unit: 'NANOS' } as const
  const schema = [
    { name: 'root', num_children: 1 },
    { name: 'at', type: 'INT64', repetition_type: 'REQUIRED', logical_type } as const,
  ]
  writeFileSync(file, Buffer.from(parquetWriteBuffer({ columnData: [{ name: 'at', data: [-1n, 1999n] }], schema })))
  await db.execute(`CREATE TABLE moments (at timestamp); COPY moments FROM '${file}' (FORMAT parquet)`)
  expect(await db.query('SELECT at::text FROM moments')).toEqual([
    { at: '1969-12-31 23:59:59.999999' },
    { at: '1970-01-01 00:00:00.000001' },
  ])
})

test("lists and decimals that have only a logical type, and Avro's lists of structs", async () => {
  const list = (name: string, repeated: string): SchemaElement[] => [
    { name, repetition_type: 'OPTIONAL', num_children: 1, converted_type: 'LIST', logical_type: { type: 'LIST' } },
    { name: repeated, repetition_type: 'REPEATED', num_children: 1 },
    { name: 'n', repetition_type: 'OPTIONAL', type: 'INT32' },
  ]
  const schema: SchemaElement[] = [
    { name: 'root', num_children: 3 },
    ...list('plain', 'list'),
    ...list('avro', 'array'),
    ...list('prices', 'prices_tuple'),
  ]
  const bytes = new ByteWriter()
  const writer = new ParquetWriter({ writer: bytes, schema })
  await writer.write({
    columnData: ['plain', 'avro', 'prices'].map((name) => ({ name, data: [[125, null], [], null] })),
  })
  // The values lie the same under the footer of another writer.
  delete schema[1]!.converted_type
  schema.at(-1)!.logical_type = { type: 'DECIMAL', precision: 5, scale: 2 }
  await writer.finish()
  writeFileSync(file, bytes.getBytes())
  expect((await describeParquet(file)).columns.map(({ type }) => type)).toEqual(['int4[]', 'json', 'json'])
  await db.execute(
    `CREATE TABLE lists (plain int[], avro json, prices json); COPY lists FROM '${file}' (FORMAT parquet)`,
  )
  expect(await db.query('TABLE lists')).toEqual([
    { plain: [125, null], avro: [{ n: 125 }, { n: null }], prices: [{ n: 1.25 }, { n: null }] },
    { plain: [], avro: [], prices: [] },
    { plain: null, avro: null, prices: null },
  ])
})

async function fromDuckDb(query: string): Promise<void> {
  const instance = await DuckDBInstance.create(':memory:')
  const connection = await instance.connect()
  await connection.run(`COPY (${query}) TO '${file}' (COMPRESSION uncompressed)`)
  connection.closeSync()
  instance.closeSync()
}

test('fields of a struct that disagree on the list round them', { tags: 'slow' }, async () => {
  await fromDuckDb(`FROM (VALUES ([{a: 1, b: 1}, {a: 1, b: 1}]), (NULL), ([]), ([NULL]), ([{a: 1, b: 1}])) v(list)`)
  await db.execute('CREATE TABLE pairs (list jsonb, id serial)')
  const shapes = `SELECT regexp_replace(list::text, '[{][^}]*[}]', '{}', 'g') AS list FROM loaded ORDER BY id`
  // A changed footer may describe another type.
  const found = await outcomes('pairs (list)', shapes, false)
  const whole = ['[{}, {}]', null, '[]', '[null]', '[{}]'].map((list) => ({ list }))
  expect(found.delete(JSON.stringify(whole))).toBe(true)
  expect([...found]).toEqual([['22P04', expect.any(String)]])
})

test('names that an object would lose', async () => {
  await db.execute('CREATE TABLE named (v json)')
  const load = () => db.execute(`COPY named FROM '${file}' (FORMAT parquet)`)
  await fromDuckDb(`SELECT MAP {'__proto__': 1, 'a': 2} AS v`)
  await load()
  expect(await db.query('SELECT v::text FROM named')).toEqual([{ v: '{"__proto__":1,"a":2}' }])
  for (const struct of [`{'__proto__': 1}`, `{'a.b': 1, a: {b: 2}}`]) {
    await fromDuckDb(`SELECT ${struct} AS v`)
    await expect(load()).rejects.toThrow(/a field named v\..* cannot be read/)
  }
})
