/** What a session may ask of the nodes around its own. A database on its own has no cluster. */

import type { Duplex } from 'node:stream'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { KeySpan } from '../../../storage/keys/map.ts'
import type { RangeState } from '../../../storage/kv/kv.ts'
import type { Nodes } from '../../executor/exchange/nodes.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Layer } from '../settings/settings.ts'
import type { Overview, Sharding } from './sharding.ts'

export const alone = (): SqlError =>
  sqlError('55000', 'this server is on its own', { hint: 'alopex-cli replication enable gives it replicas.' })

export const cutStore = (): SqlError =>
  sqlError('0A000', 'replicas of a store that is cut into ranges are not supported', {
    hint: 'SELECT alopex_merge() takes all cuts away. A server that is started with --mode cluster takes other nodes.',
  })

/** What it answers to all who want more than its state. */
export const A_WITNESS = 'this node is a witness: it votes, and has no data'

export const changingShape = (): SqlError =>
  sqlError('57P03', 'this node takes no writes now', {
    detail: 'Its part in the cluster is being changed, or it was removed.',
  })

/** What a person asks for; nodes ask each other for more. */
export type SteeringRequest =
  | { readonly kind: 'divide'; readonly endpoint: string; readonly token: string | undefined }
  | { readonly kind: 'consistency'; readonly consistency: 'cp' | 'ap'; readonly quorum: 'all' | 'majority' | undefined }
  | { readonly kind: 'remove'; readonly name: string }

/** Throws 22023. */
export function consistencyRequest(consistency: string, quorum: string | undefined): SteeringRequest {
  if (consistency !== 'cp' && consistency !== 'ap') throw sqlError('22023', 'consistency must be cp or ap')
  if (quorum !== undefined && (consistency === 'ap' || (quorum !== 'all' && quorum !== 'majority')))
    throw sqlError('22023', 'quorum must be all or majority, and goes with cp only')
  return { kind: 'consistency', consistency, quorum }
}

/** Outlives the databases of a process: it makes the node a replica, a peer that writes apart, and a replica again. */
export interface Steering {
  readonly consistency: 'cp' | 'ap'
  /** What clients may commit. */
  readonly writes: 'all' | 'synced tables' | 'none'
  /** While the node writes apart; then it has no Cluster. */
  readonly peers: (() => readonly ClusterNode[]) | undefined
  /** The answer can be printed as JSON. */
  ask(request: SteeringRequest): Promise<unknown>
}

/** Each node has so many process ids to itself. */
export const PIDS_PER_NODE = 10_000_000

/** What a session does on one node. */
export interface Activity {
  /** As pg_stat_get_activity gives it to a superuser. */
  readonly row: readonly (string | number | boolean | null)[]
  /** That of its client's certificate: a numeric, which the row cannot carry. */
  readonly serial?: string | null
  readonly pid: number
  /** The role that logged in. */
  readonly login: Oid
  /** Its client is connected to another node. */
  readonly isPassedOn: boolean
  /** The sessions whose locks it waits for. Nodes of earlier releases do not tell. */
  readonly blockers?: readonly number[]
}

/** Whoever sends it has checked the right to signal sessions of `login`; a client's own request brings the session's secret instead. */
export type Signal =
  | { readonly kind: 'cancel' | 'terminate'; readonly pid: number; readonly login: Oid }
  | { readonly kind: 'request'; readonly pid: number; readonly secret: number }
  | Notified

/** What a session's commit tells those who listen. To nodes of earlier releases it is a signal without the right, which does nothing. */
export interface Notified {
  readonly kind: 'notified'
  readonly pid: number
  readonly database: Oid
  readonly notifications: readonly { readonly channel: string; readonly payload: string }[]
}

/** The session for which another one is opened elsewhere. */
export interface Caller {
  readonly user: string
  readonly database: string
  readonly databaseOid: Oid
  readonly loginOid: Oid
  readonly pid: number
  readonly clientAddress: string | undefined
  readonly clientPort: number | undefined
  /** Of its start-up packet. */
  readonly settings: readonly (readonly [name: string, value: string])[]
  /** As `ConnectOptions.defaults`. */
  readonly defaults?: readonly Layer[] | undefined
}

export interface ClusterNode {
  readonly name: string
  /** Where clients connect: host:port. */
  readonly address: string
  readonly role: NodeRole
  readonly region?: string | undefined
  /** In a distributed cluster: it hands its ranges over, and takes none. */
  readonly isDraining?: boolean | undefined
  readonly state: 'leading' | 'streaming' | 'catching up' | 'syncing' | 'unreachable' | 'unknown'
  /** Elections and commits wait for it. */
  readonly votes: boolean
  /** Of the log that it does not have yet; only the primary knows. */
  readonly lagBytes: number | undefined
  readonly lagMs: number | undefined
  /** Its sessions' process ids lie above this. */
  readonly firstPid: number
  readonly lastContactMs: number | undefined
  /** Up to which entry it is known to have the log. */
  readonly position: number | undefined
  /** Commits wait for it; one of several that are enough; or not at all. As pg_stat_replication says it. */
  readonly syncState: 'sync' | 'quorum' | 'async'
}

/**
 * A read replica never votes, leads or takes writes, and no commit waits for it. A witness votes and has no rows, so that two nodes
 * that have can do without each other.
 */
export type NodeRole = 'primary' | 'replica' | 'read-replica' | 'witness'

/** A session of another node, after its start-up: what is written there are messages of PostgreSQL's protocol. */
export interface Line {
  readonly socket: Duplex
  /** Ends the statement that runs there. */
  cancel(): Promise<void>
}

/** Which nodes must have a commit before its client is told. */
export type ReplicationPolicy = 'sync' | 'semi-sync' | 'async'

/** Something that a primary had answered, and that its successor never got. */
export interface LostChange {
  /** The primary's name. */
  readonly node: string
  /** When it was committed: ISO 8601. */
  readonly at: string
  readonly database: string
  readonly relation: string
  readonly change: string
  /** JSON, by column. */
  readonly row: string | null
  /** Does it again. */
  readonly sql: string
}

/** The ranges of a distributed cluster, each with a Raft group of its own. */
export interface Distribution {
  /** There is no room for another one. */
  isFull(): boolean
  /** Round trips that this node has made for rows that it does not hold. */
  remoteReads(): number
  /** So many nodes have all that is committed there by now. False: fewer have said so in time. */
  untilCopied(spans: readonly KeySpan[], copies: number, timeoutMs: number): Promise<boolean>
  /** By their names. */
  nodesOf(range: RangeState): { readonly leader: string | undefined; readonly members: readonly string[] }
  readonly sharding: Sharding
}

/** For monitoring. */
export interface ClusterFigures {
  readonly nodes: readonly ClusterNode[]
  /** Of a distributed cluster. */
  readonly overview: Overview | undefined
  readonly remoteReads: number | undefined
}

export interface Cluster {
  /** The cluster's name, and how often it has elected a primary. */
  readonly id: string
  readonly term: number
  /** This node shows what another one writes. */
  readonly isReplica: boolean
  /**
   * Undefined: all is one range. Otherwise a replica's ranges are each at a moment of their own: it answers no statement, and passes
   * all on.
   */
  readonly distribution?: Distribution | undefined
  /** On the node that coordinates a distributed cluster: the others, which run pieces of its queries. */
  readonly fragments?: Nodes | undefined
  /** And takes no writes for it either. */
  readonly isForReads: boolean
  /** For a replica: these hold in the place of its own. */
  readonly primarySettings: readonly Layer[]
  /** Up to which entry of the log all is here. */
  readonly applied: number
  /**
   * On a primary, before a client's message is answered: undefined when no other node can have taken its place. Else the
   * answer waits until a majority has said so. Rejects when this node is not the primary any more.
   */
  readonly confirm: () => Promise<void> | undefined
  /** For so long other threads may answer without `confirm`, unless their connections are recalled. */
  readonly leadsForMs: number
  /** On a primary, before a commit: throws 57P03 where the nodes have agreed that there be none now, and 53100. */
  checkCommit(makesRoom: boolean): void
  /** After it: AX003 where all nodes were to have it, and one was given up on meanwhile. */
  unconfirmed(): SqlError | undefined
  /** False while some member runs a release that could not read it. */
  allKnow(novelty: Novelty): boolean
  nodes(): readonly ClusterNode[]
  /** This node's sessions have process ids above it. */
  readonly firstPid: number
  /** Those of all other nodes that answer. */
  sessionsElsewhere(): Promise<readonly Activity[]>
  signalElsewhere(signal: Signal): void
  /** What this node had answered as the primary, and nobody else has. */
  lost(): Iterable<LostChange>
  /** Takes a node in. What both say is JSON, which nodes of later releases may add to. */
  join(newcomer: string): Promise<string>
  /** A token by which a node of another machine joins, once. */
  invite(): string
  /** What holds now. It is less than what is wanted while replicas are missing. */
  readonly policy: ReplicationPolicy
  readonly wantedPolicy: ReplicationPolicy
  /** Resolves when all nodes have to go by it. */
  setPolicy(policy: ReplicationPolicy): Promise<void>
  /** A session of that user on the primary. Rejects with 57P03 while there is none. */
  callPrimary(caller: Caller): Promise<Line>
  /** One on a replica that has caught up; undefined when there is none. */
  callReplica(caller: Caller): Promise<Line | undefined>
  /** Resolves when everything that was answered anywhere before can be seen here. */
  catchUp(): Promise<void>
  /** The same, but it resolves also when that fails or the time is up. Undefined while it is known to take longer. */
  catchUpWithin(limitMs: number): Promise<void> | undefined
  /** On a replica: a promise during the one write that replaces the rows of its newest snapshot and removes them. */
  untilReadable(): Promise<void> | undefined
  /** By performance.now(): everything that was answered anywhere before can be seen here. */
  readonly caughtUpAt: number
  /** By performance.now(): a client of this node was last told of a commit that may not be here yet. */
  toldAt: number
  remove(name: string): Promise<void>
  /** Another node becomes the primary, without a lost commit. Without a name: one that has everything. */
  switchover(name: string | undefined): Promise<void>
  /** Forced, this node becomes the primary though nobody could agree. Tells what may be lost; the session ends soon after. */
  promote(isForced: boolean): Promise<string>
}

/** Begins what another node is told for a session's sake: it is no statement of the client's. */
export const PREPARATION = '/* preparation */ '

/** What releases have added to the catalog. */
export type Novelty = 'objects' | 'system-grants' | 'loose-indexes' | 'second-folding'
