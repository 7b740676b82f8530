import { invariant } from '../../../storage/keys/invariant.ts'
import { columnByte, directoryPrefix, entryPrefix, packPrefix } from '../../access/keys.ts'
import { termClass } from '../../access/methods/methods.ts'
import { anyOf, NONE, type Search, type TermClass } from '../../access/methods/terms.ts'
import { addPackedKeys, hasPacks } from '../../access/packs.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { BitmapSource } from '../../plan/plan.ts'
import type { Settings } from '../../types/settings.ts'
import { TSVECTOR } from '../../types/tsearch/lexeme-reader.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { BATCH_ROWS, type Execution, type Instruments, type Pause, SLICE_OVER } from '../operator.ts'
import { boundValue } from './bound-value.ts'
import { inAll, inSome, LOOSE, PACKED, type Part, type Searching, searchTerms } from './term-search.ts'

type Rows = readonly string[] | undefined
type Finding = Searching<string>

type CompileRange = (range: Extract<BitmapSource, { kind: 'range' }>) => (x: Execution) => Finding

export function compileBitmap(
  source: BitmapSource,
  env: CompileEnv,
  compileRange: CompileRange,
): (x: Execution) => Generator<Pause, Rows, undefined> {
  const find = compileCounted(source, env, compileRange)
  return (x) => pausing(x, find(x))
}

function* pausing(x: Execution, finding: Finding): Generator<Pause, Rows, undefined> {
  try {
    for (;;) {
      const { done, value } = finding.next()
      if (done) return value
      if (x.sliceOver()) yield SLICE_OVER
    }
  } finally {
    finding.return(undefined)
  }
}

function compileCounted(source: BitmapSource, env: CompileEnv, compileRange: CompileRange): (x: Execution) => Finding {
  const find = source.kind === 'range' ? compileRange(source) : compileSource(source, env, compileRange)
  return (x) => (x.instruments === undefined ? find(x) : counted(source, find(x), x.instruments))
}

/** For EXPLAIN ANALYZE, where each source has a line of its own. */
function* counted(source: BitmapSource, finding: Finding, instruments: Instruments): Finding {
  const began = performance.now()
  const rows = yield* finding
  const before = instruments.get(source) ?? {
    buffers: undefined,
    rows: 0,
    loops: 0,
    startupMs: 0,
    totalMs: 0,
    extra: {},
  }
  const took = performance.now() - began
  instruments.set(source, {
    ...before,
    rows: before.rows + (rows?.length ?? 0),
    loops: before.loops + 1,
    startupMs: before.startupMs + took,
    totalMs: before.totalMs + took,
  })
  return rows
}

function compileSource(
  source: Exclude<BitmapSource, { kind: 'range' }>,
  env: CompileEnv,
  compileRange: CompileRange,
): (x: Execution) => Finding {
  if (source.kind !== 'index') {
    const parts = source.sources.map((each) => compileCounted(each, env, compileRange))
    return (x) => {
      const searches = parts.map((part) => part(x))
      return source.kind === 'and' ? inAll(LOOSE, searches) : inSome(LOOSE, searches, 1)
    }
  }
  const index = env.catalog.relation(source.index)
  invariant(index?.index !== undefined, `index ${source.index}`)
  const questions = source.questions.map(({ key, strategy, value, any }) => {
    const type = any ? env.catalog.typeRow(env.catalog.baseType(value.type))!.element : value.type
    const terms = termClass(env.catalog, index.index!.method, index.index!.keys[key]!, type)
    invariant(terms !== undefined, `index ${index.name} holds terms`)
    return {
      key,
      search: searchOf(terms, strategy, any),
      value: boundValue(value, env),
    }
  })
  return (x) =>
    searchIndex(
      x,
      index,
      questions.map(({ key, search, value }) => ({ key, search: search(value(x), x.context.settings) })),
    )
}

/** A search among the terms of one column of an index. */
interface ColumnSearch {
  readonly key: number
  readonly search: Search
}

export const proposedRows = (x: Execution, index: RelationRow, search: ColumnSearch) =>
  pausing(x, searchIndex(x, index, [search]))

/** A row that is proposed in vain has its whole text parsed, which takes so many times as long as another check. */
const PARSING_COST = 50

const partOf = <T extends string | number>(part: Part<T>, { index }: RelationRow): Part<T> =>
  index!.keys.some(({ expression }) => expression?.type === TSVECTOR)
    ? { ...part, checkCost: part.checkCost * PARSING_COST }
    : part

function* searchIndex(x: Execution, index: RelationRow, searches: readonly ColumnSearch[]): Finding {
  x.refuseMoved?.(x.catalog, index.index!.table)
  const counters = x.counters.relation(index.oid)
  counters.scans++
  const prefix = entryPrefix(x.catalog.databaseOid, index)
  const part = partOf(LOOSE, index)
  const loose = inAll(
    part,
    searches.map(({ key, search }) => searchTerms(x.txn, part, prefix + columnByte(key), search)),
  )
  const found = yield* inSome(LOOSE, [loose, searchPacks(x, index, searches)], 1)
  counters.rowsRead += found?.length ?? 0
  return found
}

function* searchPacks({ txn, catalog }: Execution, index: RelationRow, searches: readonly ColumnSearch[]): Finding {
  const directory = directoryPrefix(catalog.databaseOid, index)
  if (!hasPacks(txn, directory)) return []
  const prefix = packPrefix(catalog.databaseOid, index)
  const part = partOf(PACKED, index)
  const numbers = yield* inAll(
    part,
    searches.map(({ key, search }) => searchTerms(txn, part, prefix + columnByte(key), search)),
  )
  if (numbers === undefined) return undefined
  const keys: string[] = []
  for (let from = 0; from < numbers.length; from += BATCH_ROWS) {
    addPackedKeys(txn, index, directory, numbers.slice(from, from + BATCH_ROWS), keys)
    yield keys.length - from
  }
  return keys
}

function searchOf(terms: TermClass, strategy: number, any: boolean): (value: Value, settings: Settings) => Search {
  const search = (value: Value, settings: Settings): Search =>
    value === null ? NONE : terms.search(strategy, value, settings)
  if (!any) return search
  return (value, settings) =>
    value === null ? NONE : anyOf((value as ArrayValue).elements.map((each) => search(each, settings)))
}
