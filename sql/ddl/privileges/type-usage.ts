/**
 * Whoever makes something depend on a type needs USAGE on it: a dependent keeps the type's owner from changing it. Reading a column or
 * calling a function of the type is free, and so is what a statement only carries along or binds again.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { typeName } from '../../binder/binder.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Relation } from '../../plan/query.ts'
import { bindContext } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Ddl } from '../context.ts'

/** Throws 42501. */
export function requireTypeUsage({ editor, session }: Ddl, type: Oid): void {
  const row = type < FIRST_USER_OID ? undefined : editor.typeRow(type)
  if (row === undefined || allows(editor, session.userOid, securable(editor, 'type', type)!, 'U')) return
  const name = typeName(bindContext(session, '', [], true), row.isArray ? row.element : type)
  throw sqlError('42501', `permission denied for type ${name}`)
}

/** For expressions and queries that the catalog will keep. Throws 42501. */
export function requireUsageIn(ddl: Ddl, tree: unknown): void {
  if (typeof tree !== 'object' || tree === null) return
  // What a view is made of was its maker's concern.
  if ('viewOid' in tree && tree.viewOid !== undefined) return
  const node = tree as Expression | Relation
  for (const type of typesNamedBy(ddl, node)) requireTypeUsage(ddl, type)
  if (node.kind !== 'const') for (const part of Object.values(tree)) requireUsageIn(ddl, part)
}

function typesNamedBy(ddl: Ddl, node: Expression | Relation): readonly Oid[] {
  switch (node.kind) {
    case 'const':
      return [node.type === OID.regtype && typeof node.value === 'number' ? oid(node.value) : node.type]
    case 'relabel':
      return node.type === node.arg.type ? [] : [node.type]
    case 'coerce-io':
    case 'array-coerce':
    case 'row':
      return [node.type]
    case 'function':
      return node.calls.every(({ call }) => hasColumnList(ddl, call)) ? node.columns.map(({ type }) => type) : []
    default:
      return []
  }
}

/** Whether FROM has to say which columns a function gives. */
const hasColumnList = ({ editor }: Ddl, call: Expression): boolean =>
  call.kind === 'call' && call.type === OID.record && editor.function(call.function)?.allArgTypes === undefined
