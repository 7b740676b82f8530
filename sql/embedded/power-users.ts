/**
 * The functions of a database that may compute a power of floats, by themselves or through others. Bodies are only searched for
 * names, so there may be too many, but an index is not built again for calling just any function: its owner may have built it under
 * settings that nobody knows now.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'

const POWER = /\^|\b(?:d?pow|power)\b/i

export function powerUsers(catalog: Catalog): ReadonlySet<Oid> {
  const others = new Map([...catalog.ownAll('function')].map((row) => [row, textOf(row)]))
  const operators = [...catalog.ownAll('operator')]
  const found = new Set<Oid>()
  const names: string[] = []
  const take = (isUser: (text: string) => boolean): void => {
    for (const [row, text] of others) {
      if (!isUser(text)) continue
      others.delete(row)
      found.add(row.oid)
      names.push(row.name, ...operators.filter((each) => each.function === row.oid).map(({ name }) => name))
    }
  }
  names.push(...operators.filter((each) => catalog.function(each.function)?.source === 'dpow').map(({ name }) => name))
  take((text) => POWER.test(text))
  for (const name of names) take((text) => text.includes(name.toLowerCase()))
  return found
}

const textOf = ({ body, source }: FunctionRow): string => (body ?? source).toLowerCase()
