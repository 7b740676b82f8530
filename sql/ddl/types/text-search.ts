/**
 * CREATE and ALTER of text search configurations and dictionaries. Parsers and templates are code in C: only the built-in ones exist.
 * https://www.postgresql.org/docs/15/textsearch-configuration.html
 */
import type { AlterTSConfigurationStmt, DefElem, DefineStmt, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { namesOf } from '../../binder/binder.ts'
import { allNamed, type NamedKind, type NamedObject } from '../../catalog/descriptors/named-objects.ts'
import { quoteIdentifier } from '../../catalog/names.ts'
import { type ConfigurationRow, templates } from '../../catalog/types/text-search.ts'
import { sqlError } from '../../types/error.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { makeDictionary } from '../../types/tsearch/dictionaries.ts'
import { parseOptions } from '../../types/tsearch/options.ts'
import { TOKEN } from '../../types/tsearch/token-parser.ts'
import {
  creationNamespace,
  type Ddl,
  defineDdl,
  lockName,
  notice,
  qualifiedName,
  requireUpgraded,
  roleOf,
} from '../context.ts'
import { alterableNamed, partsOf, requireNamed, schemasFor } from '../named-objects.ts'

export function registerTextSearchStatements(): void {
  defineDdl('AlterTSConfigurationStmt', 'ALTER TEXT SEARCH CONFIGURATION', (ddl, node) => {
    const row = alterableNamed(ddl, 'search-configuration', node.cfgname!)
    requireUpgraded(ddl, 'text search objects')
    ddl.editor.put('search-configuration', { ...row, mapping: changedMapping(ddl, row, node) })
    return 'ALTER TEXT SEARCH CONFIGURATION'
  })
  defineDdl('AlterTSDictionaryStmt', 'ALTER TEXT SEARCH DICTIONARY', (ddl, node) => {
    const row = alterableNamed(ddl, 'search-dictionary', node.dictname!)
    requireUpgraded(ddl, 'text search objects')
    const options = new Map(parseOptions(row.options))
    for (const option of elementsOf(node.options)) {
      options.delete(option.defname!)
      if (option.arg !== undefined) options.set(option.defname!, textOf(option))
    }
    ddl.editor.put('search-dictionary', { ...row, options: checkedOptions(row.template, [...options]) })
    // What was compiled from a configuration is kept with its descriptor.
    for (const each of allNamed(ddl.editor, 'search-configuration'))
      if (Object.values(each.mapping).flat().includes(row.oid)) ddl.editor.put('search-configuration', { ...each })
    return 'ALTER TEXT SEARCH DICTIONARY'
  })
}

export async function createConfiguration(ddl: Ddl, node: DefineStmt): Promise<void> {
  const made = await newObject(ddl, 'search-configuration', node)
  let source: ConfigurationRow | undefined
  let hasParser = false
  for (const option of elementsOf(node.definition)) {
    if (option.defname === 'copy') source = requireNamed(ddl, 'search-configuration', partsOf(option.arg))
    else if (option.defname !== 'parser')
      throw sqlError('42601', `text search configuration parameter "${option.defname}" not recognized`)
    else if (/^(pg_catalog\.)?default$/.test(textOf(option))) hasParser = true
    else throw sqlError('42704', `text search parser "${textOf(option)}" does not exist`)
  }
  if (hasParser && source !== undefined) throw sqlError('42601', 'cannot specify both PARSER and COPY options')
  if (!hasParser && source === undefined) throw sqlError('42P17', 'text search parser is required')
  ddl.editor.put('search-configuration', { ...made, mapping: source?.mapping ?? {} })
}

export async function createDictionary(ddl: Ddl, node: DefineStmt): Promise<void> {
  const made = await newObject(ddl, 'search-dictionary', node)
  const given = elementsOf(node.definition)
  const named = given.find(({ defname }) => defname === 'template')
  if (named?.arg === undefined) throw sqlError('42P17', 'text search template is required')
  const { schema, name } = qualifiedName(partsOf(named.arg))
  const schemas = schemasFor(ddl, schema)
  const template = templates(ddl.editor).find((each) => each.name === name && schemas.includes(each.namespace))?.oid
  if (template === undefined) throw sqlError('42704', `text search template "${textOf(named)}" does not exist`)
  const options = given.filter((each) => each !== named).map((each) => [each.defname!, textOf(each)] as const)
  ddl.editor.put('search-dictionary', { ...made, template, options: checkedOptions(template, options) })
}

async function newObject(ddl: Ddl, kind: NamedKind, node: DefineStmt): Promise<NamedObject> {
  requireUpgraded(ddl, 'text search objects')
  const { schema, name } = qualifiedName(node.defnames ?? [])
  const namespace = creationNamespace(ddl, schema).oid
  await lockName(ddl, kind, { name, namespace })
  return { oid: ddl.editor.nextOid(), name, namespace, owner: roleOf(ddl) }
}

const elementsOf = (nodes: readonly Node[] = []): DefElem[] =>
  nodes.flatMap((each) => ('DefElem' in each ? [each.DefElem] : []))

function textOf({ defname, arg }: DefElem): string {
  if (arg === undefined) throw sqlError('42601', `${defname} requires a parameter`)
  if ('Integer' in arg) return String(arg.Integer.ival ?? 0)
  return 'Float' in arg ? arg.Float.fval! : namesOf(partsOf(arg)).join('.')
}

/** As pg_ts_dict.dictinitoption has them. */
function checkedOptions(template: Oid, given: readonly (readonly [string, string])[]): string {
  const options = given
    .map(([name, value]) => `${quoteIdentifier(name)} = ${/^\d+$/.test(value) ? value : quoteLiteral(value)}`)
    .join(', ')
  makeDictionary({ template, options })
  return options
}

function changedMapping(ddl: Ddl, row: ConfigurationRow, node: AlterTSConfigurationStmt): ConfigurationRow['mapping'] {
  const mapping = { ...row.mapping }
  const names = node.tokentype === undefined ? Object.keys(TOKEN) : [...new Set(namesOf(node.tokentype))]
  const unknown = names.find((name) => !Object.hasOwn(TOKEN, name))
  if (unknown !== undefined) throw sqlError('22023', `token type "${unknown}" does not exist`)
  const dictionaries = (node.dicts ?? []).map((each) => requireNamed(ddl, 'search-dictionary', partsOf(each)).oid)
  for (const name of names) {
    const type = TOKEN[name as keyof typeof TOKEN]
    const before = mapping[type]
    if (node.kind === 'ALTER_TSCONFIG_DROP_MAPPING') {
      const missing = `mapping for token type "${name}" does not exist`
      if (before !== undefined) delete mapping[type]
      else if (node.missing_ok === true) notice(ddl, `${missing}, skipping`)
      else throw sqlError('42704', missing)
    } else if (node.replace === true) {
      if (before !== undefined)
        mapping[type] = before.map((each) => (each === dictionaries[0] ? dictionaries[1]! : each))
    } else if (before === undefined || node.override === true) mapping[type] = dictionaries
    else
      throw sqlError('23505', 'duplicate key value violates unique constraint "pg_ts_config_map_index"', {
        detail: `Key (mapcfg, maptokentype, mapseqno)=(${row.oid}, ${type}, 1) already exists.`,
      })
  }
  return mapping
}
