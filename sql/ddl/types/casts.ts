/**
 * CREATE CAST: how a value of one type becomes one of another, and whether that happens by itself.
 * https://www.postgresql.org/docs/15/sql-createcast.html
 */
import type { CreateCastStmt, Node, TypeName } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { resolveTypeName, typeName } from '../../binder/binder.ts'
import type { CastRow, TypeRow } from '../../catalog/catalog.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { binder, type Ddl, defineDdl, itemsOf, roleOf, warning } from '../context.ts'
import { requireTypeUsage } from '../privileges/type-usage.ts'
import { requireRoutine } from '../routines/routine-names.ts'

const CONTEXTS: Readonly<Record<string, CastRow['context']>> = {
  COERCION_IMPLICIT: 'i',
  COERCION_ASSIGNMENT: 'a',
  COERCION_EXPLICIT: 'e',
}

export function registerCasts(): void {
  defineDdl('CreateCastStmt', 'CREATE CAST', (ddl, node) => {
    createCast(ddl, node)
    return 'CREATE CAST'
  })
}

function createCast(ddl: Ddl, node: CreateCastStmt): void {
  const { editor } = ddl
  const b = binder(ddl)
  // PostgreSQL does not say where a type stands that is not there.
  const typeOf = ({ location: _, ...name }: TypeName) => editor.typeRow(resolveTypeName(b, name).type)!
  const [source, target] = [typeOf(node.sourcetype!), typeOf(node.targettype!)]
  const [from, to] = [typeName(b, source.oid), typeName(b, target.oid)]
  if (source.kind === 'p') throw sqlError('42809', `source data type ${from} is a pseudo-type`)
  if (target.kind === 'p') throw sqlError('42809', `target data type ${to} is a pseudo-type`)
  if (!ownedBy(editor, roleOf(ddl), source.owner) && !ownedBy(editor, roleOf(ddl), target.owner))
    throw sqlError('42501', `must be owner of type ${from} or type ${to}`)
  for (const type of [source, target]) requireTypeUsage(ddl, type.oid)
  for (const [row, word] of [
    [source, 'source'],
    [target, 'target'],
  ] as const)
    if (row.kind === 'd') warning(ddl, '42809', `cast will be ignored because the ${word} data type is a domain`)
  let method: CastRow['method'] = node.inout === true ? 'i' : 'b'
  let fn = oid(0)
  let takesLength = false
  if (node.func !== undefined) {
    const row = requireRoutine(ddl, 'OBJECT_FUNCTION', node.func)
    checkFunction(ddl, row, source.oid, target.oid)
    takesLength = row.argTypes.length > 1
    method = 'f'
    fn = row.oid
  } else if (method === 'b') checkCompatible(ddl, source, target)
  if (source.oid === target.oid && !takesLength)
    throw sqlError('42P17', 'source data type and target data type are the same')
  if (editor.cast(source.oid, target.oid) !== undefined)
    throw sqlError('42710', `cast from type ${from} to type ${to} already exists`)
  editor.put('cast', {
    oid: editor.nextOid(),
    source: source.oid,
    target: target.oid,
    function: fn,
    context: CONTEXTS[node.context ?? ''] ?? 'e',
    method,
  })
}

function checkFunction(ddl: Ddl, row: ReturnType<typeof requireRoutine>, source: Oid, target: Oid): void {
  const refuse = (message: string) => sqlError('42P17', message)
  const { argTypes, returnType, returnsSet, kind } = row
  if (argTypes.length < 1 || argTypes.length > 3) throw refuse('cast function must take one to three arguments')
  if (!ddl.editor.binaryCoercible(source, argTypes[0]!))
    throw refuse('argument of cast function must match or be binary-coercible from source data type')
  if (argTypes.length > 1 && argTypes[1] !== OID.int4)
    throw refuse('second argument of cast function must be type integer')
  if (argTypes.length > 2 && argTypes[2] !== OID.bool)
    throw refuse('third argument of cast function must be type boolean')
  if (!ddl.editor.binaryCoercible(returnType, target))
    throw refuse('return data type of cast function must match or be binary-coercible to target data type')
  if (kind !== 'f') throw refuse('cast function must be a normal function')
  if (returnsSet) throw refuse('cast function must not return a set')
}

/** WITHOUT FUNCTION: a value of the one type is one of the other as it stands, here as in PostgreSQL. */
function checkCompatible(ddl: Ddl, source: TypeRow, target: TypeRow): void {
  const { editor } = ddl
  const refuse = (message: string) => sqlError('42P17', message)
  if (editor.role(roleOf(ddl))?.superuser !== true)
    throw sqlError('42501', 'must be superuser to create a cast WITHOUT FUNCTION')
  if (source.length !== target.length || source.byValue !== target.byValue || source.align !== target.align)
    throw refuse('source and target data types are not physically compatible')
  const among = (kind: TypeRow['kind']) => source.kind === kind || target.kind === kind
  if (among('c')) throw refuse('composite data types are not binary-compatible')
  if (among('e')) throw refuse('enum data types are not binary-compatible')
  if (source.isArray || target.isArray) throw refuse('array data types are not binary-compatible')
  if (among('d')) throw refuse('domain data types must not be marked binary-compatible')
  const [from, to] = [editor.type(source.oid).storage, editor.type(target.oid).storage]
  if (from.kind !== to.kind || from.kind === 'bytes')
    throw notSupported(
      `a cast WITHOUT FUNCTION from ${typeName(binder(ddl), source.oid)} to ${typeName(binder(ddl), target.oid)}`,
    )
}

/** What DROP CAST and COMMENT ON CAST name; `row` is undefined when there is none. */
export function namedCast(ddl: Ddl, object: Node) {
  const b = binder(ddl)
  const [source, target] = itemsOf(object).map((each) =>
    'TypeName' in each ? resolveTypeName(b, each.TypeName).type : oid(0),
  )
  const [from, to] = [typeName(b, source!), typeName(b, target!)]
  return { row: ddl.editor.cast(source!, target!), source: source!, target: target!, from, to }
}

export function requireCast(ddl: Ddl, object: Node): CastRow {
  const { row, source, target, from, to } = namedCast(ddl, object)
  if (row === undefined) throw sqlError('42704', `cast from type ${from} to type ${to} does not exist`)
  const owners = [source, target].map((each) => ddl.editor.typeRow(each)!.owner)
  if (!owners.some((owner) => ownedBy(ddl.editor, roleOf(ddl), owner)))
    throw sqlError('42501', `must be owner of type ${from} or type ${to}`)
  return row
}
