/** What a node is started with, and what it needs of the server around it. */

import type { Timing } from '../../replication/raft/timing.ts'
import type { EmbeddedDatabase } from '../../sql/embedded/database.ts'
import type { Cluster, ReplicationPolicy } from '../../sql/session/nodes/cluster.ts'
import type { Graphs } from '../../sql/vector/index-graph.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { Log } from '../monitoring/log.ts'
import type { TlsFiles } from '../pgwire/tls-channel.ts'
import type { Courier } from './far/courier.ts'
import type { ThreadLine } from './far/messages.ts'
import type { Apart, Identity } from './members/identity.ts'
import type { Agreement } from './members/policy.ts'
import type { Switchboard } from './shapes/switchboard.ts'
import type { Address } from './store/copy.ts'

export interface NodeOptions {
  readonly folder: string
  readonly name: string
  /** Where clients connect: host:port. */
  readonly address: string
  /** A program has the folder open, and takes no clients: what the cluster knows of this node stays, and it does not go on leading. */
  readonly isProgram: boolean
  /** Where it listens for nodes of other machines, and where they reach it; undefined: all are on this machine. */
  readonly network: { readonly listen: string; readonly host: string } | undefined
  /** undefined: the one that it had. */
  readonly region: string | undefined
  /** undefined: any free one, and then always that. */
  readonly clusterPort: number | undefined
  /** Those named for SQL, HTTP, gRPC and metrics. */
  readonly clientPorts: readonly number[]
  /** Lets a new replica in. */
  readonly token: string | undefined
  /** With an authority's certificate, a node needs no token. */
  readonly keys: TlsFiles | undefined
  /** Whom a new replica asks; undefined: this node begins a cluster. */
  readonly primary: Address | undefined
  /** A new replica is one for reads alone. */
  readonly isForReads: boolean
  /** A new replica votes, and has no rows. */
  readonly isWitness: boolean
  /** A new cluster keeps a Raft group for each range. */
  readonly isDistributed: boolean
  /** What a new cluster begins with. */
  readonly replication: ReplicationPolicy | undefined
  readonly reunion?: Pick<Agreement, 'needsAll' | 'returning'>
  readonly timing: Timing | undefined
  readonly log: Log
  /** Default: this node's. */
  openEngine(folder?: string): Engine
  /** `openLine`: for each of its other threads, where rows may lie on other nodes. */
  openDatabase(kv: Kv, cluster: Cluster, openLine?: () => ThreadLine | undefined): Promise<EmbeddedDatabase>
  /** For the entries of vector indexes that it holds. */
  openGraphs(): Graphs
  /** What clients see. */
  readonly switchboard: Switchboard
  /** Of its HTTP door. */
  endpoint(): string | undefined
  /** The nodes have agreed to leave their group. */
  part(apart: Apart): void
  /** As this node is configured, in its base unit. */
  setting(name: string): string
  /** The same for all settings that say what a statement means. */
  meaning(): Readonly<Record<string, string>>
  /** Sessions are to take the server's settings anew. */
  settingsChanged(): void
  /** Called when a new node has its copy, and with it what ALTER SYSTEM has set on the node that gave it. */
  takeCopiedSettings(): void
  syncTimeoutMs(): number
  clusterTimeoutMs(): number
  aloneTimeoutMs(): number
  diskTimeoutMs(): number
  replicaReadMs(): number
}

/** What the parts of a running node share, and change. */
export interface NodeState {
  identity: Identity
  /** Another one after a new copy. */
  engine: Engine
  /** In a distributed cluster. It has the store open too, and is closed before it. */
  courier?: Courier | undefined
  isClosing: boolean
  /** The store is being replaced, and no database is opened over it. */
  isCopying: boolean
}
