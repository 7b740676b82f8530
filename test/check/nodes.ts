/**
 * Three nodes that vote, and what can happen to each of them: its network can be cut, its disk be full, its clock jump. A disk of its
 * own wants root (a small tmpfs), a clock of its own Debian's libfaketime; without them `canFill` and `canJump` are false.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { freePort, startAlopex, type TestServer } from '../support/server.ts'
import { canMount, mountDisk, unmountDisk } from './disks.ts'
import { type Network, Proxies } from './network.ts'

export const FAKE_TIME = [
  '/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1',
  '/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1',
].find((path) => existsSync(path))
const DISK_MB = 900

export interface Node {
  readonly name: string
  readonly host: string
  readonly server: TestServer
  readonly folder: string
}

export class Nodes {
  readonly all: Node[] = []
  readonly network: Network
  readonly canFill: boolean
  readonly canJump = FAKE_TIME !== undefined
  readonly #mounted: string[] = []
  readonly #folder = mkdtempSync(join(tmpdir(), 'alopex-nodes-'))

  readonly #config = join(this.#folder, 'alopex.toml')
  readonly #hba = join(this.#folder, 'hba.conf')

  readonly #isDistributed: boolean

  private constructor(network: Network | undefined, isDistributed: boolean) {
    this.#isDistributed = isDistributed
    this.network = network ?? new Proxies(() => new Map(this.all.map(({ name, server }) => [name, server.pid])))
    this.canFill = canMount(this.#folder)
    process.once('exit', this.#remove)
  }

  /** A node that says nothing for `patienceMs` is replaced, and waited for no more. A distributed cluster splits and merges all the time. */
  static async start(patienceMs: number, network?: Network, isDistributed = false, third = 'replica'): Promise<Nodes> {
    const nodes = new Nodes(network, isDistributed)
    writeFileSync(
      nodes.#config,
      `[raft]\nelection_timeout_min = ${patienceMs}\nelection_timeout_max = ${patienceMs * 1.5}\n` +
        `[settings]\n"alopex.sync_timeout" = "${2 * patienceMs}ms"\n`,
    )
    writeFileSync(nodes.#hba, 'host all postgres all trust\nhostssl all all all scram-sha-256\n')
    try {
      const first = await nodes.#start('a', '--mode', isDistributed ? 'cluster' : 'primary')
      for (const name of ['b', 'c']) {
        const [{ token }] = (await nodes.ask(first, 'select alopex_node_invite() as token')) as [{ token: string }]
        await nodes.#start(
          name,
          '--mode',
          name === 'c' ? third : 'replica',
          '--primary',
          `${first.host}:${first.server.port}`,
          '--token',
          token,
        )
      }
      while ((await nodes.ask(first, 'select from alopex_nodes where votes')).length < 3) await sleep(50)
      return nodes
    } catch (error) {
      await nodes.dispose()
      throw error
    }
  }

  async #start(name: string, ...args: string[]): Promise<Node> {
    const folder = join(this.#folder, name)
    mkdirSync(folder)
    if (this.canFill) {
      mountDisk(folder, DISK_MB)
      this.#mounted.push(folder)
    }
    const [port, clusterPort] = [await freePort(), await freePort()]
    const { host, advertised, launcher } = await this.network.place(name, [port, clusterPort])
    const clock = join(folder, 'clock')
    writeFileSync(clock, '+0')
    const server = await startAlopex({
      folder: join(folder, 'data'),
      launcher,
      args: [
        ...['--name', name, '--log-level', 'info', '--port', `${port}`, '--cluster-port', `${clusterPort}`],
        ...['--host', host, '--advertise', `${advertised}:${port}`, '--hba', this.#hba, ...args],
      ],
      env: {
        ALOPEX_CONFIG: this.#config,
        ...(this.#isDistributed && { ALOPEX_TEST_RANGE_ROWS: '40' }),
        ...(FAKE_TIME && {
          LD_PRELOAD: FAKE_TIME,
          FAKETIME_TIMESTAMP_FILE: clock,
          FAKETIME_CACHE_DURATION: '1',
          FAKETIME_DONT_FAKE_MONOTONIC: '1',
        }),
      },
    })
    const node = { name, host, server, folder }
    this.all.push(node)
    return node
  }

  /** Nobody cuts clients off. */
  async connect({ host, server }: Node): Promise<pg.Client> {
    const client = new pg.Client({
      host,
      port: server.port,
      user: 'postgres',
      database: 'postgres',
      connectionTimeoutMillis: 5000,
      query_timeout: 20_000,
    })
    client.on('error', () => {}) // the node dies under it
    await client.connect()
    return client
  }

  async ask(node: Node, text: string): Promise<object[]> {
    const client = await this.connect(node)
    try {
      return (await client.query(text)).rows
    } finally {
      client.end().catch(() => {})
    }
  }

  /** Whoever says that it takes writes; undefined: nobody now. */
  async primary(): Promise<Node | undefined> {
    const answers = this.all.map(async (node) => {
      const [row] = (await this.ask(node, 'select pg_is_in_recovery() as waits')) as [{ waits: boolean }]
      if (row.waits) throw new Error('a replica')
      return node
    })
    return await Promise.any(answers).catch(() => undefined)
  }

  /** One that has ended, and was not killed. */
  get crashed(): Node | undefined {
    return this.all.find(({ server }) => server.hasFailed)
  }

  /** What each node says of itself, for who has to find out why nothing goes on. */
  async describe(): Promise<string> {
    const questions = [
      'select * from alopex_replication',
      'select * from alopex_nodes',
      'select pid, state, wait_event, xact_start, left(query, 80) as query from pg_stat_activity',
      'select pid, locktype, mode from pg_locks where not granted',
    ]
    const parts = this.all.map(async (node) => {
      const answers = await Promise.all(questions.map((text) => this.ask(node, text).catch(String)))
      const lines = answers.flat().map((row) => JSON.stringify(row))
      return [`${node.name} ${node.server.running ? 'runs' : 'has ended'}`, ...lines, node.server.said].join('\n')
    })
    return (await Promise.all(parts)).join('\n')
  }

  /** Its clock is so many seconds ahead, or behind. */
  setClock({ folder }: Node, seconds: number): void {
    writeFileSync(join(folder, 'clock'), `${seconds < 0 ? '' : '+'}${seconds}`)
  }

  async dispose(): Promise<void> {
    this.network.heal()
    await Promise.all(this.all.map(({ server }) => server.kill()))
    this.network.close()
    this.#remove()
    process.off('exit', this.#remove)
  }

  /** Also when the program is stopped. */
  readonly #remove = (): void => {
    for (const folder of this.#mounted) unmountDisk(folder)
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
