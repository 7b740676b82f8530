/**
 * The options by which a table syncs with peers (docs/offline.md):
 *
 *     ALTER TABLE notes SET (alopex.sync = on, alopex.sync_counters = 'likes', alopex.sync_sets = 'tags', alopex.sync_except = 'seen')
 *
 * They are kept as the arguments of the table's triggers, not among its storage parameters: a dump makes triggers after it has loaded
 * the rows, so a restore does not take them for new writes.
 */
import { isDeepStrictEqual } from 'node:util'
import type { AlterTableCmd, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { ColumnRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { REGIONS, REPLICAS } from '../../catalog/descriptors/placement-options.ts'
import {
  type Declaration,
  NOTE_SETTINGS,
  outputText,
  PLAIN,
  POLICIES,
  SYNC_SCHEMA,
  SYNC_TRIGGER,
  syncSchema,
  syncTriggers,
} from '../../catalog/descriptors/sync-schema.ts'
import { typesAndDomainsIn } from '../../catalog/types/parts.ts'
import { parseQuery } from '../../parser/parser.ts'
import { some } from '../../plan/walk.ts'
import { asOwner } from '../../routines/rights.ts'
import { silentSink } from '../../routines/silent-sink.ts'
import { splitIdentifiers } from '../../session/search-path.ts'
import { makeStatement } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { scaleOf } from '../../types/number/numeric-type.ts'
import { OID } from '../../types/oids.ts'
import { quoteLiteral, quoteName } from '../../types/text/quote.ts'
import { requireColumn } from '../alter-target.ts'
import { current, type Ddl, itemsOf, lockName, lockRelation, warning } from '../context.ts'
import { fullName, quoted } from '../query.ts'
import { optionName, textOf } from './options.ts'

const LISTS = new Map<string, 'counters' | 'sets' | 'except'>([
  ['sync_counters', 'counters'],
  ['sync_sets', 'sets'],
  ['sync_except', 'except'],
])
const INTEGERS = ['int2', 'int4', 'int8']
/** Types whose values JSON prints as they are read: booleans, dates, enums, addresses, numbers, ranges, strings, intervals, bits. */
const KEY_CATEGORIES = 'BDEINRSTV'
const OTHER_KEY_TYPES = ['uuid', 'bytea', 'macaddr', 'macaddr8']

export const isSyncOption = (node: Node): boolean =>
  'DefElem' in node && node.DefElem.defnamespace === 'alopex' && ![REPLICAS, REGIONS].includes(optionName(node.DefElem))

/** After the other commands of an ALTER TABLE. */
export async function alterSync(ddl: Ddl, table: Oid, commands: readonly AlterTableCmd[]): Promise<void> {
  for (const { subtype, def } of commands)
    if (subtype === 'AT_SetRelOptions' || subtype === 'AT_ResetRelOptions')
      await setSync(ddl, table, itemsOf(def), subtype === 'AT_ResetRelOptions')
}

export async function setSync(ddl: Ddl, oid: Oid, options: readonly Node[], isReset = false): Promise<void> {
  if (!options.some(isSyncOption)) return
  if (current(ddl, oid).kind !== 'r') throw sqlError('42809', `"${current(ddl, oid).name}" is not a table`)
  if (ddl.editor.role(ddl.session.userOid)?.superuser !== true)
    throw sqlError('42501', 'must be superuser to change how a table syncs')
  await lockRelation(ddl, oid, 'share-row-exclusive')
  const table = current(ddl, oid)
  const before = declarationOf(table)
  const after = declared(before, options.filter(isSyncOption), isReset)
  if (JSON.stringify(after) === JSON.stringify(before)) return
  if (ddl.editor.namespace(table.namespace)!.name === SYNC_SCHEMA)
    throw sqlError('42501', `permission denied: "${table.name}" is part of sync itself`)
  const target = fullName(ddl, table)
  if (after === undefined)
    return run(ddl, `DROP TRIGGER alopex_sync ON ${target}; DROP TRIGGER IF EXISTS alopex_sync_truncate ON ${target}`)

  const key = keyOf(table)
  checkTable(ddl, table, key)
  checkColumns(ddl, table, key, after)
  // It also keeps two tables from taking one name at the same time.
  await lockName(ddl, 'namespace', { name: SYNC_SCHEMA })
  const name = argumentsOf(table)?.[0] ?? freeName(ddl, table)
  if (ddl.editor.namespaceByName(SYNC_SCHEMA) === undefined) await run(ddl, syncSchema())
  const args = [name, JSON.stringify(after), ...key.map((column) => column.name)]
  await run(ddl, syncTriggers(target, args.map(quoteLiteral).join(', ')))
  const joining = before && [
    ...before.except.filter((column) => !after.except.includes(column)),
    ...after.counters.filter((column) => !before.counters.includes(column)),
  ]
  if (joining?.length !== 0) await run(ddl, noteRows(ddl, current(ddl, oid), 'found', joining))
  const retired = [
    ...(before?.counters.filter((column) => !after.counters.includes(column)) ?? []),
    ...(before?.sets.filter((column) => !after.sets.includes(column)) ?? []),
  ].filter((column) => !after.except.includes(column))
  for (const column of retired)
    warning(ddl, '01000', `changes of "${column}" in "${table.name}" no longer add up`, {
      hint: "Write to it only once all peers have synced and said the same: else a peer's change may count twice. A list takes the place of the one before.",
    })
  if (before === undefined) await warnOfOtherKeys(ddl, current(ddl, oid))
  if (before === undefined && key.length === 1 && isSerial(ddl, key[0]!))
    warning(ddl, '01000', `peers will give the same "${key[0]!.name}" to different rows of "${table.name}"`, {
      hint: 'Rows with one key are merged. Use uuid keys, or give each peer a range of the sequence.',
    })
}

/** Rows are missing and others are new since it last synced: its key may have been changed meanwhile. */
async function warnOfOtherKeys(ddl: Ddl, table: RelationRow): Promise<void> {
  const [name, , ...key] = argumentsOf(table)!
  const held = `SELECT ${keyText(key)} FROM ONLY ${fullName(ddl, table)}`
  const known = `SELECT key FROM alopex_sync.rows WHERE table_name = ${quoteLiteral(name!)}
    AND strpos(history, '["","value","there"') > 0`
  const block = `#variable_conflict use_column
    BEGIN
    IF NOT EXISTS (${known}) THEN RETURN; END IF;
    IF EXISTS (${known} EXCEPT ${held}) AND EXISTS (${held} EXCEPT ${known}) THEN
      RAISE WARNING '"%" has synced with other keys before: those rows come back', ${quoteLiteral(table.name)}
        USING HINT = 'If its primary key has changed, let it begin to sync under another name.';
    END IF; END`
  await run(ddl, `DO ${quoteLiteral(block)}`)
}

/** For every table that was changed since the mark: a statement also reaches partitions, children, and whatever a cascade finds. */
export function requireSyncKeptSince(ddl: Ddl, mark: number): void {
  const seen = new Set<Oid>()
  for (const { kind, oid, old } of ddl.editor.changes.slice(mark)) {
    if (kind !== 'relation' || seen.has(oid)) continue
    seen.add(oid)
    if (old !== undefined) requireSyncKept(ddl, old as RelationRow)
  }
}

/** Peers know rows by their keys and columns by their names. `before`: the table as it was before the statement. */
export function requireSyncKept(ddl: Ddl, before: RelationRow): void {
  const after = ddl.editor.relation(before.oid)
  if (after === undefined || argumentsOf(after) === undefined) return
  const declaration = declarationOf(before)
  if (declaration === undefined) return
  const refuse = (what: string) =>
    sqlError('0A000', `cannot ${what} of "${before.name}" while it syncs`, {
      hint: 'Sync with all peers, then RESET (alopex.sync).',
    })
  if (!isKeyKept(ddl, before, after)) throw refuse('change the primary key')
  const named = [...declaration.counters, ...declaration.sets, ...declaration.except]
  for (const { name, number, dropped } of before.columns) {
    const now = after.columns.find((column) => column.number === number)!
    if (!dropped && !now.dropped && now.name !== name && named.includes(name)) throw refuse(`rename column "${name}"`)
  }
}

/** The key that the triggers name. A table that lacks it may get it: a restore may make the triggers first. */
function isKeyKept(ddl: Ddl, before: RelationRow, after: RelationRow): boolean {
  const synced = argumentsOf(before)!.slice(2)
  const shape = (column: ColumnRow): unknown => {
    const { name } = baseType(ddl, column)
    const kind = INTEGERS.includes(name) ? 'integer' : ['text', 'varchar'].includes(name) ? 'text' : undefined
    return [column.name, kind ?? [column.type, column.typmod], hasTemporaryType(ddl, column)]
  }
  // By number: a column that takes the name of a dropped one has other values.
  const isColumnKept = (column: ColumnRow): boolean => {
    const now = after.columns[column.number - 1]!
    return !now.dropped && isDeepStrictEqual(shape(column), shape(now))
  }
  const [had, has] = [before, after].map((table) => keyOf(table).map(({ name }) => name))
  return (
    (isDeepStrictEqual(has, synced) || isDeepStrictEqual(has, had)) &&
    before.columns.filter(({ name, dropped }) => !dropped && synced.includes(name)).every(isColumnKept)
  )
}

/** Such a column is dropped at the end of the session, which cannot be refused. */
const hasTemporaryType = ({ editor }: Ddl, { type }: ColumnRow): boolean =>
  typesAndDomainsIn(editor, type).some(({ namespace }) => editor.namespace(namespace)!.name.startsWith('pg_temp_'))

export const argumentsOf = (table: RelationRow): readonly string[] | undefined =>
  table.triggers?.find(({ name, args }) => name === SYNC_TRIGGER && args.length > 2)?.args

export function declarationOf(table: RelationRow): Declaration | undefined {
  const args = argumentsOf(table)
  return args && (JSON.parse(args[1]!) as Declaration)
}

function declared(before: Declaration | undefined, nodes: readonly Node[], isReset: boolean): Declaration | undefined {
  let declaration = before ?? PLAIN
  let isOn = before !== undefined
  let hasColumns = false
  for (const { defname: name, arg } of nodes.flatMap((node) => ('DefElem' in node ? [node.DefElem] : []))) {
    const list = LISTS.get(name!)
    if (list !== undefined) {
      declaration = { ...declaration, [list]: isReset ? [] : columnsIn(name!, textOf(arg)) }
      hasColumns ||= !isReset
      continue
    }
    if (name !== 'sync') throw sqlError('22023', `unrecognized parameter "alopex.${name}"`)
    const word = isReset ? 'off' : textOf(arg).toLowerCase()
    const policy = ['on', 'true'].includes(word) ? PLAIN.policy : POLICIES.find((each) => each === word)
    isOn = policy !== undefined
    if (policy !== undefined) declaration = { ...declaration, policy }
    else if (!['off', 'false'].includes(word))
      throw sqlError('22023', `invalid value for enum option "alopex.sync": ${textOf(arg)}`, {
        detail: `Valid values are "on", "off", ${POLICIES.map((each) => `"${each}"`).join(', ')}.`,
      })
  }
  if (hasColumns && !isOn) throw sqlError('22023', 'the table does not sync', { hint: 'Say alopex.sync = on too.' })
  return isOn ? declaration : undefined
}

function columnsIn(option: string, text: string): string[] {
  const names = splitIdentifiers(text)
  if (text.trim() !== '' && names.length !== text.replaceAll(/"[^"]*"/g, '').split(',').length)
    throw sqlError('22023', `invalid list of columns for option "alopex.${option}": ${text}`)
  return names
}

const keyOf = (table: RelationRow): ColumnRow[] =>
  (table.constraints.find(({ type }) => type === 'p')?.columns ?? []).map(
    (number) => table.columns.find((column) => column.number === number)!,
  )

const isSerial = ({ editor }: Ddl, column: ColumnRow): boolean =>
  column.default !== undefined &&
  some(column.default, (e) => e.kind === 'call' && editor.function(e.function)?.name === 'nextval')

function baseType(ddl: Ddl, { type }: ColumnRow): TypeRow {
  let row = ddl.editor.typeRow(type)!
  while (row.kind === 'd') row = ddl.editor.typeRow(row.baseType)!
  return row
}

function checkTable(ddl: Ddl, table: RelationRow, key: readonly ColumnRow[]): void {
  const refuse = (what: string, hint?: string) =>
    sqlError('0A000', `sync of ${what} is not supported`, hint === undefined ? {} : { hint })
  if (table.persistence === 't') throw refuse('temporary tables')
  if (table.foreign !== undefined) throw refuse('foreign tables')
  if (table.partitioning !== undefined) throw refuse('partitioned tables', 'Let each partition sync.')
  if (key.length === 0) throw sqlError('55000', `table "${table.name}" needs a primary key to sync`)
  for (const column of key) {
    const { category, name } = baseType(ddl, column)
    if (column.generated !== undefined) throw refuse('keys with generated columns')
    if (hasTemporaryType(ddl, column)) throw refuse('keys of temporary types')
    if (!KEY_CATEGORIES.includes(category) && !OTHER_KEY_TYPES.includes(name))
      throw refuse(`keys of type ${ddl.session.context.names.typeName(column.type)}`)
  }
}

function checkColumns(ddl: Ddl, table: RelationRow, key: readonly ColumnRow[], declaration: Declaration): void {
  const { counters, sets, except } = declaration
  const named = [...counters, ...sets, ...except, ...key.map(({ name }) => name)]
  const twice = named.find((name, i) => named.indexOf(name) !== i)
  if (twice !== undefined) throw sqlError('22023', `column "${twice}" is named twice, or is part of the primary key`)
  // Those that were named before may have been dropped since.
  const before = declarationOf(table) ?? PLAIN
  for (const name of counters.filter((each) => !before.counters.includes(each)))
    if (![...INTEGERS, 'numeric'].includes(baseType(ddl, requireColumn(table, name)).name))
      throw sqlError('42804', `counter "${name}" must be of an integer type or numeric`)
  for (const name of sets.filter((each) => !before.sets.includes(each))) {
    const { isArray, delimiter } = baseType(ddl, requireColumn(table, name))
    if (!isArray || delimiter !== ',') throw sqlError('42804', `set "${name}" must be an array`)
  }
}

/** Without the schemas in which tables are made by default: which of them it is may differ from peer to peer. */
export function nameAmongPeers(ddl: Ddl, table: RelationRow): string {
  const schema = ddl.editor.namespace(table.namespace)!.name
  return ['public', 'alopex'].includes(schema) ? quoteName(table.name) : `${quoteName(schema)}.${quoteName(table.name)}`
}

function freeName(ddl: Ddl, table: RelationRow): string {
  const name = nameAmongPeers(ddl, table)
  for (const other of ddl.editor.ownAll('relation'))
    if (argumentsOf(other)?.[0] === name)
      throw sqlError('42710', `table ${fullName(ddl, other)} already syncs under the name ${name}`)
  return name
}

export const textArray = (items: readonly string[]): string => `ARRAY[${items.join(', ')}]::pg_catalog.text[]`

/** SQL for a row's key, as the triggers print it. */
export const keyText = (key: readonly string[]): string =>
  `pg_catalog.to_jsonb(${textArray(key.map((column) => `pg_catalog.to_jsonb(${quoted(column)}) #>> '{}'`))})::text`

/** SQL for a column's value as text. It runs with more rights than the table's owner has, so it passes by casts that users have made. */
export function valueText(ddl: Ddl, column: ColumnRow): string {
  const base = ddl.editor.baseType(column.type)
  const isPadded = base === OID.bpchar && baseTypmod(ddl, column) < 0
  return base < FIRST_USER_OID && !isPadded ? `${quoted(column.name)}::text` : outputText(quoted(column.name))
}

/** The digits after the point, of a column that rounds numbers to them. */
export function fixedScale(ddl: Ddl, column: ColumnRow): number | undefined {
  const [{ name }, typmod] = [baseType(ddl, column), baseTypmod(ddl, column)]
  return INTEGERS.includes(name) ? 0 : name === 'numeric' && typmod >= 0 ? scaleOf(typmod) : undefined
}

function baseTypmod({ editor }: Ddl, { type, typmod }: ColumnRow): number {
  const base = editor.baseType(type)
  let length = typmod
  for (let each = type; each !== base; each = editor.typeRow(each)!.baseType) length = editor.typeRow(each)!.typmod
  return length
}

/** The rows that are there go into the outbox with their values, which counters start from. Of a table that syncs. */
export function noteRows(
  ddl: Ddl,
  table: RelationRow,
  operation: 'found' | 'check',
  joining?: readonly string[],
): string {
  const [name, , ...key] = argumentsOf(table)!
  const left = [...key, ...declarationOf(table)!.except]
  const columns = table.columns.filter(
    (each) => !each.dropped && each.generated === undefined && !left.includes(each.name),
  )
  return `INSERT INTO alopex_sync.outbox (table_name, key, operation, columns, found)
    SELECT ${quoteLiteral(name!)}, ${keyText(key)}, '${operation}', ${joining ? textArray(joining.map(quoteLiteral)) : 'NULL'},
      pg_catalog.jsonb_object(${textArray(columns.map(({ name }) => quoteLiteral(name)))}, ${textArray(columns.map((each) => valueText(ddl, each)))})
    FROM ONLY ${fullName(ddl, table)}`
}

/** For statements of a table's owner, who has no rights in the schema. */
export async function runAsSync(ddl: Ddl, source: string): Promise<void> {
  const outbox = ddl.editor.relationByName(ddl.editor.namespaceByName(SYNC_SCHEMA)!.oid, 'outbox')
  // A snapshot of some tables has dropped it: there is nobody to tell.
  if (outbox !== undefined) await asOwner(ddl.session, outbox.owner, () => run(ddl, source))
}

async function run({ session }: Ddl, source: string): Promise<void> {
  const leave = session.settings.enter(
    new Map([...NOTE_SETTINGS, ['search_path', 'pg_catalog, pg_temp'], ['client_min_messages', 'warning']]),
  )
  try {
    for (const { node, text } of await parseQuery(source))
      await session.runner.runInside(makeStatement(node, text, source, []), [], silentSink(session, 'ALTER TABLE'))
  } finally {
    leave(true)
  }
}
