/**
 * Variables outlive statements, and the tables and types of their rows may change meanwhile: by the function itself, or by another
 * session while it waits or after it has committed. A call therefore knows the columns that its variables' types had, and brings their
 * rows to the present ones by the columns' numbers.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog, ColumnRow } from '../../catalog/catalog.ts'
import type { Backend } from '../../session/backend.ts'
import { recordOf } from '../../types/record/composite.ts'
import { ArrayValue, RecordValue, type Row, type Value } from '../../types/value.ts'
import type { Variable } from './scope.ts'

/** By composite type, its columns without the dropped ones. */
type Shapes = ReadonlyMap<Oid, readonly ColumnRow[]>

const known = new WeakMap<readonly Variable[], { readonly version: number; readonly shapes: Shapes }>()

function shapesOf(catalog: Catalog, variables: readonly Variable[]): Shapes {
  const found = known.get(variables)
  if (found?.version === catalog.version) return found.shapes
  const shapes = new Map<Oid, readonly ColumnRow[]>()
  const add = (type: Oid): void => {
    const row = type < FIRST_USER_OID ? undefined : catalog.typeRow(catalog.baseType(type))
    if (row?.isArray === true) add(row.element)
    const columns =
      row?.kind === 'c' ? catalog.relation(row.relation)?.columns.filter(({ dropped }) => !dropped) : undefined
    if (columns === undefined) return
    shapes.set(row!.oid, columns)
    for (const column of columns) add(column.type)
  }
  for (const { type } of variables) add(type)
  known.set(variables, { version: catalog.version, shapes })
  return shapes
}

const isAlike = (a: readonly ColumnRow[], b: readonly ColumnRow[] | undefined): boolean =>
  a.length === b?.length &&
  a.every(({ number, name, type }, at) => number === b[at]!.number && name === b[at]!.name && type === b[at]!.type)

/** One call's variables of users' types. */
export class RowVariables {
  readonly #session: Backend
  readonly #variables: readonly Variable[]
  #shapes: Shapes
  readonly #earlier: Shapes[] = []

  constructor(session: Backend, variables: readonly Variable[]) {
    this.#session = session
    this.#variables = variables
    this.#shapes = shapesOf(session.catalog, variables)
  }

  /** After the catalog has changed. */
  follow(values: Value[]): void {
    const before = this.#shapes
    this.#shapes = shapesOf(this.#session.catalog, this.#variables)
    if ([...before].every(([type, columns]) => isAlike(columns, this.#shapes.get(type)))) return
    this.#earlier.push(before)
    for (const { slot, type } of this.#variables) values[slot] = this.#brought(before, type, values[slot] ?? null)
  }

  /** A loop's rows are from before a change, too. undefined: the type never had these columns, or still has. */
  fromEarlier(type: Oid, row: Row, names: readonly string[]): Value | undefined {
    const fits = (shapes: Shapes): boolean => {
      const columns = shapes.get(type)
      return columns?.length === names.length && columns.every(({ name }, at) => name === names[at])
    }
    const before = this.#earlier.length === 0 || fits(this.#shapes) ? undefined : this.#earlier.findLast(fits)
    return before && this.#brought(before, type, recordOf(before.get(type)!, [...row]))
  }

  #brought(shapes: Shapes, given: Oid, value: Value): Value {
    const { catalog, context } = this.#session
    if (catalog.typeRow(given) === undefined) return value
    const type = catalog.baseType(given)
    if (value instanceof ArrayValue) {
      const elements = value.elements.map((each) => this.#brought(shapes, catalog.type(type).elementOid, each))
      return new ArrayValue(elements, value.dimensions, value.lower)
    }
    const [before, now] = [shapes.get(type), this.#shapes.get(type)]
    if (!(value instanceof RecordValue) || now === undefined || before?.length !== value.values.length) return value
    const fields = now.map(({ number, type, typmod }) => {
      const at = before.findIndex((column) => column.number === number)
      const field = value.values[at] ?? null
      if (field === null || before[at]!.type === type) return this.#brought(shapes, type, field)
      return catalog.type(type).input(catalog.type(before[at]!.type).output(field, context), typmod, context)
    })
    return recordOf(now, fields)
  }
}
