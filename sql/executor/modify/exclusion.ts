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
import { prefixSpan } from '../../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES, type Scanner, type Span } from '../../../storage/kv/kv.ts'
import { columnByte } from '../../access/keys.ts'
import type { Search } from '../../access/methods/terms.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import { bindNullSafe, type Callable } from '../expression/functions.ts'
import type { Execution } from '../operator.ts'
import { everyLevel, inUse } from '../scan/levels.ts'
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

/** Where entries or rows lie among which all opponents are. */
interface Way {
  /** It has no more than one span. */
  readonly isNarrow: boolean
  /** Without `scan` also those where the store has nothing. */
  spans(scan?: Scan): Iterable<Span>
}
type Scan = (span: Span) => Scanner

const through = (span: Span): Way => ({ isNarrow: true, spans: () => [span] })

/** Most rows have few neighbours in one of the columns, and then little is needed of the others. */
const FIRST_PAGE_ENTRIES = 8
/** Reading so many rows costs less than a search for ranges in the next column, unless they are wide. */
const FEW_ENTRIES = 3 * FIRST_PAGE_ENTRIES - 1
const WIDE_BYTES = 2048

/** One exclusion constraint in one execution. */
export class ExclusionRun {
  readonly #table: TableWriter
  readonly #index: IndexRun
  readonly #x: Execution
  readonly #operators: readonly Callable[]
  #areRowsWide = false

  constructor(table: TableWriter, index: IndexRun, x: Execution) {
    this.#table = table
    this.#index = index
    this.#x = x
    this.#operators = index.writer.exclusion!.map(({ site }) => bindNullSafe(site, x.context))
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
    const ways: Way[] = []
    let candidates: readonly Key[] | undefined
    for (const way of this.#ways(row, key, values)) {
      ways.push(way)
      if (way.isNarrow) candidates = atMost(this.#areRowsWide ? 1 : FEW_ENTRIES, this.#rows(way, own))
      if (candidates !== undefined) break
    }
    const inAllWays = () =>
      inAll(
        LOOSE,
        ways.map((way) => this.#rows(way, own)),
      )
    return (
      this.#beingPut(ways.find(({ isNarrow }) => isNarrow) ?? ways[0]!, values, own) ??
      this.#among(candidates ?? atMost(Number.POSITIVE_INFINITY, inAllWays())!, values)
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

  /** One for each key of the index. */
  *#ways(row: Row, key: Key, values: Row): Iterable<Way> {
    const { terms, exclusion, space } = this.#index.writer
    if (terms === undefined) {
      this.#index.entry(row, key)
      yield through(prefixSpan(this.#index.bare))
      return
    }
    const { settings } = this.#x.context
    for (const [i, each] of terms.entries()) {
      const search = each.search(exclusion![i]!.strategy, values[i]!, settings)
      // Many terms may be none, as in a text without trigrams: only the table has such rows.
      if (search.kind === 'all' && each.manyTerms === true) yield through(prefixSpan(this.#table.prefix))
      else
        yield {
          isNarrow: ['all', 'none', 'term', 'span'].includes(search.kind),
          spans: (scan) => spansOf((space.prefix + columnByte(i)) as Key, search, scan),
        }
    }
  }

  #beingPut(way: Way, values: Row, own: Key | undefined): Opponent | undefined {
    const { txn } = this.#x
    const keys = new Set<Key>()
    for (const span of way.spans())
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
      this.#areRowsWide ||= stored !== undefined && stored.end - stored.start > WIDE_BYTES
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
  *#rows(way: Way, own: Key | undefined): Searching<string> {
    const keys = new Set<Key>()
    let size = FIRST_PAGE_ENTRIES
    for (const span of way.spans((run) => this.#x.txn.scanNewest(run))) {
      const scanner = this.#x.txn.scanNewest(span)
      try {
        for (let page = scanner.next(size); page !== undefined; page = scanner.next(size)) {
          const { buffer, bytes, count } = page
          // Cutting one string costs a fraction of making each.
          const whole = buffer.latin1Slice(0, bytes)
          for (let o = 0; o < bytes;) {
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
  for (let read = 0; read <= entries;) {
    const { done, value } = search.next()
    if (done === true) return value as readonly Key[]
    read += value
  }
  search.return(undefined)
  return undefined
}

/** Spans that hold every entry a search may find; more, where terms have to come together. */
function* spansOf(column: Key, search: Search, scan: Scan | undefined): Iterable<Span> {
  switch (search.kind) {
    case 'all':
      return yield prefixSpan(column)
    case 'none':
      return
    case 'term':
      return yield prefixSpan((column + search.term) as Key)
    case 'span':
      if (search.from < search.to) yield { from: (column + search.from) as Key, to: (column + search.to) as Key }
      return
    case 'levels':
      for (const part of scan ? inUse(column, search, scan) : everyLevel(search)) yield* spansOf(column, part, scan)
      return
    case 'and':
      return yield* spansOf(column, search.parts[0]!, scan)
    case 'or':
    case 'some':
      for (const part of search.parts) yield* spansOf(column, part, scan)
  }
}
