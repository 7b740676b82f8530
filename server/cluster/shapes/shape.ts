/** What is open behind a process's switchboard at the moment (steering.ts). */
import type { Topology } from '../../serve.ts'
import type { Node } from '../node.ts'

export interface Shape extends Topology {
  /** undefined: it is in no Raft group. */
  readonly node: Node | undefined
  /** Its node, which becomes the first of a new group where there is none. */
  found(): Promise<Node>
  /** Nobody has made anything here. Also known after `close`. */
  isEmpty(): boolean
}

export const shapeOf = (node: Node): Shape => ({
  database: node.database,
  node,
  tls: node.credentials,
  found: () => Promise.resolve(node),
  isEmpty: () => false,
  close: (graceMs) => node.close(graceMs),
})
