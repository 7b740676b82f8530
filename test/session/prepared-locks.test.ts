/** A transaction that an earlier release has prepared names its tables' locks without their database. */
import { expect, test } from 'vitest'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openEmbedded } from './embedded.ts'

test('it keeps them after an upgrade', async () => {
  const engine = openMemoryEngine()
  engine.close = async () => {}
  const open = () => openEmbedded(new Map([['max_prepared_transactions', '1']]), undefined, engine)
  const before = await open()
  await before.ask('CREATE TABLE t ()')
  const table = Number.parseInt(await before.ask("SELECT 't'::regclass::oid"), 10)
  await before.ask('BEGIN')
  const { transaction } = (await before.session()) as ClientSession
  await transaction.ensure().lockTarget(`relation ${table}`, 'row-exclusive', 'nowait')
  expect(await before.ask("PREPARE TRANSACTION 'old'")).toBe('PREPARE TRANSACTION')
  await before.close()

  const after = await open()
  expect(await after.ask('BEGIN; LOCK t NOWAIT', 'c2')).toContain('55P03')
  await after.ask("COMMIT PREPARED 'old'")
  expect(await after.ask('DROP TABLE t')).toBe('DROP TABLE')
  await after.close()
})
