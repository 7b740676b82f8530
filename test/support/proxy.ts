/** A proxy on this machine that loses what a test wants lost. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { onTestFinished } from 'vitest'

export interface Passage {
  readonly near: Socket
  readonly far: Socket
}

/** `onSent` sees what a caller sends, before any answer to it. */
export async function startProxy(
  port: number | (() => number),
  onSent: (text: string, passage: Passage) => void = () => {},
): Promise<{ readonly port: number; readonly passages: readonly Passage[] }> {
  const passages: Passage[] = []
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: typeof port === 'number' ? port : port(), noDelay: true })
    passages.push({ near, far })
    near.on('error', () => far.destroy())
    far.on('error', () => near.destroy())
    near.pipe(far).pipe(near)
    near.on('data', (bytes) => onSent(bytes.toString('latin1'), { near, far }))
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  onTestFinished(() => {
    passages.forEach(cut)
    proxy.close()
  })
  return { port: (proxy.address() as AddressInfo).port, passages }
}

export function cut({ near, far }: Passage): void {
  near.destroy()
  far.destroy()
}

/** Both ends stay open. */
export function silence({ near, far }: Passage): void {
  near.unpipe()
  far.unpipe()
}
