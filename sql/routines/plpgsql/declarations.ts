/** What DECLARE makes: variables with their types, and the instructions that give them their first values. */

import type { TypeName } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { type BindContext, findCollation, findRelation, resolveTypeName, typeName } from '../../binder/binder.ts'
import { parse } from '../../parser/parser.ts'
import { bindContext } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { assignValue, inDomain, put } from './assign.ts'
import type { Compiler } from './compiler.ts'
import type { Wanted } from './expressions.ts'
import { type Collated, ownCollation, Scope, type Variable } from './scope.ts'
import type { Declaration, TypeText } from './tree.ts'

export function declare(c: Compiler, declarations: readonly Declaration[]): void {
  for (const declaration of declarations) {
    const { name, at, line } = declaration
    if (c.scope.has(name)) throw c.error(`syntax error at or near "${name}"`, at)
    if (c.scope.find([name]) !== undefined) c.shadowing.push({ name, at })
    c.place(line, 'during statement block local variable initialization')
    switch (declaration.kind) {
      case 'alias':
        c.scope.add(name, aliased(c, declaration))
        break
      case 'cursor':
        declareCursor(c, declaration)
        break
      case 'variable':
        declareVariable(c, declaration)
        break
    }
  }
}

function aliased(c: Compiler, { of, at }: Extract<Declaration, { kind: 'alias' }>): Variable {
  const path = typeof of === 'number' ? [`$${of}`] : of.path
  const found = c.scope.find(path)
  if (found === undefined || found.rest.length > 0)
    throw c.error(`variable "${path.join('.')}" does not exist`, at, '42704')
  return found.variable
}

function declareVariable(c: Compiler, declaration: Extract<Declaration, { kind: 'variable' }>): void {
  const { name, constant, notNull, value } = declaration
  const declared = typeOf(c, declaration.type)
  const { type, typmod } = declared
  const options = {
    typmod,
    notNull,
    constant,
    ...ownCollation(declared),
    ...statedCollation(c, type, declaration.type),
  }
  const variable = c.variable(name, type, options)
  // Its own name means an outer variable in its default.
  const { scope } = c
  c.scope = scope.soFar()
  if (value === undefined) {
    const isDomain = c.session.catalog.typeRow(type)?.kind === 'd'
    c.emit((next) => (frame) => {
      frame.values[variable.slot] = isDomain ? inDomain(frame, null, type) : null
      return next
    })
  } else if (variable.shape === 'scalar') {
    const evaluate = c.value(value, variable)
    c.emit((next) => (frame) => {
      put(frame, variable, evaluate(frame))
      return next
    })
  } else {
    let found: Wanted | undefined
    const evaluate = c.value(value, undefined, (type) => {
      found = type
    })
    c.emit((next) => (frame) => {
      const first = evaluate(frame)
      frame.values[variable.slot] = null
      assignValue(frame, { variable, field: undefined }, first, found!.type)
      return next
    })
  }
  c.scope = scope
  scope.add(name, variable)
}

function statedCollation(c: Compiler, type: Oid, { collation, at }: TypeText): Collated {
  if (collation === undefined) return {}
  const b = bindContext(c.session, '', [], true)
  if (!b.catalog.typeRow(type)?.collation)
    throw c.error(`collations are not supported by type ${typeName(b, type)}`, at, '42804')
  return { collation: findCollation(b, collation) }
}

function declareCursor(c: Compiler, declaration: Extract<Declaration, { kind: 'cursor' }>): void {
  const scope = new Scope(c.scope.soFar(), declaration.name)
  const parameters = declaration.parameters.map(({ name, at, type: text }) => {
    if (name === declaration.name || scope.find([name]) !== undefined) c.shadowing.push({ name, at })
    const { type, typmod } = typeOf(c, text)
    const parameter = c.variable(name, type, { typmod })
    scope.add(name, parameter)
    return parameter
  })
  const variable = c.variable(declaration.name, OID.refcursor, { cursor: { declaration, parameters, scope } })
  c.scope.add(declaration.name, variable)
  // Its portal bears its name.
  c.emit((next) => (frame) => {
    frame.values[variable.slot] = declaration.name
    return next
  })
}

/** The type a text names. Throws 42704 for one that is not there. */
function typeOf(c: Compiler, text: TypeText): Wanted & Collated {
  const b = bindContext(c.session, '', [], true)
  try {
    if (text.kind === 'type') return namedType(b, text.text)
    return text.kind === 'row' ? rowType(b, text) : likeType(c, b, text)
  } catch (error) {
    if (error instanceof Error && error.name === 'SqlError') {
      const failure = error as ReturnType<typeof sqlError>
      failure.fields = { ...failure.fields, position: text.at + 1 }
    }
    throw error
  }
}

function namedType(b: BindContext, text: string): Wanted {
  const parsed = parse(`SELECT CAST(NULL AS ${text})`)
  const node = parsed instanceof Promise ? undefined : parsed[0]?.node
  const target = node !== undefined && 'SelectStmt' in node ? node.SelectStmt.targetList?.[0] : undefined
  const cast = target !== undefined && 'ResTarget' in target ? target.ResTarget.val : undefined
  const name: TypeName | undefined = cast !== undefined && 'TypeCast' in cast ? cast.TypeCast.typeName : undefined
  if (name === undefined) throw sqlError('42601', `syntax error at or near "${text}"`)
  const { type, typmod } = resolveTypeName(b, name)
  const row = b.catalog.typeRow(type)
  if (row?.kind === 'p' && type !== OID.record)
    throw sqlError('0A000', `variable "${text}" has pseudo-type ${row.name}`)
  return { type, typmod }
}

function rowType(b: BindContext, { path, text }: TypeText): Wanted {
  const relation = findRelation(b, path.at(-2), path.at(-1)!)
  if (relation === undefined) throw sqlError('42P01', `relation "${text}" does not exist`)
  return { type: relation.rowType, typmod: -1 }
}

/** `x%TYPE` of a variable or its field, `t.a%TYPE` of a column. */
function likeType(c: Compiler, b: BindContext, { path }: TypeText): Wanted & Collated {
  const found = c.scope.find(path)
  if (found !== undefined && found.rest.length === 0) return found.variable
  if (found !== undefined && found.variable.shape === 'row') {
    const relation = b.catalog.relation(b.catalog.typeRow(found.variable.type)!.relation)
    const column = relation?.columns.find((each) => !each.dropped && each.name === found.rest[0])
    if (column !== undefined) return column
  }
  if (path.length === 1) throw sqlError('42601', `syntax error at or near "%"`)
  const relation = findRelation(b, path.at(-3), path.at(-2)!)
  if (relation === undefined) throw sqlError('42P01', `relation "${path.slice(0, -1).join('.')}" does not exist`)
  const column = relation.columns.find((each) => !each.dropped && each.name === path.at(-1))
  if (column === undefined)
    throw sqlError('42703', `column "${path.at(-1)}" of relation "${relation.name}" does not exist`)
  return column
}
