/**
 * CREATE COLLATION: a name for a locale. ICU's are those that Intl.Collator knows; of the C library's, C and POSIX are the
 * order of bytes and the others ICU's for the same language.
 * https://www.postgresql.org/docs/15/sql-createcollation.html
 */
import type { DefineStmt, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { findCollation, namesOf } from '../../binder/binder.ts'
import { isSystemLocale } from '../../catalog/builtin/system-locales.ts'
import type { CollationRow } from '../../catalog/catalog.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { collatorFor, isByteOrder } from '../../types/text/collator.ts'
import {
  binder,
  claimName,
  creationNamespace,
  type Ddl,
  defineDdl,
  isUpgraded,
  itemsOf,
  notice,
  qualifiedName,
  requireOwner,
  requireRight,
  roleOf,
} from '../context.ts'

export function registerCollations(): void {
  // Nothing is stored in a collation's order, so another version of it makes nothing wrong.
  defineDdl('AlterCollationStmt', 'ALTER COLLATION', async (ddl, node) => {
    const row = ddl.editor.collation(findCollation(binder(ddl), namesOf(node.collname)))!
    if (row.owner !== undefined) requireOwner(ddl, row.owner, 'collation', row.name)
    notice(ddl, 'version has not changed')
    return 'ALTER COLLATION'
  })
}

export async function createCollation(ddl: Ddl, node: DefineStmt): Promise<void> {
  const { schema, name } = qualifiedName(node.defnames ?? [])
  const namespace = creationNamespace(ddl, schema)
  const made = definitionOf(ddl, node)
  if (
    !(await claimName(ddl, 'relation', { name: `collation ${name}`, namespace: namespace.oid }, () =>
      ddl.editor.collationByName(namespace.oid, name),
    ))
  ) {
    if (node.if_not_exists !== true) throw sqlError('42710', `collation "${name}" already exists`)
    notice(ddl, `collation "${name}" already exists, skipping`, '42710')
    return
  }
  ddl.editor.put('collation', {
    oid: ddl.editor.nextOid(),
    name,
    namespace: namespace.oid,
    owner: roleOf(ddl),
    ...made,
    // Nodes of an earlier release would look for other spellings in its indexes.
    ...(made.isDeterministic === false && isUpgraded(ddl, 'loose-indexes') ? { isReadAsByIcu: true } : {}),
  })
}

type Definition = Pick<CollationRow, 'provider' | 'locale' | 'isDeterministic'>

const OPTIONS = ['from', 'locale', 'lc_collate', 'lc_ctype', 'provider', 'deterministic', 'version']

function definitionOf(ddl: Ddl, node: DefineStmt): Definition {
  const given = new Map<string, Node | undefined>()
  for (const each of node.definition ?? []) {
    if (!('DefElem' in each)) continue
    const { defname, arg } = each.DefElem
    if (!OPTIONS.includes(defname!)) throw sqlError('42601', `collation attribute "${defname}" not recognized`)
    if (given.has(defname!)) throw sqlError('42601', 'conflicting or redundant options')
    given.set(defname!, arg)
  }
  const from = given.get('from')
  if (from !== undefined) {
    if (given.size > 1)
      throw sqlError('42601', 'conflicting or redundant options', {
        detail: 'FROM cannot be specified together with any other options.',
      })
    const { provider, locale, isDeterministic } = ddl.editor.collation(
      findCollation(binder(ddl), namesOf(itemsOf(from))),
    )!
    if (provider === 'd') throw sqlError('42P17', 'collation "default" cannot be copied')
    return {
      provider,
      ...(locale === undefined ? {} : { locale }),
      ...(isDeterministic === undefined ? {} : { isDeterministic }),
    }
  }
  if (given.has('locale') && (given.has('lc_collate') || given.has('lc_ctype')))
    throw sqlError('42601', 'conflicting or redundant options', {
      detail: 'LOCALE cannot be specified together with LC_COLLATE or LC_CTYPE.',
    })
  const text = (option: string): string | undefined => (given.has(option) ? textOf(given.get(option)) : undefined)
  const named = text('provider') ?? 'libc'
  const provider = { icu: 'i', libc: 'c' }[named.toLowerCase()] as 'i' | 'c' | undefined
  if (provider === undefined) throw sqlError('42P17', `unrecognized collation provider: ${named}`)
  const isDeterministic = !given.has('deterministic') || truthOf(text('deterministic') ?? 'true')
  const locale = text('locale') ?? text('lc_collate')
  if (provider === 'i' && text('locale') === undefined) throw sqlError('42P17', 'parameter "locale" must be specified')
  if (locale === undefined) throw sqlError('42P17', 'parameter "lc_collate" must be specified')
  if (provider === 'c') {
    const letters = text('lc_ctype') ?? text('locale')
    if (letters === undefined) throw sqlError('42P17', 'parameter "lc_ctype" must be specified')
    if (letters !== locale) throw notSupported('a collation with LC_CTYPE other than LC_COLLATE')
    if (!isDeterministic) throw sqlError('0A000', 'nondeterministic collations not supported with this provider')
  }
  if (provider === 'c' && !isByteOrder(locale) && !isSystemLocale(locale))
    throw sqlError('22023', `could not create locale "${locale}": No such file or directory`, {
      detail: `The operating system could not find any locale data for the locale name "${locale}".`,
    })
  if (provider === 'i') collatorFor({ provider, name: locale, isDeterministic }) // refuses settings that it cannot do
  return { provider, locale, ...(isDeterministic ? {} : { isDeterministic }) }
}

function textOf(arg: Node | undefined): string {
  if (arg === undefined) return 'true'
  if ('String' in arg) return arg.String.sval ?? ''
  if ('TypeName' in arg) return namesOf(arg.TypeName.names).at(-1) ?? ''
  if ('Integer' in arg) return String(arg.Integer.ival ?? 0)
  if ('Boolean' in arg) return String(arg.Boolean.boolval === true)
  throw sqlError('42601', 'a collation attribute is a text')
}
function truthOf(text: string): boolean {
  if (['true', 'on', '1'].includes(text.toLowerCase())) return true
  if (['false', 'off', '0'].includes(text.toLowerCase())) return false
  throw sqlError('42601', 'deterministic requires a Boolean value')
}

/** A collation of one's own. Throws 42704, 42501, and 0A000 for a built-in one. */
export function ownCollation(ddl: Ddl, object: Node | undefined): CollationRow {
  const row = ddl.editor.collation(findCollation(binder(ddl), namesOf(itemsOf(object))))!
  if (row.owner === undefined) throw notSupported('altering a built-in collation')
  requireOwner(ddl, row.owner, 'collation', row.name)
  return row
}

export function renameCollation(ddl: Ddl, object: Node | undefined, name: string): void {
  const row = ownCollation(ddl, object)
  requireRight(ddl, 'namespace', row.namespace, 'C')
  place(ddl, { ...row, name })
}
export function moveCollation(ddl: Ddl, row: CollationRow, namespace: Oid): void {
  if (namespace !== row.namespace) place(ddl, { ...row, namespace })
}

/** Under a name that must be free. */
function place(ddl: Ddl, row: CollationRow): void {
  if (ddl.editor.collationByName(row.namespace, row.name) !== undefined) {
    const schema = ddl.editor.namespace(row.namespace)?.name
    throw sqlError('42710', `collation "${row.name}" for encoding "UTF8" already exists in schema "${schema}"`)
  }
  ddl.editor.put('collation', row)
}
