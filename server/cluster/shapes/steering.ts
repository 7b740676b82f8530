/**
 * A process keeps its ports and its switchboard, while what is open behind them changes its shape:
 *
 *     on its own ──divide──▶ member of a Raft group ──ap──▶ on its own, and a peer of the others ──cp──▶ member of a new group
 *
 * This much is always there. What changes a shape (shapes/) is loaded when somebody asks.
 */

import type { Marks } from '../../../sql/session/backups.ts'
import type { ClusterNode, Steering as ForSessions, SteeringRequest } from '../../../sql/session/nodes/cluster.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Card } from '../members/roster.ts'
import type { NodeOptions } from '../options.ts'
import type { Helm } from './helm.ts'
import type { Shape } from './shape.ts'
import type { Switchboard } from './switchboard.ts'

export interface SteeringOptions {
  readonly switchboard: Switchboard
  readonly log: Log
  /** Secrets may cross a network without TLS. */
  readonly isCareless: boolean
  /** It was given a --name. */
  readonly isNamed: boolean
  nodeOptions(): NodeOptions
  openAlone(): Promise<Shape>
}

export class Steering implements ForSessions {
  readonly options: SteeringOptions
  shape!: Shape
  writes: ForSessions['writes'] = 'all'
  /** While it writes apart. */
  peers: (() => readonly (ClusterNode & Card)[]) | undefined
  /** The one that its folder remembers. */
  name: string | undefined
  /** They last through all shapes. */
  marks: Marks | undefined
  /** Of the HTTP door. */
  endpoint: string | undefined
  /** `shape` has another certificate. */
  onTls: () => void = () => {}
  #helm: Promise<Helm> | undefined

  constructor(options: SteeringOptions) {
    this.options = options
  }

  helm(): Promise<Helm> {
    return (this.#helm ??= import('./helm.ts').then(({ Helm }) => new Helm(this)))
  }

  async ask(request: SteeringRequest): Promise<unknown> {
    return (await this.helm()).answer(request)
  }

  get isOpen(): boolean {
    return this.shape !== undefined
  }
  get consistency(): 'cp' | 'ap' {
    return this.peers === undefined ? 'cp' : 'ap'
  }

  /** By name: what nodes say of themselves beside the log. */
  cards(): ReadonlyMap<string, Card> {
    return this.shape.node?.cards() ?? new Map(this.peers?.().map((peer) => [peer.name, peer]))
  }

  async close(graceMs: number): Promise<void> {
    const helm = await this.#helm
    await helm?.close()
    if (helm?.isShapeless === true) return
    await this.shape.node?.stepDown()
    await this.shape.close(graceMs)
  }
}
