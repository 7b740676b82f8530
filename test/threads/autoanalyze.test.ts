/** Which tables the background leaves alone. */
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('autovacuum_enabled is read as any boolean is', async () => {
  const e = await openEmbedded(new Map([['autovacuum_naptime', '1']]))
  const ANALYZED =
    "select string_agg(relname, ' ' order by relname) from pg_stat_user_tables where autoanalyze_count > 0"
  for (const value of ['off', '0', 'no', 'FALSE', 'f', 'on'])
    await e.ask(`create table "${value}" with (autovacuum_enabled = '${value}') as select generate_series(1, 100)`)
  await expect.poll(() => e.ask(ANALYZED)).toContain('on')
  expect(await e.ask(ANALYZED)).toBe('on\nSELECT 1')
  await e.close()
})
