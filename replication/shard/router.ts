/**
 * From a key to its shard, and from the shard to its nodes. Shards are drawn by rendezvous hashing, so routers that know the same
 * nodes agree without talking, and a node that comes or goes moves only its own share. Copying the rows is the program's work.
 *
 *     key ──partitioner──▶ shard 7 ──▶ node-3, node-1, node-4
 */
import { Rendezvous } from '../hash/rendezvous.ts'
import { HashPartitioner, type Partitioner } from './partition.ts'

export interface ShardRouterOptions {
  /** Default: 16 shards by hash. */
  readonly partitioner?: Partitioner
  /** Nodes for each shard, where there are so many. Default: 3. */
  readonly replicationFactor?: number
  readonly nodes?: Iterable<string>
}

export interface Assignment {
  readonly shard: number
  /** The primary first. */
  readonly nodes: readonly string[]
}

/** A shard whose nodes have changed; `before` are those that have its rows. */
export interface Move extends Assignment {
  readonly before: readonly string[]
}

export class ShardRouter {
  readonly #partitioner: Partitioner
  readonly #replicationFactor: number
  readonly #nodes: Rendezvous

  constructor({ partitioner = new HashPartitioner(), replicationFactor = 3, nodes }: ShardRouterOptions = {}) {
    if (!Number.isInteger(replicationFactor) || replicationFactor < 1)
      throw new RangeError(`a shard has at least one node, not ${replicationFactor}`)
    this.#partitioner = partitioner
    this.#replicationFactor = replicationFactor
    this.#nodes = new Rendezvous(nodes)
  }

  route(key: string): Assignment {
    return this.#assignmentOf(this.#partitioner.shardOf(key))
  }
  assignments(): readonly Assignment[] {
    return this.#partitioner.shards.map((shard) => this.#assignmentOf(shard))
  }

  addNode(node: string): readonly Move[] {
    return this.#movesOf(() => this.#nodes.addNode(node))
  }
  removeNode(node: string): readonly Move[] {
    return this.#movesOf(() => this.#nodes.removeNode(node))
  }

  #assignmentOf(shard: number): Assignment {
    return { shard, nodes: this.#nodes.getNodes(`shard ${shard}`, this.#replicationFactor) }
  }

  #movesOf(change: () => void): readonly Move[] {
    const before = this.assignments()
    change()
    return this.assignments()
      .map((after, place) => ({ ...after, before: before[place]!.nodes }))
      .filter((move) => JSON.stringify(move.nodes) !== JSON.stringify(move.before))
  }
}
