/**
 * A name that may be a column: `a`, `t.a`, `s.t.a`, or a whole row `t`; the nearest query that knows it counts. What a row has
 * no field for may be a function that takes it: `person.full_name` is `full_name(person)`.
 */

import type { ColumnRef } from '@pgsql/types'
import { isVersionColumn, SYSTEM_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { Expression } from '../../plan/expression.ts'
import { SqlError } from '../../types/error.ts'
import { containers } from '../containers.ts'
import { type BindContext, errorAt, located, mention, routineParameter } from '../context.ts'
import { findColumn, findItem, type Item, missingColumn, missingItem, raise, type Scope, wholeRow } from '../scope.ts'
import { meantColumn } from '../senses.ts'
import { bindField, noteShape, rowFields, rowVariable } from './row.ts'
import { namesOf } from './typename.ts'
import { copyOf } from './whole-rows.ts'

export function bindColumn(b: BindContext, scope: Scope, node: ColumnRef): Expression {
  const e = located(copyOf(findReference(b, scope, node)), node.location)
  noteShape(b, scope, e)
  if (b.mentions !== undefined) mentionColumn(b, scope, node, e)
  return e
}

function mentionColumn(b: BindContext, scope: Scope, { fields, location }: ColumnRef, e: Expression): void {
  const names = namesOf(fields)
  if (e.kind === 'param' && names.length === 2 && b.routine?.oid !== undefined && names[0] === b.routine.name)
    mention(b, 'routine', b.routine.oid, location)
  const meant = meantColumn(scope, names.at(-1)!, e)
  b.mentions!.push({ kind: 'reference', location: location ?? -1, columns: [meant] })
  const { relation, number, name } = meant
  if (relation !== undefined && b.catalog.relation(relation)?.columns[number - 1]?.name === name)
    mention(b, 'column', relation, location, { column: number, isLast: true })
}

function findReference(b: BindContext, scope: Scope, node: ColumnRef): Expression {
  const { variables } = b
  if (variables === undefined || 'isColumn' in node) return findColumnReference(b, scope, node)
  const isStar = 'A_Star' in (node.fields?.at(-1) ?? {})
  const names = namesOf(isStar ? node.fields!.slice(0, -1) : node.fields)
  const rival = (): Expression | undefined => (isStar ? rowVariable(b, names) : variables.find(names, false))
  if (variables.conflict === 'use_variable') {
    const variable = rival()
    if (variable !== undefined) return variable
  }
  let column: Expression
  try {
    // Most names in a function's body are variables: making an error for each takes a twentieth of the planning.
    let variable: Expression | undefined
    column = findColumnReference(b, scope, node, () => (variable = variables.find(names, false)))
    if (variable !== undefined) return variable
  } catch (error) {
    if (!(error instanceof SqlError) || !NO_COLUMN.has(error.code)) throw error
    const variable = variables.find(names, true)
    if (variable === undefined) throw error
    return variable
  }
  if (variables.conflict === 'error' && rival() !== undefined)
    throw errorAt(b, '42702', `column reference "${names.join('.')}" is ambiguous`, node.location, {
      detail: 'It could refer to either a PL/pgSQL variable or a table column.',
    })
  return column
}
const NO_COLUMN: ReadonlySet<string> = new Set(['42703', '42P01'])

function findColumnReference(
  b: BindContext,
  scope: Scope,
  node: ColumnRef,
  otherwise?: () => Expression | undefined,
): Expression {
  const fields = node.fields ?? []
  if (fields.length > 1 && 'A_Star' in fields.at(-1)!) {
    // t.* outside of a list of targets is the row itself.
    const path = namesOf(fields.slice(0, -1))
    const found = findItem(b, scope, path.at(-2), path.at(-1)!, node.location)
    const parameter = found === undefined ? routineParameter(b, path.at(-2), path.at(-1)!) : undefined
    if (parameter !== undefined) return parameter
    if (found === undefined) throw missingItem(b, scope, path, node.location)
    return wholeRow(found.item, found.level)
  }
  const names = namesOf(fields)
  switch (names.length) {
    case 1: {
      const name = names[0]!
      const column = findColumn(b, scope, name, node.location)
      if (column !== undefined) return column
      const item = findItem(b, scope, undefined, name, node.location)
      if (item !== undefined) return wholeRow(item.item, item.level)
      // Unlike in PostgreSQL, the system columns of joined tables are in sight too. They give way to parameters and variables.
      const hasSystem = systemColumn(b, scope, (each) => !each.isJoined, name, node.location) !== undefined
      const parameter = hasSystem ? undefined : (routineParameter(b, undefined, name) ?? otherwise?.())
      const found = parameter ?? systemColumn(b, scope, () => true, name, node.location)
      if (found !== undefined) return found
      throw missingColumn(b, scope, undefined, name, node.location)
    }
    case 2:
    case 3:
    case 4: {
      const name = names.at(-1)!
      const alias = names.at(-2)!
      const schema = names.length > 2 ? names.at(-3) : undefined
      if (names.length === 4 && names[0] !== b.catalog.databaseName) {
        throw errorAt(b, '0A000', `cross-database references are not implemented: ${names.join('.')}`, node.location)
      }
      const found = findItem(b, scope, schema, alias, node.location)
      if (found === undefined) {
        const parameter = parameterOf(b, schema, alias, name, node.location) ?? otherwise?.()
        if (parameter !== undefined) return parameter
        // column.field without parentheses is not SQL; a missing alias is.
        throw missingItem(b, scope, [alias], node.location)
      }
      const matches = found.item.columns.filter((column) => column.name === name)
      if (matches.length > 1) throw errorAt(b, '42702', `column reference "${name}" is ambiguous`, node.location)
      if (matches[0] !== undefined) return raise(matches[0].expression, found.level)
      const system = systemColumn(b, scope, (each) => each === found.item, name, node.location)
      if (system !== undefined) return system
      const method = containers().method(b, scope, wholeRow(found.item, found.level), name, node.location)
      if (method !== undefined) return method
      const parameter = schema === undefined ? routineParameter(b, alias, name) : undefined
      if (parameter !== undefined) return parameter
      throw missingColumn(b, scope, alias, name, node.location)
    }
    default:
      throw errorAt(b, '42601', `improper qualified name (too many dotted names): ${names.join('.')}`, node.location)
  }
}

/** `(row).name`: a field, or a function that takes the row. */
export function bindFieldOrMethod(
  b: BindContext,
  scope: Scope,
  row: Expression,
  name: string,
  location?: number,
): Expression {
  if (rowFields(b, row)?.some((field) => field.name === name)) return bindField(b, row, name, location)
  const method = containers().method(b, scope, row, name, location)
  if (method !== undefined) return method
  // Unlike in PostgreSQL, a column that FROM has renamed still answers to its own name.
  const bare = { ...row }
  if (rowFields(b, bare)?.some((field) => field.name === name)) return bindField(b, bare, name, location)
  const alias = row.kind === 'var' && row.column === 0 ? aliasOf(scope, row.level, row.relation) : undefined
  if (alias !== undefined) throw errorAt(b, '42703', `column ${alias}.${name} does not exist`, location)
  return bindField(b, row, name, location)
}

function aliasOf(scope: Scope, level: number, relation: number): string | undefined {
  let at: Scope | undefined = scope
  for (let i = 0; i < level; i++) at = at?.parent
  return at?.relations[relation]?.alias
}

/** `f.a`, or a field of a parameter that is a row: `a.field`, `f.a.field`. */
function parameterOf(
  b: BindContext,
  routine: string | undefined,
  first: string,
  second: string,
  location?: number,
): Expression | undefined {
  const parameter = routine === undefined ? routineParameter(b, first, second) : undefined
  if (parameter !== undefined) return parameter
  const row = routineParameter(b, routine, first)
  return row && bindField(b, row, second, location)
}

function systemColumn(
  b: BindContext,
  scope: Scope,
  isMeant: (item: Item) => boolean,
  name: string,
  location?: number,
): Expression | undefined {
  const column = SYSTEM_COLUMNS.find((each) => each.name === name)
  if (column === undefined) return undefined
  let level = 0
  for (let s: Scope | undefined = scope; s !== undefined; s = s.parent, level++) {
    const { relations } = s
    const named = s.items.filter(isMeant)
    const [item, other] = named.filter(({ relation }) => relations[relation]?.kind === 'table')
    if (item === undefined) continue
    if (isVersionColumn(column.number)) {
      if (other !== undefined) throw errorAt(b, '42702', `column reference "${name}" is ambiguous`, location)
      const refusal = refusalIn(s.clause, name)
      if (refusal !== undefined) throw errorAt(b, ...refusal, location)
    }
    return { kind: 'var', level, relation: item.relation, column: column.number, type: column.type, typmod: -1 }
  }
  return undefined
}

/** Expressions that are computed from a row's values alone cannot read its version. */
function refusalIn(clause: Scope['clause'], name: string): [code: string, message: string] | undefined {
  switch (clause) {
    case 'check':
      return ['42P10', `system column "${name}" reference in check constraint is invalid`]
    case 'generated':
      return ['42P10', `cannot use system column "${name}" in column generation expression`]
    case 'merge when':
      return ['42P10', `cannot use system column "${name}" in MERGE WHEN condition`]
    case 'index expression':
    case 'index predicate':
      return ['0A000', 'index creation on system columns is not supported']
    case 'statistics':
      return ['0A000', 'statistics creation on system columns is not supported']
    case 'policy':
    case 'trigger when':
    case 'copy where':
    case 'alter using':
      return ['0A000', `system column "${name}" in ${clause.toUpperCase()} is not supported`]
    default:
      return undefined
  }
}
