/**
 * CREATE FUNCTION … LANGUAGE internal and C: another name, other types or another volatility for a function that is built in.
 * Programs make an immutable unaccent this way, and crosstabs with columns of their own.
 *
 *     LANGUAGE internal AS 'array_to_text'
 *     LANGUAGE C AS '$libdir/unaccent', 'unaccent_dict'
 */

import { extensionTable, reader } from '../../catalog/builtin/tsv.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import { FUNCTION_EXTENSIONS } from '../../types/extension/extensions.ts'
import { functionBodies } from '../../types/function.ts'
import type { Ddl } from '../context.ts'

export type NativeLanguage = 'internal' | 'c'
export const isNative = (language: string): language is NativeLanguage => language === 'internal' || language === 'c'

export function nativeBody(
  { session }: Ddl,
  language: NativeLanguage,
  name: string,
  as: readonly string[],
): Pick<FunctionRow, 'source' | 'library'> {
  if (!session.isSuperuser) throw sqlError('42501', `permission denied for language ${language}`)
  const [first, symbol = name] = as
  if (first === undefined) throw sqlError('42P13', 'no function body specified')
  if (as.length > (language === 'c' ? 2 : 1))
    throw sqlError('42P13', `only one AS item needed for language "${language}"`)
  if (language === 'internal') {
    if (!functionBodies.has(first) || first.includes('('))
      throw sqlError('42883', `there is no built-in function named "${first}"`)
    return { source: first }
  }
  const library = first.replace(/^\$libdir\//, '').replace(/\.so$/, '')
  const symbols = symbolsOf(library)
  if (symbols.size === 0) throw sqlError('58P01', `could not access file "${first}": No such file or directory`)
  if (!symbols.has(symbol)) throw sqlError('42883', `could not find function "${symbol}" in file "${first}"`)
  return { source: symbol, library: first }
}

/** What the extension of this library has. */
function symbolsOf(library: string): ReadonlySet<string> {
  const table = extensionTable('pg_proc')
  const rows = table.lines.map((line) => reader(table, line))
  const declared = FUNCTION_EXTENSIONS.find(({ name }) => name === library)?.functions ?? []
  return new Set([
    ...rows.filter((row) => row.nullable('probin') === `$libdir/${library}`).map((row) => row.text('prosrc')),
    ...declared.map((each) => / = (\w+)$/.exec(each)?.[1] ?? each.slice(0, each.indexOf('('))),
  ])
}
