/** What a trigger function is told: the manual's NEW, OLD and TG_ variables (PostgreSQL 15, 43.10). */

import type { Oid } from '../../storage/keys/brand.ts'
import type { TypeLookup } from './type.ts'
import type { Row } from './value.ts'

/** What is the same whenever a trigger is fired by an operation: one object as long as the trigger stays as it is. */
export interface Occasion {
  readonly trigger: string
  readonly timing: 'before' | 'after' | 'instead'
  readonly level: 'row' | 'statement'
  readonly operation: 'insert' | 'delete' | 'update' | 'truncate'
  /** The table, by its number in pg_class. */
  readonly table: Oid
  readonly args: readonly string[]
}

export interface TriggerEvent {
  readonly on: Occasion
  /** Attribute numbers that an UPDATE names; undefined: any. */
  readonly assigned: ReadonlySet<number> | undefined
  /** Rows of the table's columns, dropped ones left out; undefined where there is none. */
  readonly old: Row | undefined
  readonly new: Row | undefined
  /** The catalog that those are of, and the row that is returned; undefined: any would do. */
  readonly madeUnder: TypeLookup | undefined
  readonly versions: Versions | undefined
  /** The statement of a foreign key that changes the row, for the CONTEXT of errors. */
  readonly within: string | undefined
  /** The statement's rows by the names that REFERENCING gives them. */
  readonly transitions: Transitions
}

/** ctid, xmin and their kin of the rows, as far as they are written and a function names any. */
export interface Versions {
  readonly old: readonly number[] | undefined
  readonly new: readonly number[] | undefined
}

/** Rows that a trigger function reads like a table: those of the table's columns, dropped ones left out, for a reader under `catalog`. */
export interface Transition {
  readonly count: number
  at(place: number, catalog: TypeLookup): Row
}
export type Transitions = ReadonlyMap<string, Transition>
export const NO_TRANSITIONS: Transitions = new Map()
