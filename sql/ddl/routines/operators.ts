/**
 * CREATE OPERATOR: a sign for a function of one or two arguments. A commutator or negator that is not there yet is put down as a
 * shell, an operator without a function, which its own CREATE OPERATOR fills in later.
 * https://www.postgresql.org/docs/15/sql-createoperator.html
 */
import type { AlterOperatorStmt, DefElem, DefineStmt, Node, ObjectWithArgs } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { namesOf, resolveTypeName, typeName } from '../../binder/binder.ts'
import type { FunctionRow, OperatorRow } from '../../catalog/catalog.ts'
import { routinePath } from '../../catalog/names.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import { OID, PG_CATALOG } from '../../types/oids.ts'
import { elementsOf, nameNodes, truthOf, typeOf } from '../attributes.ts'
import {
  binder,
  creationNamespace,
  type Ddl,
  defineDdl,
  qualifiedName,
  requireOwner,
  roleOf,
  schemaNamed,
  warning,
} from '../context.ts'

const BOOTSTRAP_SUPERUSER = oid(10)

export function registerOperators(): void {
  defineDdl('AlterOperatorStmt', 'ALTER OPERATOR', (ddl, node) => {
    alterOperator(ddl, node)
    return 'ALTER OPERATOR'
  })
}

// ── CREATE ─────────────────────────────────────────────────────────────────────────────────────────────────────

const ATTRIBUTES = new Set(
  'leftarg rightarg function procedure commutator negator restrict join hashes merges'.split(' '),
)
/** Accepted from dumps of before PostgreSQL 8.3: they say that it merges. */
const OLD_MERGES = new Set(['sort1', 'sort2', 'ltcmp', 'gtcmp'])

export function createOperator(ddl: Ddl, node: DefineStmt): void {
  const { editor } = ddl
  const { schema, name } = qualifiedName(node.defnames ?? [])
  const namespace = creationNamespace(ddl, schema)
  const given = new Map<string, DefElem>()
  for (const element of elementsOf(node.definition)) {
    const attribute = element.defname!
    if (ATTRIBUTES.has(attribute)) given.set(attribute === 'procedure' ? 'function' : attribute, element)
    else if (OLD_MERGES.has(attribute)) given.set('merges', { defname: 'merges' })
    else warning(ddl, '42601', `operator attribute "${attribute}" not recognized`)
  }
  const fn = given.get('function')
  if (fn === undefined) throw sqlError('42P13', 'operator function must be specified')
  const argument = (attribute: string): Oid => {
    const element = given.get(attribute)
    if (element === undefined) return oid(0)
    if (element.arg !== undefined && 'TypeName' in element.arg && element.arg.TypeName.setof === true)
      throw sqlError('42P13', 'SETOF type not allowed for operator argument')
    return typeOf(ddl, element)
  }
  const [left, right] = [argument('leftarg'), argument('rightarg')]
  if (left === 0 && right === 0) throw sqlError('42P13', 'operator argument types must be specified')
  if (right === 0)
    throw sqlError('42P13', 'operator right argument type must be specified', {
      detail: 'Postfix operators are not supported.',
    })
  const row = exactFunction(ddl, nameNodes(fn), left === 0 ? [right] : [left, right])
  const estimators = estimatorsOf(ddl, given)
  checkKind(given, left !== 0, row.returnType === OID.bool)
  const same = (each: OperatorRow): boolean =>
    each.namespace === namespace.oid && each.left === left && each.right === right
  const existing = editor.operatorsByName(name).find(same)
  if (existing !== undefined && existing.function !== 0) throw sqlError('42723', `operator ${name} already exists`)
  if (existing?.owner !== undefined) requireOwner(ddl, existing.owner, 'operator', name)
  const others = {
    commutator: otherOperator(ddl, given.get('commutator'), [name, namespace.oid, left, right], [right, left]),
    negator: otherOperator(ddl, given.get('negator'), [name, namespace.oid, left, right], [left, right]),
  }
  if (others.negator === 'itself') throw sqlError('42P13', 'operator cannot be its own negator')
  const self = existing?.oid ?? editor.nextOid()
  const linked = (attribute: keyof typeof others): Oid => {
    const other = others[attribute]
    return other === 'itself' ? self : (other?.oid ?? existing?.[attribute] ?? oid(0))
  }
  editor.put('operator', {
    oid: self,
    name,
    namespace: namespace.oid,
    owner: roleOf(ddl),
    kind: left === 0 ? 'l' : 'b',
    left,
    right,
    result: row.returnType,
    commutator: linked('commutator'),
    negator: linked('negator'),
    function: row.oid,
    canMerge: given.has('merges') && truthOf(given.get('merges')!),
    canHash: given.has('hashes') && truthOf(given.get('hashes')!),
    ...estimators,
  })
  for (const attribute of ['commutator', 'negator'] as const) {
    const other = others[attribute]
    if (other === undefined || other === 'itself') continue
    // As it is now: it may be both.
    const now = editor.operator(other.oid)!
    if (now[attribute] === 0 && now.owner !== undefined) editor.put('operator', { ...now, [attribute]: self })
  }
}

function checkKind(given: ReadonlyMap<string, DefElem>, isBinary: boolean, isBoolean: boolean): void {
  const isSet = (attribute: string): boolean => {
    const element = given.get(attribute)
    return element !== undefined && (!['hashes', 'merges'].includes(attribute) || truthOf(element))
  }
  const refused = (message: string) => sqlError('42P13', message)
  if (!isBinary) {
    if (isSet('commutator')) throw refused('only binary operators can have commutators')
    if (isSet('join')) throw refused('only binary operators can have join selectivity')
    if (isSet('merges')) throw refused('only binary operators can merge join')
    if (isSet('hashes')) throw refused('only binary operators can hash')
  }
  if (isBoolean) return
  if (isSet('negator')) throw refused('only boolean operators can have negators')
  if (isSet('restrict')) throw refused('only boolean operators can have restriction selectivity')
  if (isSet('join')) throw refused('only boolean operators can have join selectivity')
  if (isSet('merges')) throw refused('only boolean operators can merge join')
  if (isSet('hashes')) throw refused('only boolean operators can hash')
}

/** The operator that a new one names as its commutator or negator; a shell is made where there is none yet. */
function otherOperator(
  ddl: Ddl,
  element: DefElem | undefined,
  self: readonly [name: string, namespace: Oid, left: Oid, right: Oid],
  [left, right]: readonly [Oid, Oid],
): OperatorRow | 'itself' | undefined {
  if (element === undefined) return undefined
  const names = nameNodes(element)
  const found = operatorOf(ddl, names, left, right)
  const { schema, name } = qualifiedName(names)
  const isSelf = (namespace: Oid): boolean => String([name, namespace, left, right]) === String(self)
  if (found !== undefined) return isSelf(found.namespace) ? 'itself' : found
  const namespace = creationNamespace(ddl, schema).oid
  if (isSelf(namespace)) return 'itself'
  const shell: OperatorRow = {
    oid: ddl.editor.nextOid(),
    name,
    namespace,
    owner: roleOf(ddl),
    kind: left === 0 ? 'l' : 'b',
    left,
    right,
    result: oid(0),
    commutator: oid(0),
    negator: oid(0),
    function: oid(0),
    canMerge: false,
    canHash: false,
    restriction: '',
    join: '',
  }
  ddl.editor.put('operator', shell)
  return shell
}

/** Its arguments are these very types. Throws 42883, 42501. */
function exactFunction(ddl: Ddl, names: readonly Node[], types: readonly Oid[]): FunctionRow {
  const { editor } = ddl
  const { schema, name } = qualifiedName(names)
  const found = homesOf(ddl, schema)
    .map((home) =>
      editor.functionsByName(name).find((row) => row.namespace === home && String(row.argTypes) === String(types)),
    )
    .find((row) => row !== undefined)
  if (found === undefined) {
    const b = binder(ddl)
    const signature = `${namesOf([...names]).join('.')}(${types.map((type) => typeName(b, type)).join(', ')})`
    throw sqlError('42883', `function ${signature} does not exist`)
  }
  const object = securable(editor, 'function', found.oid)
  if (object !== undefined && !allows(editor, roleOf(ddl), object, 'X'))
    throw sqlError('42501', `permission denied for function ${found.name}`)
  return found
}

const ESTIMATOR_TYPES = {
  restrict: [OID.internal, OID.oid, OID.internal, OID.int4],
  join: [OID.internal, OID.oid, OID.internal, OID.int2, OID.internal],
} as const
/** By name, as the planner asks for them. NONE takes one away. */
function estimatorsOf(ddl: Ddl, given: ReadonlyMap<string, DefElem>): Pick<OperatorRow, 'restriction' | 'join'> {
  const nameOf = (attribute: 'restrict' | 'join'): string => {
    const element = given.get(attribute)
    if (element?.arg === undefined) return ''
    const row = exactFunction(ddl, nameNodes(element), ESTIMATOR_TYPES[attribute])
    if (row.returnType !== OID.float8)
      throw sqlError(
        '42P17',
        `${attribute === 'join' ? 'join' : 'restriction'} estimator function ${row.name} must return type double precision`,
      )
    return row.name
  }
  return { restriction: nameOf('restrict'), join: nameOf('join') }
}

// ── ALTER, and names ───────────────────────────────────────────────────────────────────────────────────────────

function alterOperator(ddl: Ddl, node: AlterOperatorStmt): void {
  const row = ownOperator(ddl, { ObjectWithArgs: node.opername! })
  const given = new Map<string, DefElem>()
  for (const element of elementsOf(node.options)) {
    const attribute = element.defname!
    if (element.arg !== undefined) nameNodes(element)
    if (attribute !== 'restrict' && attribute !== 'join') {
      throw ATTRIBUTES.has(attribute)
        ? sqlError('42601', `operator attribute "${attribute}" cannot be changed`)
        : sqlError('42601', `operator attribute "${attribute}" not recognized`)
    }
    given.set(attribute, element)
  }
  checkKind(
    new Map([...given].filter(([, element]) => element.arg !== undefined)),
    row.left !== 0,
    row.result === OID.bool,
  )
  const { restriction, join } = estimatorsOf(ddl, given)
  ddl.editor.put('operator', {
    ...row,
    ...(given.has('restrict') ? { restriction } : {}),
    ...(given.has('join') ? { join } : {}),
  })
}

function homesOf(ddl: Ddl, schema: string | undefined): readonly Oid[] {
  if (schema === undefined) {
    const searchPath = routinePath(ddl.session)
    return searchPath.includes(PG_CATALOG) ? searchPath : [PG_CATALOG, ...searchPath]
  }
  const found = schemaNamed(ddl, schema)
  if (found === undefined) throw sqlError('3F000', `schema "${schema}" does not exist`)
  return [found]
}

function operatorOf(ddl: Ddl, names: readonly Node[], left: Oid, right: Oid): OperatorRow | undefined {
  const { schema, name } = qualifiedName(names)
  const fits = ddl.editor.operatorsByName(name).filter((row) => row.left === left && row.right === right)
  return homesOf(ddl, schema)
    .map((home) => fits.find((row) => row.namespace === home))
    .find((row) => row !== undefined)
}

/** An operator as DROP, ALTER and COMMENT name it: `=== (int, int)`, `! (NONE, int)`. */
export function findOperator(ddl: Ddl, { objname, objargs }: ObjectWithArgs): OperatorRow | undefined {
  const [left, right] = (objargs ?? []).map((each) =>
    'TypeName' in each ? resolveTypeName(binder(ddl), each.TypeName).type : oid(0),
  )
  return operatorOf(ddl, objname ?? [], left ?? oid(0), right ?? oid(0))
}

/** Throws 42883 when there is none, 42501 for another's and for built-in ones. */
export function ownOperator(ddl: Ddl, object: Node | undefined): OperatorRow {
  if (object === undefined || !('ObjectWithArgs' in object))
    throw sqlError('XX000', 'an operator is named with its arguments')
  const { objname, objargs } = object.ObjectWithArgs
  const row = findOperator(ddl, object.ObjectWithArgs)
  if (row === undefined) {
    const [left, right] = (objargs ?? []).map((each) =>
      'TypeName' in each ? typeName(binder(ddl), resolveTypeName(binder(ddl), each.TypeName).type) : undefined,
    )
    const shown = [left, namesOf([...(objname ?? [])]).join('.'), right].filter((part) => part !== undefined)
    throw sqlError('42883', `operator does not exist: ${shown.join(' ')}`)
  }
  requireOwner(ddl, row.owner ?? BOOTSTRAP_SUPERUSER, 'operator', row.name)
  return row
}

export function moveOperator(ddl: Ddl, row: OperatorRow, namespace: Oid): void {
  const taken = ddl.editor
    .operatorsByName(row.name)
    .some((each) => each.namespace === namespace && each.left === row.left && each.right === row.right)
  if (taken && namespace !== row.namespace)
    throw sqlError('42710', `operator ${row.name} already exists in schema "${ddl.editor.namespace(namespace)?.name}"`)
  ddl.editor.put('operator', { ...row, namespace })
}

/** DROP OPERATOR: those that name it name nobody afterwards. */
export function forgetOperator(ddl: Ddl, gone: Oid): void {
  for (const row of [...ddl.editor.ownAll('operator')]) {
    if (row.commutator !== gone && row.negator !== gone) continue
    ddl.editor.put('operator', {
      ...row,
      ...(row.commutator === gone ? { commutator: oid(0) } : {}),
      ...(row.negator === gone ? { negator: oid(0) } : {}),
    })
  }
}
