/**
 * A distributed cluster on this machine, whose nodes outlive the command that starts them. All of it lies in one folder:
 *
 *     cluster.json      the nodes' names and ports; `isNew` until the first of them has served
 *     node1/            a node's store        node1.log   what it says        node1.pid   its process, while it runs
 */

import { execFileSync, spawn } from 'node:child_process'
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type pg from 'pg'
import { VOTERS_MAX } from '../../replication/raft/members.ts'
import { REMOVED, readIdentity } from '../../server/cluster/members/identity.ts'
import { freePortFrom } from '../free-port.ts'
import { connected, replicationStatus } from '../replication/replication.ts'
import { inTurn, withoutLinks } from '../turns.ts'
import { inNewFolder } from './new-folder.ts'
import { type Candidate, firstAnswering } from './reach.ts'

const SERVER = fileURLToPath(new URL('../../server/bin/alopex-server.js', import.meta.url))
const HOST = '127.0.0.1'
const LOOK_MS = 50
/** Nodes that run have elected their leaders by then; one that stops has closed its store. */
const PATIENCE_MS = 120_000
const SILENT_MS = 10_000
const ASKING_MS = 5000
export const NODES_MAX = 9

export interface LocalNode {
  readonly name: string
  readonly port: number
  readonly clusterPort: number
}

interface List {
  readonly nodes: readonly LocalNode[]
  readonly isNew?: true
}

type Fill = (store: string) => Promise<unknown>

class FormerStore extends Error {}

/** Silence would look like a hang. */
function tellingIfLong<T>(what: () => string, waiting: Promise<T>): Promise<T> {
  const tell = (): boolean => process.stderr.write(`waiting for ${what()}, for about ${PATIENCE_MS / 1000} s at most\n`)
  const timer = setTimeout(tell, SILENT_MS)
  return waiting.finally(() => clearTimeout(timer))
}

export class LocalCluster {
  readonly folder: string
  nodes: readonly LocalNode[]
  /** Only then may a node begin with nothing: later that would be an empty cluster in the place of one whose disks are missing. */
  #isNew: boolean

  static isIn(folder: string): boolean {
    return existsSync(join(folder, 'cluster.json'))
  }

  /** For whatever starts or stops its nodes. */
  static inTurn<T>(folder: string, work: (cluster: LocalCluster) => Promise<T>): Promise<T> {
    return inTurn(folder, () => work(new LocalCluster(folder)))
  }

  /** Resolves when its nodes serve. Where the first one never does, nothing is left of it. `fill` makes the store that it begins with. */
  static init(folder: string, count: number, port: number, clusterPort: number, fill?: Fill): Promise<LocalCluster> {
    return inTurn(folder, () => LocalCluster.#init(folder, count, port, clusterPort, fill))
  }

  static async #init(
    folder: string,
    count: number,
    port: number,
    clusterPort: number,
    fill?: Fill,
  ): Promise<LocalCluster> {
    if (LocalCluster.isIn(folder))
      throw new Error(`${folder} holds a cluster already: alopex-cluster start --data ${folder}`)
    if (existsSync(folder) && readdirSync(folder).some((entry) => entry !== 'lost+found'))
      throw new Error(`${folder} is not empty: name another, or delete it if an init or recover was broken off there`)
    if (Math.abs(port - clusterPort) < count || Math.max(port, clusterPort) + count > 65_536)
      throw new Error(`${count} nodes need ${count} ports from --port on, and ${count} others from --cluster-port on`)
    const nodes = Array.from({ length: count }, (_, n) => ({
      name: `node${n + 1}`,
      port: port + n,
      clusterPort: clusterPort + n,
    }))
    for (const node of nodes)
      for (const [option, wanted] of [
        ['--port', node.port],
        ['--cluster-port', node.clusterPort],
      ] as const)
        if ((await freePortFrom(wanted)) !== wanted)
          throw new Error(`port ${wanted} is in use: choose others by ${option}`)
    return await inNewFolder(folder, () => LocalCluster.#found(folder, nodes, fill))
  }

  static async #found(folder: string, nodes: readonly LocalNode[], fill?: Fill): Promise<LocalCluster> {
    let cluster: LocalCluster | undefined
    try {
      await fill?.(join(folder, nodes[0]!.name))
      // Not before: `start` would make an empty cluster of a folder whose filling was broken off.
      writeList(folder, { nodes, isNew: true })
      cluster = new LocalCluster(folder)
      await cluster.start()
      return cluster
    } catch (error) {
      await cluster?.stop()
      // Clients may have written there already.
      if (cluster instanceof LocalCluster && !cluster.#isNew)
        throw new Error(`${(error as Error).message}\nTo go on: alopex-cluster start --data ${folder}`)
      for (const name of ['cluster.json', ...nodes.flatMap(({ name }) => [name, `${name}.log`])])
        rmSync(join(folder, name), { recursive: true, force: true })
      throw error
    }
  }

  constructor(folder: string) {
    if (!LocalCluster.isIn(folder)) throw new Error(`there is no cluster in ${folder}: alopex-cluster init makes one`)
    this.folder = resolve(folder)
    const list = JSON.parse(readFileSync(join(folder, 'cluster.json'), 'utf8')) as List
    this.nodes = list.nodes
    this.#isNew = list.isNew === true
  }

  /** Undefined: it has no node of that name in the cluster with that id. */
  memberOf(cluster: string, name: string): LocalNode | undefined {
    return this.nodes.find((node) => node.name === name && readIdentity(join(this.folder, name))?.cluster === cluster)
  }

  addressOf({ port }: LocalNode): { readonly host: string; readonly port: number } {
    return { host: HOST, port }
  }

  /** Where it was not started from here, or has ended, another server may have its port. */
  candidateOf(node: LocalNode): Candidate {
    return { ...this.addressOf(node), cluster: this.pidOf(node) === undefined ? this.#id : undefined }
  }

  /** Empty, and so no server's, where its stores are gone. Undefined: they are another user's. */
  get #id(): string | undefined {
    try {
      const stores = this.nodes.map(({ name }) => join(this.folder, name)).filter(existsSync)
      // One that may not be entered would look empty.
      for (const store of stores) accessSync(store, constants.X_OK)
      return stores.map((store) => readIdentity(store)?.cluster).find(Boolean) ?? ''
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EACCES') return undefined
      throw error
    }
  }

  /** Starts the nodes that do not run, and resolves when all serve. Those that the cluster has `removed` meanwhile are forgotten. */
  async start(): Promise<{ readonly started: readonly LocalNode[]; readonly removed: readonly LocalNode[] }> {
    if (this.nodes.length === 0) return { started: [], removed: [] }
    const stopped = this.nodes.filter((node) => this.pidOf(node) === undefined)
    const members = this.nodes.filter(({ name }) => existsSync(join(this.folder, name, 'node.json')))
    if (members.length === 0 && !this.#isNew)
      throw new Error(
        `${this.folder} has none of its nodes' stores (${this.nodes.map(({ name }) => name).join(', ')}): ` +
          'mount or put them back. For a new, empty cluster, delete the folder and run alopex-cluster init',
      )
    // Together: each waits for a majority.
    const started = await Promise.allSettled(
      stopped.filter((node) => members.includes(node)).map((node) => this.#launch(node, members)),
    )
    for (const result of started) if (result.status === 'rejected') throw result.reason
    for (const node of stopped.filter((each) => !members.includes(each))) {
      await this.#launch(node, members)
      members.push(node)
    }
    const removed = await tellingIfLong(() => 'all nodes to serve', this.#untilServing())
    this.#noteServed()
    for (const node of removed) await this.forget(node)
    return { started: stopped.filter((node) => !removed.includes(node)), removed }
  }

  /** A folder remembers its cluster; whom to ask matters only where it is new, or its copy was broken off. */
  async #launch(node: LocalNode, members: readonly LocalNode[]): Promise<void> {
    const { name, port, clusterPort } = node
    const other = members.find((member) => member !== node)
    const mode =
      other === undefined ? ['--mode', 'cluster'] : ['--mode', 'replica', '--primary', `${HOST}:${other.port}`]
    const place = ['--host', HOST, '--port', `${port}`, '--cluster-port', `${clusterPort}`]
    const log = join(this.folder, `${name}.log`)
    const output = openSync(log, 'a', 0o600)
    const before = statSync(log).size
    const child = spawn(
      process.execPath,
      [SERVER, '--data', join(this.folder, name), '--name', name, ...place, ...mode],
      {
        detached: true,
        stdio: ['ignore', output, output],
      },
    )
    closeSync(output)
    writeFileSync(this.#pidFile(node), `${child.pid}\n`)
    const said = (): string => readFileSync(log).toString('utf8', before)
    while (!said().includes(' is ready on ')) {
      if (child.exitCode !== null || child.signalCode !== null)
        throw new Error(`${name} did not start: ${/^alopex-server: (.*)/m.exec(said())?.[1] ?? `see ${log}`}`)
      await sleep(LOOK_MS)
    }
    this.#noteServed()
    child.unref()
  }

  #noteServed(): void {
    if (this.#isNew) writeList(this.folder, { nodes: this.nodes })
    this.#isNew = false
  }

  /** Every member answers, has caught up, and votes if it is to. Gives the nodes that are no members. */
  async #untilServing(): Promise<readonly LocalNode[]> {
    let removed: readonly LocalNode[] = []
    const whatLacks = async (): Promise<string | undefined> => {
      const { nodes } = await replicationStatus(await firstAnswering(this.nodes.map(reach)))
      // Only a leader's list is sure to be the newest.
      if (!nodes.some(({ state }) => state === 'leading')) return 'no node leads'
      removed = this.nodes.filter((own) => !nodes.some(({ name }) => name === own.name))
      const behind = nodes.find(
        ({ name, state }) =>
          state !== 'leading' && state !== 'streaming' && this.nodes.some((own) => own.name === name),
      )
      if (behind?.state === 'unreachable') await this.#refuseFormerStore(behind.name)
      if (behind !== undefined) return `${behind.name} is ${behind.state}`
      const voters = Math.min(VOTERS_MAX, nodes.length - 1 + (nodes.length % 2))
      if (nodes.filter(({ votes }) => votes).length < voters) return 'not all vote yet'
      for (const node of this.nodes)
        if (!removed.includes(node)) await connected(reach(node), (client) => client.query('select'))
      return undefined
    }
    const passing = (error: Error & { readonly code?: string }): string => {
      if (error instanceof FormerStore) throw error
      if (error.code?.startsWith('28') === true) throw new Error(`the nodes run, but cannot be asked: ${error.message}`)
      return error.message
    }
    for (const end = performance.now() + PATIENCE_MS; ; await sleep(4 * LOOK_MS)) {
      const lack = await whatLacks().catch(passing)
      if (lack === undefined) return removed
      const ended = this.nodes.find((node) => !removed.includes(node) && this.pidOf(node) === undefined)
      if (ended !== undefined) throw new Error(`${ended.name} has ended meanwhile. Its log is in ${this.folder}`)
      if (performance.now() > end)
        throw new Error(`the nodes do not all serve: ${lack}\nTheir logs are in ${this.folder}`)
    }
  }

  /** A node that was removed may have joined anew under its name; the store that it had before never serves again. */
  async #refuseFormerStore(name: string): Promise<void> {
    const node = this.nodes.find((own) => own.name === name)!
    const asking = { ...reach(node), connectionTimeoutMillis: ASKING_MS, query_timeout: ASKING_MS }
    const said = await connected(asking, async () => '').catch((error: Error) => error.message)
    if (said.includes(REMOVED))
      throw new FormerStore(
        `${join(this.folder, name)} is the store of a node that was removed, and another ${name} has joined since: put that one's store there`,
      )
  }

  /** The members that run and were started in another way. None where the cluster does not say: that must not keep it from being stopped. */
  async others(): Promise<readonly { readonly name: string; readonly address: string }[]> {
    const running = this.nodes.filter((node) => this.pidOf(node) !== undefined)
    if (running.length === 0) return []
    const asking = firstAnswering(running.map(reach))
      .then(replicationStatus)
      .then(
        ({ nodes }) => nodes,
        () => [],
      )
    const nodes = await Promise.race([asking, sleep(ASKING_MS, [], { ref: false })])
    return nodes.filter(({ name, state }) => state !== 'unreachable' && !this.nodes.some((own) => own.name === name))
  }

  /** Stops the nodes that `start` has started, and gives them. */
  async stop(nodes = this.nodes): Promise<readonly LocalNode[]> {
    const running = nodes.filter((node) => {
      const pid = this.pidOf(node)
      return pid !== undefined && process.kill(pid, 'SIGTERM')
    })
    const slow = (): string[] => running.filter((node) => this.pidOf(node) !== undefined).map(({ name }) => name)
    await tellingIfLong(() => `${slow().join(', ')} to stop`, this.#untilEnded(running))
    for (const node of nodes) rmSync(this.#pidFile(node), { force: true })
    return running
  }

  async #untilEnded(nodes: readonly LocalNode[]): Promise<void> {
    for (const end = performance.now() + PATIENCE_MS; ; await sleep(LOOK_MS)) {
      const slow = nodes.find((node) => this.pidOf(node) !== undefined)
      if (slow === undefined) return
      if (performance.now() > end) throw new Error(`${slow.name} has not stopped: process ${this.pidOf(slow)}`)
    }
  }

  /** Stops a node that is a member no longer, for good. Its store stays. */
  async forget(node: LocalNode): Promise<void> {
    this.nodes = this.nodes.filter(({ name }) => name !== node.name)
    writeList(this.folder, { nodes: this.nodes })
    await this.stop([node])
  }

  /** Undefined when it does not run. After a crash its number may be another program's. */
  pidOf(node: LocalNode): number | undefined {
    if (!existsSync(this.#pidFile(node))) return undefined
    const pid = Number(readFileSync(this.#pidFile(node), 'utf8'))
    const data = Number.isInteger(pid) ? / --data (\/.*) --name /s.exec(commandOf(pid))?.[1] : undefined
    const isOwn = data !== undefined && withoutLinks(data) === withoutLinks(join(this.folder, node.name))
    return isOwn ? pid : undefined
  }

  #pidFile({ name }: LocalNode): string {
    return join(this.folder, `${name}.pid`)
  }
}

const reach = ({ port }: LocalNode): pg.ClientConfig => ({ host: HOST, port, user: process.env.PGUSER ?? 'postgres' })

function writeList(folder: string, list: List): void {
  const file = join(folder, 'cluster.json')
  writeFileSync(`${file}.new`, `${JSON.stringify(list, undefined, 2)}\n`, { flush: true })
  renameSync(`${file}.new`, file)
}

/** Empty when there is no such process. */
function commandOf(pid: number): string {
  try {
    return process.platform === 'linux'
      ? readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')
      : execFileSync('ps', ['-ww', '-o', 'args=', '-p', `${pid}`], { encoding: 'utf8' })
  } catch (error) {
    const { code, status } = error as { code?: string; status?: number }
    if (code === 'ENOENT' || code === 'ESRCH' || status === 1) return ''
    throw error
  }
}
