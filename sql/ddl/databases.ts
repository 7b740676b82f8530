/**
 * CREATE, ALTER and DROP DATABASE. A new one is a copy of its template: descriptors, rows, sequences. Outside of transaction
 * blocks only, as the copy is of what is committed.
 */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { databaseSpan, type KeySpan, readVarint, sequenceKey } from '../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES } from '../../storage/kv/kv.ts'
import { inDatabase, namesRows, relationSpan } from '../access/keys.ts'
import { holdsTerms } from '../access/methods/methods.ts'
import { isSystemLocale } from '../catalog/builtin/system-locales.ts'
import type { DatabaseRow, RelationRow } from '../catalog/catalog.ts'
import { SUBSCRIPTION_SCHEMA, SUBSCRIPTION_TABLE } from '../catalog/descriptors/subscription-schema.ts'
import { ownedBy } from '../catalog/privileges/privileges.ts'
import { preventInBlock } from '../session/control.ts'
import { sliceOver } from '../session/scheduler.ts'
import { SequenceCache } from '../session/sequences.ts'
import { sqlError } from '../types/error.ts'
import { collatorFor, isByteOrder } from '../types/text/collator.ts'
import { elementsOf } from './attributes.ts'
import {
  type Ddl,
  defineDdl,
  lockName,
  lockObject,
  notice,
  requireMember,
  requireOwner,
  requireRole,
  roleOf,
} from './context.ts'
import { changeSettings, dropSettingsIn, requireDatabase } from './privileges/roles.ts'

const me = (ddl: Ddl) => ddl.editor.role(roleOf(ddl))!

interface Options {
  readonly change: Partial<Pick<DatabaseRow, 'owner' | 'connectionLimit' | 'allowConnections' | 'isTemplate'>>
  readonly template: string | undefined
  readonly provider: 'libc' | 'icu' | undefined
  readonly collate: string | undefined
  readonly icu: string | undefined
}

function textOf(arg: Node | undefined): string {
  if (arg === undefined) return ''
  if ('String' in arg) return arg.String.sval ?? ''
  if ('Integer' in arg) return String(arg.Integer.ival ?? 0)
  if ('Boolean' in arg) return arg.Boolean.boolval === true ? 'true' : 'false'
  if ('TypeName' in arg)
    return (arg.TypeName.names ?? []).map((each) => ('String' in each ? each.String.sval : '')).at(-1) ?? ''
  return ''
}
const truth = (text: string): boolean => ['true', 'on', 'yes', '1', 't'].includes(text.toLowerCase())

function optionsOf(ddl: Ddl, nodes: readonly Node[] | undefined): Options {
  const change: { owner?: Oid; connectionLimit?: number; allowConnections?: boolean; isTemplate?: boolean } = {}
  let template: string | undefined
  let collate: string | undefined
  let icu: string | undefined
  let provider: 'libc' | 'icu' | undefined
  const seen = new Set<string>()
  for (const node of nodes ?? []) {
    if (!('DefElem' in node)) continue
    const { defname, arg } = node.DefElem
    if (seen.has(defname!)) throw sqlError('42601', 'conflicting or redundant options')
    seen.add(defname!)
    const text = textOf(arg)
    const isDefault = arg === undefined
    switch (defname) {
      case 'owner':
        if (!isDefault) change.owner = requireRole(ddl, text).oid
        break
      case 'template':
        if (!isDefault) template = text
        break
      case 'encoding':
        if (!isDefault && !['utf8', 'unicode', '6'].includes(text.toLowerCase().replaceAll(/[^a-z0-9]/g, '')))
          throw sqlError('0A000', `encoding "${text}" is not supported: databases are UTF8`)
        break
      case 'locale':
      case 'lc_collate':
      case 'lc_ctype':
        if (isDefault) break
        if (!isByteOrder(text) && !isSystemLocale(text)) throw sqlError('42809', `invalid locale name: "${text}"`)
        // Letters' case alone makes no difference worth another order: the collation's locale counts for both.
        if (defname !== 'lc_ctype') collate = text
        break
      case 'icu_locale':
        if (!isDefault) icu = text
        break
      case 'locale_provider':
        if (isDefault) break
        if (text !== 'libc' && text !== 'icu') throw sqlError('22023', `unrecognized locale provider: ${text}`)
        provider = text
        break
      case 'strategy':
      case 'collation_version':
      case 'oid':
        break
      case 'tablespace':
        if (!isDefault && text !== 'pg_default') throw sqlError('42704', `tablespace "${text}" does not exist`)
        break
      case 'allow_connections':
        change.allowConnections = isDefault || truth(text)
        break
      case 'is_template':
        change.isTemplate = truth(text)
        break
      case 'connection_limit': {
        const limit = isDefault ? -1 : Number(text)
        if (limit < -1) throw sqlError('22023', `invalid connection limit: ${limit}`)
        change.connectionLimit = limit
        break
      }
      default:
        throw sqlError('42601', `option "${defname}" not recognized`)
    }
  }
  return { change, template, provider, collate, icu }
}

/** What is not named is the template's, the provider too. Under ICU the C library's locale orders nothing. */
function localeOf({ provider, collate, icu }: Options, inherited: DatabaseRow['locale']): DatabaseRow['locale'] {
  const inheritedIcu = inherited?.provider === 'i' ? inherited.name : undefined
  if (provider === 'libc' || (provider === undefined && inheritedIcu === undefined)) {
    if (icu !== undefined) throw sqlError('22023', 'ICU locale cannot be specified unless locale provider is ICU')
    return collate === undefined ? inherited : { provider: 'c', name: collate, isDeterministic: true }
  }
  const name = icu ?? inheritedIcu
  if (name === undefined) throw sqlError('22023', 'ICU locale must be specified')
  const locale = { provider: 'i', name, isDeterministic: true } as const
  collatorFor(locale)
  return locale
}

const LEAVING_MS = 5000 // sessions that are just ending are waited for so long, as PostgreSQL does
const LOOK_MS = 100

/** 55006 while others are connected to it. The server's own workers leave; with `force` all do. */
export async function requireUnused(ddl: Ddl, row: DatabaseRow, message: string, force = false): Promise<void> {
  const { session } = ddl
  const connected = () =>
    [...session.server.backends.values()].filter((other) => other.databaseOid === row.oid && other.pid !== session.pid)
  const staying = async () => {
    // A statement that runs has to end by itself: it would go on in a transaction that is over.
    if (force) for (const other of connected()) if (!other.running) await other.close()
    return connected()
  }
  for (const other of connected()) if (force || other.identity.worker !== undefined) other.terminate()
  let others = await staying()
  for (let waited = 0; others.length > 0 && waited < LEAVING_MS; waited += LOOK_MS) {
    await session.waits.interruptible(new Promise<void>((resolve) => setTimeout(resolve, LOOK_MS)), undefined)
    others = await staying()
  }
  if (others.length === 0) {
    const count = session.server.prepared.countOf(row.oid)
    if (count === 0) return
    const detail = count === 1 ? 'There is 1 prepared transaction' : `There are ${count} prepared transactions`
    throw sqlError('55006', message, { detail: `${detail} using the database.` })
  }
  throw sqlError('55006', message, {
    detail:
      others.length === 1
        ? 'There is 1 other session using the database.'
        : `There are ${others.length} other sessions using the database.`,
  })
}

export function registerDatabases(): void {
  defineDdl('CreatedbStmt', 'CREATE DATABASE', async (ddl, node) => {
    preventInBlock(ddl.session, ddl.call, 'CREATE DATABASE')
    const { editor, session } = ddl
    const name = node.dbname!
    const options = optionsOf(ddl, node.options)
    const { change, template: templateName } = options
    if (!me(ddl).superuser && !me(ddl).createDatabase) throw sqlError('42501', 'permission denied to create database')
    const owner = change.owner ?? roleOf(ddl)
    if (owner !== roleOf(ddl)) requireMember(ddl, owner)
    const template = editor.databaseByName(templateName ?? 'template1')
    if (template === undefined)
      throw sqlError('3D000', `template database "${templateName ?? 'template1'}" does not exist`)
    if (!template.isTemplate && !ownedBy(editor, roleOf(ddl), template.owner))
      throw sqlError('42501', `permission denied to copy database "${template.name}"`)
    const locale = localeOf(options, template.locale)
    await lockName(ddl, 'database', { name })
    if (editor.databaseByName(name) !== undefined) throw sqlError('42P04', `database "${name}" already exists`)
    await lockObject(ddl, `database ${template.oid}`, 'share')
    await requireUnused(ddl, template, `source database "${template.name}" is being accessed by other users`)
    requireFittingLocale(ddl, template, locale)
    const row: DatabaseRow = {
      oid: editor.nextOid(),
      name,
      owner,
      connectionLimit: change.connectionLimit ?? -1,
      allowConnections: change.allowConnections ?? true,
      isTemplate: change.isTemplate ?? false,
      ...(locale === undefined ? {} : { locale }),
      hasOwnEntries: true,
      ...(template.rules === undefined ? {} : { rules: template.rules }),
    }
    const txn = session.transaction.ensure()
    session.server.catalogs.copyDatabase(txn, template.oid, row.oid)
    copySequences(ddl, template.oid, row.oid)
    for (const span of session.kv.withoutAbandoned([databaseSpan(template.oid)], session.kv.now()))
      await copyRows(ddl, span, template.oid, row.oid)
    editor.put('database', row)
    return 'CREATE DATABASE'
  })

  defineDdl('DropdbStmt', 'DROP DATABASE', async (ddl, node) => {
    preventInBlock(ddl.session, ddl.call, 'DROP DATABASE')
    const { editor, session } = ddl
    const force = (node.options ?? []).some((each) => 'DefElem' in each && each.DefElem.defname === 'force')
    const row = editor.databaseByName(node.dbname!)
    if (row === undefined) {
      const message = `database "${node.dbname}" does not exist`
      if (node.missing_ok !== true) throw sqlError('3D000', message)
      notice(ddl, `${message}, skipping`)
      return 'DROP DATABASE'
    }
    requireOwner(ddl, row.owner, 'database', row.name)
    if (row.isTemplate) throw sqlError('42809', 'cannot drop a template database')
    if (row.oid === editor.databaseOid) throw sqlError('55006', 'cannot drop the currently open database')
    await lockObject(ddl, `database ${row.oid}`, 'access-exclusive')
    await requireUnused(ddl, row, `database "${row.name}" is being accessed by other users`, force)
    const txn = session.transaction.ensure()
    const subscriptions = subscriptionsOf(ddl, row.oid)
    if (subscriptions !== undefined && txn.anyIn(relationSpan(row.oid, subscriptions)))
      session.context.notice(
        'WARNING',
        '01000',
        `the slots of the subscriptions in "${row.name}" stay at their publishers: drop them there`,
      )
    const sequences = [...session.server.catalogs.catalog(row.oid).ownAll('relation')].filter(
      (each) => each.kind === 'S',
    )
    dropSettingsIn(ddl, row.oid)
    session.server.catalogs.removeDatabase(txn, row.oid)
    session.kv.scheduleRemoval(txn, databaseSpan(row.oid))
    editor.remove('database', row.oid)
    session.hooks.ended.push((committed) => {
      if (!committed) return
      for (const sequence of sequences) {
        new SequenceCache(session.kv, row.oid).release(sequence)
        session.kv.deleteState(sequenceKey(row.oid, sequence.storageId))
      }
      session.server.vectors.drop(databaseSpan(row.oid).from)
    })
    return 'DROP DATABASE'
  })

  defineDdl('AlterDatabaseStmt', 'ALTER DATABASE', (ddl, node) => {
    const row = requireDatabase(ddl, node.dbname!)
    requireOwner(ddl, row.owner, 'database', row.name)
    // What is stored relies on the locale, and OWNER TO has checks of its own.
    const fixed = elementsOf(node.options).find(({ defname }) => /^(owner|lc_collate|.*locale.*)$/.test(defname!))
    if (fixed !== undefined) throw sqlError('42601', `option "${fixed.defname}" not recognized`)
    const { change } = optionsOf(ddl, node.options)
    if (change.allowConnections === false && row.oid === ddl.editor.databaseOid)
      throw sqlError('22023', 'cannot disallow connections for current database')
    ddl.editor.put('database', { ...row, ...change })
    return 'ALTER DATABASE'
  })

  defineDdl('AlterDatabaseRefreshCollStmt', 'ALTER DATABASE', (ddl, node) => {
    const row = requireDatabase(ddl, node.dbname!)
    requireOwner(ddl, row.owner, 'database', row.name)
    notice(ddl, 'version has not changed')
    return 'ALTER DATABASE'
  })

  defineDdl('AlterDatabaseSetStmt', 'ALTER DATABASE', (ddl, node) => {
    const row = requireDatabase(ddl, node.dbname!)
    requireOwner(ddl, row.owner, 'database', row.name)
    const { settings, ...rest } = row
    const next = changeSettings(ddl, settings ?? [], node.setstmt!)
    ddl.editor.put('database', next.length === 0 ? rest : { ...rest, settings: next })
    return 'ALTER DATABASE'
  })
}

/** PostgreSQL lets only template0 give a copy another locale. Here any may, unless what it stores can have been placed or computed by its own. */
function requireFittingLocale({ session }: Ddl, template: DatabaseRow, locale: DatabaseRow['locale']): void {
  if (meaningOf(locale) === meaningOf(template.locale)) return
  const derived = [...session.server.catalogs.catalog(template.oid).ownAll('relation')].find(
    ({ partitioning, index, columns }) =>
      partitioning !== undefined ||
      columns.some(({ generated, dropped }) => generated !== undefined && !dropped) ||
      (index !== undefined &&
        (holdsTerms(index.method) ||
          index.predicate !== undefined ||
          index.keys.some((key) => key.expression !== undefined))),
  )
  if (derived === undefined) return
  throw sqlError(
    '22023',
    `new collation (${locale?.name}) is incompatible with the collation of the template database (${template.locale?.name ?? 'C'})`,
    {
      detail: `What "${derived.name}" holds may depend on it.`,
      hint: 'Use the same collation as in the template database, or use template0 as template.',
    },
  )
}

/** Equal for the spellings of one locale. */
const meaningOf = (locale: DatabaseRow['locale']): string =>
  locale === undefined || (locale.provider === 'c' && isByteOrder(locale.name))
    ? 'C'
    : `${locale.provider} ${locale.name.toLowerCase().replace(/\.utf-?8/, '')}`

/** Rows and index entries under the other database's number, also where an entry names its row; storage ids stay the same. */
async function copyRows(ddl: Ddl, span: KeySpan, from: Oid, to: Oid): Promise<void> {
  const { session } = ddl
  const txn = session.transaction.ensure()
  // As new as the descriptors: the sessions that were waited for may have written since this statement began.
  const scanner = txn.scanNewest(span)
  // Two subscribers would share one slot.
  const subscriptions = subscriptionsOf(ddl, from)?.storageId
  const indexes = [...session.server.catalogs.catalog(from).ownAll('relation')].filter(namesRows)
  const naming = new Set(indexes.map(({ storageId }) => storageId))
  try {
    for (let page = scanner.next(1024); page !== undefined; page = scanner.next(1024)) {
      let at = 0
      for (let i = 0; i < page.count; i++) {
        const keyEnd = at + PAGE_HEADER_BYTES + page.buffer.readUInt32LE(at)
        const valueEnd = keyEnd + page.buffer.readUInt32LE(at + 4)
        const key = page.buffer.toString('latin1', at + PAGE_HEADER_BYTES, keyEnd)
        const [storage] = readVarint(key, readVarint(key, 1)![1])!
        const value = naming.has(storage)
          ? Buffer.from(inDatabase(to, page.buffer.latin1Slice(keyEnd, valueEnd)), 'latin1')
          : page.buffer.subarray(keyEnd, valueEnd)
        if (storage !== subscriptions) txn.put(inDatabase(to, key), value)
        at = valueEnd
      }
      if (sliceOver()) await session.waits.turn()
    }
  } finally {
    scanner.close()
  }
}

function subscriptionsOf({ session }: Ddl, database: Oid): RelationRow | undefined {
  const catalog = session.server.catalogs.catalog(database)
  const schema = catalog.namespaceByName(SUBSCRIPTION_SCHEMA)
  return schema && catalog.relationByName(schema.oid, SUBSCRIPTION_TABLE)
}

function copySequences({ session }: Ddl, from: Oid, to: Oid): void {
  for (const row of session.server.catalogs.catalog(from).ownAll('relation')) {
    if (row.kind !== 'S') continue
    // Where it stands, not what it has reserved ahead.
    const { value, called } = new SequenceCache(session.kv, from).peek(row)
    new SequenceCache(session.kv, to).create(row, value, called)
  }
}
