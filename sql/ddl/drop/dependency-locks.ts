/**
 * DROP cannot see a dependent that is not committed yet, so the two meet at a lock. Every statement that changes the catalog
 * ends by sharing the lock of each object that it has come to depend on; DROP takes that lock exclusively.
 *
 *     CREATE first    DROP waits, then finds the dependent
 *     DROP first      CREATE waits, then finds the object gone
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { TableLockMode, WaitPolicy } from '../../../storage/kv/kv.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Descriptor, DescriptorKind } from '../../catalog/catalog.ts'
import { CLASS, KIND_OF } from '../../catalog/classes.ts'
import { membersOf } from '../../catalog/extensions/extension-home.ts'
import { relationLock } from '../../catalog/lock-names.ts'
import { Busy } from '../../catalog/store/editor.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import {
  DEPENDENT_KINDS,
  type Dependency,
  type DependentKind,
  needsOf,
  type ObjectAddress,
} from '../../catalog/system-tables/virtual-depend.ts'
import { typesAndDomainsIn, typesIn } from '../../catalog/types/parts.ts'
import { nodesOf } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { exact, whole } from './dependency-graph.ts'

export const committedCatalog = ({ session }: Ddl): CatalogView => session.server.catalogs.catalog(session.databaseOid)

/** For the changes since `mark`. `before` is the committed catalog that the statement began with. Throws 42704, Busy. */
export async function lockDependencies(ddl: Ddl, mark: number, before: CatalogView): Promise<void> {
  for (const needed of newDependencies(ddl, mark, before)) {
    const address = extensionOf(before, needed) ?? needed
    // Nobody else can drop what this transaction has created.
    if ((descriptorAt(before, address) ?? descriptorAt(committedCatalog(ddl), address)) === undefined) continue
    const lock = lockOf(ddl, address, 'access-share')
    // A relation may have other columns after the wait, so the statement is bound again.
    if (address.classOid === CLASS.relation && (await lock('skip')) === false)
      throw new Busy('55P03', 'could not obtain lock on a referenced relation', lock)
    await waitFor(ddl, lock)
    const kind = KIND_OF.get(address.classOid)!
    if (descriptorAt(committedCatalog(ddl), address) === undefined)
      throw sqlError('42704', `referenced ${WORDS[kind] ?? kind} was concurrently dropped`)
    for (const each of throughViews(before, address)) await holdDefinition(ddl, each, before)
  }
  for (const type of newlyIndexed(ddl, mark)) await holdShapes(ddl, type, before)
}

const isView = (catalog: CatalogView, { classOid, object }: ObjectAddress): boolean =>
  classOid === CLASS.relation && catalog.own('relation', object)?.kind === 'v'

/** The object, and all that it uses if it is a view: a stored query holds those of its views. */
function throughViews(catalog: CatalogView, address: ObjectAddress): Iterable<ObjectAddress> {
  const found = new Map([[whole(address), address]])
  for (const each of found.values())
    if (isView(catalog, each))
      for (const { to } of needsOf(catalog, 'relation', catalog.relation(each.object)!)) found.set(whole(to), to)
  return found.values()
}

/** What dependents carry along or obey. Whoever changes it looks for committed ones only. Throws Busy. */
async function holdDefinition(ddl: Ddl, address: ObjectAddress, before: CatalogView): Promise<void> {
  const { classOid, object } = address
  const hold = (held: Oid) => holdAsSeen(ddl, { ...address, object: held }, 'access-share', before, copiedPart)
  if (classOid === CLASS.type) {
    await holdShapes(ddl, object, before)
    for (const { kind, oid } of typesAndDomainsIn(before, object)) if (kind === 'd') await hold(oid)
  } else if (classOid === CLASS.function ? before.own('function', object)?.argDefaults : isView(before, address))
    await hold(object)
}

/** A GRANT is no reason to build a materialized view again. */
const copiedPart = (row: Descriptor): unknown => ('view' in row ? row.view : 'defaults' in row ? row.defaults : row)

/** An index depends on its columns alone, but its entries on the shapes of their types. */
function* newlyIndexed({ editor }: Ddl, mark: number): Iterable<Oid> {
  for (const { kind, oid, old } of editor.changes.slice(mark)) {
    const index = kind === 'relation' && old === undefined ? editor.relation(oid)?.index : undefined
    if (index !== undefined)
      for (const part of [...index.keys, ...nodesOf([index.keys, index.predicate])]) if ('type' in part) yield part.type
  }
}

/** Shares an object's lock. Throws Busy when it is no longer as in `before`. */
export async function holdAsSeen(
  ddl: Ddl,
  address: ObjectAddress,
  mode: TableLockMode = 'access-share',
  before = committedCatalog(ddl),
  partOf = (row: Descriptor): unknown => row,
): Promise<void> {
  const seen = descriptorAt(before, address)
  if (seen === undefined) return
  const lock = lockOf(ddl, address, mode)
  await waitFor(ddl, lock)
  const now = descriptorAt(committedCatalog(ddl), address)
  if (now === undefined || partOf(now) !== partOf(seen))
    throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
}

/** The row types in a type keep the attributes that the statement has seen (types/row-shapes.ts). Throws Busy. */
async function holdShapes(ddl: Ddl, type: Oid, before: CatalogView): Promise<void> {
  for (const { relation } of typesIn(before, type)) {
    const seen = before.relation(relation)
    if (seen === undefined) continue
    const lock = lockOf(ddl, { classOid: CLASS.relation, object: relation, sub: 0 }, 'access-share')
    await waitFor(ddl, lock)
    if (committedCatalog(ddl).relation(relation)?.columns !== seen.columns)
      throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
  }
}

const WORDS: Partial<Record<DescriptorKind, string>> = {
  namespace: 'schema',
  'foreign-data-wrapper': 'foreign-data wrapper',
  'foreign-server': 'foreign server',
  'search-configuration': 'text search configuration',
  'search-dictionary': 'text search dictionary',
}

/** Whether DROP must call `lockToDrop`. A relation and its parts are covered by the relation's lock. */
export const hasOwnLock = (ddl: Ddl, address: ObjectAddress): boolean =>
  address.classOid !== CLASS.relation && descriptorAt(committedCatalog(ddl), address) !== undefined

/** Waits for transactions that are creating dependents. Throws Busy when an object has changed in the meantime. */
export async function lockToDrop(ddl: Ddl, addresses: readonly ObjectAddress[]): Promise<void> {
  const before = committedCatalog(ddl)
  for (const address of addresses) {
    const lock = lockOf(ddl, address, 'access-exclusive')
    await waitFor(ddl, lock)
    if (descriptorAt(committedCatalog(ddl), address) !== descriptorAt(before, address))
      throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
  }
  ddl.editor.rebase()
}

function newDependencies({ editor }: Ddl, mark: number, before: CatalogView): Iterable<ObjectAddress> {
  const found = new Map<string, ObjectAddress>()
  const keyOf = ({ from, to }: Dependency): string => `${exact(from)} ${exact(to)}`
  const changed = new Map(editor.changes.slice(mark).map((change) => [`${change.kind} ${change.oid}`, change]))
  for (const { kind, oid } of changed.values()) {
    if (!isDependent(kind) || editor.isBuiltin(kind, oid)) continue
    const row = editor.own(kind, oid)
    if (row === undefined) continue
    const old = before.own(kind, oid)
    const known = new Set(old && Array.from(needsOf(before, kind, old), keyOf))
    for (const edge of needsOf(editor, kind, row))
      if (edge.to.object !== oid && !known.has(keyOf(edge))) found.set(whole(edge.to), edge.to)
  }
  return found.values()
}

const isDependent = (kind: DescriptorKind): kind is DependentKind => DEPENDENT_KINDS.some((each) => each === kind)

/** The built-in members of an extension come and go with it. */
export function extensionOf(catalog: CatalogView, { classOid, object }: ObjectAddress): ObjectAddress | undefined {
  if (object >= FIRST_USER_OID || classOid === CLASS.namespace) return undefined
  const type = classOid === CLASS.type ? catalog.typeRow(object) : undefined
  const wanted = type?.isArray === true ? type.element : object
  for (const extension of catalog.ownAll('extension'))
    for (const [memberClass, member] of membersOf(extension.name))
      if (memberClass === classOid && member === wanted)
        return { classOid: CLASS.extension, object: extension.oid, sub: 0 }
  return undefined
}

export function descriptorAt(catalog: CatalogView, { classOid, object }: ObjectAddress): Descriptor | undefined {
  const kind = KIND_OF.get(classOid)
  return kind === 'namespace' ? catalog.namespace(object) : kind && catalog.own(kind, object)
}

export function lockOf({ session }: Ddl, { classOid, object }: ObjectAddress, mode: TableLockMode) {
  const target =
    classOid === CLASS.relation
      ? relationLock(session, object)
      : `object ${session.databaseOid}:${classOid}:${object}:0`
  return (policy: WaitPolicy) => session.transaction.ensure().lockTarget(target, mode, policy)
}

export async function waitFor({ session }: Ddl, lock: ReturnType<typeof lockOf>): Promise<void> {
  const granted = lock('wait')
  if (granted instanceof Promise) await session.waits.interruptible(granted, 'Lock')
}
