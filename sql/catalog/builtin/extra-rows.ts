/** Built-in objects that PostgreSQL itself does not have, as lines that follow those of its data files: the vector types, hybrid search, views, collations of the C library. */
import { pg_proc as searchFunctions } from '../../types/tsearch/catalog-rows.ts'
import * as vector from '../../types/vector/catalog-rows.ts'
import { pg_proc as xmlFunctions } from '../../types/xml/catalog-rows.ts'
import { ownRows } from '../system-tables/own-views.ts'
import { pg_collation } from './system-locales.ts'

type Field = null | boolean | number | string | readonly number[]

const TABLES: Readonly<Record<string, readonly object[]>> = {
  pg_class: ownRows('pg_class'),
  pg_attribute: ownRows('pg_attribute'),
  pg_init_privs: ownRows('pg_init_privs'),
  pg_rewrite: ownRows('pg_rewrite'),
  pg_type: [...vector.pg_type, ...ownRows('pg_type')],
  pg_proc: [...vector.pg_proc, ...searchFunctions, ...xmlFunctions, ...ownRows('pg_proc')].map((row) => ({
    prosupport: 0,
    prosecdef: false,
    proleakproof: false,
    ...row,
  })),
  pg_aggregate: vector.pg_aggregate,
  pg_operator: vector.pg_operator,
  pg_cast: vector.pg_cast,
  pg_am: vector.pg_am,
  pg_opfamily: vector.pg_opfamily,
  pg_opclass: vector.pg_opclass,
  pg_amop: vector.pg_amop,
  pg_amproc: vector.pg_amproc,
  pg_collation,
  pg_description: vector.pg_description,
}

function fieldText(field: Field | undefined, type: string): string {
  if (field === null || field === undefined) return '\\N'
  if (typeof field === 'boolean') return field ? 't' : 'f'
  if (typeof field === 'object') return type.endsWith('[]') ? `{${field.join(',')}}` : field.join(' ')
  return String(field).replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}

export function extraLines(name: string, columns: readonly string[], types: readonly string[]): string[] {
  return (TABLES[name] ?? []).map((row) =>
    columns.map((column, i) => fieldText((row as Record<string, Field>)[column], types[i]!)).join('\t'),
  )
}
