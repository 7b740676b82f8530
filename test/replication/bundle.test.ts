/** Strands of a bundle between two sockets of this process. The called side sends back what it gets. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { Bundle } from '../../server/pgwire/bundle.ts'
import type { Strand } from '../../server/pgwire/strand.ts'

async function echoing(): Promise<{ bundle: Bundle; far: Strand[]; open(): Promise<Strand> }> {
  const far: Strand[] = []
  const server = createServer((socket) => {
    new Bundle(socket, false, async (strand) => ({ pid: far.push(strand.pipe(strand)), secret: 0 }))
    socket.on('error', () => {}) // 'close' follows
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const bundle = new Bundle(connect((server.address() as AddressInfo).port, '127.0.0.1'), false)
  onTestFinished(() => {
    bundle.socket.destroy()
    server.close()
  })
  return { bundle, far, open: async () => (await bundle.open({ database: '', parameters: [] }, 60_000)).strand }
}

test('a strand that is not read stops alone, and loses nothing', async () => {
  const { open } = await echoing()
  const [slow, quick] = [await open(), await open()]
  const [much, more] = [randomBytes(6 << 20), randomBytes(8 << 20)]
  slow.end(much)
  expect((await buffer(quick.end(more))).equals(more)).toBe(true)
  expect(slow.writableLength).toBeGreaterThan(0)
  expect((await buffer(slow)).equals(much)).toBe(true)
})

test('a strand that is destroyed ends on the other side, and all do with their bundle', async () => {
  const { bundle, far, open } = await echoing()
  const [first, second] = [await open(), await open()]
  first.destroy()
  await once(far[0]!, 'close')
  expect(far[1]!.destroyed).toBe(false)
  bundle.socket.destroy()
  await Promise.all([once(second.resume(), 'end'), once(far[1]!, 'close')])
  expect((await bundle.open({ database: '', parameters: [] }, 60_000)).opened).toHaveProperty('refusal')
})

test('what is no frame ends the connection', async () => {
  const { bundle } = await echoing()
  bundle.socket.write(Buffer.concat([Buffer.alloc(8), Buffer.of(0xff)]))
  await once(bundle.socket, 'close')
  expect(bundle.socket.destroyed).toBe(true)
})

test('frames that came together with a long statement can be served from its middle', async () => {
  const { far, open } = await echoing()
  const strands = [await open(), await open()]
  const seen: unknown[] = []
  const served = new Promise<void>((resolve) => {
    const long = (): void => {
      seen.push(Bundle.hasRest())
      Bundle.serveRest()
      seen.push(Bundle.hasRest())
      resolve()
    }
    far[0]!.pump({ received: long, inputOver() {} })
    far[1]!.pump({ received: () => seen.push('short'), inputOver() {} })
  })
  for (const strand of strands) strand.write('x')
  await served
  expect(seen).toEqual([true, 'short', false])
})
