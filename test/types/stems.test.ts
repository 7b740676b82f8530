/** Stems as PostgreSQL 15's dictionaries gave them (ts_lexize), some words of each language: stems.txt has `word stem` pairs. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Catalog } from '../../sql/catalog/catalog.ts'
import { builtinDictionaries } from '../../sql/catalog/types/text-search.ts'
import { makeDictionary } from '../../sql/types/tsearch/dictionaries.ts'

const lines = readFileSync(new URL('./stems.txt', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')

test.each(lines.map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)] as const))(
  '%s',
  (language, pairs) => {
    const withoutExtensions = { extensions: () => [], own: () => undefined } as unknown as Catalog
    const stem = makeDictionary(builtinDictionaries(withoutExtensions).find(({ name }) => name === `${language}_stem`)!)
    const words = pairs.split(', ').map((pair) => pair.split(' ')[0]!)
    expect(words.map((word) => `${word} ${stem(word)?.[0] ?? '-'}`).join(', ')).toBe(pairs)
  },
)
