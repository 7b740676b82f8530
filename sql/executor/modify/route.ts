/**
 * Where a row that is put into a partitioned table goes: down the tree by its key's values, to a table that holds rows.
 * Columns are found by name on the way, since a partition may have them at other places.
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { relationLock } from '../../catalog/lock-names.ts'
import { SYSTEM_PATH } from '../../catalog/names.ts'
import { partitionHash } from '../../catalog/partitions/partition-hash.ts'
import { columnsIn, partitionsOf } from '../../catalog/partitions/partitions.ts'
import { keyText } from '../../catalog/print/deparse.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import type { Execution, MutableRow } from '../operator.ts'
import { overRow, positionsOf } from './modify-table.ts'
import { clippedValue, mayTell, tableFields } from './violations.ts'

/** A table under the one that was named. Rows are of live columns. */
export interface Destination {
  readonly table: RelationRow
  /** Both have the same columns in the same order. */
  readonly isSame: boolean
  /** By attribute number of the named table: this one's. */
  readonly columns: readonly number[]
  /** The named table's row as this one has it; columns that only this one has are those of `stored`. */
  inside(row: MutableRow, stored?: Row): MutableRow
  /** And back. */
  outside(row: MutableRow): MutableRow
}

interface Step extends Destination {
  /** The partition key's values. */
  key(row: Row): Row
  readonly next: ((key: Row) => RelationRow | undefined) | undefined
  isLocked?: true
}

/** Finds the partition of rows of `table`. Throws 23514 for one that has none. */
export class Router {
  readonly #x: Execution
  readonly #env: CompileEnv
  readonly #table: RelationRow
  readonly #steps = new Map<RelationRow, Step>()

  constructor(table: RelationRow, x: Execution, env: CompileEnv) {
    this.#x = x
    this.#env = env
    this.#table = table
  }

  find(row: MutableRow): Destination {
    const found = this.#walk(row)
    if (found.next !== undefined) throw this.#homeless(found.table, found.key(found.inside(row)))
    if (!found.isLocked) this.#lock(found)
    return found
  }

  /** The statement has locked those that it began with. Its catalog may have gained one since, if its transaction has run DDL. */
  #lock(step: Step): void {
    if (this.#x.txn.lockTarget(relationLock(this.#x.catalog, step.table.oid), 'row-exclusive', 'skip') === false)
      throw sqlError('55P03', `could not obtain lock on relation "${step.table.name}"`)
    step.isLocked = true
  }

  /** undefined: there is none for such a row. */
  look(row: MutableRow): Destination | undefined {
    const found = this.#walk(row)
    return found.next === undefined ? found : undefined
  }

  /** Down to the last table that takes the row. */
  #walk(row: MutableRow): Step {
    let at = this.#step(this.#table)
    while (at.next !== undefined) {
      const below = at.next(at.key(at.inside(row)))
      if (below === undefined) return at
      at = this.#step(below)
    }
    return at
  }

  #step(table: RelationRow): Step {
    let step = this.#steps.get(table)
    if (step === undefined) {
      const choice = table.partitioning === undefined ? { key: () => [], next: undefined } : this.#choice(table)
      this.#steps.set(table, (step = { ...destination(this.#table, table), ...choice }))
    }
    return step
  }

  #choice(table: RelationRow): Pick<Step, 'key' | 'next'> {
    const { catalog } = this.#env
    const partitions = partitionsOf(catalog, table)
    const { strategy, keys } = partitions.partitioning
    const position = positionsOf(table)
    const values = keys.map((key): ((row: Row) => Value) => {
      if (key.expression !== undefined) return compileValue(overRow(key.expression, table), this.#env).bind(this.#x)
      const at = position[key.column]!
      return (row) => row[at]!
    })
    const hash = strategy === 'hash' ? partitionHash(catalog, partitions.partitioning, this.#x.context) : undefined
    return { key: (row) => values.map((value) => value(row)), next: (key) => partitions.find(key, hash) }
  }

  #homeless(table: RelationRow, values: Row): SqlError {
    const { context } = this.#x
    const { catalog } = this.#env
    const keys = table.partitioning!.keys
    const names = keys.map((key) => keyText({ catalog, searchPath: SYSTEM_PATH }, table, key, false))
    const shown = keys.map(({ type }, i) => clippedValue(values[i]!, type, context))
    return sqlError('23514', `no partition of relation "${table.name}" found for row`, {
      detail: !keys.map(({ column }) => column).every(mayTell(catalog, table, context))
        ? undefined
        : `Partition key of the failing row contains (${names.join(', ')}) = (${shown.join(', ')}).`,
      ...tableFields(catalog, table),
    })
  }
}

/** Between rows of a table and those of one that has its columns too, and perhaps more. */
export function destination(from: RelationRow, to: RelationRow): Destination {
  const columns = columnsIn(from, to)
  const position = positionsOf(to)
  const places = from.columns.flatMap((column) => (column.dropped ? [] : [position[columns[column.number]!]!]))
  const width = to.columns.filter((column) => !column.dropped).length
  if (places.length === width && places.every((place, i) => place === i))
    return { table: to, isSame: true, columns, inside: (row) => row, outside: (row) => row }
  invariant(!places.includes(-1), `${to.name} has all columns of ${from.name}`)
  return {
    table: to,
    isSame: false,
    columns,
    inside(row, stored) {
      const own = stored === undefined ? new Array<Value>(width).fill(null) : [...stored]
      for (let i = 0; i < places.length; i++) own[places[i]!] = row[i]!
      return own
    },
    outside: (row) => places.map((place) => row[place]!),
  }
}

/** The partitioned table's row, with its partition's oid behind. */
export function asReturned(place: Destination, row: MutableRow): MutableRow {
  const whole = place.outside(row)
  whole.push(place.table.oid)
  return whole
}
