/**
 * LIKE on the bytes of a stored text, so that most rows of a scan need no string. A text that matches holds the pattern's longest
 * run of plain characters, and in UTF-8 bytes are found just where characters are: one search finds the next place of that run in
 * the whole page, and answers for all rows before it.
 */
import type { StoredBody } from '../function.ts'

/** What a pattern asks of the bytes. `says`: whether a text that has them there matches, or only may. */
export interface Sought {
  readonly bytes: Buffer
  readonly where: 'start' | 'anywhere'
  readonly says: true | undefined
}

interface Search {
  readonly pattern: string
  readonly sought: Sought | undefined
  /** The first place from `from` on is `found`. */
  from: number
  found: number
}
interface Page {
  readonly bytes: Uint8Array
  readonly length: number
  /** Of just so many bytes. */
  view: Buffer | undefined
  readonly searches: Search[]
}

const stage = (bytes: Uint8Array, length: number): Page => ({ bytes, length, view: undefined, searches: [] })

/** For LIKE and NOT LIKE. */
export function storedLike(soughtOf: (pattern: string) => Sought | undefined): readonly [StoredBody, StoredBody] {
  const searchFor = ({ searches }: Page, pattern: string): Search => {
    for (let i = 0; i < searches.length; i++) if (searches[i]!.pattern === pattern) return searches[i]!
    searches.push({ pattern, sought: soughtOf(pattern), from: 0, found: -1 })
    return searches.at(-1)!
  }
  const matches = (page: Page, start: number, end: number, pattern: string): boolean | undefined => {
    const search = searchFor(page, pattern)
    const { sought } = search
    if (sought === undefined) return undefined
    const { bytes } = sought
    if (end - start < bytes.length) return false
    if (sought.where === 'start') {
      for (let i = 0; i < bytes.length; i++) if (page.bytes[start + i] !== bytes[i]) return false
      return sought.says
    }
    if (start < search.from || start > search.found) {
      page.view ??= Buffer.from(page.bytes.buffer, page.bytes.byteOffset, page.length)
      const found = page.view.indexOf(bytes, start)
      search.from = start
      search.found = found < 0 ? page.length : found
    }
    return search.found + bytes.length <= end && sought.says
  }
  const differs = (page: Page, start: number, end: number, pattern: string): boolean | undefined => {
    const isLike = matches(page, start, end, pattern)
    return isLike === undefined ? undefined : !isLike
  }
  return [
    { stage, run: matches, isFirstOnly: true },
    { stage, run: differs, isFirstOnly: true },
  ]
}
