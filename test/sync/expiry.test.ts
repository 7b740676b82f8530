/** Keys that have run out are removed in passing, by whoever writes another one. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { agreed, inSync, pair } from './nodes.ts'

test('the removal of a key that has run out takes nothing that a peer has put', async () => {
  const [a, b] = await pair("SELECT alopex_enable('kv'); ALTER TABLE alopex.kv SET (alopex.sync = on)")
  await a.sql(`INSERT INTO alopex.kv SELECT key, '1', 1, CASE WHEN key <> 'deleted' THEN now() END
    FROM unnest('{again,left,deleted,unseen}'::text[]) key`)
  await inSync(a)
  await a.sql("UPDATE alopex.kv SET value = '3' WHERE key = 'unseen'")
  await sleep(5)
  await b.sql("SELECT alopex.kv_put(key, '2') FROM unnest('{again,deleted,unseen}'::text[]) key")
  await sleep(5)
  await a.sql("SELECT alopex.kv_delete('deleted'), alopex.kv_put('other', '4', ttl => '1 h')")
  expect(await a.sql('SELECT key FROM alopex.kv')).toEqual([{ key: 'other' }])
  await inSync(a)
  const rows = await agreed([a, b], 'SELECT key, value FROM alopex.kv ORDER BY key')
  expect(rows.join(' ')).toBe('again,2 other,4 unseen,2')
  expect((await agreed([a, b], 'SELECT key FROM alopex_conflicts ORDER BY key')).join()).toBe('["deleted"],["unseen"]')
})
