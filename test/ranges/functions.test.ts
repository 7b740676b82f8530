import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { golden } from '../scripts/golden.ts'
import { openEmbedded } from '../session/embedded.ts'

test('functions.txt', async () => {
  const embedded = await openEmbedded()
  try {
    await golden(join(import.meta.dirname, 'functions.txt'), embedded.run)
  } finally {
    await embedded.close()
  }
})

test.each(['DROP TABLE t', 'TRUNCATE t', 'ALTER TABLE t ALTER id TYPE bigint', "SELECT alopex_merge('t')"])(
  'after %s the store is one range again',
  async (statement) => {
    const { ask, close } = await openEmbedded()
    onTestFinished(close)
    await ask('CREATE TABLE other (a int); CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)')
    await ask("SELECT alopex_split('t', id) FROM t")
    const range = () => ask("SELECT range, requests FROM alopex_ranges('other')")
    expect(await range()).toBe('2|0\nSELECT 1')
    expect(await ask(statement)).not.toContain('ERROR')
    await expect.poll(range).toBe('1|∅\nSELECT 1')
  },
)
