/** Patterns, templates, paths and documents that are much work to read: that is quick, or ends when statement_timeout is over. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from './embedded.ts'

const CPU_MS_MAX = 1000

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask('create table docs (j jsonb); create index on docs using gin (j jsonb_path_ops)')
  await db.ask("set enable_seqscan = off; set statement_timeout = '100ms'")
})
afterAll(() => db.close())

const listed = (item: string, count: number, between = ''): string =>
  `(select string_agg(${item}, '${between}') from generate_series(1, ${count}) i)`
const LETTERS = listed('chr(19968 + i)', 10_000)
const POSITIONS = Array.from({ length: 250 }, (_, i) => i + 1).join()
const ENTITIES = Array.from({ length: 7 }, (_, i) => `<!ENTITY e${i + 1} "${`&e${i};`.repeat(10)}">`).join('')

test.each([
  "'a' ~ '((((){255}){255}){255}){255}'",
  "'a' ~ repeat('a', 1500000)",
  `${LETTERS} ~ ('a' || ${LETTERS})`,
  "'a' like repeat('a', 50000000)",
  "to_timestamp(repeat('AM', 200000), repeat('AM', 200000))",
  "length(to_char(now(), repeat('x', 10000000)))",
  "length(to_char(1, repeat('x', 3000000)))",
  "('\"' || repeat('\\u0041', 30000) || 'x\\u00\"')::jsonpath",
  "('$' || repeat('.a', 3000000))::jsonpath is null",
  "count(*) from docs where j @? ('$' || repeat('.a', 30000))::jsonpath",
  `count(*) from docs where j @> jsonb_build_object(repeat('k', 100000), '[${'1,'.repeat(10_000)}1]'::jsonb)`,
  `ts_rank(${listed(`i || ':${POSITIONS}'`, 80, ' ')}::tsvector, ${listed('i::text', 80, '&')}::tsquery)`,
  "numnode(ts_rewrite((repeat('a&', 2000) || 'a')::tsquery, 'a', (repeat('b|', 2000) || 'b')::tsquery))",
  `xml_is_well_formed('<!DOCTYPE a [<!ENTITY e0 "<b/>">${ENTITIES}]><a>&e7;</a>')`,
  "xml_is_well_formed(repeat('<a xmlns:x=\"u\">', 20000) || repeat('</a>', 20000))",
])('call %#', async (call) => {
  const before = process.cpuUsage()
  expect(await db.ask(`select ${call}`)).toMatch(/SELECT 1$|^ERROR (57014|42601: invalid unicode|22007)/)
  expect(process.cpuUsage(before).user / 1000).toBeLessThan(CPU_MS_MAX)
})
