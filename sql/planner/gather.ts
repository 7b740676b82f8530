/**
 * Where other threads can help with a finished plan. It stays the plan it is: Gathers are put into it, whose rows are those of
 * their inputs, in the same order.
 *
 *     Sort ─ Gather ─ Aggregate ─ HashJoin ┬ SeqScan orders      in pieces: each a span of orders, and all customers
 *                                          └ SeqScan customers
 *     Gather ─ Window ─ Sort ─ SeqScan                           whole, on one other thread
 *
 * Pieces are preferred where they take most of the work. Costs and settings are PostgreSQL's (manual, "Parallel Query").
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import { mapInputs } from '../plan/inputs.ts'
import type { Plan, Split } from '../plan/plan.ts'
import { DISABLED } from './estimate.ts'
import { inTwoSteps } from './partial-aggregate.ts'
import { everyPart, isPlan, isPortable, runsElsewhere } from './portable.ts'

export interface GatherOptions {
  /** Other threads for one Gather, at most. */
  readonly workers: number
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
const PIECE_SHARE = 1 / 20
/** Of the work, what may go into repeating things for more pieces than threads. */
const REPEATED_SHARE = 1 / 20
/** Rows that a LIMIT with a parameter is taken to keep. */
const LIMIT_GUESS = 1000

/** The same plan when no Gather pays. `isSplit`: some part of it runs in pieces. */
export function withGathers(
  plan: Plan,
  catalog: Catalog,
  options: GatherOptions,
): { readonly plan: Plan; readonly isSplit: boolean } {
  let splitCost = 0
  const inPieces = replaced(plan, (part) => {
    const split = splitOf(part, catalog, options)
    if (split === undefined) return undefined
    splitCost += costOf(part)
    return gather(part, options.workers, split)
  })
  if (inPieces !== plan && splitCost >= costOf(plan) / 2) return { plan: inPieces, isSplit: true }
  const whole = (part: Plan): Plan | undefined => {
    const isWorth = costOf(part) > options.setupCost + options.rowCost * part.estimate.rows
    return (isWorth || options.isForced) && isPortable(part, catalog) ? gather(part, 1, undefined) : undefined
  }
  const made = whole(plan) ?? (inPieces === plan ? replaced(plan, whole) : inPieces)
  return { plan: made, isSplit: made === inPieces && made !== plan }
}

/** Without what ways that are switched off add to it: they make no table larger. */
export const costOf = (plan: Plan): number => plan.estimate.totalCost % DISABLED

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

function splitOf(plan: Plan, catalog: Catalog, options: GatherOptions): Split | undefined {
  const isSort = plan.kind === 'sort' && plan.presorted === 0
  const isTop = isSort && plan.limit !== undefined
  const scans = drivingScans(plan.kind === 'aggregate' || isSort ? plan.input : plan)
  if (scans === undefined || scans.length > TABLES_MAX) return undefined
  if (scans.reduce((sum, scan) => sum + costOf(scan), 0) * BLOCKS_SHARE < options.blocksMin) return undefined
  const tables = scans.map(({ table }) => table)
  if (!isPortable(plan, catalog) || !readsOnce(plan, tables)) return undefined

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
  const repeated = repeatedCost(plan)
  const ofEach = repeated + options.rowCost * rowsOfEach + options.setupCost * PIECE_SHARE
  const shared = costOf(plan) - repeated
  const threads = options.workers + 1
  const rows = rowsOfEach > 0 ? rowsOfEach * threads : estimate.rows
  const pays = shared > repeated && shared / threads + options.setupCost + options.rowCost * rows < shared
  const isFree = options.setupCost === 0 && options.rowCost === 0
  // A scan that is not split has its blocks read ahead on a second core: two threads gain only where the rest is most of the work.
  const isBetter = threads > 2 || shared > 2 * scans.reduce((sum, scan) => sum + costOf(scan), 0)
  return (pays && isBetter) || isFree ? { ...steps, scans, piecesMax: (shared * REPEATED_SHARE) / ofEach } : undefined
}

/** The scans whose rows each make rows of their own, in their order; undefined: rows depend on one another. */
function drivingScans(plan: Plan): Split['scans'] | undefined {
  switch (plan.kind) {
    case 'seq-scan':
      return [plan]
    case 'index-scan':
      return readsOneSpan(plan) ? [plan] : undefined
    case 'filter':
    case 'project':
    case 'project-set':
      return drivingScans(plan.input)
    case 'hash-join':
    case 'nested-loop':
      return ['inner', 'left', 'semi', 'anti'].includes(plan.join) ? drivingScans(plan.outer) : undefined
    case 'append': {
      const all = plan.inputs.map(drivingScans)
      return plan.keys === undefined && all.every((scans) => scans !== undefined) ? all.flat() : undefined
    }
    default:
      return undefined
  }
}

/** Forward, and between bounds that are known without a subquery or a join's keys. */
function readsOneSpan({ bounds, reverse, unique }: Extract<Plan, { kind: 'index-scan' }>): boolean {
  if (reverse || unique || bounds.equal.some(({ kind }) => kind === 'any')) return false
  return everyPart(bounds, (part) => !isPlan(part) && (part as Expression).kind !== 'outer')
}

/** A piece sees only its own keys of these tables, wherever it looks. */
function readsOnce(plan: Plan, tables: readonly Oid[]): boolean {
  let reads = 0
  everyPart(plan, (part) => {
    if (isPlan(part) && 'table' in part && tables.includes(part.table)) reads++
    return true
  })
  return reads === new Set(tables).size
}

/** What each piece does anew: the inner sides of joins, and subqueries that run once. */
function repeatedCost(plan: Plan): number {
  let cost = 0
  everyPart(plan, (part) => {
    const node = part as Plan | Expression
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
