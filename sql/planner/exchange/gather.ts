/**
 * Where other threads, or nodes, can help with a finished plan. It stays the plan it is: Gathers are put into it, whose rows are those of
 * their inputs, in the same order.
 *
 *     Sort ─ Gather ─ Aggregate ─ HashJoin ┬ SeqScan orders      in pieces: each a span of orders, and all customers
 *                                          └ SeqScan customers
 *     Gather ─ Window ─ Sort ─ SeqScan                           whole, on one other thread
 *
 * Pieces are preferred where they take most of the work. Costs and settings are PostgreSQL's (manual, "Parallel Query").
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapInputs } from '../../plan/inputs.ts'
import type { IndexBounds, Plan, Split } from '../../plan/plan.ts'
import { alignedIn, BY_OUTER_ROW } from './aligned.ts'
import { inTwoSteps } from './partial-aggregate.ts'
import { asksSession, everyPart, isPlan, isPortable, runsElsewhere } from './portable.ts'
import { costOf, documentsIn, leavesDocuments, searchedBlocks, WIDE_BLOCK_COST } from './wide-values.ts'

export interface GatherOptions {
  /** Other threads for one Gather, at most. */
  readonly workers: number
  /** Other nodes that take pieces, and the tables with rows that only others have. */
  readonly nodes: number
  readonly away: readonly Oid[]
  /** Of handing a plan over, and of each row that comes back. */
  readonly setupCost: number
  readonly rowCost: number
  /** Smaller tables are not read in pieces; in blocks of 8 kB. */
  readonly blocksMin: number
  /** Whatever can be handed over is. */
  readonly isForced: boolean
}

/** Of a scan's cost, about what is for its blocks. */
const BLOCKS_SHARE = 2 / 3
/** A piece looks each table up in a list of them. */
const TABLES_MAX = 128
/** Beginning a piece, as a share of handing a plan over. */
export const PIECE_SHARE = 1 / 20
/** Of the work, what may go into repeating things for more pieces than threads. */
const REPEATED_SHARE = 1 / 20
/** Of the rows with documents, so many may come back from their pieces. */
const SIFTED_SHARE = 1 / 5
/** Rows that a LIMIT with a parameter is taken to keep. */
const LIMIT_GUESS = 1000

/** The same plan when no Gather pays. `isSplit`: some part of it runs in pieces. */
export function withGathers(
  plan: Plan,
  catalog: Catalog,
  options: GatherOptions,
): { readonly plan: Plan; readonly isSplit: boolean } {
  let splitCost = 0
  const hasLimit = !everyPart(plan, (part) => !isPlan(part) || part.kind !== 'limit')
  const inPieces = replaced(plan, (part) => {
    const split = splitOf(part, catalog, options, hasLimit)
    if (split === undefined) return undefined
    splitCost += workOf(part, catalog)
    return gather(part, options.workers, split)
  })
  if (options.workers === 0 || (options.away.length > 0 && inPieces !== plan))
    return { plan: inPieces, isSplit: inPieces !== plan }
  if (inPieces !== plan && splitCost >= workOf(plan, catalog) / 2) return { plan: inPieces, isSplit: true }
  const whole = (part: Plan): Plan | undefined => {
    const isWorth = costOf(part) > options.setupCost + options.rowCost * part.estimate.rows
    return (isWorth || options.isForced) && isPortable(part, catalog) ? gather(part, 1, undefined) : undefined
  }
  const made = whole(plan) ?? (inPieces === plan ? replaced(plan, whole) : inPieces)
  return { plan: made, isSplit: made === inPieces && made !== plan }
}

/** Its cost, with the vectors that it searches and the documents that it reads. */
export const workOf = (plan: Plan, catalog: Catalog): number =>
  costOf(plan) + WIDE_BLOCK_COST * (searchedBlocks(plan, catalog) + documentsIn(plan, catalog).blocks)

const gather = (input: Plan, workers: number, split: Split | undefined): Plan => ({
  kind: 'gather',
  input,
  workers,
  split,
  columns: input.columns,
  estimate: input.estimate,
})

/** The topmost parts that `by` has something for. */
function replaced(plan: Plan, by: (part: Plan) => Plan | undefined): Plan {
  return by(plan) ?? mapInputs(plan, (input) => (runsOnce(input, plan) ? replaced(input, by) : input))
}

/** And can wait: not in WITH queries or loops, nor under what locks rows or looks at where they lie. */
function runsOnce(input: Plan, of: Plan): boolean {
  switch (of.kind) {
    case 'nested-loop':
      return input === of.outer
    case 'hash-join':
    case 'merge-join':
      // An outer side that reads the range of the inner keys stays with its join.
      return input === of.inner || of.range === undefined
    case 'with':
      return input === of.body
    default:
      return runsElsewhere(of) && of.kind !== 'materialize' && of.kind !== 'recursive-union'
  }
}

function splitOf(plan: Plan, catalog: Catalog, options: GatherOptions, hasLimit: boolean): Split | undefined {
  const isSort = plan.kind === 'sort' && plan.presorted === 0
  const isTop = isSort && plan.limit !== undefined
  const input = plan.kind === 'aggregate' || isSort ? plan.input : plan
  const found = alignedIn(input, catalog)
  const isAligned = found !== undefined && found.joins.length > 0 && readsOnce(plan, found.scans)
  const joins = isAligned ? found.joins : []
  const scans = drivingScans(input, joins)
  if (scans === undefined || scans.length > TABLES_MAX) return undefined
  const cut = isAligned ? found.scans : scans
  const scanCost = cut.reduce((sum, scan) => sum + costOf(scan), 0)
  const isAway = options.nodes > 0 && scans.some(({ table }) => options.away.includes(table))
  // A single other core is as well spent on reading these blocks ahead.
  const searched = options.workers > 1 ? searchedBlocks(plan, catalog) : 0
  // How many documents pass a filter is a guess: all may, or the first few may do for a LIMIT.
  const isBounded = isTop || (plan.kind === 'aggregate' && plan.strategy !== 'sorted')
  const sifts = isBounded || (!hasLimit && leavesDocuments(plan, catalog))
  const documents = sifts ? siftedBlocks(cut, isTop ? kept(plan) : plan.estimate.rows, catalog) : 0
  if (!isAway && scanCost * BLOCKS_SHARE + searched + documents < options.blocksMin) return undefined
  if (!isPortable(plan, catalog)) return undefined
  // A thread finds any row by its key, whichever piece it has. Another node may not hold that row.
  const readsAgain = !readsOnce(plan, scans)
  if (readsAgain && (options.nodes > 0 || !readsOnce(plan, scans, (read) => getsOneRow(read, catalog))))
    return undefined
  const common = readsAgain || asksSession(plan, catalog) ? undefined : commonOf(plan, cut, catalog)
  const nodes = common === undefined ? 0 : options.nodes
  if (options.workers + nodes === 0) return undefined

  const { columns, estimate } = plan
  const gathered: Plan = { kind: 'gathered', columns, estimate }
  const steps =
    plan.kind === 'aggregate'
      ? inTwoSteps(plan, catalog)
      : {
          piece: plan,
          gathered,
          merge: isTop ? { ...plan, input: gathered } : gathered,
          ...(isSort && !isTop && { order: plan.keys }),
        }
  if (steps === undefined) return undefined

  // Each piece gives its own groups, or its own best rows; other rows come back once.
  const rowsOfEach = plan.kind === 'aggregate' && plan.strategy !== 'sorted' ? estimate.rows : isTop ? kept(plan) : 0
  const repeated = repeatedCost(plan, joins)
  const ofEach = repeated + options.rowCost * rowsOfEach + options.setupCost * PIECE_SHARE
  const shared = costOf(plan) + WIDE_BLOCK_COST * (searched + documents) - repeated
  const threads = options.workers + nodes + 1
  const rows = rowsOfEach > 0 ? rowsOfEach * threads : estimate.rows
  // Rows that lie elsewhere have to travel anyway.
  const pays =
    isAway && nodes > 0
      ? shared > Math.max(repeated, options.setupCost * PIECE_SHARE)
      : shared > repeated && shared / threads + options.setupCost + options.rowCost * rows < shared
  const isFree = options.setupCost === 0 && options.rowCost === 0
  // A scan that is not split has its blocks read ahead on a second core: two threads gain only where the rest is most of the work.
  const isBetter = threads > 2 || nodes > 0 || shared > 2 * scanCost || makesValues(plan, catalog)
  if (!(pays && isBetter) && !isFree) return undefined
  const aligned = isAligned ? { scans: found.scans.slice(1), keyBytes: found.keyBytes } : undefined
  // The cost of a join's rows may be a wild guess; that of the scan is none.
  const piecesMax = Math.min((shared * REPEATED_SHARE) / ofEach, (1 + scanCost) / repeated)
  return { ...steps, scans, aligned, common, piecesMax }
}

/** The blocks of documents in these scans, if few rows come of them: to hand one to another thread costs more than to read it. */
function siftedBlocks(scans: Split['scans'], rowsGiven: number, catalog: Catalog): number {
  const read = scans.map((scan) => documentsIn(scan, catalog))
  const isSifted = rowsGiven <= SIFTED_SHARE * read.reduce((sum, { rows }) => sum + rows, 0)
  return isSifted ? read.reduce((sum, { blocks }) => sum + blocks, 0) : 0
}

/** Numerics, texts and the like: making one takes as long as reading a row or longer, though costs count it as one operator at most. */
function makesValues(plan: Plan, catalog: Catalog): boolean {
  return !everyPart(plan, (part) => {
    const node = part as Plan | Expression
    return (node.kind !== 'call' && node.kind !== 'coerce-io') || catalog.typeRow(node.type)!.length > 0
  })
}

/**
 * The scans whose rows each make rows of their own, in their order; undefined: rows depend on one another. `aligned`: the joins on
 * the split key.
 */
function drivingScans(plan: Plan, aligned: readonly Plan[]): Split['scans'] | undefined {
  switch (plan.kind) {
    case 'seq-scan':
      return [plan]
    case 'index-scan':
      return readsOneSpan(plan) ? [plan] : undefined
    case 'filter':
    case 'project':
    case 'project-set':
      return drivingScans(plan.input, aligned)
    case 'merge-join':
      return aligned.includes(plan) ? drivingScans(plan.outer, aligned) : undefined
    case 'hash-join':
    case 'nested-loop':
      // Between the least and the greatest inner key: of the whole table, for all that is known before.
      if (plan.kind === 'hash-join' && plan.range !== undefined && aligned.includes(plan))
        return plan.outer.kind === 'index-scan' ? [{ ...plan.outer, kind: 'seq-scan' }] : undefined
      return BY_OUTER_ROW.includes(plan.join) ? drivingScans(plan.outer, aligned) : undefined
    case 'append': {
      const all = plan.inputs.map((input) => drivingScans(input, []))
      return plan.keys === undefined && all.every((scans) => scans !== undefined) ? all.flat() : undefined
    }
    default:
      return undefined
  }
}

/** Forward, and between bounds that are known without a subquery or a join's keys. */
function readsOneSpan({ bounds, reverse, unique }: Extract<Plan, { kind: 'index-scan' }>): boolean {
  if (reverse || unique || bounds.equal.some(({ kind }) => kind === 'any')) return false
  return areFixed(bounds)
}

/** Always the same one, as in `ORDER BY v <-> (SELECT v FROM items WHERE id = 7)`. Look-ups of many keys may turn into a scan. */
function getsOneRow(read: Plan, catalog: Catalog): boolean {
  if (read.kind !== 'index-scan' || !read.unique) return false
  return catalog.relation(read.index)!.index!.immediate && areFixed(read.bounds)
}

const areFixed = (bounds: IndexBounds): boolean =>
  everyPart(bounds, (part) => !isPlan(part) && (part as Expression).kind !== 'outer')

/** A piece sees only its own keys of these tables, wherever it scans. */
function readsOnce(plan: Plan, scans: Split['scans'], isExempt?: (read: Plan) => boolean): boolean {
  const tables = scans.map(({ table }) => table)
  let reads = 0
  everyPart(plan, (part) => {
    if (isPlan(part) && 'table' in part && tables.includes(part.table) && isExempt?.(part) !== true) reads++
    return true
  })
  return reads === new Set(tables).size
}

/** The tables and indexes that a plan reads, beside the keys that are shared out among its pieces. */
function commonOf(plan: Plan, cut: Split['scans'], catalog: Catalog): readonly Oid[] {
  const read = new Set<Oid>()
  const isOwnStore = (index: Oid): boolean => catalog.relation(index)?.index?.clustered !== true
  everyPart(plan, (part) => {
    if (!isPlan(part) || !('table' in part)) return true
    const indexes =
      part.kind === 'index-scan' ? [part.index] : part.kind === 'seq-scan' ? [] : catalog.relation(part.table)!.indexes
    const apart = indexes.filter(isOwnStore)
    const isCut = cut.some(({ table }) => table === part.table)
    for (const oid of isCut ? (apart.length > 0 ? [part.table] : []) : [part.table, ...apart]) read.add(oid)
    return true
  })
  return [...read]
}

/** What each piece does anew: the inner sides of joins that are not `aligned`, and subqueries that run once. */
function repeatedCost(plan: Plan, aligned: readonly Plan[]): number {
  let cost = 0
  everyPart(plan, (part) => {
    const node = part as Plan | Expression
    if (aligned.includes(node as Plan)) return true
    if (node.kind === 'hash-join' || (node.kind === 'nested-loop' && node.params.length === 0))
      cost += costOf(node.inner)
    if (node.kind === 'subplan' && node.params.length === 0) cost += costOf(node.plan)
    return true
  })
  return cost
}

function kept({ limit, offset, estimate }: Extract<Plan, { kind: 'sort' }>): number {
  const rows = (e: Expression | undefined) => (e === undefined ? 0 : e.kind === 'const' ? Number(e.value) : LIMIT_GUESS)
  return Math.min(estimate.rows, rows(limit) + rows(offset))
}
