/** Who a data folder's node is: a folder remembers its cluster, whatever the server is started with. */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Identity {
  readonly cluster: string
  readonly id: number
  readonly name: string
  /** What the cluster's nodes prove to each other. */
  readonly secret: string
  /** Where this node listens for the others. */
  readonly port: number
  /** It never votes, leads or takes writes. */
  readonly isForReads?: true
  /** It votes and has no rows. */
  readonly isWitness?: true
  /** No other node is left: without --mode, the folder opens as a server on its own. */
  readonly isAlone?: boolean
}

const FILE = 'node.json'

export function readIdentity(folder: string): Identity | undefined {
  const path = join(folder, FILE)
  return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Identity) : undefined
}

export function writeIdentity(folder: string, identity: Identity): void {
  const path = join(folder, FILE)
  writeFileSync(`${path}.new`, `${JSON.stringify(identity, undefined, 2)}\n`, { mode: 0o600, flush: true })
  renameSync(`${path}.new`, path)
  // A member that forgot its cluster in a power cut would take writes on its own.
  const entries = openSync(folder, 'r')
  try {
    fsyncSync(entries)
  } finally {
    closeSync(entries)
  }
}
