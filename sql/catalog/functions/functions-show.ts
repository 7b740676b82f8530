/** Functions that print what the catalog holds: format_type, pg_get_*def, sizes, comments, keywords, encodings. */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { sqlError } from '../../types/error.ts'
import { type FunctionTable, set } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { ArrayValue, RecordValue, type Value } from '../../types/value.ts'
import { supportFunction } from '../builtin/builtin.ts'
import { INDEX_PROPERTIES, METHOD_PROPERTIES } from '../builtin/index-methods.ts'
import { dataTable, fields } from '../builtin/tsv.ts'
import type { FunctionRow, RelationRow } from '../catalog.ts'
import { Derived } from '../derived.ts'
import { findPart } from '../descriptors/holders.ts'
import { isKeyTrigger } from '../descriptors/key-triggers.ts'
import { nameLookup } from '../lookup.ts'
import { formatType, qualifiedRelationName, quoteIdentifier, quoteQualified, relationName } from '../names.ts'
import {
  constraintText,
  defaultText,
  deferralText,
  domainCheckText,
  expressionText,
  indexText,
  storedText,
  systemScope,
  viewText,
} from '../print/deparse.ts'
import { bareCall } from '../print/deparse-expression.ts'
import { sqlInTree } from '../print/node-tree.ts'
import { boundText } from '../print/partition-text.ts'
import { bodyText, isStandard } from '../print/routine-text.ts'
import { ruleText } from '../print/rule-text.ts'
import { triggerText } from '../print/trigger-text.ts'
import { allows, hasPolicies, securable } from '../privileges/privileges.ts'
import { type CatalogCallContext, contextOf, definition, fromCatalog } from './call-context.ts'
import { ALL_CHANGES, CHANGES, changesOf } from './updatable.ts'

const relationOf = (c: CatalogCallContext, wanted: number): RelationRow | undefined => c.catalog.relation(oid(wanted))
const named = (c: CatalogCallContext, name: string): RelationRow => relationOf(c, nameLookup(c).findRelation(name))!

function view(c: CatalogCallContext, wanted: number, pretty: boolean): Value {
  const row = relationOf(c, wanted)
  return row?.view === undefined ? null : viewText(c, row, pretty)
}

function indexDefinition(c: CatalogCallContext, wanted: number, column: number, pretty: boolean): Value {
  const row = relationOf(c, wanted)
  return row?.index === undefined ? null : indexText(c, row, column, pretty)
}

/** By pg_constraint.oid: a table's. */
export function findConstraint({ catalog }: CatalogCallContext, wanted: number) {
  const found = findPart(catalog, 'constraint', wanted)
  return found && { table: found.table, constraint: found.part }
}
function constraintDefinition(c: CatalogCallContext, wanted: number, pretty: boolean): Value {
  const found = findConstraint(c, wanted)
  if (found !== undefined) return constraintText(c, found.table, found.constraint, pretty)
  const deferral = findConstraintTrigger(c, wanted)?.trigger.constraint
  if (deferral !== undefined) return `TRIGGER${deferralText(deferral)}`
  const domain = findDomainConstraint(c, wanted)
  return domain === undefined ? null : domainCheckText(c, domain.check, pretty)
}
/** By pg_constraint.oid: a domain's check. */
export function findDomainConstraint(c: CatalogCallContext, wanted: number) {
  for (const type of c.catalog.types()) {
    const check = type.domain?.checks.find((each) => each.oid === wanted)
    if (check !== undefined) return { type, check }
  }
  return undefined
}

/**
 * pg_get_expr: a pg_node_tree column holds the text of an expression of that relation; the expression is found again by
 * it, and printed as this session's search path needs. Text of another relation comes back as it is.
 */
function expression(c: CatalogCallContext, tree: string, relation: number, pretty: boolean): string {
  const text = sqlInTree(tree)
  const row = relationOf(c, relation)
  if (row === undefined) return text
  for (const e of expressionsOf(c, row))
    if (storedText(c.catalog, e, row) === text) return expressionText(c, e, row, pretty)
  if (row.bound === undefined) return text
  const { keys } = c.catalog.relation(row.parents![0]!)!.partitioning!
  return boundText(systemScope(c.catalog), row.bound, keys) === text ? boundText(c, row.bound, keys) : text
}

export function statisticsObject(c: CatalogCallContext, wanted: number) {
  const found = findPart(c.catalog, 'statistics', wanted)
  return found && { table: found.table, object: found.part }
}

const STATISTICS_KINDS = { d: 'ndistinct', f: 'dependencies', m: 'mcv' } as const

/** CREATE STATISTICS as PostgreSQL prints it, or what stands between ON and FROM. */
function statisticsText(c: CatalogCallContext, wanted: number, part: 'whole' | 'columns'): string | null {
  const found = statisticsObject(c, wanted)
  if (found === undefined) return null
  const { table, object } = found
  const columns = [
    ...object.columns.map((column) => quoteIdentifier(table.columns[column - 1]!.name)),
    ...object.expressions.map((e) => {
      const text = expressionText(c, e, table, true)
      return bareCall(c, e) ? text : `(${text})`
    }),
  ].join(', ')
  if (part === 'columns') return columns
  const kinds = object.kinds.flatMap((kind) => (kind === 'e' ? [] : [STATISTICS_KINDS[kind]]))
  const shown = kinds.length === 0 || kinds.length === 3 ? '' : ` (${kinds.join(', ')})`
  const name = quoteQualified(c.catalog.namespace(object.namespace)?.name, object.name)
  return `CREATE STATISTICS ${name}${shown} ON ${columns} FROM ${relationName(c, table)}`
}

const isSecured = (c: CatalogCallContext, row: RelationRow | undefined): Value =>
  row === undefined ? null : hasPolicies(c.catalog, row, c.userOid)

function* expressionsOf(c: CatalogCallContext, row: RelationRow): Iterable<Expression> {
  for (const column of row.columns) if (column.default !== undefined) yield column.default
  for (const constraint of row.constraints) if (constraint.check !== undefined) yield constraint.check
  for (const { using, check } of row.policies ?? []) {
    if (using !== undefined) yield using
    if (check !== undefined) yield check
  }
  for (const self of row.indexes) {
    const index = c.catalog.relation(self)?.index
    if (index?.predicate !== undefined) yield index.predicate
    for (const key of index?.keys ?? []) if (key.expression !== undefined) yield key.expression
  }
  for (const { tables } of c.catalog.publications())
    for (const { table, where } of tables) if (table === row.oid && where !== undefined) yield where
}

const MODE_WORDS: Readonly<Record<string, string>> = { i: '', o: 'OUT ', b: 'INOUT ', v: 'VARIADIC ', t: '' }

/** A function's parameters as CREATE FUNCTION lists them. */
function functionArguments(c: CatalogCallContext, row: FunctionRow, defaults: boolean): string {
  const types = row.allArgTypes ?? row.argTypes
  const parts: string[] = []
  let input = 0
  const firstDefault = row.argTypes.length - row.argDefaults
  types.forEach((type, i) => {
    const mode = row.argModes?.[i] ?? 'i'
    const isInput = mode === 'i' || mode === 'b' || mode === 'v'
    const position = isInput ? input++ : -1
    if (mode === 't') return
    const name = row.argNames?.[i] ?? ''
    let text = `${row.kind === 'p' && mode === 'i' ? 'IN ' : MODE_WORDS[mode]}${name === '' ? '' : `${quoteIdentifier(name)} `}${formatType(c, type)}`
    const fallback =
      defaults && position >= firstDefault && row.argDefaults > 0 ? row.defaults?.[position - firstDefault] : undefined
    if (fallback !== undefined) text += ` DEFAULT ${defaultText(c, fallback)}`
    parts.push(text)
  })
  const aggregate = row.kind === 'a' ? c.catalog.aggregate(row.oid) : undefined
  if (aggregate === undefined || aggregate.kind === 'n') return parts.join(', ')
  const direct = parts.slice(0, aggregate.directArgs)
  const ordered = parts.slice(aggregate.directArgs)
  const rest = ordered.length > 0 ? ordered : direct.slice(-1)
  return `${direct.join(', ')}${direct.length > 0 ? ' ' : ''}ORDER BY ${rest.join(', ')}`
}

function functionResult(c: CatalogCallContext, row: FunctionRow): string | null {
  if (row.kind === 'p') return null
  const table = (row.argModes ?? []).flatMap((mode, i) =>
    mode === 't' ? [`${quoteIdentifier(row.argNames?.[i] ?? '')} ${formatType(c, row.allArgTypes![i]!)}`] : [],
  )
  if (table.length > 0) return `TABLE(${table.join(', ')})`
  return `${row.returnsSet ? 'SETOF ' : ''}${formatType(c, row.returnType)}`
}

const VOLATILITY: Readonly<Record<string, string>> = { i: ' IMMUTABLE', s: ' STABLE', v: '' }
const PARALLEL: Readonly<Record<string, string>> = { s: ' PARALLEL SAFE', r: ' PARALLEL RESTRICTED', u: '' }

function languageName(language: Oid): string {
  const line = dataTable('pg_language')
    .lines.map(fields)
    .find((row) => Number(row[0]) === language)
  return line?.[1] ?? String(language)
}

const functionReference = (c: CatalogCallContext, row: FunctionRow): string =>
  nameLookup(c).functionName(row.oid, false) ?? row.name

const LIST_SETTINGS = new Set([
  'search_path',
  'temp_tablespaces',
  'session_preload_libraries',
  'local_preload_libraries',
])
/** 'a, "B"' as SET has it: 'a', 'B'. */
const listOf = (value: string): string =>
  Array.from(value.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g), ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare)
    .map((name) => `'${name.replaceAll("'", "''")}'`)
    .join(', ') || "''"

function functionDefinition(c: CatalogCallContext, row: FunctionRow): string {
  if (row.kind === 'a') throw sqlError('42809', `"${row.name}" is an aggregate function`)
  const procedure = row.kind === 'p'
  const name = quoteQualified(c.catalog.namespace(row.namespace)?.name, row.name)
  let text = `CREATE OR REPLACE ${procedure ? 'PROCEDURE' : 'FUNCTION'} ${name}(${functionArguments(c, row, true)})\n`
  if (!procedure) text += ` RETURNS ${functionResult(c, row)}\n`
  text += ` LANGUAGE ${quoteIdentifier(languageName(row.language))}\n`
  let options = `${row.kind === 'w' ? ' WINDOW' : ''}${VOLATILITY[row.volatility]}${PARALLEL[row.parallel] ?? ''}${row.strict ? ' STRICT' : ''}`
  if (row.securityDefiner) options += ' SECURITY DEFINER'
  if (row.leakproof) options += ' LEAKPROOF'
  const internal = row.language === 12 || row.language === 13
  if (row.cost !== (internal ? 1 : 100)) options += ` COST ${row.cost}`
  if (row.rows > 0 && row.rows !== 1000) options += ` ROWS ${row.rows}`
  const support = supportFunction(row.oid)
  if (support !== undefined) options += ` SUPPORT ${functionReference(c, support)}`
  if (options !== '') text += `${options}\n`
  for (const setting of row.config ?? []) {
    const equals = setting.indexOf('=')
    const value = setting.slice(equals + 1)
    const list = LIST_SETTINGS.has(setting.slice(0, equals))
    text += ` SET ${quoteIdentifier(setting.slice(0, equals))} TO ${list ? listOf(value) : `'${value.replaceAll("'", "''")}'`}\n`
  }
  if (isStandard(row)) return `${text}${bodyText(c, row)}\n`
  if (row.library !== undefined) return `${text}AS ${quoteLiteral(row.library)}, $function$${row.source}$function$\n`
  const body = row.body ?? row.source
  let quote = `$${procedure ? 'procedure' : 'function'}`
  while (body.includes(quote)) quote += 'x'
  return `${text}AS ${quote}$${body}${quote}$\n`
}

const forFunction = (body: (c: CatalogCallContext, row: FunctionRow) => Value) =>
  definition((c, wanted: number) => {
    const row = c.catalog.function(oid(wanted))
    return row === undefined ? null : body(c, row)
  })

/** By table and column: `currval(pg_get_serial_sequence(…))` asks for each row. */
const ownedSequences = new Derived<string, RelationRow | undefined>()

function serialSequence(c: CatalogCallContext, table: string, column: string): Value {
  const row = named(c, table)
  const number = row.columns.find((each) => each.name === column && !each.dropped)?.number
  if (number === undefined) throw sqlError('42703', `column "${column}" of relation "${row.name}" does not exist`)
  const [known, key] = [ownedSequences.under(c.catalog), `${row.oid} ${number}`]
  const isOwned = ({ sequence }: RelationRow) =>
    sequence?.ownedBy?.table === row.oid && sequence.ownedBy.column === number
  if (!known.has(key)) known.set(key, [...c.catalog.ownAll('relation')].find(isOwned))
  const sequence = known.get(key)
  return sequence === undefined ? null : qualifiedRelationName(c, sequence)
}

const ENCODINGS = [
  'SQL_ASCII',
  'EUC_JP',
  'EUC_CN',
  'EUC_KR',
  'EUC_TW',
  'EUC_JIS_2004',
  'UTF8',
  'MULE_INTERNAL',
  'LATIN1',
  'LATIN2',
  'LATIN3',
  'LATIN4',
  'LATIN5',
  'LATIN6',
  'LATIN7',
  'LATIN8',
  'LATIN9',
  'LATIN10',
  'WIN1256',
  'WIN1258',
  'WIN866',
  'WIN874',
  'KOI8R',
  'WIN1251',
  'WIN1252',
  'ISO_8859_5',
  'ISO_8859_6',
  'ISO_8859_7',
  'ISO_8859_8',
  'WIN1250',
  'WIN1253',
  'WIN1254',
  'WIN1255',
  'WIN1257',
  'KOI8U',
  'SJIS',
  'BIG5',
  'GBK',
  'UHC',
  'GB18030',
  'JOHAB',
  'SHIFT_JIS_2004',
] // prettier-ignore
const MAX_LENGTHS: Readonly<Record<number, number>> = {
  0: 1,
  1: 3,
  2: 2,
  3: 3,
  4: 4,
  5: 3,
  6: 4,
  7: 4,
  35: 2,
  36: 2,
  37: 2,
  38: 2,
  39: 4,
  40: 3,
  41: 2,
}

/** A table with its indexes; an index or other relation alone. */
const indexBytes = (c: CatalogCallContext, row: RelationRow): number =>
  row.indexes.reduce((sum, index) => sum + c.relationBytes(index), 0)
const sizeOf = (size: (c: CatalogCallContext, row: RelationRow) => number) =>
  fromCatalog((c, wanted: number) => {
    const row = relationOf(c, wanted)
    return row === undefined ? null : size(c, row)
  })
const ownBytes = (c: CatalogCallContext, row: RelationRow): number =>
  row.storageId === 0 && row.index === undefined ? 0 : c.relationBytes(row.oid)
const FORKS = ['main', 'fsm', 'vm', 'init']

function databaseNamed(c: CatalogCallContext, name: string): Oid {
  const row = c.catalog.databaseByName(name)
  if (row === undefined) throw sqlError('3D000', `database "${name}" does not exist`)
  return row.oid
}

/** Any one of these privileges will do. */
function requireOnSequence(c: CatalogCallContext, wanted: number, letters: string): void {
  const row = relationOf(c, wanted)
  if (row?.sequence === undefined) return
  const object = securable(c.catalog, 'sequence', row.oid)!
  if (![...letters].some((letter) => allows(c.catalog, c.userOid, object, letter)))
    throw sqlError('42501', `permission denied for sequence ${row.name}`)
}

function sequenceParameters(c: CatalogCallContext, wanted: number): Value {
  requireOnSequence(c, wanted, 'rwU')
  const row = relationOf(c, wanted)
  if (row?.sequence === undefined) throw sqlError('42809', `"${row?.name ?? wanted}" is not a sequence`)
  const s = row.sequence
  return new RecordValue(
    [s.start, s.min, s.max, s.increment, s.cycle, s.cache, s.type],
    [OID.int8, OID.int8, OID.int8, OID.int8, OID.bool, OID.int8, OID.oid],
  )
}

function columnProperty(c: CatalogCallContext, wanted: number, column: number, property: string): Value {
  const index = relationOf(c, wanted)?.index
  if (index === undefined) return null
  const key = index.keys[column - 1]
  const included = column > index.keys.length && column <= index.keys.length + index.include.length
  if (key === undefined && !included) return null
  const btree = index.method === 'btree'
  const distance = index.method === 'hnsw' || index.method === 'ivfflat'
  switch (property.toLowerCase()) {
    case 'asc':
      return included ? (btree ? null : false) : btree && !key!.descending
    case 'desc':
      return included ? (btree ? null : false) : btree && key!.descending
    case 'nulls_first':
      return included ? (btree ? null : false) : btree && key!.nullsFirst
    case 'nulls_last':
      return included ? (btree ? null : false) : btree && !key!.nullsFirst
    case 'orderable':
      return btree && !included
    case 'distance_orderable':
      return distance
    case 'returnable':
      return btree
    case 'search_array':
    case 'search_nulls':
      return btree && !included
    default:
      return null
  }
}

const property = (
  table: Readonly<Record<string, Readonly<Record<string, boolean>>>>,
  method: string | undefined,
  name: string,
): Value => (method === undefined ? undefined : table[method]?.[name.toLowerCase()]) ?? null

const methodName = (c: CatalogCallContext, wanted: number): string | undefined => {
  for (const line of dataTable('pg_am').lines) {
    const [method, name] = fields(line)
    if (Number(method) === wanted) return name!
  }
  return c.catalog.opclass(oid(wanted))?.method
}

/** What this server does not have: slots, subscriptions. Their views are empty. */
const NOTHING = set(() => () => [])
const ABSENT = [
  'pg_get_replication_slots',
  'pg_show_replication_origin_status',
  'pg_stat_get_subscription',
  'pg_stats_ext_mcvlist_items',
]

const PUBLISHED = [OID.oid, OID.int2vector, OID.text]
/** The tables of a publication, each with its columns and condition. */
const publicationTables = set((call) => (name: string) => {
  const context = contextOf(call)
  const { catalog } = context
  const row = [...catalog.publications()].find((each) => each.name === name)
  if (row === undefined) throw sqlError('42704', `publication "${name}" does not exist`)
  const isPublic = (table: RelationRow): boolean =>
    table.kind === 'r' && table.persistence === 'p' && table.oid >= 16384 && table.virtual !== true
  const inSchema = (table: RelationRow): boolean => row.schemas.some((each) => each.namespace === table.namespace)
  const isListed = (table: RelationRow): boolean =>
    row.allTables || inSchema(table) || row.tables.some((each) => each.table === table.oid) || isBelowListed(table)
  const isBelowListed = ({ bound, parents }: RelationRow): boolean =>
    bound !== undefined && isListed(catalog.relation(parents![0]!)!)
  const found: Value[] = []
  for (const table of catalog.relations()) {
    const member = row.tables.find((each) => each.table === table.oid)
    // Partitions stand for the partitioned table, or it for them.
    const isShown = row.viaRoot === true ? !isBelowListed(table) : table.partitioning === undefined
    if (!isPublic(table) || !isShown || !isListed(table)) continue
    const all = table.columns.filter((each) => !each.dropped).map((each) => each.number)
    const where = member?.where === undefined ? null : expressionText(context, member.where, table)
    const columns = member?.columns ?? all
    found.push(new RecordValue([table.oid, new ArrayValue(columns, [columns.length], [0]), where], PUBLISHED))
  }
  return found
})

export const SHOW_FUNCTIONS: FunctionTable = {
  pg_get_publication_tables: publicationTables,
  ...Object.fromEntries(ABSENT.map((name) => [name, NOTHING])),
  current_database: fromCatalog((c) => c.catalog.databaseName),
  format_type: fromCatalog((c, type: number | null, typmod: number | null) =>
    type === null ? null : formatType(c, oid(type), typmod ?? undefined),
  ),
  pg_get_userbyid: fromCatalog((c, role: number) => c.catalog.role(oid(role))?.name ?? `unknown (OID=${role})`),

  pg_get_viewdef: definition((c, row: number) => view(c, row, false)),
  pg_get_viewdef_ext: definition((c, row: number, pretty: boolean) => view(c, row, pretty)),
  pg_get_viewdef_wrap: definition((c, row: number) => view(c, row, true)),
  pg_get_viewdef_name: definition((c, name: string) => view(c, named(c, name).oid, false)),
  pg_get_viewdef_name_ext: definition((c, name: string, pretty: boolean) => view(c, named(c, name).oid, pretty)),
  pg_get_indexdef: definition((c, row: number) => indexDefinition(c, row, 0, false)),
  pg_get_indexdef_ext: definition((c, row: number, column: number, pretty: boolean) =>
    indexDefinition(c, row, column, pretty),
  ),
  pg_get_constraintdef: definition((c, row: number) => constraintDefinition(c, row, false)),
  pg_get_constraintdef_ext: definition((c, row: number, pretty: boolean) => constraintDefinition(c, row, pretty)),
  pg_get_expr: definition((c, text: string, relation: number) => expression(c, text, relation, false)),
  pg_get_expr_ext: definition((c, text: string, relation: number, pretty: boolean) =>
    expression(c, text, relation, pretty),
  ),
  pg_get_ruledef: definition((c, rule: number) => ruleDefinition(c, rule, false)),
  pg_get_ruledef_ext: definition((c, rule: number, pretty: boolean) => ruleDefinition(c, rule, pretty)),
  pg_get_serial_sequence: fromCatalog(serialSequence),
  pg_get_triggerdef: definition((c, trigger: number) => triggerDefinition(c, trigger, false)),
  pg_get_triggerdef_ext: definition((c, trigger: number, pretty: boolean) => triggerDefinition(c, trigger, pretty)),
  pg_get_statisticsobjdef: definition((c, wanted: number) => statisticsText(c, wanted, 'whole')),
  pg_get_statisticsobjdef_columns: definition((c, wanted: number) => statisticsText(c, wanted, 'columns')),
  pg_get_statisticsobjdef_expressions: fromCatalog((c, wanted: number) => {
    const found = statisticsObject(c, wanted)
    if (found === undefined || found.object.expressions.length === 0) return null
    return ArrayValue.of(found.object.expressions.map((e) => expressionText(c, e, found.table)))
  }),

  pg_get_function_arguments: forFunction((c, row) => functionArguments(c, row, true)),
  pg_get_function_identity_arguments: forFunction((c, row) => functionArguments(c, row, false)),
  pg_get_function_result: forFunction(functionResult),
  pg_get_functiondef: forFunction(functionDefinition),
  pg_get_function_sqlbody: forFunction((c, row) => (isStandard(row) ? bodyText(c, row) : null)),
  pg_get_function_arg_default: definition((c, wanted: number, argument: number) => {
    const row = c.catalog.function(oid(wanted))
    // OUT parameters count among the arguments.
    const inputs = row?.argModes?.flatMap((mode, i) => ('ibv'.includes(mode) ? [i + 1] : []))
    const fallback =
      row?.defaults?.[(inputs?.indexOf(argument) ?? argument - 1) - (row.argTypes.length - row.argDefaults)]
    return fallback === undefined ? null : defaultText(c, fallback)
  }),

  pg_get_keywords: set(
    () => () =>
      dataTable('keywords').lines.map((line) => {
        const [word, catcode, barelabel, catdesc, baredesc] = fields(line)
        return new RecordValue(
          [word!, catcode!, barelabel === 't', catdesc!, baredesc!],
          [OID.text, OID.char, OID.bool, OID.text, OID.text],
        )
      }),
  ),
  PG_encoding_to_char: fromCatalog((_, encoding: number) => ENCODINGS[encoding] ?? ''),
  pg_encoding_max_length_sql: fromCatalog((_, encoding: number) =>
    ENCODINGS[encoding] === undefined ? null : (MAX_LENGTHS[encoding] ?? 1),
  ),

  pg_relation_size: fromCatalog((c, wanted: number, fork: string) => {
    if (!FORKS.includes(fork))
      throw sqlError('22023', 'invalid fork name', { hint: 'Valid fork names are "main", "fsm", "vm", and "init".' })
    const row = relationOf(c, wanted)
    return row === undefined ? null : fork === 'main' ? ownBytes(c, row) : 0
  }),
  pg_table_size: sizeOf(ownBytes),
  pg_indexes_size: sizeOf(indexBytes),
  pg_total_relation_size: sizeOf((c, row) => ownBytes(c, row) + indexBytes(c, row)),
  pg_database_size_oid: fromCatalog((c, wanted: number) =>
    c.catalog.database(oid(wanted)) === undefined ? null : c.databaseBytes(oid(wanted)),
  ),
  pg_database_size_name: fromCatalog((c, name: string) => c.databaseBytes(databaseNamed(c, name))),
  pg_tablespace_location: fromCatalog(() => ''),
  pg_relation_filenode: fromCatalog((c, wanted: number) => {
    const row = relationOf(c, wanted)
    return row === undefined || (row.storageId === 0 && row.kind !== 'i' && row.kind !== 'S')
      ? null
      : row.storageId || row.oid
  }),
  pg_sequence_last_value: fromCatalog((c, wanted: number) => {
    requireOnSequence(c, wanted, 'rU')
    return c.sequenceLastValue(oid(wanted))
  }),
  pg_sequence_parameters: fromCatalog(sequenceParameters),
  pg_my_temp_schema: fromCatalog((c) => c.tempNamespace),
  pg_is_other_temp_schema: fromCatalog(
    (c, wanted: number) =>
      wanted !== c.tempNamespace && (c.catalog.namespace(oid(wanted))?.name.startsWith('pg_temp_') ?? false),
  ),
  row_security_active: fromCatalog((c, wanted: number) => isSecured(c, relationOf(c, wanted))),
  row_security_active_name: fromCatalog((c, name: string) => isSecured(c, named(c, name))),
  pg_relation_is_updatable: fromCatalog((c, wanted: number, byTriggers: boolean) =>
    changesOf(c.catalog, oid(wanted), byTriggers),
  ),
  pg_column_is_updatable: fromCatalog(
    (c, wanted: number, column: number, byTriggers: boolean) =>
      column > 0 && (changesOf(c.catalog, oid(wanted), byTriggers, [column]) | CHANGES.insert) === ALL_CHANGES,
  ),
  pg_relation_is_publishable: fromCatalog((c, wanted: number) => {
    const row = relationOf(c, wanted)
    return row === undefined ? null : row.kind === 'r' && row.persistence === 'p' && row.virtual !== true
  }),
  pg_options_to_table: set(
    () => (options: ArrayValue) =>
      options.elements.map((option) => {
        if (option === null) throw sqlError('22004', 'null array element not allowed in this context')
        const text = String(option)
        const equals = text.indexOf('=')
        const [name, value] = equals < 0 ? [text, null] : [text.slice(0, equals), text.slice(equals + 1)]
        return new RecordValue([name, value], [OID.text, OID.text])
      }),
  ),
  pg_settings_get_flags: fromCatalog((_, name: string) => {
    for (const line of dataTable('settings').lines) {
      const row = fields(line)
      if (row[0] !== name.toLowerCase()) continue
      const flags = row.at(-1) ?? ''
      return ArrayValue.of(flags === '' ? [] : flags.split(' '))
    }
    return null
  }),
  pg_collation_actual_version: fromCatalog(() => null),
  pg_indexam_has_property: fromCatalog((c, method: number, name: string) =>
    property(METHOD_PROPERTIES, methodName(c, method), name),
  ),
  pg_index_has_property: fromCatalog((c, index: number, name: string) =>
    property(INDEX_PROPERTIES, relationOf(c, index)?.index?.method, name),
  ),
  pg_index_column_has_property: fromCatalog(columnProperty),
}

/** By pg_trigger.oid. */
export function findTrigger(c: CatalogCallContext, wanted: number) {
  const found = findPart(c.catalog, isKeyTrigger(wanted) ? 'key-trigger' : 'trigger', wanted)
  return found && { table: found.table, trigger: found.part }
}

/** By pg_constraint.oid: a constraint trigger. */
export function findConstraintTrigger(c: CatalogCallContext, wanted: number) {
  const found = findPart(c.catalog, 'constraint-trigger', wanted)
  return found && { table: found.table, trigger: found.part.trigger }
}

function triggerDefinition(c: CatalogCallContext, wanted: number, pretty: boolean): Value {
  const found = findTrigger(c, wanted)
  if (found === undefined) return null
  const { table, trigger } = found
  const row = c.catalog.function(trigger.function)!
  const nameOf = (relation: RelationRow) => (pretty ? relationName(c, relation) : qualifiedRelationName(c, relation))
  const from = trigger.constraint?.from === undefined ? undefined : c.catalog.relation(trigger.constraint.from)
  const names = {
    table: nameOf(table),
    from: from && relationName(c, from),
    function: nameLookup(c).functionName(row.oid, true)!.replace(/\(\)$/, ''),
  }
  return triggerText(c, table, trigger, names, pretty)
}

/** The relation of a rule: a user view's _RETURN has its view's oid, a system view's is in the data. */
export function ruleOwner(c: CatalogCallContext, rule: Oid): RelationRow | undefined {
  const line = dataTable('pg_rewrite').lines.find((each) => each.startsWith(`${rule}\t`))
  const row = c.catalog.relation(line === undefined ? rule : oid(Number(fields(line)[2])))
  return row?.view === undefined ? findPart(c.catalog, 'rule', rule)?.table : row
}

function ruleDefinition(c: CatalogCallContext, rule: number, pretty: boolean): Value {
  const row = ruleOwner(c, oid(rule))
  if (row === undefined) return null
  const name = pretty ? relationName(c, row) : qualifiedRelationName(c, row)
  const own = row.rules?.find((each) => each.oid === rule)
  if (own !== undefined) return ruleText(c, row, own, name, pretty)
  return `CREATE RULE "_RETURN" AS\n    ON SELECT TO ${name} DO INSTEAD ${viewText(c, row, pretty)}`
}
