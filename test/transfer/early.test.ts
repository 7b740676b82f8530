/** Tables and rows that need what an import usually makes after them. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { exportTables } from '../../server/transfer/export.ts'
import { importTables } from '../../server/transfer/import.ts'
import { withClient } from '../../server/transfer/place.ts'
import { QUIET } from '../../server/transfer/progress.ts'
import { schemaOf } from '../../server/transfer/schema.ts'

const MEMORY = { folder: ':memory:', database: 'alopex' }
const COMMON = `CREATE TABLE base (id int PRIMARY KEY, name text, above int REFERENCES base) PARTITION BY LIST (id);
  CREATE TABLE part PARTITION OF base DEFAULT; CREATE INDEX ON base (name); INSERT INTO base VALUES (1, 'a', 2), (2, 'b', NULL);
  CREATE VIEW grouped AS SELECT id, name FROM base GROUP BY id;
  CREATE VIEW between_them AS SELECT 1 AS id; CREATE MATERIALIZED VIEW older AS TABLE between_them;
  CREATE MATERIALIZED VIEW "Kept" AS TABLE grouped; CREATE UNIQUE INDEX ON "Kept" (id);
  CREATE OR REPLACE VIEW between_them AS SELECT id FROM "Kept"; REFRESH MATERIALIZED VIEW older;
  CREATE MATERIALIZED VIEW unfilled AS TABLE base WITH NO DATA`

async function stateOf(client: pg.ClientBase): Promise<unknown> {
  const { before, after } = await schemaOf(client, [], true)
  const { rows } = await client.query(`SELECT t::text FROM public.t UNION ALL SELECT older::text FROM public.older
    UNION ALL SELECT (indexrelid::regclass, indisvalid)::text FROM pg_index WHERE NOT indisvalid ORDER BY 1`)
  return { statements: [...before, ...after].sort(), rows }
}

test.each([
  ["a materialized view's type", 'parquet', 'CREATE TABLE t AS SELECT k FROM "Kept" k'],
  ["a grouped view's type", 'csv', 'CREATE DOMAIN d AS grouped; CREATE TABLE t AS SELECT g::d FROM grouped g'],
  ...['parquet', 'csv', 'jsonl'].map((format) => [
    'names of views and indexes',
    format,
    `CREATE TABLE t AS SELECT unnest('{grouped,older,base_pkey,part_name_idx}'::regclass[])`,
  ]),
  ...['(id)', 'ON CONSTRAINT base_pkey'].map((target) => [
    `a default with ON CONFLICT ${target}`,
    'parquet',
    `CREATE FUNCTION f() RETURNS int BEGIN ATOMIC INSERT INTO base VALUES (1) ON CONFLICT ${target} DO NOTHING; SELECT 1; END;
     CREATE TABLE t (n int DEFAULT f()); INSERT INTO t DEFAULT VALUES`,
  ]),
])('%s, through %s', { tags: 'slow', timeout: 60_000 }, async (_, format, setup) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-early-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const to = join(folder, `export.${format}`)
  const exported = await withClient(MEMORY, async (client) => {
    await client.query(`SET search_path = public; ${COMMON}; ${setup}; SET search_path = ''`)
    return [await exportTables(client, { to }, QUIET), await stateOf(client)]
  })
  await withClient(MEMORY, async (client) => {
    expect([await importTables(client, { from: to }, QUIET), await stateOf(client)]).toEqual(exported)
  })
})

test('an index that a failed build has left invalid stays behind, as in a dump', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-early-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const to = join(folder, 'export.parquet')
  await withClient(MEMORY, async (client) => {
    await client.query(`SET search_path = public; CREATE TABLE t (id int PRIMARY KEY, email text); CREATE INDEX kept ON t (email);
      INSERT INTO t VALUES (1, 'a'), (2, 'a'); CREATE MATERIALIZED VIEW m AS TABLE t; COMMIT`)
    for (const table of ['t', 'm']) {
      const build = client.query(`CREATE UNIQUE INDEX CONCURRENTLY ${table}_failed ON ${table} (lower(email))`)
      await expect(build).rejects.toMatchObject({ code: '23505' })
    }
    await client.query(
      `BEGIN; COMMENT ON INDEX t_failed IS 'once'; ALTER INDEX t_failed ALTER 1 SET STATISTICS 5; SET search_path = ''`,
    )
    const named = await exportTables(client, { to: join(folder, 't.parquet'), tables: ['public.t'] }, QUIET)
    expect(named.invalidIndexes).toEqual(['public.t_failed'])
    expect((await exportTables(client, { to }, QUIET)).invalidIndexes).toEqual(['public.t_failed', 'public.m_failed'])
  })
  await withClient(MEMORY, async (client) => {
    await importTables(client, { from: to }, QUIET)
    const { rows } = await client.query("SELECT indexname FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1")
    expect(rows).toEqual([{ indexname: 'kept' }, { indexname: 't_pkey' }])
  })
})
