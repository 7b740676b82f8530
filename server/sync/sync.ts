/** The package's door `alopex/sync`: databases inside programs that work offline and merge when they meet. */
export { Client } from './client.ts'
export { ClientOptions, Peer } from './options.ts'
export type { Conflict, DeadLetter, PeerState, SyncState, TickResult } from './reports.ts'
export { type Result, SyncError } from './result.ts'
