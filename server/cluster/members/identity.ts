/** Who a data folder's node is: a folder remembers its cluster, whatever the server is started with. */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ReplicationPolicy } from '../../../sql/session/nodes/cluster.ts'
import type { Contact } from './contact.ts'

/** What a node says that has heard of it. */
export const REMOVED = 'this node was removed from its cluster'

export interface Identity {
  readonly cluster: string
  readonly id: number
  readonly name: string
  /** What the cluster's nodes prove to each other. */
  readonly secret: string
  /** Where this node listens for the others. */
  readonly port: number
  /** Where it last listened for clients, if all nodes are on this machine. */
  readonly clientPort?: number
  /** It never votes, leads or takes writes. */
  readonly isForReads?: true
  /** It votes and has no rows. */
  readonly isWitness?: true
  /** No other node is left: without --mode, the folder opens as a server on its own. */
  readonly isAlone?: boolean
  /** When it came to its cluster, in milliseconds since 1970; earlier releases did not note it. */
  readonly addedAt?: number
  /** Whose store it has last begun to copy. Until that is whole, it knows no other node. */
  readonly copiesFrom?: { readonly host: string; readonly port: number }
  /** It writes apart from the others. */
  readonly apart?: Apart
  readonly runs?: Runs
  /** It has begun its cluster with every row of these peers. */
  readonly reunited?: { readonly epoch: string; readonly ids: readonly number[] }
}

export type Member = Contact & { readonly id: number }

/** Nodes that have left their Raft group together, to be peers (shapes/helm.ts). */
export interface Apart {
  /** Tells this time from others. */
  readonly epoch: string
  readonly members: readonly Member[]
  readonly removed: readonly number[]
  /** For their next group. */
  readonly replication: ReplicationPolicy
  /** It takes no writes, because the first peer is getting all that it has. */
  readonly isFrozen?: boolean
  /** The first peer has all. `given`: of each peer, by database and sequence, the last value. */
  readonly reunion?: {
    readonly given: readonly Readonly<Record<number, Readonly<Record<string, string>>>>[]
    readonly needsAll: boolean
  }
}

/** From one start of a peer to the next (shapes/runs.ts). `progress`: when it began. */
export interface Run {
  readonly number: number
  readonly id: string
  readonly progress: number
}
/** A run, with its progress at some moment. */
export type Sighting = Run

export interface Runs {
  /** Of `Apart`. */
  readonly epoch: string
  /** The last ones, oldest first. */
  readonly own: readonly Run[]
  /** Of the folder in which the last one began. A copy has another. */
  readonly inode?: string
  /** By the other peers' ids. */
  readonly seen: Readonly<Record<number, Sighting>>
}

const FILE = 'node.json'

export function readIdentity(folder: string): Identity | undefined {
  const path = join(folder, FILE)
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Identity) : undefined
}

export function writeIdentity(folder: string, identity: Identity): void {
  const path = join(folder, FILE)
  const text = `${JSON.stringify(identity, undefined, 2)}\n`
  // A node starts, and takes back what it could not note, on a full disk too.
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) {
    writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true })
    renameSync(`${path}.new`, path)
  }
  // A member that forgot its cluster in a power cut would take writes on its own.
  const entries = openSync(folder, 'r')
  try {
    fsyncSync(entries)
  } finally {
    closeSync(entries)
  }
}
