/** Text files as people save them, and what they are taken for. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { describe } from '../../server/transfer/delimited/describe.ts'
import { columnsOf, loadText, type Told, understand } from '../../server/transfer/delimited/load.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'

function fileOf(contents: string | Buffer, name = 'people.csv'): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-text-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, name)
  writeFileSync(path, contents)
  return path
}

let opened: Database | undefined
afterAll(() => opened?.close())
async function load(
  contents: string | Buffer,
  told: Told = {},
  before = '',
): Promise<{ types: string; rows: unknown[] }> {
  opened ??= await Database.open(Config.default().path(':memory:').sessions(2))
  const client = await opened.pool.connect()
  try {
    await client.query(`DROP TABLE IF EXISTS people; ${before}`)
    const understood = await understand(fileOf(contents), told, QUIET, await columnsOf(client, 'people'))
    await loadText(client, understood, 'people', QUIET)
    const { rows } = await client.query('SELECT people::text AS row FROM people')
    return {
      types: understood.columns.map(({ name, type }) => `${name} ${type}`).join(', '),
      rows: rows.map(({ row }) => row),
    }
  } finally {
    await client.query('COMMIT')
    client.release()
  }
}

const PLAIN = 'name,amount,born\nZoë,1234.5,2001-02-28\n"Lee, Ann",7.25,1999-12-31\n'
const EXPECTED = {
  types: 'name text, amount numeric, born date',
  rows: ['(Zoë,1234.5,2001-02-28)', '("Lee, Ann",7.25,1999-12-31)'],
}
const GERMAN = 'name;amount;born\r\nZoë;1.234,5;28.02.2001\r\nLee, Ann;7,25;31.12.1999\r\n'

test.each([
  ['UTF-8', PLAIN],
  ['a byte order mark', `\ufeff${PLAIN}`],
  ['UTF-16', Buffer.from(`\ufeff${PLAIN}`, 'utf16le')],
  ['UTF-16 the other way round, without a mark', Buffer.from(PLAIN, 'utf16le').swap16()],
  ['Windows-1252', Buffer.from(PLAIN, 'latin1')],
  ['semicolons and decimal commas', GERMAN],
  ["Excel's line", `sep=;\r\n${GERMAN}`],
  ['tabs', GERMAN.replaceAll(';', '\t')],
  ['bars', GERMAN.replaceAll(';', '|')],
  ['titles above', `Members;;\n\nprinted 1.1.2026;;\n${GERMAN}`],
  ['empty lines and cells', `${PLAIN.replace('\n', '\n\n')},,\n\n`],
  ['months first', PLAIN.replace('2001-02-28', '02/28/2001').replace('1999-12-31', '12/31/99')],
  ['months in words', PLAIN.replace('2001-02-28', '28 Feb 2001').replace('1999-12-31', '31-Dec-1999')],
  ['money', PLAIN.replace('1234.5', '"$1,234.5"').replace('7.25', '$7.25')],
])('%s', async (_, contents) => {
  expect(await load(contents)).toEqual(EXPECTED)
})

test('codes stay text, and what is missing is NULL', async () => {
  expect(await load('zip\tn\tok\n01234\t1\tyes\n99999\tn/a\tno\n')).toEqual({
    types: 'zip text, n integer, ok boolean',
    rows: ['(01234,1,t)', '(99999,,f)'],
  })
})

test('what can mean two things has to be said', async () => {
  await expect(load('day;x\n01/02/2026;a\n')).rejects.toThrow(
    'line 2: nothing says whether "01/02/2026" begins with the day',
  )
  expect((await load('day;x\n01/02/2026;a\n', { days: 'dmy' })).rows).toEqual(['(2026-02-01,a)'])
  await expect(load('n;x\n1.234;a\n')).rejects.toThrow('line 2: nothing says whether "1.234" has a decimal point')
  expect((await load('n;x\n1.234;a\n', { decimal: ',' })).rows).toEqual(['(1234,a)'])
  await expect(load('v\n1,5\n2,25\n')).rejects.toThrow('line 2: nothing says whether "1,5" is one number or two')
  expect((await load('v\n1,5\n2,25\n', { separator: ';' })).rows).toEqual(['(1.5)', '(2.25)'])
})

test('numbers that may all be addresses stay text, and the way to numbers is told', async () => {
  const sales = 'n;x\n1.234.123.200;a\n2.100.200.100;b\n'
  const said = async (text: string) => describe(await understand(fileOf(text), {}, QUIET))
  expect((await load(sales, { decimal: ',' })).types).toBe('n text, x text')
  expect(await said(sales)).toContain('n is text because all its cells may be IPv4 addresses')
  expect(await said('ip;empty\n10.0.0.1;\n')).not.toContain('IPv4')
  const { rows } = await load(sales, { decimal: ',' }, 'CREATE TABLE people (n bigint, x text)')
  expect(rows).toEqual(['(1234123200,a)', '(2100200100,b)'])
})

test('addresses and lists do not make thousands of decimals', async () => {
  const hosts = 'lat,ip\n52.520,192.168.178.100\n48.137,192.168.178.101\n'
  const rows = ['(52.520,192.168.178.100)', '(48.137,192.168.178.101)']
  expect(await load(hosts)).toEqual({ types: 'lat numeric, ip text', rows })
  expect((await load(hosts, {}, 'CREATE TABLE people (lat numeric, ip inet)')).rows).toEqual(rows)
  await expect(load(hosts.replaceAll(',', ';'))).rejects.toThrow('nothing says whether "52.520"')
  expect((await load('n;x\n1.200.100.100;a\n1.500;b\n')).rows).toEqual(['(1200100100,a)', '(1500,b)'])

  const parts = 'weight,bins\n1.250,"1,2"\n2.500,"3,4"\n'
  await expect(load(parts)).rejects.toThrow('line 2: nothing says whether "1.250"')
  expect(await load(parts, { decimal: '.' })).toEqual({
    types: 'weight numeric, bins text',
    rows: ['(1.250,"1,2")', '(2.500,"3,4")'],
  })
})

test('no group of thousands begins with a zero', async () => {
  expect((await load('id,w\n1,"0,125"\n2,"1,250"\n')).rows).toEqual(['(1,0.125)', '(2,1.250)'])
  expect((await load('id;w\n1;0.125\n2;1.250\n')).rows).toEqual(['(1,0.125)', '(2,1.250)'])
})

test('domains and money are read as the file writes numbers and dates', async () => {
  const table = `CREATE DOMAIN amount numeric; CREATE DOMAIN price amount; CREATE DOMAIN day date;
    CREATE TABLE people (p price, d day, m money)`
  const { rows } = await load('p;d;m\n1.250;02.03.2024;12,50\n1;epoch;1\n', { decimal: ',', days: 'dmy' }, table)
  expect(rows).toEqual(['(1250,2024-03-02,$12.50)', '(1,1970-01-01,$1.00)'])
})

test('a date without marks goes into a column of dates, and into no new one', async () => {
  const table = 'CREATE TABLE people (d date, t timestamp)'
  expect((await load('d,t\n20240105,20241231 13:05\n', {}, table)).rows).toEqual(['(2024-01-05,"2024-12-31 13:05:00")'])
  await expect(load('d\n31122024\n', {}, table)).rejects.toThrow('"31122024" is no date')
  expect((await load('d,n\n20240105,1\n')).rows).toEqual(['(20240105,1)'])
})

test('quotes behind backslashes are named, and a backslash at the end of a cell is none', async () => {
  await expect(load('id,t\n1,"a \\"q\\" b"\n2,"c"\n')).rejects.toThrow('line 2: a quote is written as \\" there')
  expect((await load('t,id\n"C:\\",1\n')).rows).toEqual(['("C:\\\\",1)'])
})

test('a wrong cell is named by line and column', async () => {
  const table = 'CREATE TABLE people ("Name" text, amount numeric(5,2), born date)'
  expect((await load('born;name;amount\n1.2.2003;Bo;2,5\n', {}, table)).rows).toEqual(['(Bo,2.50,2003-02-01)'])
  await expect(load('name,amount\nBo,1\n\nAl,x1\n', {}, table)).rejects.toThrow(
    'line 4, column amount: "x1" is no number',
  )
  await expect(load('name,amount\nBo,1\n"A\nl",12345\n', {}, table)).rejects.toThrow(
    'line 3, column amount: numeric field overflow',
  )
  await expect(load('name,amount\nBo,1,2,3\nBo,1\nCy,2\n', {}, table)).rejects.toThrow(
    'line 2 has 4 cells where the table has 2',
  )
  await expect(load('id,j\n1,{}\n2,{}\n3,{]\n', {}, 'CREATE TABLE people (id int, j json)')).rejects.toThrow(
    'line 4, column j: invalid input syntax for type json',
  )
  await expect(load('name,nose\nBo,1\n', {}, table)).rejects.toThrow('table people has no column nose')
})

test('other character sets have to be said', async () => {
  const cyrillic = Buffer.concat([
    Buffer.from('name,n\n'),
    Buffer.from([0xcf, 0xf0, 0xe8, 0xe2, 0xe5, 0xf2]),
    Buffer.from(',1\n'),
  ])
  await expect(load(cyrillic)).rejects.toThrow('say which, as --encoding windows-1251')
  expect((await load(cyrillic, { encoding: 'windows-1251' })).rows).toEqual(['(Привет,1)'])
  const korean = Buffer.from('name,n\n\x8c\x63\xb9\xe6,1\n', 'latin1')
  for (const encoding of ['euc-kr', 'CP949']) expect((await load(korean, { encoding })).rows).toEqual(['(똠방,1)'])
  const chinese = (bytes: string) => load(Buffer.from(`name,n\n${bytes},1\n`, 'latin1'), { encoding: 'Big5-HKSCS' })
  expect((await chinese('\xad\xbb\xb4\xe4')).rows).toEqual(['(香港,1)'])
  await expect(chinese('\x9d\xef')).rejects.toThrow("Hong Kong's additions to Big5 are not supported")
  for (const encoding of ['euc-kr', 'shift_jis'])
    await expect(load(Buffer.from('name,n\na\x81\xffb,1\n', 'latin1'), { encoding })).rejects.toThrow(
      `no characters of ${encoding}`,
    )
  const damaged = Buffer.concat([Buffer.from('name,n\nZoë,1\n'), Buffer.from([0xe9]), Buffer.from(',1\n')])
  await expect(load(damaged)).rejects.toThrow('line 3 has a byte that is no UTF-8')
})

test.each([
  ['in a Markdown fence', '```csv\nid,name\n1,Ann\n2,"a,b"\n```\n'],
  ['with full-width digits', 'id,name\n１,Ann\n２,"a,b"\n'],
  ['with a blank after most separators', 'id, name\n1, Ann\n2,"a,b"\n'],
])('a table %s', async (_, text) => {
  expect(await load(text)).toEqual({ types: 'id integer, name text', rows: ['(1,Ann)', '(2,"a,b")'] })
})

test('a row of units is named as the reason for a text column', async () => {
  const { columns } = await understand(fileOf('name,weight\n,kg\na,1\nb,2\nc,3\n'), {}, QUIET)
  expect(columns.map(({ slip }) => slip)).toEqual([undefined, { text: 'kg', line: 2 }])
})

test("COPY's own CSV, without a header, goes into its table", async () => {
  expect((await load('1,t\n2,f\n', {}, 'CREATE TABLE people (id int, active boolean)')).rows).toEqual([
    '(1,t)',
    '(2,f)',
  ])
})

test('a Markdown fence among the rows is never skipped', async () => {
  await expect(load('id,name\n1,Ann\n```\n2,Bo\n')).rejects.toThrow('line 3 is a Markdown fence')
  expect((await load('line\na\n```js\nb\n```\n')).rows).toEqual(['(a)', '(```js)', '(b)', '(```)'])
})

test.each([
  ['NULLs and empty texts', 'a text, b text', "('x', 'y'), (NULL, NULL), ('', ''), (' ', NULL), (NULL, NULL)"],
  ['one column', 't text', "('a,b'), (NULL), (''), ('c'), (NULL)"],
  ['other separators', 't text', "('a;b'), ('c;d'), ('e;f')"],
  ['the mark of NULL', 'a text, b text', String.raw`('\N', '\N'), ('x,\N,y', 'N/A'), ('"', '\N')`],
  ['numbers as names', '"2023" int, "2024" int', '(1, 2), (3, 4)'],
  ['names that are alike', '"A" int, a int, "x,""y" int', '(1, 2, 3)'],
  ['texts like numbers and dates', 'a text, b text, n numeric', "('2,5', '01/02/2026', 1.234)"],
  [
    'arrays, ranges and far times',
    'a int[], r daterange, d date, t timestamptz',
    "('{1,2}', '[2024-01-01,)', 'infinity', '0044-03-15 12:00+00 BC')",
  ],
])('an export with %s comes back whole', async (_, columns, values) => {
  opened ??= await Database.open(Config.default().path(':memory:').sessions(2))
  await opened.execute(
    `DROP TABLE IF EXISTS origin; CREATE TABLE origin (${columns}); INSERT INTO origin VALUES ${values}`,
  )
  const to = `${fileOf('')}.csv`
  const client = await opened.pool.connect()
  try {
    await client.query('BEGIN')
    await exportTables(client, { to, tables: ['origin'] }, QUIET)
  } finally {
    await client.query('ROLLBACK')
    client.release()
  }
  const { rows } = await load(readFileSync(to), {}, 'CREATE TABLE people (LIKE origin)')
  expect(rows.map((row) => ({ row }))).toEqual(await opened.query('SELECT origin::text AS row FROM origin'))
})

test('lines that quotes may have joined by chance are named', async () => {
  const said = async (text: string) => describe(await understand(fileOf(text), {}, QUIET))
  expect(await said('id\ttext\n1\tplain\n2\t"So it\n3\tgoes\n4\ton"\n')).toContain('stand in quotes: 1, in line 3')
  expect(await said('id\ttext\n1\tplain\n2\t"So it\ngoes on"\n')).not.toContain('stand in quotes')
})

test('what is left out, or taken for NULL, is counted', async () => {
  const text = 'a,b\nx,\\N\n,\n"",""\n\n,\n'
  expect((await load(text)).rows).toEqual(['(x,)', '("","")'])
  expect(
    describe(await understand(fileOf(text), {}, QUIET))
      .split('\n')
      .slice(1, 3),
  ).toEqual([
    'rows with nothing in them are left out: 2, the first in line 3',
    'cells with \\N are taken for NULL: 1, in line 2',
  ])
})

test.each([
  ['day;amount (EUR, net)\n01.02.2024;1,50\n13.02.2024;22,75\n', 'day date, amount_eur_net numeric'],
  ['name, first\tcity, state\nDoe, J\tAustin, TX\n', 'name_first text, city_state text'],
  ['name,tags (a;b)\nann,x;y\nbob,y;z\n', 'name text, tags_a_b text'],
  ['a,\tb\nx,\ty\n', 'a text, b text'],
  ['a\t,b\t,c\nx\t,y\t,z\n', 'a text, b text, c text'],
  ['a,b\t\nx,y\t\n', 'a text, b text'],
  ['"a","b\tc","d"\n"w","x\ty","z"\n', 'a text, b_c text, d text'],
  ['name, first;city, state\nDoe, J;Austin, TX\n', 'name_first text, city_state text'],
  ['id, title, a|b\n1, x, y|z\n', 'id integer, title text, a_b text'],
  ['1, Up, Kids|Drama\n2, Heat, Action|Crime\n', 'column_1 integer, column_2 text, column_3 text'],
])('a header with two marks: %j', async (text, types) => {
  expect((await load(text)).types).toBe(types)
})

test('a file that Windows-1252 would garble is refused', async () => {
  const holding = (cell: string) => load(Buffer.from(`a,b\n${cell},1\n`, 'latin1'))
  await expect(holding('Wroc\xb3aw')).rejects.toThrow('--encoding windows-1250')
  await expect(holding('M\x9fller')).rejects.toThrow('macintosh')
  expect((await holding('m\xb3pro \x8akoda')).rows).toEqual(['("m³pro Škoda",1)'])
  expect((await holding('Nm\xb3pro')).rows).toEqual(['(Nm³pro,1)'])
  await expect(load(Buffer.from('fffe000061000000', 'hex'))).rejects.toThrow('UTF-32')
})

test('words for nothing are counted where they become NULL, and a second currency is named', async () => {
  const present = [
    { name: 'n', type: 'numeric' },
    { name: 't', type: 'text' },
  ]
  const said = describe(await understand(fileOf('n,t\n$5,NA\nN/A,-\n€6,x\n-,y\n'), {}, QUIET, present))
  expect(said).toContain('are taken for NULL: 2, the first in line 3')
  expect(said).toContain('n has a cell unlike its others in line 4: "€6"')
})

test('dates with points begin with the day in arrays and ranges too', async () => {
  const table = 'CREATE TABLE people (r daterange, a timestamp[])'
  const text = 'r;a\n[01.02.2024,03.04.2024);{01.02.24 10:11:12.5,2024-05-06}\n'
  expect((await load(text, {}, table)).rows).toEqual([
    '("[2024-02-01,2024-04-03)","{""2024-02-01 10:11:12.5"",""2024-05-06 00:00:00""}")',
  ])
})

test("a spreadsheet's empty rows and cells stay nothing", async () => {
  const table = 'CREATE TABLE people (a text, b text)'
  expect((await load('a,b\r\nx,y\r\n,\r\n', {}, table)).rows).toEqual(['(x,y)'])
  expect((await load('"a","b"\n"x",""\n"",""\n', {}, table)).rows).toEqual(['(x,)'])
  expect((await load('a,b\n"x",""\n"",""\n', {}, table)).rows).toEqual(['(x,)'])
  expect((await load('a\nx\n\n', {}, table)).rows).toEqual(['(x,)'])
  expect((await load('a,b\nx,y\n,\n', {}, table.replace('text', 'text NOT NULL'))).rows).toEqual(['(x,y)'])
  expect((await load('2023;2024\r\n1;2\r\n', {}, 'CREATE TABLE people ("2024" int, "2023" int)')).rows).toEqual([
    '(2,1)',
  ])
})

test('NA and NO are countries, unless something says that they are answers', async () => {
  expect(await load('id,country,answer,agrees\n1,NA,NA,NO\n2,NO,NO,NO\n3,NULL,YES,\n')).toEqual({
    types: 'id integer, country text, answer boolean, agrees text',
    rows: ['(1,NA,,NO)', '(2,NO,f,NO)', '(3,NULL,t,)'],
  })
})

test.each<[string, Told, string[]]>([
  ['1,,\n2,a,b\n3,c,d\n', {}, ['(1,,)', '(2,a,b)', '(3,c,d)']],
  ['Report,,\n2026-01-02,,\n1,,\n2,a,b\n3,c,d\n4,e,f\n', {}, ['(1,,)', '(2,a,b)', '(3,c,d)', '(4,e,f)']],
  ['1,a\n2,b,x,y,z\n', {}, ['(1,a,,,)', '(2,b,x,y,z)']],
  ['ann,,\nbob,1,2\n', { hasHeader: false }, ['(ann,,)', '(bob,1,2)']],
  ['Report\nbob,1,2\ncy,3,4\n', { hasHeader: false }, ['(bob,1,2)', '(cy,3,4)']],
  ['1,a,\n2,b,\n3,c,d\n', {}, ['(1,a,)', '(2,b,)', '(3,c,d)']],
])('without a header, rows with empty cells are rows: %j', async (text, told, rows) => {
  expect((await load(text, told)).rows).toEqual(rows)
})

test('stray quotes neither vanish nor swallow rows', async () => {
  expect((await load('id\tt\n1\t"Weird Al" Live\n')).rows).toEqual(['(1,"""Weird Al"" Live")'])
  for (const text of ['id\tt\n1\t"open\n2\tplain\n3\t12" single\n', 'id,t\n1,"open\n2,y\n3,"z"\n4,w\n'])
    await expect(load(text)).rejects.toThrow('line 2: a quote is opened, and closed in the middle')
})

test('a header may have years, and the names of system columns', async () => {
  expect((await load('land,2022\nChad,1\n', { hasHeader: true })).types).toBe('land text, 2022 integer')
  expect((await load('xmin,ymin\n1,2\n')).types).toBe('xmin_2 integer, ymin integer')
  for (const name of ['xmin_2', '"XMin"'])
    expect((await load('xmin,ymin\n1,2\n', {}, `CREATE TABLE people (ymin int, ${name} int)`)).rows).toEqual(['(2,1)'])
})

test.each([
  ['people.csv.zip', 'unpack it'],
  ['people.XLSX', 'save the sheet as CSV'],
  ['people', 'told by its ending'],
])('%s is refused with the cause', async (name, cause) => {
  opened ??= await Database.open(Config.default().path(':memory:').sessions(2))
  const client = await opened.pool.connect()
  onTestFinished(() => client.release())
  await expect(importTables(client, { from: fileOf('[]', name) }, QUIET)).rejects.toThrow(cause)
})

test.each<[string, Told, string]>([
  ['v\n1.2.10\n1.10.11\n', {}, 'v text'],
  ['version\n2024.1.2\n10.11.12\n', { days: 'dmy' }, 'version text'],
  ['v\n1.2.10\n', { days: 'dmy' }, 'v date'],
  ['Datum\n1.2.10\n', {}, 'datum date'],
  ['a,b,c\n01.02.10,1.2.2010,31.12.24\n', {}, 'a date, b date, c date'],
])('versions are no dates: %j', async (text, told, types) => {
  expect((await load(text, told)).types).toBe(types)
})

test.each([
  [',a\n0,x\n1,y\n', 'column_1 integer, a text'],
  [',0\n0,x\n1,y\n', 'column_1 integer, 0 text'],
  [',Report\nid,a\n0,x\n1,y\n', 'id integer, a text'],
])('the index of pandas has no name: %j', async (text, types) => {
  expect(await load(text)).toEqual({ types, rows: ['(0,x)', '(1,y)'] })
})

test('whole numbers with a fraction of zero go into integers', async () => {
  const table = 'CREATE TABLE people (a int, b bigint)'
  expect((await load('a,b\n1.0,\n-20.00,3.0\n', {}, table)).rows).toEqual(['(1,)', '(-20,3)'])
  for (const cell of ['1.5', '1.000']) await expect(load(`a,b\n${cell},1\n`, {}, table)).rejects.toThrow('line 2')
})

test('an index is told from a title that stands in the second column', async () => {
  expect((await load(',a\n0,\n1,\n2,x\n')).types).toBe('column_1 integer, a text')
  expect((await load(',Report\nland,2022\nChad,1\n', { hasHeader: true })).types).toBe('land text, 2022 integer')
})

test('a single column whose cells hold separators', async () => {
  const text = 'Name\r\nSmith, John\r\nDoe; Jane, Dr\r\nRoe, Ann\r\n'
  const rows = ['("Smith, John")', '("Doe; Jane, Dr")', '("Roe, Ann")']
  expect((await load(text, {}, 'CREATE TABLE people (name text)')).rows).toEqual(rows)
  expect(describe(await understand(fileOf(text), {}, QUIET))).toContain('a single column, say --separator tab')
  expect(await load(text, { separator: '\t' })).toEqual({ types: 'name text', rows })
  const amounts = await load('Amount\r\n1,5\r\n2,25\r\n', {}, 'CREATE TABLE people (amount numeric)')
  expect(amounts.rows).toEqual(['(1.5)', '(2.25)'])
  const quoted = await load('Amount\r\n"1,500"\r\n', {}, 'CREATE TABLE people (amount numeric)')
  expect(quoted.rows).toEqual(['(1500)'])
})

test('amounts in several currencies, and codes that begin with E, stay text', async () => {
  expect(await load('mixed,same,seat\n$5,€5,E5\n€5,6 EUR,E12\n')).toEqual({
    types: 'mixed text, same integer, seat text',
    rows: ['($5,5,E5)', '(€5,6,E12)'],
  })
})

test('codes and streets are neither numbers nor dates', async () => {
  const text = 'part,street,size,day\n12E3,1 Market 12,1e3,1 Sept 12\n1204,2 Junction 14,1.5,2. Januar 2014\n'
  expect(await load(text)).toEqual({
    types: 'part text, street text, size numeric, day date',
    rows: ['(12E3,"1 Market 12",1000,2012-09-01)', '(1204,"2 Junction 14",1.5,2014-01-02)'],
  })
  expect((await load('n,ok\n12E3,NO\n', {}, 'CREATE TABLE people (n numeric, ok bool)')).rows).toEqual(['(12000,f)'])
})

test('a first row of numbers is a header only above an index that counts', async () => {
  expect((await load(',0\n0,5\n3,4\n')).rows).toHaveLength(3)
})

test.each([
  ['x;y\n', '1,5;2,25\n', '(1.5,2.25)'],
  ['Measured in May\nx;y\n', '1,5;2,25\n', '(1.5,2.25)'],
  ['', '1,5;2,25\n', '(1.5,2.25)'],
  ['', 'ann\t2,25\n', '(ann,2.25)'],
  ['id\taddress\n', '1\tMain St, Town, UK\n', '(1,"Main St, Town, UK")'],
  ['id,tags\n', '1,a|b|c|d\n', '(1,a|b|c|d)'],
  ['', '1,a;b,2\n', '(1,a;b,2)'],
  ['Report; May\nid,tags,n\n', '1,a;b,2\n', '(1,a;b,2)'],
])('what every cell of a column holds is no separator: %j %j', async (head, line, row) => {
  expect((await load(head + line.repeat(250))).rows).toEqual(Array(250).fill(row))
})

test.each([
  ['people.csv', 'name,age\nAnn,3\n'],
  ['people.jsonl', '{"name": "Ann", "age": 3}\n'],
])('the triggers of the table that %s goes into find other tables by their bare names', async (name, contents) => {
  const from = fileOf(contents, name)
  const folder = join(dirname(from), 'store')
  const db = await Database.open(folder)
  onTestFinished(() => db.close())
  await db.execute(`CREATE TABLE people (name text, age int); CREATE TABLE audit (who text);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO audit VALUES (tg_name); RETURN new; END';
    CREATE TRIGGER early BEFORE INSERT ON people FOR EACH ROW EXECUTE FUNCTION note();
    CREATE CONSTRAINT TRIGGER late AFTER INSERT ON people INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`)
  await withClient({ folder, database: 'alopex' }, async (client) => {
    if (name.endsWith('.jsonl')) await importTables(client, { from, append: true }, QUIET)
    else await loadText(client, await understand(from, {}, QUIET, await columnsOf(client, 'people')), 'people', QUIET)
  })
  expect(await db.query('TABLE audit ORDER BY who')).toEqual([{ who: 'early' }, { who: 'late' }])
})

test.each([
  [{ days: 'dmy' }, '02/03/2024', '2024-03-02'],
  [{}, '13/03/2024', '2024-03-02'],
  [{}, '2024-03-13', '2024-02-03'],
] as const)('dates in an array are read as the others are: %j, %s', async (told, plain, inArray) => {
  const table = 'CREATE TABLE people (born date, visits date[]); BEGIN'
  const { rows } = await load(`born;visits\n${plain};{02/03/2024}\n`, told, table)
  expect(rows).toEqual([expect.stringContaining(`{${inArray}}`)])
})

test('dates with points begin with the month where the user says so, unless their column shows otherwise', async () => {
  const text = 'a,b\n01.02.2024,01.02.2024\n03.04.2024,31.12.2024\n'
  expect((await load(text, { days: 'mdy' })).rows).toEqual(['(2024-01-02,2024-02-01)', '(2024-03-04,2024-12-31)'])
  expect((await load('a,b\n01.02.2024,12/31/2024\n')).rows).toEqual(['(2024-02-01,2024-12-31)'])
})

test('cells do not go into another column whose name differs only in its signs', async () => {
  const table = 'CREATE TABLE people (id int, "Price $" int, "Price €" int)'
  for (const header of ['id, Price €', 'id,PRICE €'])
    expect((await load(`${header}\n1, 5\n`, {}, table)).rows).toEqual(['(1,,5)'])
  await expect(load('id,Price (€)\n1,5\n', {}, table)).rejects.toThrow('may be "Price $" or "Price €"')
})

test('times with a zone are read in the style of the file, also for a new table', async () => {
  const text = 'id;at\n1;01.02.2024 10:00 +01:00\n2;NA\n3;2024-02-01T10:00:00,5Z\n'
  expect(await load(text, {}, "SET timezone = 'UTC'; RESET datestyle")).toEqual({
    types: 'id integer, at timestamptz',
    rows: ['(1,"2024-02-01 09:00:00+00")', '(2,)', '(3,"2024-02-01 10:00:00.5+00")'],
  })
})

test('an hour that contradicts its half of the day is no time', async () => {
  const at = (time: string) => load(`id,at\n1,2024-01-01 ${time}\n`, {}, 'CREATE TABLE people (id int, at timestamp)')
  for (const time of ['13:30 AM', '25:30 PM']) await expect(at(time)).rejects.toThrow('is no date')
  for (const time of ['13:30 PM', '1:30 PM']) expect((await at(time)).rows).toEqual(['(1,"2024-01-01 13:30:00")'])
})

test('columns of text and lists say nothing of how numbers and dates are written', async () => {
  const table = 'CREATE TABLE people (id int, tags text, amount numeric, day date)'
  const text = 'id,tags,amount\r\n1,"1,2","1,250"\r\n'
  expect((await load(text, {}, table)).rows).toEqual(['(1,"1,2",1250,)'])
  expect((await load(text, {}, table.replace('text', 'numeric'))).rows).toEqual(['(1,1.2,1.250,)'])
  await expect(load('Tags;Day\n13/01/24;01/02/2024\n', {}, table)).rejects.toThrow('whether "01/02/2024"')
  await expect(load(text)).rejects.toThrow('whether "1,250"')
  expect((await load('a,b\n"7,25","1,250"\n')).rows).toEqual(['(7.25,1.250)'])
})

test('short dates with dashes may begin with the year', async () => {
  const text = 'id,day\n1,24-01-05\n2,24-02-11\n'
  await expect(load(text)).rejects.toThrow('"24-01-05" begins with the day, the month or the year')
  expect((await load(text, { days: 'ymd' })).rows).toEqual(['(1,2024-01-05)', '(2,2024-02-11)'])
  expect((await load(text, { days: 'dmy' })).rows).toEqual(['(1,2005-01-24)', '(2,2011-02-24)'])
  expect((await load(`${text}3,24-02-99\n`)).rows).toContain('(1,2005-01-24)')
  expect((await load('a,b\n24-01-05,31-12-2024\n')).rows).toEqual(['(2005-01-24,2024-12-31)'])
  expect((await load('a,b\n24.01.05,03/04/2024\n23.02.29,03/04/2024\n', { days: 'ymd' })).rows).toEqual([
    '(24.01.05,03/04/2024)',
    '(23.02.29,03/04/2024)',
  ])
  expect(await load('a,b,c\n99/12/31,24.01.05,01.02.2024\n', { days: 'ymd' })).toEqual({
    types: 'a date, b date, c date',
    rows: ['(1999-12-31,2024-01-05,2024-02-01)'],
  })
})

test('a row that lacks cells is named', async () => {
  const said = async (contents: string) => describe(await understand(fileOf(contents), {}, QUIET, []))
  expect(await said('a,b,c\n1,2,3\n4,5')).toContain('as in a file that was cut off, get NULLs: 1, in line 3')
  expect(await said('a,b,c\n1,2,3\n4,5,\n')).not.toContain('cut off')
})

test('a debt is a number wherever its minus stands', async () => {
  const { rows } = await load('id,amount\n1,-$5.00\n2,"($1,200.50)"\n3,$-7\n4,$ (8.25)\n5,$9\n')
  expect(rows).toEqual(['(1,-5.00)', '(2,-1200.50)', '(3,-7)', '(4,-8.25)', '(5,9)'])
})
