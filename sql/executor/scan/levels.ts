/**
 * A search for ranges or figures has a span on each of sixty levels (access/methods/spans.ts), and most indexes use two or three.
 * Those where entries have been seen are searched; one look rules out each run of levels between them:
 *
 *     level    0 … 22    23       24       25 … 60
 *              empty?    search   search   empty?
 */
import { LRUCache } from 'lru-cache'
import type { Key } from '../../../storage/keys/brand.ts'
import { PAGE_HEADER_BYTES, type Scanner, type Span } from '../../../storage/kv/kv.ts'
import type { Search } from '../../access/methods/terms.ts'

type Levels = Extract<Search, { kind: 'levels' }>

/** By what the keys of all levels begin with. Only a hint: the other levels are looked at too. */
const seen = new LRUCache<string, Set<number>>({ max: 1000 })

export const everyLevel = (levels: Levels): Search[] => Array.from({ length: levels.count }, (_, at) => levels.at(at))

/** The searches that may find something. `column`: the prefix of one column's terms. */
export function* inUse(column: string, levels: Levels, scan: (span: Span) => Scanner): Iterable<Search> {
  const prefix = column + levels.label
  const keyOf = (level: number) => (prefix + String.fromCharCode(level)) as Key
  let used = seen.get(prefix)
  if (used === undefined) seen.set(prefix, (used = new Set()))
  for (let level = 0; level < levels.count; level++) {
    if (!used.has(level)) {
      let last = level
      while (last + 1 < levels.count && !used.has(last + 1)) last++
      const found = firstByte(scan({ from: keyOf(level), to: keyOf(last + 1) }), prefix.length)
      level = found ?? last
      if (found === undefined) continue
      used.add(level)
    }
    yield levels.at(level)
  }
}

/** Of the first key. */
function firstByte(scanner: Scanner, at: number): number | undefined {
  try {
    return scanner.next(1)?.buffer[PAGE_HEADER_BYTES + at]
  } finally {
    scanner.close()
  }
}
