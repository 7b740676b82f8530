/** Three members of etcd (Debian: etcd-server, etcd-client) on this machine, and how many keys they take. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { type ClientHttp2Session, connect } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePort } from '../../support/server.ts'

const READY_TRIES = 300
const run = promisify(execFile)

export class Etcd {
  readonly #folder = mkdtempSync(join(tmpdir(), 'etcd-'))
  #members: readonly ChildProcess[] = []
  #endpoints = ''

  async start(): Promise<void> {
    const members: { name: string; peers: string; clients: string }[] = []
    for (const name of ['one', 'two', 'three'])
      members.push({
        name,
        peers: `http://127.0.0.1:${await freePort()}`,
        clients: `http://127.0.0.1:${await freePort()}`,
      })
    const cluster = members.map(({ name, peers }) => `${name}=${peers}`).join()
    this.#endpoints = members.map(({ clients }) => clients).join()
    this.#members = members.map(({ name, peers, clients }) => {
      const own = ['--name', name, '--data-dir', join(this.#folder, name), '--initial-cluster', cluster]
      const peer = ['--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers]
      const client = ['--listen-client-urls', clients, '--advertise-client-urls', clients]
      return spawn('etcd', [...own, ...peer, ...client], { stdio: 'ignore' })
    })
    for (let tries = 0; ; tries++) {
      const isReady = await this.#ctl('endpoint', 'health').then(
        () => true,
        () => false,
      )
      if (isReady) return
      if (tries === READY_TRIES) throw new Error('etcd was not ready in time')
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }

  /** By its own load: 500 clients for a minute. It fails where it finds too little, and says how much that is. */
  async putsPerSecond(): Promise<number> {
    const said = await this.#ctl('check', 'perf', '--load=l').then(
      ({ stdout }) => stdout,
      ({ stdout }: { readonly stdout: string }) => stdout,
    )
    const rate = /Throughput (?:is|too low:) (\d+) writes\/s/.exec(said)
    if (rate === null) throw new Error(`etcdctl check perf told no throughput: ${said}`)
    return Number(rate[1])
  }

  /** By so many clients of its leader, each of which waits for its answer: small values under a few thousand keys. */
  async putsPerSecondOf(clients: number, seconds: number): Promise<number> {
    const { stdout } = await this.#ctl('endpoint', 'status')
    const [leader] = stdout
      .split('\n')
      .find((line) => line.split(', ')[4] === 'true')!
      .split(', ')
    const began = performance.now()
    let puts = 0
    const client = async (): Promise<void> => {
      const session = connect(leader!)
      try {
        for (; performance.now() - began < seconds * 1000; puts++) await put(session, `key ${puts % 5000}`, `${puts}`)
      } finally {
        session.close()
      }
    }
    await Promise.all(Array.from({ length: clients }, client))
    return (puts * 1000) / (performance.now() - began)
  }

  #ctl(...args: readonly string[]): Promise<{ stdout: string }> {
    return run('etcdctl', ['--endpoints', this.#endpoints, ...args], { env: { ...process.env, ETCDCTL_API: '3' } })
  }

  async stop(): Promise<void> {
    for (const member of this.#members) {
      const ended = new Promise((resolve) => member.once('exit', resolve))
      if (member.kill('SIGKILL')) await ended
    }
    rmSync(this.#folder, { recursive: true, force: true })
  }
}

/** gRPC by hand, for texts of under 128 bytes: a library would take the processor from etcd. */
function put(session: ClientHttp2Session, key: string, value: string): Promise<void> {
  const fields = [0x0a, key.length, ...Buffer.from(key), 0x12, value.length, ...Buffer.from(value)]
  const headers = { ':method': 'POST', ':path': '/etcdserverpb.KV/Put', 'content-type': 'application/grpc' }
  return new Promise((resolve, reject) => {
    let status: unknown
    const stream = session.request({ ...headers, te: 'trailers' })
    stream.on('trailers', (trailers) => (status = trailers['grpc-status']))
    stream.on('error', reject).on('end', () => (status === '0' ? resolve() : reject(new Error('etcd refused a put'))))
    stream.resume().end(Buffer.from([0, 0, 0, 0, fields.length, ...fields]))
  })
}
