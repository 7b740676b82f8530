/**
 * A rename writes anew the kept texts (kept-texts.ts) that it can see, which are the committed ones. So whoever makes a text shares a
 * lock on the names in it, and a rename or move takes that lock exclusively. The one who comes second begins anew after the other's
 * end. A relation's own name is covered by its lock.
 */
import type { TableLockMode, WaitPolicy } from '../../storage/kv/kv.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { Descriptor, DescriptorKind, FunctionRow, RelationRow } from '../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../catalog/classes.ts'
import { Busy } from '../catalog/store/editor.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import type { ObjectAddress } from '../catalog/system-tables/virtual-depend.ts'
import type { Ddl } from './context.ts'
import { committedCatalog, descriptorAt, extensionOf } from './drop/dependency-locks.ts'

/** The statement gives up its locks while it waits: the other may yet want its tables, and PostgreSQL would have no deadlock. */
export class BusyName extends Busy {}

type Named = Pick<FunctionRow, 'name'> & Partial<Pick<FunctionRow, 'namespace'>>

const isRenamed = (now: Descriptor | undefined, was: Descriptor | undefined): boolean =>
  now !== undefined &&
  was !== undefined &&
  ((now as Named).name !== (was as Named).name || (now as Named).namespace !== (was as Named).namespace)

/** For the changes since `mark`. `before` is the committed catalog that the statement began with. Throws Busy. */
export function lockKeptNames(ddl: Ddl, mark: number, before: CatalogView): void {
  for (const { kind, oid: object, row, old } of ddl.editor.changes.slice(mark)) {
    const classOid = CLASS_OF[kind]
    if (classOid !== undefined && isRenamed(row, old))
      lock(ddl, { classOid, object, sub: 0 }, 'access-exclusive', before)
    for (const used of newlyUsed(kind, row, old)) {
      const address = extensionOf(before, used) ?? used
      lock(ddl, address, 'access-share', before)
      const { namespace } = (descriptorAt(ddl.editor, address) ?? {}) as Partial<Named>
      if (namespace !== undefined && (namespace >= FIRST_USER_OID || address.object >= FIRST_USER_OID))
        lock(ddl, { classOid: CLASS.namespace, object: namespace, sub: 0 }, 'access-share', before)
    }
  }
}

function newlyUsed(
  kind: DescriptorKind,
  row: Descriptor | undefined,
  old: Descriptor | undefined,
): readonly ObjectAddress[] {
  if (row === undefined) return []
  if (kind === 'function') {
    const [now, was] = [row as FunctionRow, old as FunctionRow | undefined]
    return now.body === was?.body ? [] : (now.uses ?? [])
  }
  if (kind !== 'relation') return []
  const known = new Set((old as RelationRow | undefined)?.rules?.map(({ uses }) => uses))
  return ((row as RelationRow).rules ?? []).flatMap(({ uses }) => (known.has(uses) ? [] : uses))
}

function lock(ddl: Ddl, address: ObjectAddress, mode: TableLockMode, before: CatalogView): void {
  const { session } = ddl
  const seen = descriptorAt(before, address)
  // Nobody else knows what this transaction has created.
  if (address.classOid === CLASS.relation || seen === undefined) return
  const target = `object ${session.databaseOid}:${address.classOid}:${address.object}:1`
  const take = (policy: WaitPolicy) => session.transaction.ensure().lockTarget(target, mode, policy)
  if (take('skip') === false || isRenamed(descriptorAt(committedCatalog(ddl), address), seen))
    throw new BusyName('55P03', 'could not obtain lock on a name', take)
}
