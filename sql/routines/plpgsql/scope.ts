/**
 * Variables and the names they have where a statement stands: each block has its own, a label names a block's, and the outermost
 * are the function's parameters, which its own name stands for too.
 *
 *     f.a     a parameter      x     the nearest x      inner.x     the x of <<inner>>      r.total     a field
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Variables } from '../../binder/binder.ts'
import type { Catalog, ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { areAlike, fromColumns } from '../../catalog/types/carried.ts'
import { DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Backend } from '../../session/backend.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { typmodAt } from '../../types/record/declared-fields.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import type { Declaration } from './tree.ts'

export interface Collated {
  readonly collation?: Oid
}

/** To be spread: the collation, unless there is none or it is the database's. */
export const ownCollation = ({ collation }: Collated): Collated =>
  collation === undefined || collation === 0 || collation === DEFAULT_COLLATION ? {} : { collation }

export interface Variable extends Collated {
  readonly name: string
  /** Its place among a call's values. */
  readonly slot: number
  readonly type: Oid
  readonly typmod: number
  readonly constant: boolean
  readonly notNull: boolean
  /** A record takes any row, a row those of its composite type. */
  readonly shape: 'scalar' | 'row' | 'record'
  /** A cursor that was declared with its query. */
  readonly cursor?: BoundCursor
}
export interface BoundCursor {
  readonly declaration: Extract<Declaration, { kind: 'cursor' }>
  readonly parameters: readonly Variable[]
  /** Where its query is read: its own parameters are in sight. */
  readonly scope: Scope
}

export interface FieldType extends Collated {
  readonly name: string
  readonly type: Oid
  readonly typmod: number
}

export class Scope {
  readonly parent: Scope | undefined
  readonly label: string | undefined
  /** With the order in which they came. */
  #names = new Map<string, { readonly variable: Variable; readonly place: number }>()
  #inSight = Number.POSITIVE_INFINITY
  constructor(parent: Scope | undefined, label: string | undefined) {
    this.parent = parent
    this.label = label
  }
  has(name: string): boolean {
    return this.#names.has(name)
  }
  add(name: string, variable: Variable): void {
    this.#names.set(name, { variable, place: this.#names.size })
  }
  get(name: string): Variable | undefined {
    const found = this.#names.get(name)
    return found !== undefined && found.place < this.#inSight ? found.variable : undefined
  }
  /** Without what is declared from now on: a declaration is bound when it first runs, but sees only those before it. */
  soFar(): Scope {
    const scope = new Scope(this.parent, this.label)
    scope.#names = this.#names
    scope.#inSight = this.#names.size
    return scope
  }

  /** The variable that a path begins with, and what is left of the path: fields. */
  find(path: readonly string[]): { readonly variable: Variable; readonly rest: readonly string[] } | undefined {
    const [first, second] = path as [string, string?]
    for (let scope: Scope | undefined = this; scope !== undefined; scope = scope.parent) {
      const variable = scope.get(first)
      if (variable !== undefined && (path.length === 1 || variable.shape !== 'scalar'))
        return { variable, rest: path.slice(1) }
      const labelled = scope.label === first && second !== undefined ? scope.get(second) : undefined
      if (labelled !== undefined && (path.length === 2 || labelled.shape !== 'scalar'))
        return { variable: labelled, rest: path.slice(2) }
    }
    return undefined
  }
}

/** The fields of a variable as it is now; undefined for a record without a row, and for what is no row. */
export function fieldsOf(catalog: Catalog, variable: Variable, value: Value): readonly FieldType[] | undefined {
  if (variable.shape === 'row') return attributesOf(catalog, variable.type)
  return fieldsOfValue(value)
}
function fieldsOfValue(value: Value | undefined): readonly FieldType[] | undefined {
  if (!(value instanceof RecordValue)) return undefined
  return value.types.map((type, i) => ({
    name: value.names?.[i] ?? `f${i + 1}`,
    type,
    typmod: typmodAt(value.types, i),
    ...ownCollation({ collation: value.collations?.[i] ?? DEFAULT_COLLATION }),
  }))
}

/** For a text that EXECUTE runs: it sees no variables, but `($1).a` finds the fields of a record that USING gives. */
export const recordsAmong = (values: readonly Value[]): Variables => ({
  conflict: 'use_column',
  find: () => undefined,
  fields: (parameter) => fieldsOfValue(values[parameter - 1]),
})

export function attributesOf(catalog: Catalog, type: Oid): readonly ColumnRow[] | undefined {
  let row = catalog.typeRow(type)
  while (row?.kind === 'd') row = catalog.typeRow(row.baseType)
  const relation = row === undefined ? undefined : catalog.relation(row.relation)
  if (relation === undefined) return undefined
  let fields = attributes.get(relation)
  if (fields === undefined) attributes.set(relation, (fields = relation.columns.filter((column) => !column.dropped)))
  return fields
}
const attributes = new WeakMap<RelationRow, readonly ColumnRow[]>()

/** A record that was given a row of a named type is of that type. Its list of names, which its changed copies share, tells which. */
const namedTypes = new WeakMap<readonly string[], { readonly type: Oid; readonly fields: readonly ColumnRow[] }>()
const namesOfFields = new WeakMap<readonly FieldType[], readonly string[]>()

export function withNamedType(catalog: Catalog, row: RecordValue, type: Oid): RecordValue {
  const fields = attributesOf(catalog, type)
  if (fields?.length !== row.values.length) return row
  let names = namesOfFields.get(fields)
  if (names === undefined) {
    names = fields.map(({ name }) => name)
    namesOfFields.set(fields, names)
    namedTypes.set(names, { type: catalog.baseType(type), fields })
  }
  return new RecordValue(row.values, row.types, names, row.collations)
}

const typeByNames = (names: readonly string[] | undefined): Oid | undefined => names && namedTypes.get(names)?.type

/** Such a record keeps its fields when the type is altered. As a whole it is a row of the type as that is now. */
export function asWhole({ catalog, context }: Backend, row: RecordValue): RecordValue {
  const named = row.names && namedTypes.get(row.names)
  const fields = named && attributesOf(catalog, named.type)
  if (named === undefined || fields === undefined || fields === named.fields || areAlike(fields, named.fields))
    return row
  return fromColumns(catalog, named.type, named.fields, row, context)
}

/** `record` again once the named type has other fields than the row. */
function typeOfRecord(catalog: Catalog, value: Value): Oid {
  if (!(value instanceof RecordValue)) return OID.record
  const named = value.names && namedTypes.get(value.names)
  const fields = named && attributesOf(catalog, named.type)
  if (named === undefined || fields === undefined || !areAlike(fields, named.fields)) return OID.record
  return fields.every(({ type }, i) => type === value.types[i]) ? named.type : OID.record
}

/** System columns of OLD and NEW are no fields of their rows, but variables beside them. */
export const systemField = (row: Variable, column: string): string => `${row.slot}.${column}`

export const notAssigned = (variable: Variable): SqlError =>
  sqlError('55000', `record "${variable.name}" is not assigned yet`, {
    detail: 'The tuple structure of a not-yet-assigned record is indeterminate.',
  })
export const noField = (variable: Variable, field: string): SqlError =>
  sqlError('42703', `record "${variable.name}" has no field "${field}"`)

/** A record's fields when something was prepared: it holds while they stay the same. */
export interface Watched {
  readonly slot: number
  types: readonly Oid[] | undefined
  readonly names: readonly string[] | undefined
  readonly collations: readonly Oid[] | undefined
  /** It is used as a whole, so its named type has to stay too. */
  isWhole: boolean
}

/** A variable that a text names, or with `field` the field of one. */
export interface Mention {
  readonly name: string
  readonly type: Oid
  readonly slot: number
  readonly field?: number
}

/** The variables in sight as the binder asks for them: variable n is parameter n + 1. */
export class VariablesInSight implements Variables {
  readonly conflict: Variables['conflict']
  readonly watched: Watched[] = []
  readonly mentions: Mention[] = []
  readonly #scope: Scope
  /** A statement that is bound again, after a wait or at FETCH, has its parameters carried to the catalog of then. */
  readonly #session: Backend
  readonly #values: readonly Value[]
  readonly #all: readonly Variable[]
  constructor(
    scope: Scope,
    all: readonly Variable[],
    session: Backend,
    values: readonly Value[],
    conflict: Variables['conflict'],
  ) {
    this.#scope = scope
    this.#all = all
    this.#session = session
    this.#values = values
    this.conflict = conflict
  }

  find(names: readonly string[], orField: boolean): Expression | undefined {
    const found = this.#scope.find(names)
    if (found === undefined) return undefined
    const { variable, rest } = found
    let e: Expression = {
      kind: 'param',
      index: variable.slot + 1,
      type: variable.type,
      typmod: variable.typmod,
      ...ownCollation(variable),
    }
    if (rest.length === 0) {
      this.#mention(variable)
      if (variable.shape !== 'record') return e
      this.#watch(variable).isWhole = true
      return { ...e, type: typeOfRecord(this.#session.catalog, this.#values[variable.slot]!) }
    }
    const [name, ...more] = rest as [string, ...string[]]
    const fields = this.fields(variable.slot + 1)
    if (fields === undefined) {
      if (!orField) return undefined
      throw notAssigned(variable)
    }
    const index = fields.findIndex((field) => field.name === name)
    if (index < 0 || more.length > 0) {
      const system = more.length === 0 ? this.find([systemField(variable, name)], false) : undefined
      if (system !== undefined) return system
      if (orField && more.length === 0) throw noField(variable, name)
      return undefined
    }
    const { type, typmod } = fields[index]!
    this.#mention({ name, type, slot: variable.slot, field: index })
    e = { kind: 'field', arg: e, index, name, type, typmod, ...ownCollation(fields[index]!) }
    return e
  }

  fields(parameter: number): readonly FieldType[] | undefined {
    const variable = this.#all[parameter - 1]
    if (variable === undefined || variable.shape === 'scalar') return undefined
    if (variable.shape === 'record') this.#watch(variable)
    return fieldsOf(this.#session.catalog, variable, this.#values[variable.slot]!)
  }

  #mention(mention: Mention): void {
    if (!this.mentions.some(({ slot, field }) => slot === mention.slot && field === mention.field))
      this.mentions.push(mention)
  }

  #watch({ slot }: Variable): Watched {
    const known = this.watched.find((each) => each.slot === slot)
    if (known !== undefined) return known
    const value = this.#values[slot]
    const record = value instanceof RecordValue ? value : undefined
    const watched = { slot, types: record?.types, names: record?.names, collations: record?.collations, isWhole: false }
    this.watched.push(watched)
    return watched
  }
}

/** Whether records still have the fields that something was prepared for. */
export function isAsBefore(watched: readonly Watched[], values: readonly Value[]): boolean {
  for (const each of watched) {
    const value = values[each.slot]
    const record = value instanceof RecordValue ? value : undefined
    if (each.isWhole && typeByNames(record?.names) !== typeByNames(each.names)) return false
    if (record?.types === each.types) continue
    const { types } = each
    if (record === undefined || types === undefined || types.length !== record.types.length) return false
    const isSame = (type: Oid, i: number): boolean =>
      type === types[i] &&
      record.names?.[i] === each.names?.[i] &&
      record.collations?.[i] === each.collations?.[i] &&
      typmodAt(record.types, i) === typmodAt(types, i)
    if (!record.types.every(isSame)) return false
    each.types = record.types
  }
  return true
}

/** The type of a parameter for each variable: what is no variable has none that could be asked for. */
export const parameterTypes = (all: readonly Variable[], count: number): Oid[] =>
  Array.from({ length: count }, (_, i) => {
    const type = all[i]?.type ?? OID.text
    return type === OID.void || type === OID.unknown ? OID.text : type
  })
