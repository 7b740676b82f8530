/** A log that is being written may look torn, and shrinks when it is closed: only who has the folder may look at it. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'

test("a process that does not get the folder leaves its owner's logs alone", { timeout: LIMIT_MS }, async () => {
  const { folder } = await nodeStarter()('owner')
  const [log, withGap] = [join(folder, '999999.log'), `${'\0'.repeat(64)}a record`]
  writeFileSync(log, withGap)
  expect(() => openRocksEngine({ path: folder })).toThrow('in use by another process')
  expect(readFileSync(log, 'latin1')).toBe(withGap)
})

test('deleting LOCK lets nobody in', { timeout: LIMIT_MS }, async () => {
  const { folder } = await nodeStarter()('owner')
  rmSync(join(folder, 'LOCK'))
  expect(() => openRocksEngine({ path: folder })).toThrow('in use by another process')
})
