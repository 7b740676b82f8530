/** What a client tells of itself. */
export interface SyncState {
  /** Local operations that not every peer has acknowledged. */
  readonly outboxSize: number
  /** Those of them that have not failed; they stay in the queue while they are in flight. */
  readonly queuedCount: number
  readonly inFlightCount: number
  /** Operations that every peer has stored, until they are pruned. */
  readonly acknowledgedCount: number
  /** Operations that are too large or were sent too often without an answer, and peers' rows that were tried too often. */
  readonly failedCount: number
  readonly totalRetries: number
}

export interface TickResult {
  readonly retriedCount: number
  readonly prunedCount: number
  /** Rows in the largest batch that was sent; while no peer is connected, in the one that is ready. */
  readonly batchSize: number
}

export interface PeerState {
  readonly id: string
  /** null: it has only ever called this node. */
  readonly host: string | null
  readonly port: number | null
  readonly isConnected: boolean
  /** Rows that it has not acknowledged. */
  readonly behind: number
  /** Why its last line ended or could not be made. */
  readonly error: string | null
}

export interface Conflict {
  readonly id: string
  readonly table: string
  readonly key: readonly string[]
  /** null: a delete met a change. Then `kept` and `lost` are the row as JSON, and null for the delete. */
  readonly column: string | null
  readonly kept: string | null
  readonly keptBy: string
  readonly keptAt: Date
  readonly lost: string | null
  readonly lostBy: string
  readonly lostAt: Date
}

export interface DeadLetter {
  readonly table: string
  readonly key: readonly string[]
  /** A SQLSTATE, or `too_large`. */
  readonly code: string
  readonly message: string
  readonly attempts: number
  /** false: it is still tried at growing intervals. */
  readonly hasFailed: boolean
  /** The row as it should be; null: deleted. */
  readonly values: Readonly<Record<string, string | null>> | null
}
