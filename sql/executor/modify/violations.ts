/** Violated constraints in PostgreSQL's words, with the values that the role may see. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, ColumnRow, ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { SYSTEM_PATH } from '../../catalog/names.ts'
import { ancestorsOf } from '../../catalog/partitions/partitions.ts'
import { indexText } from '../../catalog/print/deparse.ts'
import { allows, columnAllows, hasPolicies, isSuperuser, securable } from '../../catalog/privileges/privileges.ts'
import { type ErrorFields, type SqlError, sqlError } from '../../types/error.ts'
import type { TypeContext } from '../../types/type.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Execution } from '../operator.ts'

export const tableFields = (catalog: Catalog, table: RelationRow): ErrorFields => ({
  schema: catalog.namespace(table.namespace)?.name,
  table: table.name,
})

export function notNullViolation(
  catalog: Catalog,
  table: RelationRow,
  column: ColumnRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError(
    '23502',
    `null value in column "${column.name}" of relation "${table.name}" violates not-null constraint`,
    {
      detail: failingRow(catalog, table, row, context),
      ...tableFields(catalog, table),
      column: column.name,
    },
  )
}

export function checkViolation(
  catalog: Catalog,
  table: RelationRow,
  constraint: ConstraintRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError('23514', `new row for relation "${table.name}" violates check constraint "${constraint.name}"`, {
    detail: failingRow(catalog, table, row, context),
    ...tableFields(catalog, table),
    constraint: constraint.name,
  })
}

export function boundViolation(catalog: Catalog, table: RelationRow, row: Row, context: TypeContext): SqlError {
  return sqlError('23514', `new row for relation "${table.name}" violates partition constraint`, {
    detail: failingRow(catalog, table, row, context),
    ...tableFields(catalog, table),
  })
}

/** A view's WITH CHECK OPTION is not kept. */
export function viewViolation(
  catalog: Catalog,
  view: string,
  table: RelationRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError('44000', `new row violates check option for view "${view}"`, {
    detail: failingRow(catalog, table, row, context),
  })
}

/** PostgreSQL's limit on each value in a failing row's description. */
const FIELD_BYTES_MAX = 64

/**
 * Whether an error may tell a column's value: not to who may not read it, here or in a partitioned table above, nor to who may not
 * see every row, for the value may be another's. 0 stands for all columns.
 */
export function mayTell(catalog: Catalog, table: RelationRow, context: TypeContext): (attribute: number) => boolean {
  const role = roleOf(context)
  if (role === undefined || isSuperuser(catalog, role)) return () => true
  const line = [table, ...ancestorsOf(catalog, table)]
  if (line.some((each) => hasPolicies(catalog, each, role))) return () => false
  return (attribute) =>
    line.some(({ oid, columns }) => {
      const object = securable(catalog, 'relation', oid)!
      const column = columns.find(({ name }) => name === table.columns[attribute - 1]?.name)
      return column === undefined
        ? allows(catalog, role, object, 'r')
        : columnAllows(catalog, role, object, column, 'r')
    })
}

function failingRow(catalog: Catalog, table: RelationRow, row: Row, context: TypeContext): string | undefined {
  const isShown = mayTell(catalog, table, context)
  const live = table.columns.filter((column) => !column.dropped)
  const shown = live.filter(({ number }) => isShown(number))
  if (shown.length === 0 && live.length > 0) return undefined
  const names = shown.length === live.length ? '' : `(${shown.map(({ name }) => name).join(', ')}) = `
  const values = shown.map((column) => clippedValue(row[live.indexOf(column)]!, column.type, context))
  return `Failing row contains ${names}(${values.join(', ')}).`
}

export function clippedValue(value: Value, type: Oid, context: TypeContext): string {
  if (value === null) return 'null'
  const text = context.type(type).output(value, context)
  return Buffer.byteLength(text) <= FIELD_BYTES_MAX ? text : `${clipped(text)}...`
}

/** As many whole characters as fit. */
function clipped(text: string): string {
  let bytes = 0
  let end = 0
  for (const character of text) {
    bytes += Buffer.byteLength(character)
    if (bytes > FIELD_BYTES_MAX) break
    end += character.length
  }
  return text.slice(0, end)
}

/** The constraint that an index belongs to has the index's name in messages. */
export function uniqueViolation(
  catalog: Catalog,
  table: RelationRow,
  index: RelationRow,
  key: Row,
  context: TypeContext,
): SqlError {
  return sqlError('23505', `duplicate key value violates unique constraint "${index.name}"`, {
    detail: keyDetail(catalog, index, key, context, 'already exists'),
    ...tableFields(catalog, table),
    constraint: index.name,
  })
}

/** Whoever runs the statement; undefined where rows are written without a session. */
const roleOf = (context: TypeContext): Oid | undefined => (context as Partial<CatalogCallContext>).userOid

/** 'Key (a)=(1) already exists.'; undefined for who may not see the key in every row. */
export function keyDetail(
  catalog: Catalog,
  index: RelationRow,
  key: Row,
  context: TypeContext,
  what: string,
): string | undefined {
  const table = catalog.relation(index.index!.table)!
  if (!index.index!.keys.map(({ column }) => column).every(mayTell(catalog, table, context))) return undefined
  return `Key ${keyDescription(catalog, index, key, context)} ${what}.`
}

/** 'Key (a)=(1) conflicts with existing key (a)=(1).'; undefined for who may not see the key in every row. */
export function exclusionDetail(
  { catalog, context }: Pick<Execution, 'catalog' | 'context'>,
  index: RelationRow,
  key: Row,
  other: Row,
  building: boolean,
): string | undefined {
  const theirs = keyDescription(catalog, index, other, context)
  return keyDetail(catalog, index, key, context, `conflicts with ${building ? '' : 'existing '}key ${theirs}`)
}

/** '(a, lower(b))=(1, x)' */
function keyDescription(catalog: Catalog, index: RelationRow, key: Row, context: TypeContext): string {
  const scope = { catalog, searchPath: context.searchPath ?? SYSTEM_PATH }
  const { keys } = index.index!
  const names = keys.map((_, i) => indexText(scope, index, i + 1, true))
  const values = keys.map(({ type }, i) => (key[i] === null ? 'null' : context.type(type).output(key[i]!, context)))
  return `(${names.join(', ')})=(${values.join(', ')})`
}
