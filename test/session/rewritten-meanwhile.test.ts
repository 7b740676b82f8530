/** A single SELECT takes no lock. What is committed while it runs must not take its tables' rows away; PostgreSQL makes that wait. */
import { expect, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

const LONG = "(SELECT count(*) FROM generate_series(1, 400000) g WHERE md5(g::text) > '')"

test.each([
  ['SELECT count(*) FROM m', 'REFRESH MATERIALIZED VIEW m'],
  ['SELECT count(*) FROM m WHERE id < 9', 'REFRESH MATERIALIZED VIEW m'],
  ['SELECT count(*) FROM m WHERE tags @> ARRAY[0]', 'REFRESH MATERIALIZED VIEW m'],
  ["SELECT count(*) FROM (SELECT FROM m ORDER BY v <-> '[0,0]' LIMIT 5) nearest", 'REFRESH MATERIALIZED VIEW m'],
  ['SELECT count(*) FROM t', 'ALTER TABLE t DROP CONSTRAINT t_pkey'],
])('%s answers beside %s', async (late, change) => {
  const { ask, close } = await openEmbedded()
  const made = await ask(`CREATE EXTENSION IF NOT EXISTS vector;
    CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3);
    CREATE MATERIALIZED VIEW m AS SELECT id, ARRAY[0, id] AS tags, ARRAY[0, id]::vector(2) AS v FROM t;
    CREATE INDEX ON m (id); CREATE INDEX ON m USING gin (tags); CREATE INDEX ON m USING hnsw (v vector_l2_ops)`)
  expect(made).not.toContain('ERROR')
  await ask('SET enable_seqscan = off', 'reader')
  let isOver = false
  const reading = ask(`SELECT CASE WHEN ${LONG} > 0 THEN (${late}) END AS n`, 'reader').finally(() => {
    isOver = true
  })
  expect(await ask(change)).not.toContain('ERROR')
  expect(isOver).toBe(false)
  expect(await reading).toMatch(/^3$/m)
  await close()
})
