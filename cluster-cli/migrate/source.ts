/** A database that is being moved, whatever serves it: its rows at one moment, what changes after that, and the end of its writes. */
import type { Definitions, Table } from './definitions.ts'

/** A value for each column of its table, as text. */
export type Row = readonly (string | null)[]
/** undefined: a large value that has not changed, and was not sent. */
export type PartialRow = readonly (string | null | undefined)[]

export type Change =
  /** One step of a transaction: an insert has no `old`, a delete no `row`. Of `old` only the key need be known. */
  | { readonly kind: 'step'; readonly table: Table; readonly old?: PartialRow; readonly row?: PartialRow }
  /** All that several transactions did to a row. The rows of such changes fit each other only when all have come. */
  | { readonly kind: 'net'; readonly table: Table; readonly old?: Row; readonly row?: Row }
  | { readonly kind: 'truncate'; readonly table: Table }

/** A moment of the source; later ones are larger. */
export type Position = bigint

export interface Piece {
  readonly changes: readonly Change[]
  /** With it all transactions up to there have come, and nothing of a later one. undefined: more has to come first. */
  readonly upTo: Position | undefined
  /** Definitions may have changed. */
  readonly isRedefined?: boolean
}

export interface Stream {
  /** Asking says that the last `upTo` is safe at the target. Without a change for `waitMs`, the piece is empty. */
  next(waitMs: number): Promise<Piece>
}

export interface Source {
  /** Says what keeps its changes from being read, before anything is made. */
  check(): Promise<void>
  /** Why changes of this table do not all arrive, for people; undefined: they do. */
  gapIn(table: Table): string | undefined
  /** `copy` runs in a transaction of the source's session; what is committed after its snapshot is kept under this name. */
  atSnapshot(name: string, copy: () => Promise<void>): Promise<Position>
  follow(name: string, definitions: Definitions, after: Position): Promise<Stream>
  /** All that is committed lies at or before it. */
  now(): Promise<Position>
  /** What it keeps under a name, for people. */
  kept(name: string): string
  /** It keeps that no more; without a name, for no migration of this database. */
  release(name?: string): Promise<void>

  /** Resolves when no client can commit a write any more. */
  stopWrites(): Promise<void>
  /** Clients are told where the database is now. */
  announce(address: string): Promise<void>
  resumeWrites(): Promise<void>
  state(): Promise<'open' | 'stopped' | 'moved'>
}

/** The migration cannot go on from where it is: it has to begin anew. */
export class BrokenOff extends Error {}

export const redefined = (what: string): BrokenOff => new BrokenOff(`definitions have changed at the source: ${what}`)
