/** COPY to and from Parquet files: DuckDB reads what is written, and what is read is what was written. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DuckDBInstance, type JS } from '@duckdb/node-api'
import { Column, duration, field, list, Table, Type, tableFromIPC, tableToIPC } from '@uwdata/flechette'
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { readVariant } from '../../sql/transfer/parquet/variant.ts'

async function open(): Promise<Database> {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  return db
}
function temporaryFile(name = 'rows.parquet'): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-parquet-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return join(folder, name)
}
async function duck(text: string): Promise<Record<string, JS>[]> {
  const instance = await DuckDBInstance.create(':memory:')
  const connection = await instance.connect()
  try {
    return (await connection.runAndReadAll(text)).getRowObjectsJS()
  } finally {
    connection.closeSync()
    instance.closeSync()
  }
}

/** Column definition, DuckDB's type for it, a value in SQL, and what DuckDB prints of it. */
const TYPES = [
  ['boolean', 'BOOLEAN', 'true', 'true'],
  ['smallint', 'SMALLINT', '-3', '-3'],
  ['integer', 'INTEGER', '2147483647', '2147483647'],
  ['bigint', 'BIGINT', '9007199254740993', '9007199254740993'],
  ['real', 'FLOAT', '1.5', '1.5'],
  ['double precision', 'DOUBLE', '0.1', '0.1'],
  ['numeric(9,2)', 'DECIMAL(9,2)', '-1234567.89', '-1234567.89'],
  ['numeric(18,4)', 'DECIMAL(18,4)', '12345678901234.5678', '12345678901234.5678'],
  [
    'numeric(38,10)',
    'DECIMAL(38,10)',
    '-1234567890123456789012345678.0123456789',
    '-1234567890123456789012345678.0123456789',
  ],
  ['text', 'VARCHAR', "'häl€lo 🦊'", 'häl€lo 🦊'],
  ['varchar(5)', 'VARCHAR', "''", ''],
  ['bytea', 'BLOB', String.raw`'\x00ff'`, String.raw`\x00\xFF`],
  ['date', 'DATE', "'1969-12-31'", '1969-12-31'],
  ['time', 'TIME', "'12:34:56.789'", '12:34:56.789'],
  ['timestamp', 'TIMESTAMP', "'1900-02-28 12:00:00.123456'", '1900-02-28 12:00:00.123456'],
  ['timestamptz', 'TIMESTAMP WITH TIME ZONE', "'infinity'", 'infinity'],
  ['interval', 'VARCHAR', "'1 day -1 month'", '-1 mons +1 day'],
  ['uuid', 'UUID', "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'],
  ['json', 'JSON', `'{"b": 1.50,  "a": 2}'`, '{"b": 1.50,  "a": 2}'],
  ['jsonb', 'JSON', `'{"b": 1.50, "a": [null]}'`, '{"a": [null], "b": 1.50}'],
  ['integer[]', 'INTEGER[]', "'{1,NULL,3}'", '[1, NULL, 3]'],
  ['text[]', 'VARCHAR[]', "'{}'", '[]'],
  ['numeric(5,1)[]', 'DECIMAL(5,1)[]', "'{1.5}'", '[1.5]'],
  ['vector(3)', 'FLOAT[]', "'[1,2.5,-3]'", '[1.0, 2.5, -3.0]'],
] as const

test('every type has its place', async () => {
  const db = await open()
  const file = temporaryFile()
  await db.execute(`CREATE TABLE t (${TYPES.map(([type], i) => `c${i} ${type}`).join(', ')})`)
  await db.execute(
    `INSERT INTO t VALUES (${TYPES.map(([, , value]) => value).join(', ')}), (${TYPES.map(() => 'NULL').join(', ')})`,
  )
  expect(await db.execute(`COPY t TO '${file}' (FORMAT parquet)`)).toBe(2)

  const described = await duck(`DESCRIBE FROM '${file}'`)
  expect(described.map(({ column_type: type }) => type)).toEqual(TYPES.map(([, type]) => type))
  const texts = TYPES.map((_, i) => `c${i}::text AS c${i}`).join(', ')
  expect(await duck(`SELECT ${texts} FROM '${file}'`)).toEqual([
    Object.fromEntries(TYPES.map(([, , , text], i) => [`c${i}`, text])),
    Object.fromEntries(TYPES.map((_, i) => [`c${i}`, null])),
  ])

  await db.execute('CREATE TABLE again (LIKE t)')
  expect(await db.execute(`COPY again FROM '${file}' (FORMAT parquet)`)).toBe(2)
  expect(await db.query('SELECT t::text FROM t')).toEqual(await db.query('SELECT again::text AS t FROM again'))
})

test('a negative zero keeps its sign among other zeros', async () => {
  const db = await open()
  const file = temporaryFile()
  await db.execute(`CREATE TABLE t AS SELECT z AS wide, z::real AS narrow, ARRAY[z, 0] AS list, ARRAY[z, 0]::vector(2) AS place, ARRAY[z]::vector AS free
    FROM unnest('{0,-0,0,0,-0,0}'::float8[]) z; CREATE TABLE again (LIKE t)`)
  await db.execute(`COPY t TO '${file}' (FORMAT parquet); COPY again FROM '${file}' (FORMAT parquet)`)
  expect(await db.query('SELECT again::text AS t FROM again')).toEqual(await db.query('SELECT t::text FROM t'))
})

test('what DuckDB writes is read, by the names of its columns', async () => {
  const db = await open()
  for (const codec of ['snappy', 'zstd', 'gzip', 'uncompressed']) {
    const file = temporaryFile()
    await duck(
      `COPY (SELECT i::int AS id, 'row ' || i AS body, i / 4 AS half, [i, 1] AS list, {'a': i} AS object, i::usmallint AS tiny,
      interval (i) day AS span FROM range(3000) r(i)) TO '${file}' (FORMAT parquet, CODEC ${codec}, ROW_GROUP_SIZE 2048)`.replace(
        '::utinyint',
        '::usmallint',
      ),
    )
    await db.execute('DROP TABLE IF EXISTS t')
    await db.execute(
      'CREATE TABLE t (body text, id bigint, half numeric, list int[], object jsonb, tiny int, span interval)',
    )
    expect(await db.execute(`COPY t FROM '${file}' (FORMAT parquet)`)).toBe(3000)
    expect(await db.query('SELECT * FROM t WHERE id = 2999')).toEqual([
      {
        body: 'row 2999',
        id: '2999',
        half: '749.75',
        list: [2999, 1],
        object: { a: 2999 },
        tiny: 2999,
        span: expect.objectContaining({ days: 2999 }),
      },
    ])
  }
})

test("NULLs among DuckDB's arrays of a fixed size move no value to another row", async () => {
  const db = await open()
  const file = temporaryFile()
  const some = (every: number, value: string) => `CASE WHEN i % ${every} > 0 THEN ${value} END`
  const three = some(3, `[i, ${some(4, '1')}, 2]::int[3]`)
  const shapes = [
    three,
    some(5, `[${three}, [i, i, i], NULL]::int[3][]`),
    some(5, `[${three}, [i, i, i]]::int[3][2]`),
    some(5, `[${some(2, '[i, 1]')}, [], [i]]::int[][3]`),
    some(5, `{'a': ${three}, 'b': i}`),
    some(5, `[${some(2, `{'a': i, 'b': 'x' || i}`)}, {'a': 1, 'b': NULL}]::struct(a int, b text)[2]`),
    some(2, `['a' || i, 'b']::text[2]`),
  ]
  await db.execute('CREATE TABLE t (id int, value jsonb, said text, v vector(2))')
  for (const shape of shapes) {
    await duck(
      `COPY (SELECT i::int AS id, ${shape} AS value, to_json(value)::text AS said, ${some(2, '[i, 1]::float[2]')} AS v
      FROM range(3000) r(i)) TO '${file}' (FORMAT parquet, ROW_GROUP_SIZE 2048)`,
    )
    await db.execute('TRUNCATE t')
    expect(await db.execute(`COPY t FROM '${file}' (FORMAT parquet)`)).toBe(3000)
    const wrong = `SELECT * FROM t WHERE value IS DISTINCT FROM said::jsonb
      OR v IS DISTINCT FROM CASE WHEN id % 2 > 0 THEN ARRAY[id, 1]::vector END LIMIT 2`
    expect(await db.query(wrong), shape).toEqual([])
  }
})

test('a file that does not fit says what is wrong with it', async () => {
  const db = await open()
  const file = temporaryFile()
  await db.execute(`COPY (SELECT 1 AS a, 'x' AS b) TO '${file}' (FORMAT parquet)`)
  await db.execute('CREATE TABLE t (a int); CREATE TABLE u (a int, c int); CREATE TABLE w (b int)')
  const copy = (text: string) => db.execute(`COPY ${text} FROM '${file}' (FORMAT parquet)`)
  await expect(copy('t')).rejects.toMatchObject({
    code: '22P04',
    message: 'column "b" of the Parquet file is not in relation "t"',
  })
  await expect(copy('u')).rejects.toMatchObject({
    code: '22P04',
    message: 'column "c" of relation "u" is not in the Parquet file',
  })
  await expect(copy('w (b)')).rejects.toMatchObject({ code: '22P02', where: 'COPY w, line 1, column b' })
  await db.execute(`CREATE FUNCTION no(int) RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RAISE 'no'; END$$;
    CREATE TABLE checked (a int CHECK (no(a)))`)
  const text = `COPY checked (a) FROM '${file}' (FORMAT parquet)`
  await expect(db.execute(`DO $$BEGIN ${text}; END$$`)).rejects.toMatchObject({
    where: `PL/pgSQL function no(integer) line 1 at RAISE\nCOPY checked, line 1\nSQL statement "${text}"
PL/pgSQL function inline_code_block line 1 at SQL statement`,
  })
  expect(await copy('t (a)')).toBe(1)
  await db.execute(`COPY (SELECT 'no Parquet, but long enough') TO '${file}'`)
  await expect(copy('t')).rejects.toMatchObject({ code: '22P04' })
  await expect(db.execute(`COPY t TO '${file}' (FORMAT parquet, DELIMITER ';')`)).rejects.toMatchObject({
    code: '42601',
  })
})

test('vectors are marked as fixed-size lists for Arrow, unless one is NULL', async () => {
  const db = await open()
  const file = temporaryFile()
  const others = TYPES.map(([type, , value], i) => `(${value})::${type} AS c${i}`).join(', ')
  await db.execute(
    `COPY (SELECT '[1,2]'::vector(2) AS whole, NULL::vector(2) AS gaps, ${others}) TO '${file}' (FORMAT parquet)`,
  )
  const [mark] = await duck(
    `SELECT value::text AS value FROM parquet_kv_metadata('${file}') WHERE key = 'ARROW:schema'`,
  )
  const { fields } = tableFromIPC(Uint8Array.from(Buffer.from(mark!.value as string, 'base64'))).schema
  expect(fields).toHaveLength(2 + TYPES.length)
  expect(fields.slice(0, 2)).toMatchObject([
    { name: 'whole', type: { typeId: Type.FixedSizeList, stride: 2 } },
    { name: 'gaps', type: { typeId: Type.List } },
  ])
})

test.each(['NULL', "'NaN'"])('a list with %s in it is no vector', async (element) => {
  const db = await open()
  const file = temporaryFile()
  await duck(`COPY (SELECT [1, ${element}::float] AS v) TO '${file}'`)
  await db.execute('CREATE TABLE t (v vector(2))')
  await expect(db.execute(`COPY t FROM '${file}' (FORMAT parquet)`)).rejects.toMatchObject({
    where: 'COPY t, line 1, column v',
  })
})

/** The texts of a file's column, read into one of this type. */
async function readAs(type: string, file: string, name = 'x'): Promise<unknown[]> {
  const db = await open()
  await db.execute(
    `CREATE DOMAIN words AS text[]; CREATE TABLE t (${name} ${type}); COPY t FROM '${file}' (FORMAT parquet)`,
  )
  return (await db.query(`SELECT ${name}::text AS x FROM t`)).map(({ x }) => x)
}
async function duckFile(select: string): Promise<string> {
  const file = temporaryFile()
  await duck(`COPY (SELECT ${select}) TO '${file}' (PARQUET_VERSION v2)`)
  return file
}
/** For what DuckDB does not write: these are pyarrow's. */
function arrowFile(base64: string): string {
  const file = temporaryFile()
  writeFileSync(file, base64, 'base64')
  return file
}

test.each([
  ['4294967295::uinteger', 'bigint', '4294967295'],
  ['[4294967295, NULL, 0]::uinteger[]', 'bigint[]', '{4294967295,NULL,0}'],
  [
    "{a: 9007199254740993, b: 4294967295::uinteger, c: 'nan'::double}",
    'json',
    '{"a":9007199254740993,"b":4294967295,"c":"NaN"}',
  ],
  ['[[0.3, -0.05, 100, 1234567890123456789.12], [], NULL]', 'json', '[[0.3,-0.05,100,1234567890123456789.12],[],null]'],
  [
    "[{a: timestamp '1969-12-31 23:59:59.123056', b: date 'infinity'}]",
    'json',
    '[{"a":"1969-12-31T23:59:59.123056","b":"infinity"}]',
  ],
  [
    "map {timestamp '2020-01-02 03:04:05': {\"at\": timestamptz '2020-01-02 03:04:05+02', name: 'Z'}}",
    'json',
    '{"2020-01-02T03:04:05.000":{"at":"2020-01-02T01:04:05.000Z","name":"Z"}}',
  ],
  ["{a: '[9007199254740993]'::json, b: 'A'::blob}", 'json', '{"a":[9007199254740993],"b":[65]}'],
  [
    "map {date '2020-01-02': map {0.3::decimal(30,1): map {0.7: 0.3}}}",
    'json',
    '{"2020-01-02T00:00:00.000Z":{"0.3":{"0.7":0.3}}}',
  ],
  ["{a: 1, b: ['x']}::variant", 'jsonb', '{"a": 1, "b": ["x"]}'],
  ['1234567890123456.78::decimal(18,2)::variant', 'json', '1234567890123456.78'],
  [`map {'{"a":1}'::json: 1, '{"a":2}'::json: 2}`, 'json', '{"{\\"a\\":1}":1,"{\\"a\\":2}":2}'],
  ["['1', '2,3', NULL]", 'jsonb', '["1", "2,3", null]'],
  ['[true]', 'json', '[true]'],
  ["['a,b', 'NULL', NULL, '', 'c']", 'words', '{"a,b","NULL",NULL,"",c}'],
  ["['a,b', 'c']", 'text', '{"a,b",c}'],
  ["['[1,2)']", 'int4multirange', '{[1,2)}'],
  ['[1.5, 2]', 'halfvec', '[1.5,2]'],
])('%s is read exactly as %s', async (value, type, text) => {
  expect(await readAs(type, await duckFile(`${value} AS x`))).toEqual([text])
})

test.each(['date', 'timestamp'])('a %s that SQL does not have is refused', async (type) => {
  const file = await duckFile(`${type} '9000-01-01 (BC)' AS x`)
  await expect(readAs(type, file)).rejects.toMatchObject({ code: '22008' })
})

/** A value in DuckDB, and as JSON. */
const VARIANTS = [
  ['NULL', 'null'],
  ['true', 'true'],
  ['(-5)::tinyint', '-5'],
  ['(-300)::smallint', '-300'],
  ['70000', '70000'],
  ['9007199254740993', '9007199254740993'],
  ['0.1::double', '0.1'],
  ['1.5::float', '1.5'],
  ['(-0.05)::decimal(4,2)', '-0.05'],
  ['1234567890123456.78::decimal(18,2)', '1234567890123456.78'],
  ['(-12345678901234567890.123)::decimal(30,3)', '-12345678901234567890.123'],
  ["date '1969-12-31'", '"1969-12-31T00:00:00.000Z"'],
  ["timestamp '2020-01-02 03:04:05.123456'", '"2020-01-02T03:04:05.123456"'],
  ["timestamptz '2020-01-02 03:04:05+02'", '"2020-01-02T01:04:05.000Z"'],
  ["'A'::blob", '[65]'],
  ["'🦊'", '"🦊"'],
  ["repeat('é', 100)", `"${'é'.repeat(100)}"`],
  ["'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid", '"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"'],
  ['range(300)', JSON.stringify([...Array(300).keys()])],
  ['{z: [1, NULL], a: {b: 0.25, c: NULL}, e: []}', '{"z":[1,null],"a":{"b":0.25,"c":null},"e":[]}'],
  ['[{a: 1.5}, NULL]', '[{"a":1.5},null]'],
]

test('variants are read with every digit and member, shredded or not', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (x jsonb, expected text)')
  const row = ([value, json]: string[]) => `SELECT (${value})::variant AS x, '${json}' AS expected`
  const own = '{"__proto__":{"x":1},"y":2}'
  // DuckDB shreds by the commonest type, and encodes the others.
  const flags = Array(30).fill(['false', 'false'])
  const objects = [
    ['{a: 1, b: 2}', '{"a":1,"b":2}'],
    ['{a: 2}', '{"a":2}'],
    ['{a: [3], c: 4}', '{"a":[3],"c":4}'],
  ]
  for (const rows of [[...VARIANTS, ...flags, [`'${own}'::json`, own]], objects, ...VARIANTS.map((each) => [each])]) {
    const file = await duckFile(`* FROM (${rows.map(row).join(' UNION ALL ')})`)
    await db.execute('TRUNCATE t')
    expect(await db.execute(`COPY t FROM '${file}' (FORMAT parquet)`)).toBe(rows.length)
    expect(
      await db.query("SELECT x::text, expected FROM t WHERE x IS DISTINCT FROM nullif(expected, 'null')::jsonb"),
    ).toEqual([])
  }
})

test('a variant that ends too early is refused', () => {
  const [metadata, object] = [Buffer.from([1, 1, 0, 1, 97]), Buffer.from([2, 1, 0, 0, 2, 12, 7])]
  const spelling = { decimal: String, date: String, timestamp: String }
  expect(readVariant(metadata, object, spelling)).toEqual(new Map([['a', 7]]))
  for (let end = 0; end < object.length; end++)
    expect(() => readVariant(metadata, object.subarray(0, end), spelling)).toThrow('a VARIANT is damaged')
  for (let end = 0; end < metadata.length; end++)
    expect(() => readVariant(metadata.subarray(0, end), object, spelling)).toThrow('a VARIANT is damaged')
})

test('a time in UTC keeps its moment, whatever the zone of the session', async () => {
  const db = await open()
  const file = await duckFile(
    "'12:00:00+05'::timetz AS one, ['12:00:00+05'::timetz] AS list, '12:00:00'::time AS local",
  )
  await db.execute(`CREATE TABLE t (one timetz, list timetz[], local timetz);
    SET timezone = 'Asia/Tokyo'; COPY t FROM '${file}' (FORMAT parquet)`)
  expect(await db.query('SELECT t::text FROM t')).toEqual([{ t: '(07:00:00+00,{07:00:00+00},12:00:00+09)' }])
})

test('a map whose keys would all get one name is refused', async () => {
  const file = await duckFile("map {{x: 1}: 'a', {x: 2}: 'b'} AS x")
  await expect(readAs('json', file)).rejects.toMatchObject({ code: '0A000' })
})

test('a long name finds its shortened column', async () => {
  const name = 'x'.repeat(70)
  expect(await readAs('int', await duckFile(`1 AS ${name}`), name)).toEqual(['1'])
})

test('timestamps in INT96, as Spark writes them', async () => {
  const file =
    arrowFile(`UEFSMRUAFTwVPCwVBhUAFQYVBhwAAAACAAAAAwMA/KikCwoAAOOEJQAAAAAAAAAAAK3ZJAAVBBksNQAYBnNjaGVtYRUCABUGJQIYAXgAFgYZHB
     kcJgAcFQYZJQYAGRgBeBUAFgYWYhZiJghJHBUAFQAVAgA8KQYZJgIEAAAAFmIWBiYIFmIAKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI1
     LjAuMRkcHAAAAHoAAABQQVIx`)
  expect(await readAs('timestamp', file)).toEqual(['2020-01-02 03:04:05.123456', '1900-01-01 00:00:00', null])
})

test('a column of NULLs under LZ4', async () => {
  const file =
    arrowFile(`UEFSMRUEFQAVAkwVABUAEgAAABUAFQ4VECwVAhUQFQYVBhwAAABwAgAAAAIAABUEGSw1ABgGc2NoZW1hFQIAFQIlAhgBeAAWAhkcGRwmABwVAh
     k1AAYQGRgBeBUOFgIWUBZUJiYmCCksFQQVABUCABUAFRAVAgA8KQYZJgIAAAAAFlAWAiYIFlQAKCBwYXJxdWV0LWNwcC1hcnJvdyB2ZXJzaW9u
     IDI1LjAuMRkcHAAAAIQAAABQQVIx`)
  expect(await readAs('int', file)).toEqual([null])
})

test('what a file calls JSON is checked', async () => {
  const file =
    arrowFile(`UEFSMRUEFRIVFkwVAhUAEgAACSAFAAAAe29vcHMVABUSFRYsFQIVEBUGFQYcAAAACSACAAAAAgEBAgAVBBksNQAYBnNjaGVtYRUCABUMJQIYAX
     glJkzMAAAAFgIZHBkcJgAcFQwZNQAGEBkYAXgVAhYCFmYWbiY6JggpLBUEFQAVAgAVABUQFQIAPBYKGQYZJgACAAAAFmYWAiYIFm4AKCBwYXJx
     dWV0LWNwcC1hcnJvdyB2ZXJzaW9uIDI1LjAuMRkcHAAAAIwAAABQQVIx`)
  await expect(readAs('json', file)).rejects.toMatchObject({ code: '22P02' })
})

test('columns of one name keep their own values, and a filter finds NaN', async () => {
  const db = await open()
  const file = temporaryFile()
  await db.execute(`COPY (SELECT unnest('{1,NaN}'::real[]) AS a, 2 AS a, 'x' AS a_2) TO '${file}' (FORMAT parquet)`)
  expect(await duck(`FROM '${file}' WHERE a > 5`)).toEqual([{ a: Number.NaN, a_3: 2, a_2: 'x' }])
})

test.each([30, 40])('a group of 37 rows that claims %i is refused', async (rows) => {
  const file = await duckFile('range AS x FROM range(37)')
  const bytes = readFileSync(file)
  // The last 64-bit field of that value, as Thrift writes it.
  bytes[bytes.lastIndexOf(Buffer.from([0x16, 2 * 37])) + 1] = 2 * rows
  writeFileSync(file, bytes)
  await expect(readAs('int', file)).rejects.toThrow('are missing')
})

test.each([0, 1, 2, 3] as const)("Arrow's durations of unit %i go into intervals", async (unit) => {
  const [db, file] = [await open(), temporaryFile()]
  const fields = [field('n', duration(unit)), field('one', duration(unit)), field('many', list(duration(unit)))]
  const empty = fields.map(({ type }) => new Column([], type))
  const schema = Buffer.from(tableToIPC(new Table({ fields }, empty), { format: 'stream' })!).toString('base64')
  await duck(`COPY (SELECT n, n AS one, [-n, NULL] AS many FROM (SELECT ${90 * 1000 ** unit}::bigint AS n))
    TO '${file}' (KV_METADATA {'ARROW:schema': '${schema}'})`)
  await db.execute(`CREATE DOMAIN pause AS interval; CREATE TABLE t (one pause, many interval[], n bigint);
    COPY t FROM '${file}' (FORMAT parquet)`)
  const { rows } = await db.pool.query('SELECT t::text FROM t')
  expect(rows).toEqual([{ t: `(00:01:30,"{-00:01:30,NULL}",${90 * 1000 ** unit})` }])
})

/** By pyarrow, with `data_page_version='2.0'` and without a dictionary. Its header leaves empty lists out of the NULLs. */
const SECOND_VERSION = `
  UEFSMRUGFSwVLFwVCBUAFQgVABUIFQQSHBgIAgAAAAAAAAAYCAEAAAAAAAAAFgAoCAIAAAAAAAAAGAgBAAAAAAAAABERAAAACAADDAgAAQAAAAAAAAAC
  AAAAAAAAABUEGVw1ABgGc2NoZW1hFQIANQIYAXgVAhUGTDwAAAA1BBgEbGlzdBUCADUCGAdlbGVtZW50FQIAFQQlAhgBYQAWCBkcGRwmABwVBBklBgAZ
  SAF4BGxpc3QHZWxlbWVudAFhFQIWCBa0ARa0ASYIPBgIAgAAAAAAAAAYCAEAAAAAAAAAFgAoCAIAAAAAAAAAGAgBAAAAAAAAABERABkcFQAVABUCADwp
  JggAGVYCAgAABAAAABa0ARYIJggWtAEAGRwYDEFSUk9XOnNjaGVtYRigAi8vLy8vOUFBQUFBUUFBQUFBQUFLQUF3QUJnQUZBQWdBQ2dBQUFBQUJCQUFN
  QUFBQUNBQUlBQUFBQkFBSUFBQUFCQUFBQUFFQUFBQUVBQUFBcVAvLy93QUFBUXdVQUFBQUdBQUFBQVFBQUFBQkFBQUFFQUFBQUFFQUFBQjRBQUFBMVAv
  Ly85RC8vLzhBQUFFTkZBQUFBQ0FBQUFBRUFBQUFBUUFBQUNnQUFBQUVBQUFBYVhSbGJRQUFBQUFFQUFRQUJBQUFBQkFBRkFBSUFBWUFCd0FNQUFBQUVB
  QVFBQUFBQUFBQkFoQUFBQUFjQUFBQUJBQUFBQUFBQUFBQkFBQUFZUUFBQUFnQURBQUlBQWNBQ0FBQUFBQUFBQUZBQUFBQQAYIHBhcnF1ZXQtY3BwLWFy
  cm93IHZlcnNpb24gMjUuMC4wGRwcAAAAGwIAAFBBUjE=`

test('empty and NULL lists keep their places, in pages of the second version and in structs', async () => {
  const [db, lists, structs] = [await open(), temporaryFile(), temporaryFile()]
  writeFileSync(lists, Buffer.from(SECOND_VERSION, 'base64'))
  await duck(`COPY (SELECT {'a': NULL::int[], 'b': NULL::struct(c int)} AS x) TO '${structs}'`)
  await db.execute('CREATE TABLE t (x json)')
  for (const file of [lists, structs]) await db.execute(`COPY t FROM '${file}' (FORMAT parquet)`)
  const { rows } = await db.pool.query('TABLE t')
  expect(rows.map(({ x }) => x)).toEqual([[{ a: 1 }], [], null, [{ a: 2 }], { a: null, b: null }])
})

test('values that go by their text do not depend on how the session prints', async () => {
  const [db, file] = [await open(), temporaryFile()]
  await db.query(`CREATE DOMAIN measure AS float8; CREATE DOMAIN moments AS timestamptz[];
    CREATE TABLE t (at timestamptz(3), ats moments, size measure, sizes jsonb);
    COPY (SELECT at, ARRAY[at] AS ats, size, ARRAY[size] AS sizes
      FROM (VALUES (timestamptz '2024-01-02 00:00Z', float8 '0.30000000000000004')) v (at, size)) TO '${file}' (FORMAT parquet);
    SET LOCAL DateStyle = SQL; SET LOCAL TimeZone = 'Asia/Shanghai'; SET LOCAL extra_float_digits = 0;
    COPY t FROM '${file}' (FORMAT parquet)`)
  const at = new Date('2024-01-02T00:00Z')
  expect(await db.query('TABLE t')).toEqual([{ at, ats: [at], size: 0.1 + 0.2, sizes: [0.1 + 0.2] }])
})
