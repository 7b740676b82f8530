/** A statement being run: its parameters, where its rows come from, and how far it has come. */

import type { Oid } from '../../storage/keys/brand.ts'
import type { ReadView } from '../../storage/kv/kv.ts'
import type { Origin } from '../catalog/types/carried.ts'
import type { RowStore } from '../executor/memory/row-store.ts'
import type { Execution, Instruments, MutableRow, Steps } from '../executor/operator.ts'
import type { SqlError } from '../types/error.ts'
import type { Value } from '../types/value.ts'
import type { Field, Format, MaybePromise } from './session.ts'
import type { PreparedQuery, Statement } from './statement.ts'

/** A table whose rows' keys a cursor gives, and in which column. */
export interface KeyColumn {
  readonly table: Oid
  readonly at: number
  /** Of FOR UPDATE and kin. */
  readonly locked: boolean
}

export interface Portal {
  readonly name: string
  readonly statement: Statement
  parameters: readonly Value[]
  readonly formats: readonly Format[]
  prepared: PreparedQuery | undefined
  /** Of rows that it was given in place of a query. */
  readonly origin?: Origin | undefined
  /** search_path at its Bind. */
  searchPath: string | undefined
  fields: readonly Field[] | undefined
  execution: Execution | undefined
  steps: Steps | undefined
  /** Rows that were produced but not yet taken. */
  pending: MutableRow[]
  pendingAt: number
  /** All rows are taken; a further Execute gives none. */
  done: boolean
  /** An Execute has not come to its end: once that is over, it runs no more. */
  isBroken: boolean
  /** It has a name, and its plan is running: the functions that it calls can neither read nor close it. */
  isActive?: boolean
  /** Rows given so far. */
  sent: number
  /** Of a suspended one: the rows that it will go on with, since another statement has run. */
  kept?: RowStore
  /** Of a finished utility statement whose rows are kept in `pending`. */
  tag?: string
  /** SQL cursors, and the protocol's portals that FETCH has read from, or that lock rows in portions. */
  cursor: CursorState | undefined
  /** If it was bound in a savepoint, with which it ends: its place among the cursors. */
  sequence?: number
  /** EXPLAIN ANALYZE: the plan's counters. */
  readonly instruments?: Instruments
}

export const newPortal = (
  name: string,
  statement: Statement,
  parameters: readonly Value[],
  formats: readonly Format[],
  prepared: PreparedQuery | undefined,
): Portal => ({
  name,
  statement,
  parameters,
  formats,
  prepared,
  searchPath: undefined,
  fields: prepared?.fields,
  execution: undefined,
  steps: undefined,
  pending: [],
  pendingAt: 0,
  done: false,
  isBroken: false,
  sent: 0,
  cursor: undefined,
})

export function whileActive<T>(portal: Portal, run: () => MaybePromise<T>): MaybePromise<T> {
  const end = (): void => {
    portal.isActive = false
  }
  let result: MaybePromise<T> | undefined
  portal.isActive = true
  try {
    result = run()
    return result instanceof Promise ? result.finally(end) : result
  } finally {
    if (!(result instanceof Promise)) end()
  }
}

export function commandTag({ prepared }: Portal, count: number): string {
  const { command } = prepared!.planned
  return count === 1 ? TAGS_OF_ONE[command] : `${TAGS_OF_ONE[command].slice(0, -1)}${count}`
}

/** A text that is joined has to be flattened before it is sent. */
const TAGS_OF_ONE = {
  select: 'SELECT 1',
  insert: 'INSERT 0 1',
  update: 'UPDATE 1',
  delete: 'DELETE 1',
  merge: 'MERGE 1',
}

export interface CursorState {
  /** WITH HOLD. */
  readonly hold: boolean
  /** Its rows are all in `rows`: it lives on after its transaction. */
  held: boolean
  /** A FOR loop of PL/pgSQL reads it, and goes on after a COMMIT or ROLLBACK. */
  isOfLoop?: true
  /** May move backwards: then `rows` has every row read so far. */
  readonly scroll: boolean
  readonly binary: boolean
  rows: RowStore | undefined
  /** How many rows like the last one may be read at once. */
  piece?: number
  /** Rows read before there was a store: it does not have them. */
  dropped: number
  /** What DECLARE met behind the rows that it has read: for the FETCH that would read on. */
  failure: SqlError | undefined
  /** A FETCH ended with an error: nothing more comes. */
  failed: boolean
  /** No row comes after those read so far: `count` is how many there are. */
  complete: boolean
  count: number
  /** The keys that its plan gives behind its own columns, and the last row read with them: for WHERE CURRENT OF. */
  keys: readonly KeyColumn[]
  last: MutableRow | undefined
  /** What its plan reads, when that is read and locked by FETCH; else DECLARE has opened its scans. */
  view: ReadView | undefined
  /** As of when its rows have those keys. */
  since: ReadView | undefined
  /** On row `position`, from 1; 0 before the first, count + 1 after the last. */
  position: number
  /** After which outsets (runs.ts) it was declared, and last fetched from. */
  readonly openedAt: number
  movedAt: number
  /** Order in which cursors were declared, for ROLLBACK TO SAVEPOINT. */
  readonly sequence: number
  /** Microseconds since 2000-01-01 UTC. */
  readonly createdAt: number
  /** For pg_cursors. */
  readonly definition: string
}

/** A session's portals. The one without a name comes and goes with each statement, which would have a Map rebuilt each time. */
export class Portals {
  readonly named = new Map<string, Portal>()
  #unnamed: Portal | undefined

  get(name: string): Portal | undefined {
    return name === '' ? this.#unnamed : this.named.get(name)
  }
  has(name: string): boolean {
    return this.get(name) !== undefined
  }
  set(name: string, portal: Portal): void {
    if (name === '') this.#unnamed = portal
    else this.named.set(name, portal)
  }
  delete(name: string): void {
    if (name === '') this.#unnamed = undefined
    else this.named.delete(name)
  }
  /** Those that there are now. */
  values(): readonly Portal[] {
    const unnamed = this.#unnamed === undefined ? [] : [this.#unnamed]
    return this.named.size === 0 ? unnamed : [...unnamed, ...this.named.values()]
  }
}
