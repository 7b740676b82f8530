/** Statistics that gather by themselves: as PostgreSQL's autovacuum, by the same settings. */
import { expect, test } from 'vitest'
import { type Embedded, openEmbedded } from './embedded.ts'

const SETTINGS = new Map([['autovacuum_naptime', '1']])
const STATE = (table: string): string =>
  `SELECT autoanalyze_count, last_autoanalyze IS NOT NULL, last_analyze IS NULL, n_mod_since_analyze
     FROM pg_stat_user_tables WHERE relname = '${table}'`
const ROWS = (table: string): string => `SELECT reltuples FROM pg_class WHERE relname = '${table}'`

async function until(e: Embedded, query: string, answer: string): Promise<void> {
  for (;;) {
    if ((await e.ask(query, 'watch')) === `${answer}\nSELECT 1`) return
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

test('a table is analyzed after many changes, unless it is told not to be', async () => {
  const e = await openEmbedded(SETTINGS)
  await e.ask('CREATE TABLE "never ""these""" (id int) WITH (autovacuum_enabled = false)')
  await e.ask('CREATE TABLE late (id int) WITH (autovacuum_analyze_threshold = 5000)')
  await e.ask('CREATE TABLE few (id int)')
  await e.ask('CREATE TABLE "many ""of"" them" (id int, kind text)')
  await e.ask('INSERT INTO "never ""these""" SELECT generate_series(1, 1000)')
  await e.ask('INSERT INTO late SELECT generate_series(1, 1000)')
  await e.ask('INSERT INTO few SELECT generate_series(1, 50)')
  await e.ask(`INSERT INTO "many ""of"" them" SELECT i, 'k' || i % 4 FROM generate_series(1, 1000) i`)
  await until(e, ROWS('many "of" them'), '1000')
  expect(await e.ask(STATE('many "of" them'))).toMatch(/^[12]\|t\|t\|0/)
  expect(await e.ask(`SELECT n_distinct FROM pg_stats WHERE attname = 'kind'`)).toBe('4\nSELECT 1')
  await e.ask('UPDATE "many ""of"" them" SET id = id + 1 WHERE id <= 200')
  await until(e, `SELECT n_mod_since_analyze FROM pg_stat_user_tables WHERE relname LIKE 'many%'`, '0')
  for (const table of ['never "these"', 'late']) expect(await e.ask(STATE(table)), table).toBe('0|f|t|1000\nSELECT 1')
  expect(await e.ask(STATE('few'))).toBe('0|f|t|50\nSELECT 1')
  await e.close()
})

test('a locked table is left for later', async () => {
  const e = await openEmbedded(SETTINGS)
  await e.ask('CREATE TABLE held (id int)')
  await e.ask('CREATE TABLE open (id int)')
  await e.ask('BEGIN')
  await e.ask('LOCK TABLE held IN SHARE UPDATE EXCLUSIVE MODE')
  await e.ask('INSERT INTO held SELECT generate_series(1, 1000)', 'other')
  await e.ask('INSERT INTO open SELECT generate_series(1, 1000)', 'other')
  await until(e, ROWS('open'), '1000')
  expect(await e.ask('ANALYZE (SKIP_LOCKED) held', 'other')).toBe(
    'WARNING: skipping analyze of "held" --- lock not available\nANALYZE',
  )
  expect(await e.ask(STATE('held'))).toBe('0|f|t|1000\nSELECT 1')
  await e.ask('COMMIT')
  await until(e, ROWS('held'), '1000')
  await e.close()
})

test.each(['VACUUM', 'ANALYZE', 'ANALYZE a, b'])('%s holds no table while it waits for another', async (command) => {
  const e = await openEmbedded()
  await e.ask('CREATE TABLE a (id int); CREATE TABLE b (id int)')
  await e.ask('BEGIN; ALTER TABLE b ADD more int')
  const waiting = e.ask(command, 'other')
  await until(e, 'SELECT count(*) FROM pg_locks WHERE NOT granted', '1')
  expect(await e.ask('ALTER TABLE a ADD more int')).toBe('ALTER TABLE')
  await e.ask('COMMIT')
  expect(await waiting).toBe(command.split(' ')[0])
  await e.close()
})

test('a partitioned table is analyzed when it has grown, and not again', async () => {
  const e = await openEmbedded(SETTINGS)
  await e.ask('CREATE TABLE whole (id int) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF whole DEFAULT')
  await e.ask('INSERT INTO whole SELECT generate_series(1, 1000)')
  await until(e, ROWS('whole'), '1000')
  await e.ask('VACUUM whole')
  /** Returns when a whole round has passed. */
  const aRoundLater = async (name: string): Promise<string[]> => {
    await e.ask(`CREATE TABLE ${name} AS SELECT generate_series(1, 100) AS id`)
    await until(e, ROWS(name), '100')
    return [await e.ask(STATE('whole')), await e.ask(STATE('part'))]
  }
  const before = await aRoundLater('first')
  expect(await aRoundLater('second')).toEqual(before)
  expect(await e.ask(ROWS('whole'))).toBe('1000\nSELECT 1')
  await e.close()
})
