/** A folder stays with its cluster whatever `--primary` says, and the log tells where that is not what was asked for. */
import { expect, onTestFinished, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

const IGNORED = '--primary is ignored'

test('a replica warns of a primary that is not its own, and of no other', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first')
  await ask(first, 'create table old as select 1')
  const second = await start('second', '--mode', 'replica', '--primary', `localhost:${first.port}`)
  await second.stop()
  await second.start()
  expect(await ask(second, 'table old')).toEqual([[1]])
  await second.stop()
  expect(second.said).not.toContain(IGNORED)

  const unsure = await start('second', '--mode', 'replica', '--primary', `127.0.0.2:${first.port}`)
  await expect.poll(() => unsure.said, { timeout: LIMIT_MS }).toContain('another address of one of these')
  expect(unsure.said).not.toContain('is no node')
  await unsure.stop()

  const stranger = await start('stranger')
  const misled = await start('second', '--mode', 'replica', ...following(stranger))
  await expect
    .poll(() => misled.said, { timeout: LIMIT_MS })
    .toContain(`the server at 127.0.0.1:${stranger.port} is no node`)
  expect(await ask(misled, 'table old')).toEqual([[1]])
  await misled.stop()

  // A new server has the old primary's port.
  await first.stop()
  const successor = await startAlopex({ args: ['--port', `${first.port}`] })
  onTestFinished(() => successor.dispose())
  await second.start()
  await expect.poll(() => second.said, { timeout: LIMIT_MS }).toContain(IGNORED)
})
