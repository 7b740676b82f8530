import type { Span } from '../../../storage/kv/kv.ts'
import { equalPrefixes, rangeSpan, rowSpan } from '../../access/keys.ts'
import type { Plan, Split } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import type { Execution, Operator, Steps } from '../operator.ts'
import { compileMerging } from '../scan/merge-append.ts'
import { boundsOf, indexOf } from '../scan/scan.ts'
import { counted, type Exchange, Fragment, Gathering, instrumentOf } from './gathering.ts'
import { piecesOf } from './pieces.ts'
import type { Thread } from './threads.ts'

/** In an execution's `kept`. */
export const EXCHANGE = Symbol('exchange')

/** More pieces than threads even out what is slow: a thread, or a part of the table. */
const PIECES_A_THREAD = 8

export function compileGather(plan: Plan, env: CompileEnv): Operator {
  if (plan.kind !== 'gather') return { run: (x) => x.kept.get(plan) as Steps }
  const { split } = plan
  const whole = new Fragment(plan.input, env)
  const inPieces = split && compileSplit(plan.input, split, env)
  return {
    *run(x) {
      const exchange = x.kept.get(EXCHANGE) as Exchange
      const idle = exchange.threads.idle(x.workMemBytes, exchange.isLong || isPressed(exchange)).slice(0, plan.workers)
      const launched = (count: number): void => {
        if (x.instruments !== undefined)
          instrumentOf(x.instruments, split?.gathered ?? plan).extra['Workers Launched'] = count
      }
      const merged = inPieces?.(x, exchange, idle)
      if (merged !== undefined) {
        launched(idle.length)
        yield* merged
        return
      }
      const thread = whole.needsSession ? undefined : threadFor(x, exchange)
      if (split !== undefined) x.instruments?.set(split.gathered, instrumentOf(x.instruments, plan))
      launched(thread === undefined ? 0 : 1)
      yield* thread === undefined
        ? counted(exchange.threads, whole.operator.run(x))
        : new Gathering(x, exchange, whole, [[]], []).run([thread])
    },
  }
}

/** Whether this thread is better rid of work. */
const isPressed = (exchange: Exchange): boolean => exchange.isForced || exchange.threads.own > 0 || exchange.isBusy()

function threadFor(x: Execution, exchange: Exchange): Thread | undefined {
  const { threads, isForced } = exchange
  if (exchange.isBrief && !isPressed(exchange)) return undefined
  const load = threads.own + (exchange.isBusy() ? 1 : 0)
  return threads.leastLoaded(x.workMemBytes, isForced ? Number.POSITIVE_INFINITY : load, isPressed(exchange))
}

/** Gives the rows of `input`, made in pieces; undefined: there are no two threads for them, or no two pieces. */
function compileSplit(
  input: Plan,
  split: Split,
  env: CompileEnv,
): (x: Execution, exchange: Exchange, idle: readonly Thread[]) => Steps | undefined {
  const piece = new Fragment(split.piece, env)
  const merge = env.compilePlan(split.merge, env)
  const inOrder = split.order && compileMerging(input, split.order, env)
  const spansOf = split.scans.map((scan) => compileSpans(scan, env))
  const scanned = split.scans.map((scan) => (scan.kind === 'seq-scan' ? scan.table : scan.index))
  return (x, exchange, idle) => {
    const sharing = idle.length + (exchange.helps && !exchange.isBusy() ? 1 : 0)
    if (idle.length === 0 || piece.needsSession || (sharing < 2 && !exchange.isForced)) return undefined
    const each = Math.max(1, Math.min(PIECES_A_THREAD, Math.floor(split.piecesMax / sharing)))
    const spans = spansOf.flatMap((of) => of(x))
    const pieces = piecesOf(spans, Math.max(2, (inOrder ? 1 : each) * sharing), exchange.kv, x.txn)
    if (pieces.length < 2) return undefined
    x.instruments?.set(input, instrumentOf(x.instruments, split.piece))
    if (inOrder === undefined) x.kept.set(split.gathered, new Gathering(x, exchange, piece, pieces, scanned).run(idle))
    else {
      // The first piece is this thread's, if it takes one: it is asked for first.
      const own = sharing - idle.length
      const runs = pieces.map((each, i) => new Gathering(x, exchange, piece, [each], scanned, i === 0))
      const threadsOf = (i: number) => (i < own ? [] : idle.slice(i - own, i - own + 1))
      x.kept.set(
        split.gathered,
        sideBySide(runs, threadsOf, (all) => inOrder(all, x)),
      )
    }
    return merge.run(x)
  }
}

/** All are at work before any is waited for, and each has a credit of its own: a merge needs the next rows of all. */
function* sideBySide(
  runs: readonly Gathering[],
  threadsOf: (run: number) => readonly Thread[],
  merged: (all: readonly Steps[]) => Steps,
): Steps {
  try {
    for (const [i, run] of runs.entries()) run.start(threadsOf(i))
    yield* merged(runs.map((run) => run.rows()))
  } finally {
    for (const run of runs) run.stop()
  }
}

/** The span that a scan reads; none when no row can be within its bounds. */
function compileSpans(scan: Split['scans'][number], env: CompileEnv): (x: Execution) => readonly Span[] {
  if (scan.kind === 'seq-scan') return () => [rowSpan(env.catalog.databaseOid, env.catalog.relation(scan.table)!)]
  const index = indexOf(scan, env)
  const valuesOf = boundsOf(scan, env)
  return (x) => {
    const values = valuesOf(x)
    return equalPrefixes(index, scan.bounds, values)
      .flatMap((prefix) => rangeSpan(index, prefix, scan.bounds, values) ?? [])
      .filter(({ from, to }) => from < to)
  }
}
