/**
 * Variables outlive statements, and the types of their rows and labels may change meanwhile: by the function itself, or by another
 * session while it waits or after it has committed. A call therefore carries what it holds from each catalog to the next.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, ColumnRow } from '../../catalog/catalog.ts'
import { areAlike, carried, fromColumns } from '../../catalog/types/carried.ts'
import type { Backend } from '../../session/backend.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import type { Columns } from './assign.ts'
import { attributesOf, type Variable } from './scope.ts'

/** One call's variables that may hold values of users' types. */
export class RowVariables {
  readonly #session: Backend
  readonly #variables: readonly Variable[]
  /** Columns that the variables' types have had. */
  #earlier: { readonly type: Oid; readonly columns: readonly ColumnRow[] }[] | undefined

  constructor(session: Backend, variables: readonly Variable[]) {
    this.#session = session
    this.#variables = variables
  }

  /** All of them, or none where a field does not fit its attribute's new type. */
  follow(from: Catalog, to: Catalog, values: Value[]): void {
    const now = this.#variables.map(({ slot, type }) =>
      carried(from, to, type, values[slot] ?? null, this.#session.context),
    )
    for (const [i, { slot, type, shape }] of this.#variables.entries()) {
      values[slot] = now[i]!
      const columns = shape === 'row' ? attributesOf(from, type) : undefined
      if (columns !== undefined && !areAlike(columns, attributesOf(to, type) ?? []))
        (this.#earlier ??= []).push({ type, columns })
    }
  }

  /** A loop's rows are from before a change, too. undefined: the type never had these columns, or still has. */
  fromEarlier(type: Oid, row: Row, { names, types }: Columns): Value | undefined {
    if (this.#earlier === undefined) return undefined
    const { catalog, context } = this.#session
    const fits = (columns: readonly ColumnRow[] | undefined): boolean =>
      columns?.length === names.length && columns.every(({ name }, at) => name === names[at])
    if (fits(attributesOf(catalog, type))) return undefined
    const before = this.#earlier.findLast((each) => each.type === type && fits(each.columns))
    return before && fromColumns(catalog, type, before.columns, new RecordValue(row, types), context)
  }
}
