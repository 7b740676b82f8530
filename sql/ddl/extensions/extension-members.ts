/**
 * ALTER EXTENSION … ADD and DROP: which objects go with an extension and are left out of dumps.
 * https://www.postgresql.org/docs/15/sql-alterextension.html
 */
import type { AlterExtensionContentsStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { ExtensionRow } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import { membersOf } from '../../catalog/extensions/extension-home.ts'
import { isTemporarySchema } from '../../catalog/names.ts'
import type { Change } from '../../catalog/store/editor.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { ownedObject } from '../comment.ts'
import { type Ddl, describe } from '../context.ts'
import { noteInitialRights, rightsOfObject } from './initial-rights.ts'

const NO_MEMBERS = /^OBJECT_(DATABASE|EXTENSION|INDEX|PUBLICATION|ROLE|STATISTIC_EXT|SUBSCRIPTION|TABLESPACE)$/
const ADD = 1

type Editing = Pick<Ddl, 'editor'>
type Members = NonNullable<ExtensionRow['members']>

/** An extension whose scripts are running. What they make is its own at once, and is written into its row now and then. */
interface Gathering {
  readonly extension: Oid
  /** Where their changes of the catalog begin. */
  readonly mark: number
  /** What they have taken out of it, and by which change: an exception handler may have undone that since. */
  readonly released: Map<Change, Oid>
}
const gatherings = new WeakMap<Ddl['editor'], Gathering>()

export const rowOf = ({ editor }: Editing, oid: Oid): ExtensionRow =>
  [...editor.extensions()].find((each) => each.oid === oid)!

/** What `work` makes becomes the extension's. */
export async function gatherMembers(ddl: Ddl, extension: Oid, work: () => Promise<void>): Promise<void> {
  const { editor, session } = ddl
  const outer = gatherings.get(editor)
  session.runningExtension = extension
  gatherings.set(editor, { extension, mark: editor.mark(), released: new Map() })
  try {
    await work()
    recordMembers(ddl, extension, 0)
  } finally {
    session.runningExtension = outer?.extension
    if (outer === undefined) gatherings.delete(editor)
    else gatherings.set(editor, outer)
  }
}

/** While its script runs: what the changes from `mark` on have made and dropped. `pg_depend` shows that from then on. */
export function recordMembers(ddl: Editing, extension: Oid, mark: number): void {
  const { editor } = ddl
  const [gone, made] = [goneIn(editor.changes.slice(mark)), gathered(ddl, extension, undefined, mark)]
  const row = rowOf(ddl, extension)
  if (gone.size === 0 && made.length === 0 && row.members !== undefined) return
  const again = new Set(made.map(({ object }) => object))
  const kept = (row.members ?? []).filter(({ object }) => !gone.has(object) && !again.has(object))
  editor.put('extension', { ...row, members: [...kept, ...made] })
}

const goneIn = (changes: readonly Change[]): ReadonlySet<Oid> =>
  new Set(changes.filter(({ kind, row }) => KINDS.has(kind) && row === undefined).map(({ oid }) => oid))

/** `only`: of this object alone. */
function gathered(ddl: Editing, extension: Oid, only?: Oid, mark = 0): Members {
  const gathering = gatherings.get(ddl.editor)
  if (gathering?.extension !== extension) return []
  const all = ddl.editor.changes.slice(Math.max(mark, gathering.mark))
  const released = new Set(all.map((change) => gathering.released.get(change)))
  const changes = all.filter(({ oid }) => only === undefined || oid === only)
  const gone = goneIn(changes)
  return changes.filter(({ oid }) => !gone.has(oid) && !released.has(oid)).flatMap((change) => memberOf(ddl, change))
}

export const isMember = (ddl: Editing, extension: Oid, classOid: Oid, object: Oid): boolean =>
  holds(ddl, rowOf(ddl, extension), classOid, object)

export async function changeMembers(ddl: Ddl, { oid }: ExtensionRow, node: AlterExtensionContentsStmt): Promise<void> {
  if (NO_MEMBERS.test(node.objtype!)) throw sqlError('42P17', 'cannot add an object of this type to an extension')
  const [classOid, object] = await ownedObject(ddl, node)
  const what = describe(ddl, classOid, object)
  const holder = [...ddl.editor.extensions()].find((each) => holds(ddl, each, classOid, object))
  if (node.action === ADD && holder !== undefined)
    throw sqlError('55000', `${what} is already a member of extension "${holder.name}"`)
  const { members = [], ...extension } = rowOf(ddl, oid)
  if (node.action !== ADD && holder?.oid !== oid)
    throw sqlError('55000', `${what} is not a member of extension "${extension.name}"`)
  if (classOid === CLASS.namespace && object === extension.namespace && node.action === ADD)
    throw sqlError(
      '55000',
      `cannot add schema "${ddl.editor.namespace(object)!.name}" to extension "${extension.name}" because the schema contains the extension`,
    )
  if (object < FIRST_USER_OID || oid < FIRST_USER_OID)
    throw notSupported(`ALTER EXTENSION ${extension.name} with ${what}`, { detail: 'What is built in stays as it is.' })
  const others = members.filter((each) => each.classOid !== classOid || each.object !== object)
  const next = node.action === ADD ? [...others, { classOid, object }] : others
  const dumped = extension.dumped?.filter(({ relation }) => relation !== object)
  ddl.editor.put('extension', { ...extension, ...(next.length > 0 && { members: next }), ...(dumped && { dumped }) })
  if (node.action === ADD) noteInitialRights(ddl.editor, oid, rightsOfObject(ddl.editor, classOid, object))
  else gatherings.get(ddl.editor)?.released.set(ddl.editor.changes.at(-1)!, object)
  const fn = classOid === CLASS.function ? ddl.editor.function(object) : undefined
  if (fn?.extension === undefined) return
  const { extension: _, ...free } = fn
  ddl.editor.put('function', free)
}

const holds = (ddl: Editing, extension: ExtensionRow, classOid: Oid, object: Oid): boolean =>
  [...(extension.members ?? []), ...gathered(ddl, extension.oid, object)].some(
    (each) => each.classOid === classOid && each.object === object,
  ) ||
  membersOf(extension.name).some((each) => each[0] === classOid && each[1] === object) ||
  (classOid === CLASS.function && ddl.editor.function(object)?.extension === extension.oid)

const KINDS: ReadonlySet<Change['kind']> = new Set([
  'relation',
  'type',
  'function',
  'operator',
  'cast',
  'collation',
  'namespace',
  'event-trigger',
  'search-configuration',
  'search-dictionary',
  'foreign-data-wrapper',
  'foreign-server',
])

/** What stands by itself: neither an index, nor the type of a table's rows. */
function memberOf({ editor }: Editing, { kind, oid, old, row }: Change): Members {
  if (!KINDS.has(kind) || old !== undefined || row === undefined || oid < FIRST_USER_OID) return []
  if (kind === 'namespace' && isTemporarySchema(editor, oid)) return []
  if ('isArray' in row && (row.isArray || (row.relation !== 0 && editor.relation(row.relation)?.kind !== 'c')))
    return []
  if ('persistence' in row && ['i', 't', 'c'].includes(row.kind)) return []
  return [{ classOid: CLASS_OF[kind], object: oid }]
}
