/**
 * DROP cannot see a dependent that is not committed yet, so the two meet at a lock. Every statement that changes the catalog
 * ends by sharing the lock of each object that it has come to depend on; DROP takes that lock exclusively.
 *
 *     CREATE first    DROP waits, then finds the dependent
 *     DROP first      CREATE waits, then finds the object gone
 */
import type { TableLockMode, WaitPolicy } from '../../../storage/kv/kv.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Descriptor, DescriptorKind } from '../../catalog/catalog.ts'
import { CLASS, KIND_OF } from '../../catalog/classes.ts'
import { membersOf } from '../../catalog/extensions/extension-home.ts'
import { Busy } from '../../catalog/store/editor.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import {
  DEPENDENT_KINDS,
  type Dependency,
  type DependentKind,
  needsOf,
  type ObjectAddress,
} from '../../catalog/system-tables/virtual-depend.ts'
import { sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { typesIn } from '../types/kept-values.ts'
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
    if (kind !== 'type') continue
    await holdShapes(ddl, address, before)
    for (let row = before.typeRow(address.object); row !== undefined; row = before.typeRow(row.baseType || row.element))
      if (row.kind === 'd') await holdAsSeen(ddl, { ...address, object: row.oid }, 'access-share', before)
  }
}

/** Shares an object's lock. Throws Busy when it is no longer as in `before`. */
export async function holdAsSeen(
  ddl: Ddl,
  address: ObjectAddress,
  mode: TableLockMode = 'access-share',
  before = committedCatalog(ddl),
): Promise<void> {
  const seen = descriptorAt(before, address)
  if (seen === undefined) return
  const lock = lockOf(ddl, address, mode)
  await waitFor(ddl, lock)
  if (descriptorAt(committedCatalog(ddl), address) !== seen)
    throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
}

/** The composite types in a type keep the attributes that the statement has seen (types/row-shapes.ts). Throws Busy. */
async function holdShapes(ddl: Ddl, address: ObjectAddress, before: CatalogView): Promise<void> {
  for (const { oid, relation } of typesIn(before, address.object)) {
    const seen = before.relation(relation)
    if (seen?.kind !== 'c') continue
    const lock = lockOf(ddl, { ...address, object: oid }, 'access-share')
    await waitFor(ddl, lock)
    if (committedCatalog(ddl).relation(relation) !== seen)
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
function extensionOf(catalog: CatalogView, { classOid, object }: ObjectAddress): ObjectAddress | undefined {
  if (object >= FIRST_USER_OID || classOid === CLASS.namespace) return undefined
  const type = classOid === CLASS.type ? catalog.typeRow(object) : undefined
  const wanted = type?.isArray === true ? type.element : object
  for (const extension of catalog.ownAll('extension'))
    for (const [memberClass, member] of membersOf(extension.name))
      if (memberClass === classOid && member === wanted)
        return { classOid: CLASS.extension, object: extension.oid, sub: 0 }
  return undefined
}

function descriptorAt(catalog: CatalogView, { classOid, object }: ObjectAddress): Descriptor | undefined {
  const kind = KIND_OF.get(classOid)
  return kind === 'namespace' ? catalog.namespace(object) : kind && catalog.own(kind, object)
}

export function lockOf({ session }: Ddl, { classOid, object }: ObjectAddress, mode: TableLockMode) {
  const target =
    classOid === CLASS.relation ? `relation ${object}` : `object ${session.databaseOid}:${classOid}:${object}:0`
  return (policy: WaitPolicy) => session.transaction.ensure().lockTarget(target, mode, policy)
}

export async function waitFor({ session }: Ddl, lock: ReturnType<typeof lockOf>): Promise<void> {
  const granted = lock('wait')
  if (granted instanceof Promise) await session.waits.interruptible(granted, 'Lock')
}
