/**
 * What every statement that changes the catalog begins with: a transaction that may write, a snapshot, the newest
 * catalog with this transaction's own changes on top. Whatever waits for a lock sees afterwards what others have
 * committed meanwhile.
 *
 *     define('X', command, run) → requireWritable → edit() → names → locks → checks → put / remove → command tag
 */

import type { Node, RangeVar, RoleSpec } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import type { TableLockMode, Txn } from '../../storage/kv/kv.ts'
import type { BindContext } from '../binder/binder.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { ColumnRow, DescriptorKind, NamespaceRow, RelationRow, RoleRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { DESCRIBE_FUNCTIONS } from '../catalog/functions/functions-describe.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { namespaceNamed } from '../catalog/names.ts'
import type { ACL_RIGHTS } from '../catalog/privileges/acl.ts'
import {
  allows,
  mayUseSchema,
  memberships,
  ownedBy,
  refuseRestricted,
  schemaDenied,
  securable,
} from '../catalog/privileges/privileges.ts'
import { Busy, type Editor } from '../catalog/store/editor.ts'
import type { Backend } from '../session/backend.ts'
import type { Novelty } from '../session/nodes/cluster.ts'
import { bindContext, type Statement } from '../session/statement.ts'
import { define } from '../session/utility.ts'
import type { UtilityCall } from '../session/utility-call.ts'
import { type ErrorFields, type SqlError, sqlError } from '../types/error.ts'
import { PG_CATALOG } from '../types/oids.ts'
import { committedCatalog, lockDependencies } from './drop/dependency-locks.ts'
import { commandEnds, commandStarts } from './events/event-firing.ts'
import { BusyName, lockKeptNames } from './kept-text-locks.ts'
import { holdTexts } from './kept-texts.ts'
import { refuseOtherDatabases } from './other-databases.ts'
import { grantDefaults } from './privileges/default-acl.ts'
import { followExtensions } from './privileges/extension-grants.ts'
import { lockRoles } from './privileges/role-locks.ts'
import { claimSchemaName } from './tables/temporary-schemas.ts'
import { lockLabels } from './types/enum-labels.ts'

export interface Ddl {
  readonly session: Backend
  readonly statement: Statement
  readonly call: UtilityCall
  readonly editor: Editor
  /** The statement has only looked at the catalog so far: it can begin anew, and nobody would notice. */
  readonly hasOnlyLooked?: () => boolean
  /** The relations that it has opened, as they were committed then. Their locks do not keep GRANT and its kin away. */
  readonly opened?: { readonly txn: Txn; readonly rows: Map<Oid, RelationRow | undefined> }
}

type Define = typeof define
type TagOf = Parameters<Define>[0]
type BodyOf<K extends TagOf> = Parameters<typeof define<K>>[1] extends (
  s: Backend,
  node: infer B,
  ...rest: never[]
) => unknown
  ? B
  : never

/**
 * Registers a statement that changes the catalog. `command`: what a read-only transaction refuses, by name. Where another
 * transaction is changing the same object, or a function meets a lock, the statement waits and begins anew.
 */
export function defineDdl<K extends TagOf>(
  tag: K,
  command: string | ((node: BodyOf<K>) => string),
  run: (ddl: Ddl, node: BodyOf<K>) => Promise<string> | string,
): void {
  define(tag, (session, node, call, statement) =>
    session.runner.restartable(() => whenFree(session, node as BodyOf<K>, call, statement), true),
  )

  async function whenFree(session: Backend, body: BodyOf<K>, call: UtilityCall, statement: Statement): Promise<string> {
    session.requireWritable(typeof command === 'string' ? command : command(body))
    refuseOtherDatabases(session.catalog.databaseName, body as object)
    for (;;) {
      const txn = session.transaction.ensure()
      const before = session.transaction.statementMark()
      try {
        const [{ written }, { noticesSent }] = [txn, session]
        const hasOnlyLooked = () =>
          session.transaction.txn === txn && txn.written === written && session.noticesSent === noticesSent
        const ddl = { ...beginDdl(session, call, statement), hasOnlyLooked, opened: { txn, rows: new Map() } }
        const committed = committedCatalog(ddl)
        const name = typeof command === 'string' ? command : command(body)
        await commandStarts(ddl, name)
        const mark = ddl.editor.mark()
        const result = await run(ddl, body)
        if (session.transaction.txn === txn) {
          followExtensions(ddl.editor, mark)
          holdTexts(ddl, mark)
          lockKeptNames(ddl, mark, committed)
          await lockDependencies(ddl, mark, committed)
          await lockLabels(ddl, mark, committed)
        }
        grantDefaults(ddl.editor, mark)
        // Last, as default privileges name roles too.
        if (session.transaction.txn === txn) await lockRoles(ddl, mark, committed)
        await ddl.editor.settled()
        await commandEnds(ddl, body, name, mark)
        session.afterDdl?.(statement, mark)
        return result
      } catch (error) {
        // What has committed on its way cannot begin anew.
        if (!(error instanceof Busy) || session.transaction.txn !== txn) throw error
        if (error instanceof BusyName) session.transaction.takeBack(before)
        else session.transaction.restart(before)
        const waiting = error.wait()
        if (waiting !== undefined) await session.waits.interruptible(waiting, 'Lock')
      }
    }
  }
}

export function beginDdl(session: Backend, call: UtilityCall, statement: Statement): Ddl {
  session.transaction.ensure().beginStatement()
  const editor = session.transaction.edit()
  editor.rebase()
  return { session, statement, call, editor }
}

/** For a part of a statement that cannot begin anew as a whole: where another transaction is changing the same entries, only it does. */
export async function untilDone({ session }: Ddl, step: () => Promise<void> | void): Promise<void> {
  for (;;) {
    const before = session.transaction.statementMark()
    try {
      return await step()
    } catch (error) {
      if (!(error instanceof Busy)) throw error
      session.transaction.restart(before)
      const waiting = error.wait()
      if (waiting !== undefined) await session.waits.interruptible(waiting, 'Lock')
      session.refreshCatalog()
    }
  }
}

/**
 * For binding expressions and queries under the catalog as it is now, this statement's changes included. They outlive the statement,
 * so they cannot have its parameters.
 */
export const binder = (ddl: Ddl): BindContext => bindContext(ddl.session, ddl.statement.source, [], true)

/** False during a cluster's upgrade, when nothing may be stored that only this release reads. */
export const isUpgraded = (ddl: Ddl, novelty: Novelty = 'objects'): boolean =>
  ddl.session.server.cluster?.allKnow(novelty) !== false

/** A node stops at a kind of descriptor that it does not know. */
export function requireUpgraded(ddl: Ddl, objects: string, novelty?: Novelty): void {
  if (!isUpgraded(ddl, novelty))
    throw sqlError('55000', `cannot create ${objects} while nodes of an earlier release are in the cluster`, {
      hint: 'Upgrade or remove them first.',
    })
}

export function notice(ddl: Ddl, message: string, code = '00000', fields: ErrorFields = {}): void {
  ddl.session.notice({ severity: 'NOTICE', code, message, fields })
}
export function warning(ddl: Ddl, code: string, message: string, fields: ErrorFields = {}): void {
  ddl.session.notice({ severity: 'WARNING', code, message, fields })
}

// ── Locks ──────────────────────────────────────────────────────────────────────────────────────────────────────

export async function lockObject(
  ddl: Ddl,
  target: string,
  mode: TableLockMode,
  policy: 'wait' | 'nowait' = 'wait',
): Promise<void> {
  const granted = ddl.session.transaction.ensure().lockTarget(target, mode, policy)
  if (granted === false) throw sqlError('55P03', 'could not obtain lock')
  if (granted instanceof Promise) {
    await ddl.session.waits.interruptible(granted, 'Lock')
    // What it has seen may be gone or incomplete by now. The lock stays.
    if (!ddl.editor.current && (ddl.hasOnlyLooked?.() === true || hasOutdatedRow(ddl)))
      throw new Busy('40001', 'could not serialize access due to concurrent update', () => undefined)
  }
  ddl.editor.rebase()
  ddl.session.transaction.ensure().beginStatement()
}
/** Written back, it would undo what another transaction has done. What has committed on its way cannot begin anew. */
function hasOutdatedRow(ddl: Ddl): boolean {
  const { opened, session } = ddl
  if (opened === undefined || opened.txn !== session.transaction.txn) return false
  return [...opened.rows].some(([relation, row]) => committedCatalog(ddl).own('relation', relation) !== row)
}
export const lockRelation = (ddl: Ddl, relation: Oid, mode: TableLockMode): Promise<void> =>
  lockObject(ddl, relationLock(ddl.session, relation), mode)
/** The partitions of a locked table, on all levels: statements that name one do not lock the table above it. */
export async function lockPartitions(ddl: Ddl, table: Oid, mode: TableLockMode): Promise<void> {
  if (ddl.editor.relation(table)?.partitioning === undefined) return
  for (const partition of ddl.editor.children(table)) {
    await lockRelation(ddl, partition.oid, mode)
    await lockPartitions(ddl, partition.oid, mode)
  }
}
/** Without waiting; false when another has it. */
export function tryLockRelation(ddl: Ddl, relation: Oid, mode: TableLockMode): boolean {
  const granted = ddl.session.transaction.ensure().lockTarget(relationLock(ddl.session, relation), mode, 'skip')
  if (granted === false) return false
  ddl.editor.rebase()
  ddl.session.transaction.ensure().beginStatement()
  return true
}

/**
 * Binds what the catalog will keep, with the relations that it names locked as a reader locks them. Whoever is dropping or
 * changing one of them ends first; what is left is bound again (42P01 when it is gone).
 */
export async function bindLocked<T>(ddl: Ddl, work: (b: BindContext) => T): Promise<readonly [T, BindContext]> {
  const locked = new Set<Oid>()
  for (;;) {
    const b = binder(ddl)
    const bound = work(b)
    const others = [...b.relationsUsed].filter((each) => each >= FIRST_USER_OID && !locked.has(each))
    if (others.length === 0) return [bound, b]
    for (const each of others) {
      locked.add(each)
      await lockRelation(ddl, each, 'access-share')
    }
  }
}

/** Waits for whoever is creating something of that name; afterwards the name is free or visibly taken. */
export async function lockName(
  ddl: Ddl,
  kind: DescriptorKind,
  name: { readonly name: string; readonly namespace?: Oid },
): Promise<void> {
  const granted = ddl.editor.lockName(kind, name as never, 'wait')
  if (granted instanceof Promise) await ddl.session.waits.interruptible(granted, 'Lock')
  ddl.editor.rebase()
}

/** False: the name is taken. Then it is not locked either, so that CREATE … IF NOT EXISTS keeps nobody waiting. */
export async function claimName(
  ddl: Ddl,
  kind: DescriptorKind,
  name: Parameters<typeof lockName>[2],
  holder: () => object | undefined,
): Promise<boolean> {
  ddl.editor.rebase()
  if (holder() === undefined) await lockName(ddl, kind, name)
  return holder() === undefined
}

export const claimRelationName = (ddl: Ddl, namespace: Oid, name: string): Promise<boolean> =>
  claimName(ddl, 'relation', { name, namespace }, () => ddl.editor.relationByName(namespace, name))

// ── Names ──────────────────────────────────────────────────────────────────────────────────────────────────────

export const shownName = (name: { readonly schemaname?: string; readonly relname?: string }): string =>
  name.schemaname === undefined || name.schemaname === '' ? name.relname! : `${name.schemaname}.${name.relname}`

export const schemaNamed = ({ editor, session }: Ddl, name: string): Oid | undefined =>
  namespaceNamed({ catalog: editor, searchPath: session.searchPath }, name)

/** Without a lock. Throws 3F000 for a schema that is not there unless `missing` says that nothing is an answer. */
export function lookUpRelation(ddl: Ddl, name: RangeVar): RelationRow | undefined {
  const { editor, session } = ddl
  if (name.catalogname !== undefined && name.catalogname !== '' && name.catalogname !== editor.databaseName) {
    throw sqlError(
      '0A000',
      `cross-database references are not implemented: "${name.catalogname}.${name.schemaname}.${name.relname}"`,
    )
  }
  if (name.schemaname !== undefined && name.schemaname !== '') {
    const namespace = schemaNamed(ddl, name.schemaname)
    return namespace && editor.relationByName(namespace, name.relname!)
  }
  for (const namespace of session.searchPath) {
    const found = editor.relationByName(namespace, name.relname!)
    if (found !== undefined) return found
  }
  return undefined
}

/** Throws when the statement may not do what it asks for. */
export type Allowed = (ddl: Ddl, row: RelationRow) => void

/**
 * Looks a relation up and locks it; what it is now, not what it was before the wait. Who is not `allowed` hears so before the
 * lock: a wait for it would hold up everybody else.
 */
export async function openRelation(
  ddl: Ddl,
  name: RangeVar,
  mode: TableLockMode,
  allowed?: Allowed,
): Promise<RelationRow | undefined> {
  for (;;) {
    const found = lookUpRelation(ddl, name)
    if (found === undefined) return undefined
    allowed?.(ddl, found)
    await lockRelation(ddl, found.oid, mode)
    const again = lookUpRelation(ddl, name)
    if (again?.oid !== found.oid) continue
    if (again !== found) allowed?.(ddl, again)
    ddl.opened?.rows.set(again.oid, committedCatalog(ddl).own('relation', again.oid))
    return again
  }
}
export async function requireOpen(
  ddl: Ddl,
  name: RangeVar,
  mode: TableLockMode,
  allowed?: Allowed,
): Promise<RelationRow> {
  const row = await openRelation(ddl, name, mode, allowed)
  if (row === undefined) throw noRelation(ddl, name)
  return row
}
export const noRelation = (ddl: Pick<Ddl, 'session'>, name: RangeVar): SqlError =>
  noSchema(ddl, name.schemaname) ?? sqlError('42P01', `relation "${shownName(name)}" does not exist`)

/** 3F000 where something was not found because its schema is not there. */
export const noSchema = ({ session }: Pick<Ddl, 'session'>, schema: string | undefined): SqlError | undefined =>
  schema && namespaceNamed(session, schema) === undefined
    ? sqlError('3F000', `schema "${schema}" does not exist`)
    : undefined

/** The relation as it stands in this transaction now. */
export function current(ddl: Ddl, relation: Oid): RelationRow {
  const row = ddl.editor.relation(relation)
  if (row === undefined) throw sqlError('XX000', `could not open relation with OID ${relation}`)
  return row
}
export function update(ddl: Ddl, given: RelationRow): RelationRow {
  const row = withLateNotNulls(given, committedCatalog(ddl).relation(given.oid))
  ddl.editor.put('relation', row)
  return row
}

/** Marks the columns that are NOT NULL over stored rows for which they were not, and no others. */
function withLateNotNulls(row: RelationRow, committed: RelationRow | undefined): RelationRow {
  const earlier = row.kind === 'r' && committed?.storageId === row.storageId ? committed.columns : undefined
  const isLate = ({ notNull }: ColumnRow, i: number): boolean =>
    notNull && earlier !== undefined && (earlier[i]?.notNull !== true || earlier[i].hadNulls === true)
  if (row.columns.every((column, i) => isLate(column, i) === (column.hadNulls === true))) return row
  const columns = row.columns.map(
    ({ hadNulls: _, ...column }, i): ColumnRow => (isLate(column, i) ? { ...column, hadNulls: true } : column),
  )
  return { ...row, columns }
}

export const KIND_WORDS: Readonly<Record<RelationRow['kind'], string>> = {
  r: 'table',
  i: 'index',
  S: 'sequence',
  v: 'view',
  m: 'materialized view',
  c: 'composite type',
  t: 'table',
} // prettier-ignore

// ── Schemas to create in ─────────────────────────────────────────────────────────────────────────────────────────

export function requireSchema(ddl: Ddl, name: string): NamespaceRow {
  const row = name === 'pg_temp' ? ddl.editor.namespace(temporaryNamespace(ddl)) : ddl.editor.namespaceByName(name)
  if (row === undefined) throw sqlError('3F000', `schema "${name}" does not exist`)
  return row
}

export function currentSchema(ddl: Ddl): NamespaceRow | undefined {
  const found = ddl.session.creationNamespace()
  if (found === 'pg_temp') return requireSchema(ddl, found)
  return found === undefined ? undefined : ddl.editor.namespace(found)
}

export const defaultsToTemporary = (ddl: Ddl, schema: string | undefined): boolean =>
  (schema ?? '') === '' && ddl.session.creationNamespace() === 'pg_temp'

/** Where a new object of that name goes: its own schema, or the first of the path. Checks the right to create there. */
export function creationNamespace(ddl: Ddl, schema: string | undefined): NamespaceRow {
  let row: NamespaceRow | undefined
  if (schema !== undefined && schema !== '') row = requireSchema(ddl, schema)
  else {
    row = currentSchema(ddl)
    if (row === undefined) throw sqlError('3F000', 'no schema has been selected to create in')
  }
  requireRight(ddl, 'namespace', row.oid, 'C')
  return row
}
export function relationNamespace(
  ddl: Ddl,
  name: RangeVar,
): { readonly namespace: NamespaceRow; readonly temporary: boolean } {
  const temporary = name.relpersistence === 't'
  if (temporary && name.schemaname !== undefined && name.schemaname !== '' && name.schemaname !== 'pg_temp') {
    if (requireSchema(ddl, name.schemaname).oid !== ddl.session.tempNamespace) {
      throw sqlError('42P16', 'cannot create temporary relation in non-temporary schema')
    }
  }
  const namespace = temporary ? ddl.editor.namespace(temporaryNamespace(ddl))! : creationNamespace(ddl, name.schemaname)
  forbidSystem(ddl, namespace, name.relname!)
  if (name.relpersistence === 'u' && defaultsToTemporary(ddl, name.schemaname))
    throw sqlError('42P16', 'only temporary relations may be created in temporary schemas')
  if (namespace.oid === ddl.session.tempNamespace) refuseRestricted(ddl.session, 'create temporary table')
  return { namespace, temporary: temporary || namespace.oid === ddl.session.tempNamespace }
}
function forbidSystem(ddl: Ddl, namespace: NamespaceRow, name: string): void {
  if (namespace.oid === PG_CATALOG) {
    throw sqlError('42501', `permission denied to create "${namespace.name}.${name}"`, {
      detail: 'System catalog modifications are currently disallowed.',
    })
  }
  if (namespace.name.startsWith('pg_temp_') && namespace.oid !== ddl.session.tempNamespace) {
    throw sqlError('42P16', 'cannot create relations in temporary schemas of other sessions')
  }
}

/** This session's schema for temporary objects; made when first needed. */
function temporaryNamespace(ddl: Ddl): Oid {
  const { session, editor } = ddl
  const known = session.tempNamespace === 0 ? undefined : editor.namespace(session.tempNamespace)
  if (known !== undefined) return known.oid
  requireRight(
    ddl,
    'database',
    editor.databaseOid,
    'T',
    `permission denied to create temporary tables in database "${editor.databaseName}"`,
  )
  const name = claimSchemaName(session, editor)
  let row = editor.namespaceByName(name)
  if (row === undefined) editor.put('namespace', (row = { oid: editor.nextOid(), name, owner: oid(10) }))
  session.tempNamespace = row.oid
  const made = row.oid
  session.hooks.ended.push((committed) => {
    if (
      !committed &&
      session.tempNamespace === made &&
      session.server.catalogs.catalog(session.databaseOid).namespace(made) === undefined
    )
      session.tempNamespace = oid(0)
  })
  return made
}

// ── Rights ─────────────────────────────────────────────────────────────────────────────────────────────────────

export const roleOf = (ddl: Ddl): Oid => ddl.session.userOid

export function requireOwner(ddl: Ddl, owner: Oid, word: string, name: string): void {
  if (!ownedBy(ddl.editor, roleOf(ddl), owner)) throw sqlError('42501', `must be owner of ${word} ${name}`)
}
/** An owner's right over a relation: 42501 for others, and for the system catalogs. */
export function requireRelationOwner(ddl: Ddl, row: RelationRow): void {
  requireOwner(ddl, row.owner, KIND_WORDS[row.kind], row.name)
  forbidSystemCatalog(row)
}
/** The same, of what holds rows. */
export function requireTableOwner(ddl: Ddl, row: RelationRow): void {
  if (row.kind !== 'm' && row.kind !== 'r') throw sqlError('42809', `"${row.name}" is not a table or materialized view`)
  requireRelationOwner(ddl, row)
}
export function forbidSystemCatalog(row: RelationRow): void {
  if (row.virtual === true || row.oid < 16384)
    throw sqlError('42501', `permission denied: "${row.name}" is a system catalog`)
}
export function hasRight(ddl: Ddl, kind: keyof typeof ACL_RIGHTS, object: Oid, letter: string): boolean {
  // Whoever may make temporary tables may create in the session's schema for them.
  if (kind === 'namespace' && object === ddl.session.tempNamespace)
    return letter === 'U' || hasRight(ddl, 'database', ddl.editor.databaseOid, 'T')
  const found = securable(ddl.editor, kind, object)
  return found !== undefined && allows(ddl.editor, roleOf(ddl), found, letter)
}
/** For a statement that names a relation by a privilege on it. */
export function requireInReach({ session }: Pick<Ddl, 'session'>, { namespace }: RelationRow): void {
  if (!mayUseSchema(session.catalog, session.userOid, namespace))
    throw sqlError('42501', schemaDenied(session.catalog, namespace))
}
export function requireRight(
  ddl: Ddl,
  kind: keyof typeof ACL_RIGHTS,
  object: Oid,
  letter: string,
  message?: string,
): void {
  if (hasRight(ddl, kind, object, letter)) return
  if (message !== undefined) throw sqlError('42501', message)
  const row =
    kind === 'namespace'
      ? ddl.editor.namespace(object)
      : kind === 'database'
        ? ddl.editor.database(object)
        : kind === 'type'
          ? ddl.editor.typeRow(object)
          : ddl.editor.relation(object)
  throw sqlError(
    '42501',
    `permission denied for ${kind === 'namespace' ? 'schema' : kind === 'relation' ? KIND_WORDS[(row as RelationRow).kind] : kind} ${row?.name}`,
  )
}

export function requireRole(ddl: Ddl, name: string): RoleRow {
  const row = ddl.editor.roleByName(name)
  if (row === undefined) throw sqlError('42704', `role "${name}" does not exist`)
  return row
}
/** A role as statements name it; PUBLIC only where it may stand (oid 0). */
export function roleFrom(ddl: Ddl, spec: RoleSpec, publicAllowed = false): Oid {
  switch (spec.roletype ?? 'ROLESPEC_CSTRING') {
    case 'ROLESPEC_CSTRING':
      return requireRole(ddl, spec.rolename!).oid
    case 'ROLESPEC_CURRENT_ROLE':
    case 'ROLESPEC_CURRENT_USER':
      return ddl.session.userOid
    case 'ROLESPEC_SESSION_USER':
      return ddl.session.sessionUser
    case 'ROLESPEC_PUBLIC':
      if (publicAllowed) return oid(0)
      throw sqlError('42704', 'role "public" does not exist')
  }
}
/** 42501 unless the current user could SET ROLE to it. */
export function requireMember(ddl: Ddl, role: Oid): void {
  const { editor } = ddl
  if (editor.role(roleOf(ddl))?.superuser === true || memberships(editor, roleOf(ddl), false).has(role)) return
  throw sqlError('42501', `must be member of role "${editor.role(role)?.name}"`)
}

// ── Words ──────────────────────────────────────────────────────────────────────────────────────────────────────

const describeBody = DESCRIBE_FUNCTIONS['pg_describe_object']!
/** 'table t', 'column a of table t', 'constraint c on table t'. */
export function describe(ddl: Ddl, classOid: Oid, object: Oid, sub = 0): string {
  if (describeBody.kind !== 'bound') throw sqlError('XX000', 'objects cannot be described')
  const body = describeBody.bind({
    argTypes: [],
    argTypmods: [],
    returnType: oid(25),
    variadic: false,
    context: ddl.session.context,
  }) as unknown as (...args: number[]) => string | null
  return body(classOid, object, sub) ?? `object ${object} of class ${classOid}`
}
export { CLASS }

export const stringNode = (node: Node | undefined): string | undefined =>
  node !== undefined && 'String' in node ? (node.String.sval ?? '') : undefined

/** A list node's items. */
export const itemsOf = (node: Node | undefined): readonly Node[] =>
  node !== undefined && 'List' in node ? (node.List.items ?? []) : []

/** A qualified name in a list of strings, as far as it goes: [schema, name]. */
export function qualifiedName(nodes: readonly Node[]): { readonly schema: string | undefined; readonly name: string } {
  const names = nodes.map((node) => stringNode(node) ?? '')
  return { schema: names.length > 1 ? names.at(-2) : undefined, name: names.at(-1)! }
}
/** A qualified name in a list as a RangeVar. */
export function rangeVarOf(nodes: readonly Node[]): RangeVar {
  const { schema, name } = qualifiedName(nodes)
  return { relname: name, ...(schema === undefined ? {} : { schemaname: schema }), inh: true, relpersistence: 'p' }
}
