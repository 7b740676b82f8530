/**
 * Exclusion constraints: no two rows may fulfil all of the constraint's operators together. A row is put first, with its entries, and
 * then asked who stands against it:
 *
 *     another transaction is putting such a row     wait for its end, and ask again
 *     such a row is there                           23P01; while somebody changes or deletes it, wait and ask again
 *
 * No lock would do: no single key stands for what excludes a row. Putting and the first look are one step that nobody gets in
 * between, so of two that exclude each other the second sees the first. Candidates come from the constraint's own index, whose
 * columns are read in turns, as for a query.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { prefixSpan, successor } from '../../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES, type Span } from '../../../storage/kv/kv.ts'
import { columnByte } from '../../access/keys.ts'
import type { Search, Term } from '../../access/methods/terms.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import { bindNullSafe, type Callable } from '../expression/functions.ts'
import type { Execution } from '../operator.ts'
import { inAll, LOOSE, type Searching } from '../scan/term-search.ts'
import type { IndexRun } from './modify-rows.ts'
import type { TableWriter } from './modify-table.ts'
import { exclusionDetail, tableFields } from './violations.ts'

/** A row that excludes another. */
export interface Opponent {
  readonly key: Key
  /** Of the constraint's index. */
  readonly values: Row
}

interface Place extends Span {
  readonly level?: Term | undefined
}

/** By index and column, the levels at which entries have been seen. Only a hint: the other levels are looked at too. */
const levelsUsed = new WeakMap<RelationRow, Set<Term>[]>()

/** Most rows have few neighbours in one of the columns, and then little is needed of the others. */
const FIRST_PAGE_ENTRIES = 8
/** Reading so many rows costs less than a search for ranges in the next column. */
const FEW_ENTRIES = 3 * FIRST_PAGE_ENTRIES - 1

/** One exclusion constraint in one execution. */
export class ExclusionRun {
  readonly #table: TableWriter
  readonly #index: IndexRun
  readonly #x: Execution
  readonly #operators: readonly Callable[]
  readonly #levelsUsed: Set<Term>[]

  constructor(table: TableWriter, index: IndexRun, x: Execution) {
    this.#table = table
    this.#index = index
    this.#x = x
    this.#operators = index.writer.exclusion!.map(({ site }) => bindNullSafe(site, x.context))
    this.#levelsUsed = levelsUsed.get(index.writer.relation) ?? []
    levelsUsed.set(index.writer.relation, this.#levelsUsed)
  }

  get name(): string {
    return this.#index.writer.relation.name
  }

  /** Who stands against the row with this key: first of those that others are putting. Until it is put, a row at its key is another. */
  find(row: Row, key: Key, isPut = true): Opponent | undefined {
    if (!this.#index.holds(row)) return undefined
    const values = this.#index.values(row)
    if (values.includes(null)) return undefined
    const own = isPut ? key : undefined
    const ways: (readonly Place[])[] = []
    for (const spans of this.#ways(row, key, values)) {
      const few = spans.length > 1 ? undefined : atMost(FEW_ENTRIES, this.#rows(spans, ways.length, own))
      if (few !== undefined) return this.#beingPut([spans], values, own) ?? this.#among(few, values)
      ways.push(spans)
    }
    const searches = ways.map((spans, column) => this.#rows(spans, column, own))
    return (
      this.#beingPut(ways, values, own) ??
      this.#among(atMost(Number.POSITIVE_INFINITY, inAll(LOOSE, searches))!, values)
    )
  }

  /** Waits for who is about to put or change the opponent; throws 23P01 when nobody is. */
  meet(opponent: Opponent, row: Row): Promise<unknown> {
    const waiting = this.#x.txn.outlast(opponent.key)
    if (waiting === undefined) throw this.violation(opponent, row)
    return waiting
  }

  violation(opponent: Opponent, row: Row, building = false): SqlError {
    const { relation } = this.#index.writer
    const what = building ? 'could not create' : 'conflicting key value violates'
    return sqlError('23P01', `${what} exclusion constraint "${relation.name}"`, {
      detail: exclusionDetail(this.#x, relation, this.#index.values(row), opponent.values, building),
      ...tableFields(this.#x.catalog, this.#table.table),
      constraint: relation.name,
    })
  }

  /** For each key of the index, where the entries or rows lie among which all opponents are. */
  *#ways(row: Row, key: Key, values: Row): Iterable<readonly Place[]> {
    const { terms, exclusion, space } = this.#index.writer
    if (terms === undefined) {
      this.#index.entry(row, key)
      yield [prefixSpan(this.#index.bare)]
      return
    }
    const { settings } = this.#x.context
    for (const [i, each] of terms.entries()) {
      const search = each.search(exclusion![i]!.strategy, values[i]!, settings)
      // Many terms may be none, as in a text without trigrams: only the table has such rows.
      if (search.kind === 'all' && each.manyTerms === true) yield [prefixSpan(this.#table.prefix)]
      else yield spansOf((space.prefix + columnByte(i)) as Key, search)
    }
  }

  #beingPut(ways: readonly (readonly Span[])[], values: Row, own: Key | undefined): Opponent | undefined {
    const { txn } = this.#x
    const keys = new Set<Key>()
    const fewest = ways.reduce((a, b) => (b.length < a.length ? b : a))
    for (const span of fewest)
      txn.eachOfOthers(span, (entry, value) => keys.add(this.#rowOf(entry, value, 0, value.length)))
    if (own !== undefined) keys.delete(own)
    for (const key of keys) {
      let found: Opponent | undefined
      txn.eachOfOthers(prefixSpan(key), (_, value) => {
        found ??= this.#opposing(values, key, value, 0)
      })
      if (found !== undefined) return found
    }
    return undefined
  }

  #among(candidates: readonly Key[], values: Row): Opponent | undefined {
    for (const key of candidates) {
      const stored = this.#x.txn.getNewest(key)
      const found = stored && this.#opposing(values, key, stored.buffer, stored.start)
      if (found !== undefined) return found
    }
    return undefined
  }

  #opposing(values: Row, key: Key, buffer: Buffer, at: number): Opponent | undefined {
    const row = this.#table.read(buffer, at)
    // Of an uncommitted row all versions come, also those that the index leaves out.
    if (!this.#index.holds(row)) return undefined
    const others = this.#index.values(row)
    const opposes = this.#operators.every((call, i) => call(others[i]!, values[i]!) === true)
    return opposes ? { key, values: others } : undefined
  }

  /** The keys of the other rows that entries in these spans stand for. */
  *#rows(spans: readonly Place[], column: number, own: Key | undefined): Searching<string> {
    const keys = new Set<Key>()
    let size = FIRST_PAGE_ENTRIES
    for (const span of this.#worthReading(spans, column)) {
      const scanner = this.#x.txn.scanNewest(span)
      try {
        for (let page = scanner.next(size); page !== undefined; page = scanner.next(size)) {
          const { buffer, bytes, count } = page
          // Cutting one string costs a fraction of making each.
          const whole = buffer.latin1Slice(0, bytes)
          for (let o = 0; o < bytes; ) {
            const from = o + PAGE_HEADER_BYTES
            const at = from + buffer.readUInt32LE(o)
            o = at + buffer.readUInt32LE(o + 4)
            keys.add(this.#rowOf(whole.slice(from, at) as Key, buffer, at, o))
          }
          size = Math.min(2 * size, LOOSE.pageRecords)
          yield count
        }
      } finally {
        scanner.close()
      }
    }
    if (own !== undefined) keys.delete(own)
    return [...keys].sort()
  }

  /** A search for ranges or figures has a span on each of sixty levels, most of them empty. One look rules out a run of those. */
  *#worthReading(spans: readonly Place[], column: number): Generator<Span, void, undefined> {
    const { txn } = this.#x
    const used = (this.#levelsUsed[column] ??= new Set())
    const prefix = this.#index.writer.space.prefix + columnByte(column)
    for (const run of runsOf(spans, used)) {
      if (run.length > 1) {
        if (!txn.anyIn({ from: run[0]!.from, to: run.at(-1)!.to })) continue
        for (const { level } of run) if (txn.anyIn(prefixSpan((prefix + level) as Key))) used.add(level!)
      }
      yield* run
    }
  }

  /** The row that an entry stands for: an ordered index has its key as the value, one of terms behind the term. A row is its own. */
  #rowOf(entry: Key, value: Buffer, start: number, end: number): Key {
    const { terms, space } = this.#index.writer
    if (terms === undefined) return value.latin1Slice(start, end) as Key
    if (entry.startsWith(this.#table.prefix)) return entry
    return (this.#table.prefix + entry.slice(space.prefix.length + 1 + value[start]!)) as Key
  }
}

/** What a search finds; undefined when it reads more entries than that. */
function atMost(entries: number, search: Searching<string>): readonly Key[] | undefined {
  for (let read = 0; read <= entries; ) {
    const { done, value } = search.next()
    if (done === true) return value as readonly Key[]
    read += value
  }
  search.return(undefined)
  return undefined
}

/** Spans that hold every entry a search may find; more, where terms have to come together. */
function spansOf(column: Key, search: Search): readonly Place[] {
  switch (search.kind) {
    case 'all':
      return [prefixSpan(column)]
    case 'none':
      return []
    case 'term':
      return [prefixSpan((column + search.term) as Key)]
    case 'span':
      return search.from < search.to
        ? [{ from: (column + search.from) as Key, to: (column + search.to) as Key, level: search.level }]
        : []
    case 'and':
      return spansOf(column, search.parts[0]!)
    case 'or':
    case 'some':
      return search.parts.flatMap((part) => spansOf(column, part))
  }
}

/** The spans in runs: those of neighbouring levels that are not known to be in use together, each of the others by itself. */
function runsOf(spans: readonly Place[], used: ReadonlySet<Term>): Place[][] {
  const runs: Place[][] = []
  let next: Term | undefined
  for (const span of spans) {
    const level = span.level === undefined || used.has(span.level) ? undefined : span.level
    if (level !== undefined && level === next) runs.at(-1)!.push(span)
    else runs.push([span])
    next = level && successor(level as Key)
  }
  return runs
}
