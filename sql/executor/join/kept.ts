/** Joins that read their inner side first and keep it: what they have then, for their own loop over the outer rows or a fused one. */
import type { Row } from '../../types/value.ts'
import type { KeyTable } from '../hashing.ts'
import type { Execution, Pause, Step, Steps } from '../operator.ts'

/** Reads the inner side. */
export type KeepInner = (x: Execution) => Generator<Pause, KeptInner, undefined>

export interface KeptInner {
  /** Undefined: they did not fit into memory, and lie in files. */
  readonly partners: Partners | undefined
  /** The join's rows. */
  join(outer: Iterable<Step>): Steps
}

export interface Partners {
  /** Those of one key together, in the order of the keys' numbers; those with a NULL in their key last. */
  readonly rows: readonly Row[]
  /** Undefined: there are no keys, and any row may be a partner. */
  readonly table: KeyTable | undefined
  /** Where the rows of each key begin; undefined: each has one. */
  readonly offsets: Int32Array | undefined
  /** Rows of one key at most. */
  readonly widest: number
}
