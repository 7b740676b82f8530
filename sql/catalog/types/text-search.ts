/**
 * Text search configurations and dictionaries as descriptors. PostgreSQL's own are read from the data when first asked for;
 * once a database alters one, it has a descriptor of the same oid.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { SearchConfiguration, SearchDictionary } from '../../types/type.ts'
import { dataTable, type FieldReader, reader } from '../builtin/tsv.ts'
import type { Catalog } from '../catalog.ts'
import type { NamedObject } from '../descriptors/named-objects.ts'
import { extensionOf } from '../extensions/extension-home.ts'

export interface ConfigurationRow extends NamedObject, SearchConfiguration {}
export interface DictionaryRow extends NamedObject, SearchDictionary {}

/** The only parser. */
export const DEFAULT_PARSER = 3722

function rowsOf(name: string): FieldReader[] {
  const table = dataTable(name)
  return table.lines.map((line) => reader(table, line))
}

const named = (row: FieldReader, prefix: string): NamedObject => ({
  oid: oid(row.number('oid')),
  name: row.text(`${prefix}name`),
  namespace: oid(row.number(`${prefix}namespace`)),
  owner: oid(10),
})

let configurations: readonly ConfigurationRow[] | undefined
export function builtinConfigurations(catalog: Catalog): readonly ConfigurationRow[] {
  const rows = initialConfigurations()
  const isUntouched = catalog.ownAll('search-configuration')[Symbol.iterator]().next().done === true
  return isUntouched ? rows : rows.map((row) => catalog.own('search-configuration', row.oid) ?? row)
}

/** As they are before any is altered. */
export function initialConfigurations(): readonly ConfigurationRow[] {
  if (configurations !== undefined) return configurations
  const made = rowsOf('pg_ts_config').map((row) => ({ ...named(row, 'cfg'), mapping: {} as Record<number, Oid[]> }))
  for (const row of rowsOf('pg_ts_config_map')) {
    const of = row.number('mapcfg')
    made.find((each) => each.oid === of)!.mapping[row.number('maptokentype')] = [oid(row.number('mapdict'))]
  }
  return (configurations = made)
}

let dictionaries: readonly DictionaryRow[] | undefined
export function builtinDictionaries(catalog: Catalog): readonly DictionaryRow[] {
  dictionaries ??= rowsOf('pg_ts_dict').map((row) => ({
    ...named(row, 'dict'),
    template: oid(row.number('dicttemplate')),
    options: row.nullable('dictinitoption') ?? '',
  }))
  return present(catalog, dictionaries).map((row) => {
    const altered = catalog.own('search-dictionary', row.oid)
    return altered === undefined ? row : { ...row, options: altered.options }
  })
}

export const templates = (catalog: Catalog): readonly NamedObject[] =>
  present(
    catalog,
    rowsOf('pg_ts_template').map((row) => named(row, 'tmpl')),
  )

/** An extension's objects exist once it is created, in its schema. */
const present = <R extends NamedObject>(catalog: Catalog, rows: readonly R[]): R[] =>
  rows.flatMap((row) => {
    const extension = extensionOf('part', row.oid)
    if (extension === undefined) return [row]
    const created = [...catalog.extensions()].find(({ name }) => name === extension.name)
    return created === undefined ? [] : [{ ...row, namespace: created.namespace, owner: created.owner }]
  })
