/**
 * Where values go: a variable, a field of one, or several for the columns of a row. A value is brought to the type of its place
 * as an assignment does.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { outputColumns } from '../../binder/binder.ts'
import { compileEnv } from '../../executor/executor.ts'
import { compileValue } from '../../executor/expression/compile.ts'
import { DEFAULT_COLLATION } from '../../plan/collation.ts'
import { bindContext, type PreparedQuery } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { typesOf } from '../../types/record/declared-fields.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import { assigned, executionOf, type Wanted } from './expressions.ts'
import { objectToWidth } from './extra-checks.ts'
import type { Generation } from './generation.ts'
import type { Frame } from './machine.ts'
import {
  asWhole,
  attributesOf,
  type FieldType,
  fieldsOf,
  noField,
  notAssigned,
  type Variable,
  withNamedType,
} from './scope.ts'

/** A variable, or a field of one that is a row. */
export interface Target {
  readonly variable: Variable
  readonly field: string | undefined
}

export interface Columns {
  readonly names: readonly string[]
  readonly types: readonly Oid[]
  readonly typmods: readonly number[]
  /** Undefined: none has its own. */
  readonly collations?: readonly Oid[] | undefined
}

/** The columns of a query's rows. */
export function columnsOf(prepared: PreparedQuery): Columns {
  let known = columns.get(prepared)
  if (known === undefined) {
    const all = outputColumns(prepared.query)
    known = {
      names: all.map((column) => column.name),
      types: typesOf(all.map((column) => (column.type === OID.unknown ? { ...column, type: OID.text } : column))),
      collations: all.some(({ collation }) => collation)
        ? all.map(({ collation }) => collation || DEFAULT_COLLATION)
        : undefined,
      typmods: all.map((column) => column.typmod),
    }
    columns.set(prepared, known)
  }
  return known
}
const columns = new WeakMap<PreparedQuery, Columns>()

/** A row of a query into its targets; undefined: there was none, which makes them NULL. */
export function assignRow(frame: Frame, targets: readonly Target[], row: Row | undefined, of: Columns): void {
  const [first] = targets
  if (targets.length === 1 && first!.field === undefined && first!.variable.shape !== 'scalar') {
    putChecked(frame, first!.variable, wholeOf(frame, first!.variable, row, of))
    return
  }
  if (targets.length !== of.types.length) objectToWidth(frame.session, targets.length - of.types.length)
  for (let i = 0; i < targets.length; i++) {
    const isThere = row !== undefined && i < of.types.length
    assignValue(frame, targets[i]!, isThere ? row[i]! : null, isThere ? of.types[i]! : OID.text, of.typmods[i] ?? -1)
  }
}

/** What a variable for a whole row gets. */
function wholeOf(frame: Frame, variable: Variable, row: Row | undefined, of: Columns): Value {
  if (variable.shape === 'record') {
    const values = row === undefined ? of.types.map(() => null) : [...row]
    return new RecordValue(values, of.types, of.names, of.collations)
  }
  const fields = attributesOf(frame.session.catalog, variable.type)!
  // A column that is such a row itself, which PostgreSQL refuses.
  if (of.types.length === 1 && isRowType(frame, of.types[0]!) && !isRowType(frame, fields[0]?.type ?? OID.text)) {
    const value = row?.[0] ?? null
    if (of.types[0] === variable.type || !(value instanceof RecordValue)) return value
    return wholeOf(frame, variable, value.values, columnsOfValue(value))
  }
  if (row !== undefined) return frame.rowVariables?.fromEarlier(variable.type, row, of) ?? rowOf(frame, fields, row, of)
  return rowOfNulls(fields)
}

export function rowOfNulls(fields: readonly FieldType[]): RecordValue {
  const { types, names } = headOf(fields)
  return new RecordValue(
    fields.map(() => null),
    types,
    names,
  )
}

export const columnsOfValue = ({ types, names = [] }: RecordValue): Columns => ({
  types,
  names,
  typmods: types.map(() => -1),
})

/** A row of a composite type from other columns, by their order. */
export function rowOf(frame: Frame, fields: readonly FieldType[], row: Row, of: Columns): RecordValue {
  if (fields.length !== row.length) objectToWidth(frame.session, fields.length - row.length)
  const values = fields.map(({ type, typmod }, i) =>
    i < row.length ? converted(frame, row[i]!, of.types[i]!, of.typmods[i] ?? -1, { type, typmod }) : null,
  )
  const head = headOf(fields)
  return new RecordValue(values, head.types, head.names)
}
const heads = new WeakMap<readonly FieldType[], { readonly types: readonly Oid[]; readonly names: readonly string[] }>()
function headOf(fields: readonly FieldType[]) {
  let head = heads.get(fields)
  if (head === undefined) {
    head = { types: typesOf(fields), names: fields.map((field) => field.name) }
    heads.set(fields, head)
  }
  return head
}

function isRowType({ session }: Frame, type: Oid): boolean {
  if (type === OID.record) return true
  let row = session.catalog.typeRow(type)
  while (row?.kind === 'd') row = session.catalog.typeRow(row.baseType)
  return row?.kind === 'c'
}

/** One value, of another type perhaps. */
export function assignValue(frame: Frame, target: Target, value: Value, type: Oid, typmod = -1): void {
  const { variable, field } = target
  if (field !== undefined) {
    const wanted = fieldType(frame, variable, field)
    putField(frame, variable, wanted.index, converted(frame, value, type, typmod, wanted))
    return
  }
  if (variable.shape === 'scalar' || type === variable.type || (variable.shape !== 'record' && !isRowType(frame, type)))
    put(frame, variable, converted(frame, value, type, typmod, variable))
  else putChecked(frame, variable, rowFor(frame, variable, value, type))
}

function rowFor(frame: Frame, variable: Variable, value: Value, type: Oid): Value {
  if (value === null) return null
  if (!(value instanceof RecordValue)) throw sqlError('42804', 'cannot assign non-composite value to a record variable')
  if (variable.shape === 'record') return withNamedType(frame.session.catalog, value, type)
  const whole = asWhole(frame.session, value)
  return rowOf(frame, attributesOf(frame.session.catalog, variable.type)!, whole.values, columnsOfValue(whole))
}

/** The type of a field, and its place. */
export function fieldType(frame: Frame, variable: Variable, field: string): Wanted & { readonly index: number } {
  const fields = fieldsOf(frame.session.catalog, variable, frame.values[variable.slot]!)
  if (fields === undefined) throw notAssigned(variable)
  const index = fields.findIndex((each) => each.name === field)
  if (index < 0) throw noField(variable, field)
  const { type, typmod } = fields[index]!
  return { type, typmod, index }
}

/** The value is of the field's type already. */
export function putField(frame: Frame, variable: Variable, index: number, value: Value): void {
  const before = frame.values[variable.slot]
  const head = before instanceof RecordValue ? before : rowOfNulls(fieldsOf(frame.session.catalog, variable, before!)!)
  const values = head.values.slice()
  values[index] = value
  putChecked(frame, variable, new RecordValue(values, head.types, head.names, head.collations))
}

/** `row.field := value`. A variable of a composite type has the same fields each time: they are looked up once. */
export function fieldAssignment(target: Target, field: string): (frame: Frame, value: Value, found: Wanted) => void {
  const { variable } = target
  let known: Generation | undefined
  let wanted: ReturnType<typeof fieldType> | undefined
  return (frame, value, { type, typmod }) => {
    const { values, generation } = frame
    const before = values[variable.slot]
    if (known === generation && before instanceof RecordValue) {
      const fields = before.values.slice()
      fields[wanted!.index] = converted(frame, value, type, typmod, wanted!)
      values[variable.slot] = new RecordValue(fields, before.types, before.names)
      return
    }
    assignValue(frame, target, value, type, typmod)
    if (variable.shape !== 'row' || frame.session.catalog.typeRow(variable.type)?.kind !== 'c') return
    wanted = fieldType(frame, variable, field)
    known = generation
  }
}

/** A row that was put together here has yet to satisfy its variable's domain. */
function putChecked(frame: Frame, variable: Variable, row: Value): void {
  put(frame, variable, inDomain(frame, row, variable.type))
}

/** A value of a domain's base type as one of the domain: 23502, 23514. Other types take it as it is. */
export function inDomain(frame: Frame, value: Value, type: Oid): Value {
  const row = frame.session.catalog.typeRow(type)
  if (row?.kind !== 'd') return value
  return converted(frame, value, row.baseType, -1, { type, typmod: -1 })
}

/** The value is of the variable's type already. */
export function put(frame: Frame, variable: Variable, value: Value): void {
  if (value === null && variable.notNull)
    throw sqlError('22004', `null value cannot be assigned to variable "${variable.name}" declared NOT NULL`)
  frame.values[variable.slot] = value
}

type Convert = (value: Value) => Value
const conversions = new WeakMap<Generation, Map<string, Convert>>()

/** A value of one type as one of another. */
export function converted(frame: Frame, value: Value, from: Oid, typmod: number, wanted: Wanted): Value {
  if (from === wanted.type && (wanted.typmod === -1 || typmod === wanted.typmod)) return value
  if (from === OID.record && wanted.type !== OID.record && isRowType(frame, wanted.type))
    return asRow(frame, value, { type: from, typmod }, wanted.type)
  if (wanted.type === OID.record && value !== null && !(value instanceof RecordValue))
    throw sqlError('0A000', 'input of anonymous composite types is not implemented')
  const { session, generation } = frame
  let known = conversions.get(generation)
  if (known === undefined) conversions.set(generation, (known = new Map()))
  const key = `${from} ${wanted.type} ${wanted.typmod}`
  let convert = known.get(key)
  if (convert === undefined) {
    const e = assigned(bindContext(session, '', [], true), { kind: 'column', index: 0, type: from, typmod: -1 }, wanted)
    const run = compileValue(e, compileEnv(session.catalog, 'often')).bind(executionOf(session))
    convert = (each) => run([each])
    known.set(key, convert)
  }
  return convert(value)
}

/** A value as a row of a composite type, or of any. */
export function asRow(frame: Frame, value: Value, found: Wanted, type: Oid | undefined): Value {
  if (value === null) return type === undefined ? null : inDomain(frame, null, type)
  if (!(value instanceof RecordValue))
    throw sqlError('42804', 'cannot return non-composite value from function returning composite type')
  if (type === undefined || found.type === type) return value
  const fields = attributesOf(frame.session.catalog, type)!
  const whole = asWhole(frame.session, value)
  const { values } = whole
  if (values.length !== fields.length)
    throw sqlError('42804', 'returned record type does not match expected record type', {
      detail: `Number of returned columns (${values.length}) does not match expected column count (${fields.length}).`,
    })
  return inDomain(frame, rowOf(frame, fields, values, columnsOfValue(whole)), type)
}
