/**
 * A folder with servers in it, and the product's commands run there as people type them. A node keeps its folder and ports through
 * restarts, also of the script, and may come back as another checkout. Ports are free ones, or count up from CHECK_PORT.
 */
import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePortFrom } from '../../cluster-cli/free-port.ts'
import { type StartOptions, startAlopex, type TestServer } from '../support/server.ts'
import { askAt } from './clients.ts'
import { atLast } from './workload.ts'

export const TOPOLOGIES = ['single', 'replicated', 'distributed'] as const
export type Topology = (typeof TOPOLOGIES)[number]

const ROOT = join(import.meta.dirname, '../..')
/** Ends what hangs. */
const COMMAND_MS_MAX = 180_000
const DOORS = ['--port', '--http-port', '--grpc-port']
/** Between nodes: `replication enable` takes the ports above its primary's. */
const PORTS_PER_NODE = 10
/** Above those of `freePort`, and below those that the kernel hands out: it might give a door's port to another socket before the node listens there. */
const OWN_PORTS = { from: 24_000, to: 32_000 }

export class Site {
  readonly folder: string
  readonly #servers = new Map<string, TestServer>()
  readonly #ports: Record<string, readonly number[]>
  readonly #portsFile: string

  constructor(folder: string) {
    this.folder = folder
    mkdirSync(folder, { recursive: true })
    this.#portsFile = join(folder, 'ports.json')
    this.#ports = existsSync(this.#portsFile) ? JSON.parse(readFileSync(this.#portsFile, 'utf8')) : {}
  }

  node(name: string): TestServer {
    return this.#servers.get(name)!
  }

  /** Its store is NAME/data. */
  async start(name: string, { args = [], ...options }: StartOptions = {}): Promise<TestServer> {
    const ports = (this.#ports[name] ??= await this.#newPorts())
    writeFileSync(this.#portsFile, JSON.stringify(this.#ports))
    const doors = DOORS.flatMap((flag, at) => [flag, `${ports[at]}`])
    const folder = join(this.folder, name, 'data')
    const server = await startAlopex({ ...options, folder, args: ['--name', name, ...doors, ...args] })
    this.#servers.set(name, server)
    return server
  }

  /** Nodes that have run before remember each other, and are started together. */
  async startAll(topology: Topology, optionsOf: (name: string) => StartOptions = () => ({})): Promise<void> {
    const [first, ...others] = namesOf(topology) as [string, ...string[]]
    if (others.length === 0 || namesOf(topology).every((name) => name in this.#ports)) {
      await Promise.all(namesOf(topology).map((name) => this.start(name, optionsOf(name))))
      return
    }
    const start = (name: string, ...args: string[]) =>
      this.start(name, { ...optionsOf(name), args: [...args, ...(optionsOf(name).args ?? [])] })
    const seed = await start(first, '--mode', topology === 'distributed' ? 'cluster' : 'primary')
    for (const name of others) await start(name, '--mode', 'replica', '--primary', `127.0.0.1:${seed.port}`)
    await untilWhole(seed)
  }

  /** What it prints. Rejects when it fails. */
  run(command: 'alopex-cli' | 'alopex-cluster', args: readonly string[], checkout = ROOT): Promise<string> {
    const program = join(checkout, `cluster-cli/bin/${command}.js`)
    const env = { ...process.env, ALOPEX_HTTP_PORT: 'off', ALOPEX_GRPC_PORT: 'off' }
    return new Promise((resolve, reject) => {
      execFile(
        process.execPath,
        [program, ...args],
        { cwd: this.folder, env, timeout: COMMAND_MS_MAX },
        (error, out, err) => {
          if (error === null) resolve(out)
          else reject(Object.assign(new Error(`${command} ${args[0]}: ${err.trim()}`), { hangs: error.killed, out }))
        },
      )
    })
  }

  /** The end of each log, for who has to find out what went wrong. */
  describe(): string {
    return [...this.#servers]
      .map(([name, { running, said }]) => `── ${name} ${running ? 'runs' : 'has ended'}\n${said}`)
      .join('\n')
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#servers.values()].map((server) => server.stop()))
  }

  async #freePorts(): Promise<number[]> {
    const ports: number[] = []
    while (ports.length < DOORS.length) {
      const port = await freePortFrom(randomInt(OWN_PORTS.from, OWN_PORTS.to))
      const taken = [ports, ...Object.values(this.#ports)].flat()
      if (taken.every((other) => Math.abs(other - port) >= PORTS_PER_NODE)) ports.push(port)
    }
    return ports
  }

  async #newPorts(): Promise<number[]> {
    if (process.env.CHECK_PORT === undefined) return await this.#freePorts()
    const first = Number(process.env.CHECK_PORT) + PORTS_PER_NODE * Object.keys(this.#ports).length
    return [first, first + PORTS_PER_NODE - 2, first + PORTS_PER_NODE - 1]
  }
}

export const namesOf = (topology: Topology): readonly string[] => (topology === 'single' ? ['a'] : ['a', 'b', 'c'])

export const reaching = ({ port }: { readonly port: number }): string[] => ['-h', '127.0.0.1', '-p', `${port}`]

/** Resolves when all three nodes vote, and follow or lead. */
export function untilWhole(server: { readonly port: number }): Promise<void> {
  return atLast(async () => {
    const text = `set alopex.read_from = 'primary';
      select count(*) from alopex_nodes where votes and state in ('leading', 'streaming')`
    const count = await askAt(server, text)
    if (count !== '3') throw new Error(`only ${count} of three nodes take part`)
  })
}

export function topologyOf(word: string | undefined): Topology {
  const topology = TOPOLOGIES.find((each) => each === word)
  if (topology === undefined) throw new Error(`say which topology: ${TOPOLOGIES.join(', ')}`)
  return topology
}
