/** What a GRANT or REVOKE names, each as an acl that can be read and written. */

import type { GrantStmt, ObjectWithArgs, RangeVar } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { ColumnRow, DatabaseRow, FunctionRow, NamespaceRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { extensionOf, isAlsoIn } from '../../catalog/extensions/extension-home.ts'
import { type AclObject, defaultAcl } from '../../catalog/privileges/acl.ts'
import { withColumnGrants } from '../../catalog/privileges/column-grants.ts'
import {
  builtinNamed,
  descriptorKindOf,
  grantsOf,
  grantsOn,
  grantsOnParameter,
  SYSTEM_OWNER,
  type SystemGrants,
} from '../../catalog/privileges/system-grants.ts'
import { checkCustom, settingDefinition } from '../../session/settings/definitions.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import {
  current,
  type Ddl,
  lookUpRelation,
  noRelation,
  qualifiedName,
  requireSchema,
  requireUpgraded,
  schemaNamed,
  stringNode,
} from '../context.ts'
import { changeLargeObject, objectNumber, requireLargeObject } from '../large-objects.ts'
import { requireNamed } from '../named-objects.ts'
import { findRoutine, requireCallable } from '../routines/routine-names.ts'
import { typeNamed } from '../types/type-statements.ts'
import { same } from './default-acl.ts'
import { requireDatabase } from './roles.ts'

/** Something with an acl: how to read and write it. */
export interface Securable {
  readonly oid: Oid
  readonly kind: AclObject
  readonly name: string
  /** For messages: 'table', 'schema' … */
  readonly word: string
  /** For messages, where the name alone is not it. */
  readonly shown?: string
  readonly owner: Oid
  readonly acl: readonly string[] | undefined
  put(acl: readonly string[]): void
}

export const WORDS: Partial<Record<AclObject, string>> = {
  relation: 'table',
  sequence: 'sequence',
  database: 'database',
  function: 'function',
  namespace: 'schema',
  type: 'type',
  column: 'column',
  language: 'language',
  largeobject: 'large object',
  'foreign-data-wrapper': 'foreign-data wrapper',
  'foreign-server': 'foreign server',
}

export function targetsOf(ddl: Ddl, node: GrantStmt): (Securable & { relation?: Oid })[] {
  const { editor } = ddl
  const type = node.objtype!
  if (node.targtype === 'ACL_TARGET_ALL_IN_SCHEMA') {
    const namespaces = (node.objects ?? []).map((each) => requireSchema(ddl, stringNode(each)!))
    return namespaces.flatMap((namespace) => {
      if (type === 'OBJECT_FUNCTION' || type === 'OBJECT_PROCEDURE' || type === 'OBJECT_ROUTINE')
        return [...editor.ownAll('function')]
          .filter((row) => row.namespace === namespace.oid)
          .filter((row) => type === 'OBJECT_ROUTINE' || (row.kind === 'p') === (type === 'OBJECT_PROCEDURE'))
          .map((row) => functionTarget(ddl, row))
      const kinds = type === 'OBJECT_SEQUENCE' ? ['S'] : ['r', 'v', 'm']
      return [...editor.relations()]
        .filter((row) => row.namespace === namespace.oid && kinds.includes(row.kind))
        .map((row) => relationTarget(ddl, row))
    })
  }
  if (node.targtype === 'ACL_TARGET_DEFAULTS') throw notSupported('ALTER DEFAULT PRIVILEGES')
  return (node.objects ?? []).map((each) => {
    switch (type) {
      case 'OBJECT_FDW':
      case 'OBJECT_FOREIGN_SERVER': {
        const kind = type === 'OBJECT_FDW' ? 'foreign-data-wrapper' : 'foreign-server'
        const { acl, ...row } = requireNamed(ddl, kind, [each])
        return {
          ...row,
          kind,
          word: WORDS[kind]!,
          acl,
          put: (next) => editor.put(kind, { ...row, acl: next }),
        }
      }
      case 'OBJECT_TABLE':
      case 'OBJECT_SEQUENCE': {
        if (!('RangeVar' in each)) throw notSupported('this GRANT')
        const row = relationNamed(ddl, each.RangeVar)
        if (row === undefined) throw noRelation(ddl, each.RangeVar)
        if (row.kind === 'i') throw sqlError('42809', `"${row.name}" is an index`)
        if (row.kind === 'c') throw sqlError('42809', `"${row.name}" is a composite type`)
        if (type === 'OBJECT_SEQUENCE' && row.kind !== 'S') throw sqlError('42809', `"${row.name}" is not a sequence`)
        return relationTarget(ddl, row)
      }
      case 'OBJECT_SCHEMA':
        return namespaceTarget(ddl, requireSchema(ddl, stringNode(each)!))
      case 'OBJECT_DATABASE':
        return databaseTarget(ddl, requireDatabase(ddl, stringNode(each)!))
      case 'OBJECT_LARGEOBJECT':
        return largeObjectTarget(ddl, objectNumber(each))
      case 'OBJECT_TYPE':
      case 'OBJECT_DOMAIN': {
        const row = typeNamed(ddl, 'List' in each ? each.List.items : [])
        if (row.oid < FIRST_USER_OID && (row.isArray || row.kind !== 'b' || extensionOf('type', row.oid) === undefined))
          throw notSupported(`GRANT on the built-in type ${row.name}`)
        return typeTarget(ddl, row)
      }
      case 'OBJECT_FUNCTION':
      case 'OBJECT_PROCEDURE':
      case 'OBJECT_ROUTINE': {
        if (!('ObjectWithArgs' in each)) throw notSupported('this GRANT')
        return functionTarget(ddl, requireCallable(ddl, type, whereItLies(ddl, each.ObjectWithArgs)))
      }
      case 'OBJECT_LANGUAGE':
        return builtinTarget(ddl, 'language', stringNode(each)!)
      case 'OBJECT_TABLESPACE':
        return builtinTarget(ddl, 'tablespace', stringNode(each)!)
      case 'OBJECT_PARAMETER_ACL':
        return parameterTarget(ddl, stringNode(each)!.toLowerCase(), node.is_grant === true)
      default:
        throw notSupported(`GRANT ON ${type.replace('OBJECT_', '').replaceAll('_', ' ')}`)
    }
  })
}

function relationTarget(ddl: Ddl, row: RelationRow): Securable & { relation: Oid } {
  return {
    oid: row.oid,
    kind: row.kind === 'S' ? 'sequence' : 'relation',
    name: row.name,
    word: { S: 'sequence', v: 'view' }[row.kind as string] ?? 'table',
    owner: row.owner,
    acl: row.acl,
    relation: row.oid,
    put: (acl) => putRelation(ddl, { ...current(ddl, row.oid), acl }),
  }
}

function largeObjectTarget(ddl: Ddl, number: number): Securable {
  const { owner, acl } = requireLargeObject(ddl, number, true)
  return {
    oid: oid(number),
    kind: 'largeobject',
    name: String(number),
    word: 'large object',
    owner,
    acl,
    put: (changed) => changeLargeObject(ddl, number, { ...requireLargeObject(ddl, number, true), acl: changed }),
  }
}

type Kinds = { namespace: NamespaceRow; database: DatabaseRow; type: TypeRow; function: FunctionRow }
const simple =
  <K extends keyof Kinds>(kind: K, word: string) =>
  (ddl: Ddl, row: Kinds[K]): Securable => ({
    oid: row.oid,
    kind,
    name: row.name,
    word,
    owner: row.owner,
    acl: row.acl,
    put: (acl) => ddl.editor.put(kind, { ...row, acl }),
  })
const namespaceTarget = simple('namespace', 'schema')
const databaseTarget = simple('database', 'database')
const typeTarget = simple('type', 'type')
const functionTarget = simple('function', 'function')

export const columnTarget = (ddl: Ddl, table: RelationRow, column: ColumnRow): Securable => ({
  oid: table.oid,
  kind: 'column',
  name: table.name,
  word: 'column',
  shown: `"${column.name}" of relation "${table.name}"`,
  owner: table.owner,
  acl: column.acl ?? [],
  put(acl) {
    const granted = withColumnGrants(current(ddl, table.oid), (each) =>
      each.number === column.number ? acl : each.acl,
    )
    putRelation(ddl, granted)
  },
})

/** What pg_stat_statements brings is also found in the extension's schema, where dumps name it. */
function isAlias(ddl: Ddl, schema: string | undefined, name: string): boolean {
  const namespace = schema === undefined ? undefined : schemaNamed(ddl, schema)
  return namespace !== undefined && isAlsoIn(ddl.editor, namespace, name)
}

function relationNamed(ddl: Ddl, name: RangeVar): RelationRow | undefined {
  return (
    lookUpRelation(ddl, name) ??
    (isAlias(ddl, name.schemaname, name.relname!)
      ? lookUpRelation(ddl, { ...name, schemaname: 'pg_catalog' })
      : undefined)
  )
}

function whereItLies(ddl: Ddl, routine: ObjectWithArgs): ObjectWithArgs {
  const { schema, name } = qualifiedName(routine.objname ?? [])
  if (!isAlias(ddl, schema, name) || findRoutine(ddl, 'OBJECT_ROUTINE', routine) !== undefined) return routine
  return { ...routine, objname: ['pg_catalog', name].map((sval) => ({ String: { sval } })) }
}

function putRelation(ddl: Ddl, row: RelationRow): void {
  if (row.oid < FIRST_USER_OID) putSystemGrants(ddl, grantsOf(row))
  else ddl.editor.put('relation', row)
}

function builtinTarget(ddl: Ddl, on: 'language' | 'tablespace', name: string): Securable {
  const row = { oid: builtinNamed(on, name), on, name }
  if (on === 'language' && (name === 'c' || name === 'internal'))
    throw sqlError('42809', `language "${name}" is not trusted`, {
      detail:
        'GRANT and REVOKE are not allowed on untrusted languages, because only superusers can use untrusted languages.',
    })
  const acl = grantsOn(ddl.editor, on, row.oid)?.acl
  return {
    ...row,
    kind: on,
    word: on,
    owner: SYSTEM_OWNER,
    acl,
    put: (next) => putSystemGrants(ddl, { ...row, acl: next }),
  }
}

function parameterTarget(ddl: Ddl, name: string, isGrant: boolean): Securable {
  if (isGrant && settingDefinition(name) === undefined) {
    if (!name.includes('.')) throw sqlError('42602', `invalid parameter name "${name}"`)
    checkCustom(name)
  }
  const stored = () => grantsOnParameter(ddl.editor, name)
  const put = (acl: readonly string[]): void =>
    putSystemGrants(ddl, { oid: stored()?.oid ?? ddl.editor.nextOid(), on: 'parameter', name, acl })
  return { oid: oid(0), kind: 'parameter', word: 'parameter', name, owner: SYSTEM_OWNER, acl: stored()?.acl, put }
}

export function putSystemGrants(ddl: Ddl, row: SystemGrants): void {
  requireUpgraded(ddl, 'privileges on built-in objects', 'system-grants')
  if (row.on === 'parameter' && same(row.acl!, defaultAcl(row.on, SYSTEM_OWNER)))
    ddl.editor.remove('shared-grants', row.oid)
  else ddl.editor.put(descriptorKindOf(row), row)
}
