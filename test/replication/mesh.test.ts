/** Connections between nodes: who is greeted, and who learns nothing. */
import { createHmac, randomBytes } from 'node:crypto'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import * as tls from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { memberCredentials } from '../../replication/transport/certificate.ts'
import { encodeFrame, FrameReader } from '../../replication/transport/frames.ts'
import { Mesh } from '../../replication/transport/mesh.ts'
import { nodeId } from '../../storage/keys/brand.ts'

const SECRET = randomBytes(32)
const [ONE, TWO] = [nodeId(1), nodeId(2)]

interface End {
  readonly mesh: Mesh
  readonly heard: unknown[]
}
function end(self: number, { cluster = 'c', secret = SECRET } = {}): End {
  const heard: unknown[] = []
  const mesh = new Mesh({
    cluster,
    secret,
    self: nodeId(self),
    received: (message, from) => heard.push([from, message]),
    lost: () => {},
  })
  onTestFinished(() => mesh.close())
  return { mesh, heard }
}
async function until(check: () => boolean): Promise<void> {
  while (!check()) await new Promise((resolve) => setTimeout(resolve, 5))
}

test.each([undefined, '127.0.0.1'])('messages arrive at a node that listens on %s', async (host) => {
  const [one, two] = [end(1), end(2)]
  const port = await one.mesh.listen({ host, port: 0 })
  two.mesh.setPeers(new Map([[ONE, { host, port }]]))
  await until(() => {
    two.mesh.send(ONE, { text: 'a', bytes: Buffer.from('b'), isAlive: true })
    return one.heard.length > 0
  })
  expect(one.heard[0]).toEqual([TWO, { text: 'a', bytes: Buffer.from('b'), isAlive: true }])
  expect(one.mesh.silence(TWO)).toBeLessThan(5000)
})

test('a member that has taken over the address of another is not taken for it', async () => {
  const port = await end(3).mesh.listen({ host: undefined, port: 0 })
  const isConnected = await new Promise((resolve) => {
    const answers = { received() {}, connected: (_: unknown, is: boolean) => resolve(is) }
    const mesh = new Mesh({ cluster: 'c', secret: SECRET, self: TWO, received() {}, lost() {}, answers })
    onTestFinished(() => mesh.close())
    mesh.setPeers(new Map([[ONE, { host: undefined, port }]]))
  })
  expect(isConnected).toBe(false)
})

test('a node of another cluster reads nothing, nor does one without a certificate', async () => {
  const { mesh, heard } = end(1)
  const port = await mesh.listen({ host: '127.0.0.1', port: 0 })
  const stranger = memberCredentials(randomBytes(32), 'node 2', [])
  const own = memberCredentials(SECRET, 'node 2', [])
  const read = async (socket: Socket): Promise<string> => {
    let said = ''
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      said += chunk
      if (said.includes('nonce')) socket.destroy()
    })
    await new Promise((resolve) => socket.on('close', resolve))
    return said
  }
  const common = { port, host: '127.0.0.1', rejectUnauthorized: false }
  expect(await read(tls.connect({ ...common, cert: stranger.certificate, key: stranger.key }))).toBe('')
  expect(await read(tls.connect(common))).toBe('')
  // An alert of TLS, and no greeting.
  const plain = connect(port, '127.0.0.1')
  plain.write('anybody there?')
  expect(await read(plain)).not.toContain('nonce')
  // Who has one is greeted, and has to know the secret.
  const socket = tls.connect({ ...common, ca: own.authority, cert: own.certificate, key: own.key })
  expect(await read(socket)).toContain('nonce')
  expect(heard).toEqual([])
})

test('a frame that holds no object ends its connection, and nothing else', async () => {
  const port = await end(1).mesh.listen({ host: undefined, port: 0 })
  const socket = connect(port, '127.0.0.1').resume()
  socket.write('\0\0\0\x08\0\0\0\x04null')
  await new Promise((resolve) => socket.on('close', resolve))
})

test('a node that knows the secret of another cluster is not heard', async () => {
  const one = end(1)
  const port = await one.mesh.listen({ host: undefined, port: 0 })
  for (const other of [end(2, { secret: randomBytes(32) }), end(2, { cluster: 'd' })]) {
    other.mesh.setPeers(new Map([[ONE, { host: undefined, port }]]))
    for (let tries = 0; tries < 20; tries++) {
      other.mesh.send(ONE, { text: 'a' })
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
  }
  expect(one.heard).toEqual([])
})

/** As nodes of the first version greet: no version, and nothing but messages after it. */
const proofOf = (text: string): string => createHmac('sha256', SECRET).update(text).digest('hex')
const say = (socket: Socket, value: object): boolean => socket.write(Buffer.concat(encodeFrame(value)))
function framesOf(socket: Socket): unknown[] {
  const reader = new FrameReader()
  const frames: unknown[] = []
  socket.on('data', (chunk: Buffer) => {
    reader.push(chunk)
    for (let frame = reader.next(); frame !== undefined; frame = reader.next()) frames.push(frame)
  })
  return frames
}

test('an older node is heard, and is told what it knows', async () => {
  const { mesh, heard } = end(1)
  const port = await mesh.listen({ host: undefined, port: 0 })
  const socket = connect(port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  const frames = framesOf(socket)
  await until(() => frames.length > 0)
  const { nonce } = frames[0] as { nonce: string }
  say(socket, { protocol: 2, cluster: 'c', from: TWO, nonce: 'abc', proof: proofOf(`${nonce} ${TWO}`) })
  say(socket, { kind: 'heartbeat', from: TWO, to: ONE, term: 3, commit: 4, round: 5 })
  await until(() => heard.length > 0)
  expect(heard).toEqual([[TWO, { kind: 'heartbeat', from: TWO, to: ONE, term: 3, commit: 4, round: 5 }]])
  // Longer than a sign of life would take.
  await new Promise((resolve) => setTimeout(resolve, 1200))
  expect(frames.slice(1)).toMatchObject([{ proof: proofOf('abc') }])
})

test('an older node is dialled, and need not say that it is alive', async () => {
  let received: unknown[] = []
  const server = createServer((socket) => {
    received = framesOf(socket)
    say(socket, { nonce: 'abc' })
    void until(() => received.length > 0).then(() => {
      const { nonce } = received[0] as { nonce: string }
      say(socket, { proof: proofOf(nonce) })
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const { mesh } = end(2)
  mesh.setPeers(new Map([[ONE, { host: undefined, port: (server.address() as AddressInfo).port }]]))
  await until(() => {
    mesh.send(ONE, { text: 'a' })
    return received.length > 1
  })
  expect(received[0]).toMatchObject({ protocol: 2, cluster: 'c', from: TWO, proof: proofOf(`abc ${TWO}`) })
  expect(received[1]).toEqual({ text: 'a' })
})
