/**
 * Puts the leaves of a nested column together. hyparquet takes the shape of a struct or a list from its first leaf, finds leaves by
 * their dotted paths, and makes plain objects: what it would pass over in silence is looked for first.
 */
import type { DecodedArray, ParquetParsers, SchemaTree } from 'hyparquet'
import { assembleColumn } from 'hyparquet/src/assemble.js'
import { getMaxDefinitionLevel, getMaxRepetitionLevel, isMapLike } from 'hyparquet/src/schema.js'
import type { AsyncPages, Levels } from 'hyparquet/src/types.js'
import { PROTO, PROTO_KEY } from './nested.ts'

export interface LeafPages {
  /** From the file's root. */
  readonly schemaPath: SchemaTree[]
  readonly pages: AsyncPages
}

/** Throws an Error that says what is wrong. */
export function assembled(
  column: SchemaTree,
  written: readonly LeafPages[],
  parsers: ParquetParsers,
  rows: number,
): DecodedArray {
  const leaves = written.map(withoutPadding)
  const byPath = new Map<string, AsyncPages>()
  for (const [place, leaf] of leaves.entries()) {
    const { path } = leaf.schemaPath.at(-1)!
    const dotted = path.join('.')
    if (byPath.has(dotted) || path.includes(PROTO, 1)) throw new Error(`a field named ${dotted} cannot be read`)
    if (place > 0 && !agree(leaves[place - 1]!, leaf))
      throw new Error('its fields differ in their NULLs or their lengths')
    byPath.set(dotted, isKey(leaf) ? { ...leaf.pages, data: leaf.pages.data.map(disguised) } : leaf.pages)
  }
  return assembleColumn(column, byPath, parsers, 0, rows)
}

/**
 * DuckDB writes a NULL in an array column of size n as n NULLs, which all but the first claim to continue a list that is not there.
 * hyparquet would make a row of each.
 */
function withoutPadding(leaf: LeafPages): LeafPages {
  const { schemaPath, pages } = leaf
  const { definitionLevels, repetitionLevels } = pages
  if (!definitionLevels?.length || !repetitionLevels?.length) return leaf
  // By repetition level: the definition level from which that list has an element.
  const filled = [0]
  for (const [depth, { element }] of schemaPath.entries())
    if (depth > 0 && element.repetition_type === 'REPEATED')
      filled.push(getMaxDefinitionLevel(schemaPath.slice(0, depth + 1)))
  const isElement = (at: number): boolean => definitionLevels[at]! >= filled[repetitionLevels[at]!]!
  let isPadded = false
  for (let at = 0, before = 0; at < definitionLevels.length; at++) {
    const hasList = before >= filled[repetitionLevels[at]!]!
    if (hasList !== isElement(at)) throw new Error('a list is both there and not')
    if (hasList) before = definitionLevels[at]!
    else isPadded = true
  }
  if (!isPadded) return leaf
  const elements = (levels: Levels): Levels => levels.filter((_, at) => isElement(at))
  return {
    schemaPath,
    pages: { ...pages, definitionLevels: elements(definitionLevels), repetitionLevels: elements(repetitionLevels) },
  }
}

function isKey({ schemaPath }: LeafPages): boolean {
  return isMapLike(schemaPath.at(-3)!) && schemaPath.at(-2)!.children[0] === schemaPath.at(-1)
}

const disguised = (keys: DecodedArray): DecodedArray =>
  Array.isArray(keys) ? keys.map((key) => (key === PROTO ? PROTO_KEY : key)) : keys

/** Whether two leaves say the same of the groups that hold both. */
function agree(one: LeafPages, other: LeafPages): boolean {
  const shared = one.schemaPath.filter((node, depth) => node === other.schemaPath[depth])
  const [defined, repeated] = [getMaxDefinitionLevel(shared), getMaxRepetitionLevel(shared)]
  if (defined === 0) return true
  const [a, b] = [one, other].map(({ pages }) => {
    const said: number[] = []
    for (let at = 0; at < pages.definitionLevels!.length; at++) {
      const repetition = pages.repetitionLevels![at] ?? 0
      if (repetition <= repeated)
        said.push(repetition * (defined + 1) + Math.min(pages.definitionLevels![at]!, defined))
    }
    return said
  })
  return a!.length === b!.length && a!.every((each, at) => each === b![at])
}
