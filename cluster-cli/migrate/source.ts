/** A database that is being moved, whatever serves it: its rows at one moment, what changes after that, and the end of its writes. */
import { BrokenOff, type Position, type Stream } from '../../server/transfer/changes/change.ts'
import type { Table } from '../../server/transfer/changes/tables.ts'
import type { Definitions } from './definitions.ts'

export interface Source {
  /** Its stream says when definitions have changed. */
  readonly tellsDefinitions: boolean
  /** Says what keeps its changes from being read, before anything is made. */
  check(): Promise<void>
  /** Why changes of this table do not all arrive, for people; undefined: they do. */
  gapIn(table: Table): string | undefined
  /** `copy` runs in a transaction of the source's session; what is committed after its snapshot is kept under this name. */
  atSnapshot(name: string, copy: () => Promise<void>): Promise<Position>
  follow(name: string, definitions: Definitions, after: Position): Promise<Stream>
  /** Begins a transaction of the source's session that sees exactly what was committed up to the position. undefined: it cannot now. */
  beginSnapshot(): Promise<Position | undefined>
  /** What is committed after it is still kept under that name, however long it has lasted. */
  endSnapshot(name: string): Promise<void>
  /** By the oids of tables, a text that changes when their rows do and no change tells of it. */
  storedAs(): Promise<ReadonlyMap<number, string>>
  /** All that is committed lies at or before it. */
  now(): Promise<Position>
  /** What it keeps under a name, for people. */
  kept(name: string): string
  /** It keeps that no more; without a name, for no migration of this database. */
  release(name?: string): Promise<void>

  /** Does what `stopWrites` needs and can be done while they go on. `resumeWrites` takes it back. */
  prepareStop(name: string): Promise<void>
  /** The name that `prepareStop` was last given. Earlier releases have noted none. */
  stoppedFor(): Promise<string | undefined>
  /** Resolves when no client can commit a write any more. */
  stopWrites(): Promise<void>
  /** Clients are told where the database is now. */
  announce(address: string): Promise<void>
  resumeWrites(): Promise<void>
  state(): Promise<'open' | 'stopped' | 'moved'>
}

export const forgotten = (how: string): BrokenOff =>
  new BrokenOff(`${how}. Or the target was filled from another source: check --from before you begin anew`)

export const redefined = (what: string): BrokenOff => new BrokenOff(`definitions have changed at the source: ${what}`)
