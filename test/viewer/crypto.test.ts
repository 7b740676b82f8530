/** What stands in for Node's crypto in a browser. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { randomUUID } from '../../viewer/host/crypto.ts'

test('a page that came by plain HTTP has UUIDs too', () => {
  vi.stubGlobal('crypto', { getRandomValues: (bytes: Uint8Array) => bytes.fill(0xff) })
  onTestFinished(() => void vi.unstubAllGlobals())
  expect(randomUUID()).toBe('ffffffff-ffff-4fff-bfff-ffffffffffff')
})
