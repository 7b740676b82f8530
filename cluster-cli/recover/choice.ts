/**
 * Which survivor gives each range, and whether anything can be missing. An answered commit was on a majority of its range's voters:
 * where those who have left no copy are too few to be one, the newest copy has it.
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import type { RangeEntry } from '../../storage/router/directory.ts'
import type { Copy } from './survivor.ts'

export interface Offer {
  readonly identity: { readonly id: number }
  readonly copies: readonly Copy[]
}

export interface Choice<T> {
  readonly entry: RangeEntry
  /** Undefined: nobody has all of its keys. */
  readonly giver: T | undefined
  /** The giver's copy is of this very range, not of one that had its keys before. */
  readonly isOwn: boolean
  readonly isComplete: boolean
}

export function choose<T extends Offer>(entry: RangeEntry, offers: readonly T[]): Choice<T> {
  const found = offers.flatMap((giver) => {
    const copy = giver.copies.find((each) => covers(each.entry, entry))
    return copy === undefined ? [] : [{ giver, copy }]
  })
  const [best] = found.sort((a, b) => newerFirst(a.copy, b.copy))
  const isOwn = ({ entry: { id }, log }: Copy): boolean => id === entry.id && log !== undefined
  if (best === undefined || !isOwn(best.copy)) return { entry, giver: best?.giver, isOwn: false, isComplete: false }
  const heard = new Set(found.filter(({ copy }) => isOwn(copy)).map(({ giver }) => giver.identity.id))
  const mayHaveAgreed = (voters: ReadonlySet<NodeId>): boolean =>
    2 * [...voters].filter((node) => !heard.has(node)).length > voters.size
  // A member that was left behind does not know who has come since.
  const holders = entry.placement === undefined ? [] : [new Set(entry.placement.holders)]
  const isComplete = ![...best.copy.log!.voters, ...holders].some(mayHaveAgreed)
  return { entry, giver: best.giver, isOwn: true, isComplete }
}

export interface Part<T> extends KeySpan {
  readonly giver: T
}

/** What those have of a range who left before it was merged, where that is newer than any copy of all of it. Newer parts come later. */
export function partsOf<T extends Offer>({ from, to }: KeySpan, offers: readonly T[]): readonly Part<T>[] {
  const all = offers
    .flatMap((giver) => giver.copies.map((copy) => ({ giver, copy })))
    .sort((a, b) => newerFirst(b.copy, a.copy))
  const whole = all.findLastIndex(({ copy }) => covers(copy.entry, { from, to }))
  // Without a log its age is not known.
  if (whole >= 0 && all[whole]!.copy.log === undefined) return []
  return all
    .slice(whole + 1)
    .map(({ giver, copy: { entry } }) => ({
      giver,
      from: entry.from > from ? entry.from : from,
      to: entry.to < to ? entry.to : to,
    }))
    .filter((part) => part.from < part.to)
}

/** Whether some of the span's keys are in none of the parts. */
export const hasGap = (span: KeySpan, parts: readonly KeySpan[]): boolean =>
  [span.from, ...parts.map(({ to }) => to)].some(
    (key) => key < span.to && !parts.some(({ from, to }) => from <= key && key < to),
  )

const covers = (outer: KeySpan, { from, to }: KeySpan): boolean => outer.from <= from && outer.to >= to

/** Of two ranges that have had a key, the later one has the higher id. */
function newerFirst(a: Copy, b: Copy): number {
  const rank = ({ entry, log }: Copy): readonly number[] =>
    log === undefined ? [0, 0, 0] : [entry.id, log.last.term, log.last.index]
  const [ofA, ofB] = [rank(a), rank(b)]
  return ofB.map((number, place) => number - ofA[place]!).find((difference) => difference !== 0) ?? 0
}
