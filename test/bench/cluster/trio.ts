/** A primary and two replicas with default settings, and how long they take over what operators wait for, in milliseconds. */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { type StartOptions, startAlopex, type TestServer } from '../../support/server.ts'
import { sql } from '../steps.ts'

const QUIET = ['--log-level', 'error']

export class Trio {
  readonly nodes: TestServer[]
  primary: TestServer
  readonly #options: StartOptions
  #written = 0

  private constructor(primary: TestServer, options: StartOptions) {
    this.#options = options
    this.primary = primary
    this.nodes = [primary]
  }

  static async start(options: StartOptions = {}): Promise<Trio> {
    const trio = new Trio(await startAlopex({ ...options, args: ['--mode', 'primary', ...QUIET] }), options)
    await sql(trio.primary, 'create table marks (n int primary key)')
    for (const name of ['second', 'third']) trio.nodes.push(await trio.#join(name))
    await trio.#untilWhole()
    return trio
  }

  get replicas(): TestServer[] {
    return this.nodes.filter((node) => node !== this.primary)
  }

  #join(name: string): Promise<TestServer> {
    const primary = `127.0.0.1:${this.primary.port}`
    return startAlopex({
      ...this.#options,
      args: ['--name', name, '--mode', 'replica', '--primary', primary, ...QUIET],
    })
  }

  async #untilWhole(): Promise<void> {
    const whole = "select count(*) from alopex_nodes where votes and state = 'streaming' and lag_bytes = 0"
    while (Number(await sql(this.primary, whole)) < 2) await sleep(50)
  }

  /** From the start of a new replica's process to its answer to `query`. */
  async joinMs(query: string): Promise<number> {
    const began = performance.now()
    const node = await this.#join('newcomer')
    await sql(node, query)
    const took = performance.now() - began
    await sql(this.primary, "select alopex_node_remove('newcomer')")
    await node.dispose()
    return took
  }

  /** From kill -9 of the primary to the first commit on another node. The killed one comes back afterwards. */
  async failoverMs(): Promise<number> {
    const { primary } = this
    const took = await this.#withoutWritesMs(() => primary.kill())
    await primary.start()
    await this.#untilWhole()
    return took
  }

  async switchoverMs(): Promise<number> {
    const took = await this.#withoutWritesMs((client) =>
      client.query('select alopex_switchover(null)').catch((error: pg.DatabaseError) => {
        // Its session ends with its role.
        if (error.code !== undefined && error.code !== '57P01') throw error
      }),
    )
    await this.#untilWhole()
    return took
  }

  async #withoutWritesMs(strike: (client: pg.Client) => Promise<unknown>): Promise<number> {
    const client = await open(this.primary)
    await client.query('insert into marks values ($1)', [++this.#written])
    const began = performance.now()
    await strike(client)
    for (;;) {
      for (const node of this.replicas) {
        const found = await this.#writeOn(node).catch(() => undefined) // it is not the primary, or not yet
        if (found === undefined) continue
        if (found === 0) throw new Error('the last commit of the old primary is lost')
        this.primary = node
        const took = performance.now() - began
        await client.end()
        return took
      }
      await sleep(10)
    }
  }

  /** Changes the newest mark; gives how many rows that were. */
  async #writeOn(node: TestServer): Promise<number | null> {
    const client = await open(node)
    try {
      return (await client.query('update marks set n = n where n = $1', [this.#written])).rowCount
    } finally {
      await client.end()
    }
  }

  async dispose(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.dispose()))
  }
}

async function open({ host, port }: TestServer): Promise<pg.Client> {
  const client = new pg.Client({
    host,
    port,
    user: 'postgres',
    database: 'alopex',
    options: '-c alopex.pass_writes=off',
  })
  client.on('error', () => {}) // the server dies under it
  await client.connect()
  return client
}
