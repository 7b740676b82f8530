/** CLUSTER (REWRITE) is our own: what it would not carry out, it refuses. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('it takes one table and no index', async () => {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  await db.ask('create table t (n int unique); insert into t values (41)')
  expect(await db.ask('cluster (rewrite) t using t_n_key')).toContain('0A000')
  expect(await db.ask('cluster (rewrite)')).toMatch(/0A000|42601/)
  expect(await db.ask('cluster (rewrit) t using t_n_key')).toMatch(/42601.*unrecognized CLUSTER option "rewrit"/)
  expect(await db.ask("cluster (rewrite 't') t")).toMatch(/42601.*rewrite requires a Boolean value/)
  expect(await db.ask('cluster (verbose, rewrite off) t using t_n_key')).not.toContain('ERROR')
  expect(await db.ask('cluster (rewrite) t; select n + 1 from t where n = 41')).toMatch(/\b42\b/)
})
