/** The viewer's server outlives a file that it cannot read. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { viewSnapshot } from '../../cluster-cli/snapshot/view.ts'

test('a script that is gone and a snapshot that cannot be read fail their requests alone', async () => {
  const page = mkdtempSync(join(tmpdir(), 'alopex-serving-'))
  const file = join(page, 'shop.alopex')
  for (const name of ['index.html', 'page.js', 'shop.alopex']) writeFileSync(join(page, name), name)
  const { address, close } = await viewSnapshot(file, 0, page)
  const told = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  onTestFinished(() => {
    told.mockRestore()
    close()
    rmSync(page, { recursive: true })
  })
  for (const name of ['page.js', 'shop.alopex']) rmSync(join(page, name))
  mkdirSync(file)
  await expect(fetch(new URL('page.js', address))).rejects.toThrow()
  await expect(fetch(new URL('shop.alopex', address))).rejects.toThrow()
  expect(await (await fetch(address)).text()).toBe('index.html')
  expect(told.mock.calls.join()).toMatch(/ENOENT.*EISDIR/s)
})
