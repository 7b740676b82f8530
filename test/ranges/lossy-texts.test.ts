/** Keys and nodes keep their values in a session whose texts do not: CST is several zones, and floats may be rounded. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

async function openLossy() {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  await db.ask("set datestyle = 'SQL, DMY'; set timezone = 'Asia/Shanghai'; set extra_float_digits = 0")
  return db
}

test.each([
  ['timestamptz', "'2024-01-01Z'", "'2024-02-01Z'", "'2024-03-01Z'"],
  ['float8', "'1'", '1 / 3::float8', '2'],
])('a walk follows edges of %s, and leaves the settings as they were', async (type, first, second, third) => {
  const db = await openLossy()
  await db.ask(`create table e (source ${type}, target ${type})`)
  await db.ask(`insert into e values (${first}, ${second}), (${second}, ${third})`)
  const settings = "current_setting('DateStyle'), current_setting('extra_float_digits')"
  expect(await db.ask(`select count(*), ${settings} from alopex_graph_traverse('e', ${first}, 3)`)).toBe(
    '3|SQL, DMY|0\nSELECT 1',
  )
})

test('a table is cut at the moment that is named', async () => {
  const db = await openLossy()
  await db.ask('create table t (at timestamptz primary key)')
  await db.ask("insert into t select generate_series(timestamptz '2024-01-01Z', '2024-01-02 23:00Z', '1 hour')")
  await db.ask("select alopex_split('t', timestamptz '2024-01-02Z')")
  expect(await db.ask("select rows from alopex_ranges('t')")).toBe('24\n24\nSELECT 2')
})

test.each(['German, MDY', 'SQL, YMD', 'German, DMY'])('a walk follows edges of dates under %s', async (style) => {
  const db = await openLossy()
  await db.ask(`create table e (source date, target date); set datestyle = '${style}';
    insert into e values ('2024-01-02', '2024-02-03'), ('2024-02-03', '2024-05-06')`)
  expect(await db.ask("select count(*) from alopex_graph_traverse('e', '2024-01-02', 3)")).toBe('3\nSELECT 1')
})

test('a walk over arrays says that it is not supported', async () => {
  const db = await openLossy()
  await db.ask("create table e as select '{1}'::int[] source, '{2}'::int[] target")
  expect(await db.ask("select * from alopex_graph_traverse('e', '{1}')")).toContain('0A000')
})
