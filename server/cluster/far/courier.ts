/**
 * Each node of a distributed cluster has a small thread, its courier, through which the coordinator reads ranges that it does not
 * hold. No main thread has a part in that: the reader's stands still, and the holder's may be busy.
 *
 *     a thread that reads ─line─▶ courier ══ the couriers' mesh ══▶ courier ─▶ the holder's store
 *
 * A statement may read for seconds without a turn of the event loop, and so without a heartbeat. Its courier tells the others as long
 * as it does, and they call no election.
 *
 * A socket cannot be handed to another thread, so couriers listen on a port of their own, which the node's card tells.
 */
import { isDeepStrictEqual } from 'node:util'
import { MessageChannel, Worker } from 'node:worker_threads'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { Ask } from '../../../storage/router/far/reads.ts'
import type { Identity } from '../members/identity.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions } from '../options.ts'
import { askOver, engineOver, mainWaitMs } from './line.ts'
import type { CourierData, Order, Report, ThreadLine } from './messages.ts'

/** Above a cluster port that was chosen for a firewall's sake. */
const PORT_DISTANCE = 100
const YOUNG_MB = 3

export class Courier {
  /** Undefined until it listens. */
  port: number | undefined
  readonly #roster: Roster
  readonly #worker: Worker
  readonly #ended: Promise<unknown>
  readonly #waitMs: number
  readonly #reads = new Float64Array(new SharedArrayBuffer(8))
  #ask: Ask | undefined
  #peers: Order | undefined

  constructor(options: NodeOptions, { cluster, secret }: Identity, roster: Roster) {
    const { folder, network, clusterPort, log, timing } = options
    this.#waitMs = mainWaitMs(timing)
    this.#roster = roster
    const wanted = network === undefined || !clusterPort ? 0 : clusterPort + PORT_DISTANCE
    this.#worker = new Worker(new URL('../../bin/courier.js', import.meta.url), {
      // A program's flags may not suit a thread: with --input-type none starts.
      execArgv: [],
      workerData: {
        path: folder,
        cluster,
        secret,
        self: roster.self,
        address: { host: network?.listen, port: wanted },
        whereabouts: roster.whereabouts.share(),
        reads: this.#reads,
      } satisfies CourierData,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MB },
    })
    // Nobody listens for its errors: they end the process, as the main thread's do.
    this.#ended = new Promise((resolve) => this.#worker.once('exit', resolve))
    this.#worker.on('message', (report: Report) => {
      if (report.kind === 'reading') return roster.heardOf(report.node)
      if (report.kind === 'committed') return roster.ranges?.groupOf(report.range)?.learn(report.position)
      const { port, refusal } = report
      this.port = port
      if (refusal !== undefined) log.warn(`other nodes read from this one on port ${port}, not ${wanted}: ${refusal}`)
    })
  }

  /** That it has carried to other nodes. */
  get reads(): number {
    return this.#reads[0]!
  }

  /** For the main thread. */
  engineOver(local: Engine): Engine {
    this.look()
    this.#ask ??= askOver(this.#openLine(true), this.#waitMs)
    return engineOver(local, this.#roster.whereabouts, this.#ask)
  }

  readonly openLine = (): ThreadLine => this.#openLine(false)

  #openLine(isMain: boolean): ThreadLine {
    const { port1, port2 } = new MessageChannel()
    const bell = new Int32Array(new SharedArrayBuffer(4))
    this.#worker.postMessage({ kind: 'line', end: { port: port2, bell }, isMain } satisfies Order, [port2])
    return { port: port1, bell, whereabouts: this.#roster.whereabouts.share() }
  }

  /** Only the coordinator's courier calls others. */
  look(): void {
    const { group, cards } = this.#roster
    const contacts = group.role === 'leader' ? [...this.#roster.contacts()] : []
    const order: Order = {
      kind: 'peers',
      peers: contacts.flatMap(([node, { host }]) => {
        const port = cards.get(node)?.readPort
        return port === undefined ? [] : [{ node, host, port }]
      }),
      names: new Map(contacts.map(([node, { name }]) => [node, name])),
    }
    if (isDeepStrictEqual(order, this.#peers)) return
    this.#peers = order
    this.#worker.postMessage(order)
  }

  /** Resolves when it has let the store go. */
  async close(): Promise<void> {
    this.#worker.postMessage({ kind: 'close' } satisfies Order)
    await this.#ended
  }
}
