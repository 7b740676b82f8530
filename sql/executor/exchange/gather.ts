/**
 * Gather: has other threads or nodes run its input, and gives the rows in the order of the pieces.
 *
 *     other nodes have its rows                 pieces for them (nodes.ts), and the rest as below
 *     threads are idle, and it can be split     pieces, claimed one by one by them, and by this thread unless it is busy
 *     else, one has no more to do than this     the whole input, as one piece; a brief one only if this thread is wanted
 *     else                                      it runs here, as without a Gather
 *
 * A sort has one piece for each of them, and their rows are merged.
 */
import type { Span } from '../../../storage/kv/kv.ts'
import { equalPrefixes, rangeSpan, relationSpan, rowSpan } from '../../access/keys.ts'
import type { Plan, Split } from '../../plan/plan.ts'
import { SqlError } from '../../types/error.ts'
import type { CompileEnv } from '../env.ts'
import type { Execution, Operator, Steps } from '../operator.ts'
import { boundsOf, indexOf } from '../scan/index-bounds.ts'
import { compileMerging } from '../scan/merge-append.ts'
import { counted, type Exchange, Fragment, Gathering, instrumentOf, type Work } from './gathering.ts'
import { spread } from './nodes.ts'
import { type Piece, piecesOf, withAligned } from './pieces.ts'
import type { Thread, Threads } from './threads.ts'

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
      const mayStart = exchange.isLong || isPressed(exchange)
      const { threads } = exchange
      const idle = threads?.idle(x.workMemBytes, mayStart).slice(0, plan.workers) ?? []
      const launched = (count: number): void => {
        if (x.instruments !== undefined && plan.workers > 0)
          instrumentOf(x.instruments, split?.gathered ?? plan).extra['Workers Launched'] = count
      }
      const merged = inPieces?.(x, exchange, idle)
      if (merged !== undefined) {
        launched(idle.length)
        yield* merged
        return
      }
      const thread = whole.needsSession || threads === undefined ? undefined : threadFor(x, exchange, threads)
      if (split !== undefined) x.instruments?.set(split.gathered, instrumentOf(x.instruments, plan))
      launched(thread === undefined ? 0 : 1)
      yield* thread === undefined
        ? counted(exchange.threads, whole.operator.run(x))
        : new Gathering(x, exchange, whole, { pieces: [[]], scanned: [] }).run([thread])
    },
  }
}

/** Whether this thread is better rid of work. */
const isPressed = ({ isForced, threads, isBusy }: Exchange): boolean => isForced || (threads?.own ?? 0) > 0 || isBusy()

function threadFor(x: Execution, exchange: Exchange, threads: Threads): Thread | undefined {
  if (exchange.isBrief && !isPressed(exchange)) return undefined
  const load = exchange.isForced ? Number.POSITIVE_INFINITY : threads.own + (exchange.isBusy() ? 1 : 0)
  return threads.leastLoaded(x.workMemBytes, load, isPressed(exchange))
}

/** Gives the rows of `input`, made in pieces; undefined: there is no other node for one, nor two threads for two. */
function compileSplit(
  input: Plan,
  split: Split,
  env: CompileEnv,
): (x: Execution, exchange: Exchange, idle: readonly Thread[]) => Steps | undefined {
  const fragment = new Fragment(split.piece, env)
  const merge = env.compilePlan(split.merge, env)
  const inOrder = split.order && compileMerging(input, split.order, env)
  const cut = compileCutting(split, env)
  const scanned = split.scans.map((scan) => (scan.kind === 'seq-scan' ? scan.table : scan.index))
  return (x, exchange, idle) => {
    const helps = exchange.helps && !exchange.isBusy()
    const made = fragment.needsSession ? undefined : cut(x, exchange, idle.length, helps)
    if (made === undefined) return undefined
    const { pieces, places } = made
    x.instruments?.set(input, instrumentOf(x.instruments, split.piece))
    const work = { ...made, scanned, shown: split.gathered }
    if (inOrder === undefined) x.kept.set(split.gathered, new Gathering(x, exchange, fragment, work).run(idle))
    else {
      const free = helps ? [undefined, ...idle] : [...idle]
      const runs = pieces.map((piece, i) => {
        const place = places?.slice(i, i + 1)
        const isElsewhere = place !== undefined && place[0]!.nodes.length > 0
        const thread = isElsewhere ? undefined : free.shift()
        const run = new Gathering(x, exchange, fragment, { ...work, pieces: [piece], places: place, isLater: i > 0 })
        return { run, thread, isOwn: !isElsewhere && thread === undefined }
      })
      x.kept.set(
        split.gathered,
        sideBySide(runs, (all) => inOrder(all, x)),
      )
    }
    return merge.run(x)
  }
}

function compileCutting(
  split: Split,
  env: CompileEnv,
): (x: Execution, exchange: Exchange, threads: number, helps: boolean) => Pick<Work, 'pieces' | 'places'> | undefined {
  const { catalog } = env
  const spansOf = split.scans.map((scan) => compileSpans(scan, env))
  const rowsOf = ({ table }: Split['scans'][number]): Span => rowSpan(catalog.databaseOid, catalog.relation(table)!)
  const [own, others] = [rowsOf(split.scans[0]!), split.aligned?.scans.map(rowsOf)]
  const aligned = (piece: Piece): Piece =>
    others === undefined ? piece : withAligned(piece, own, others, split.aligned!.keyBytes)
  const common = split.common?.map((oid) => relationSpan(catalog.databaseOid, catalog.relation(oid)!))
  return (x, { nodes, kv, isForced }, threads, helps) => {
    const sharing = threads + (helps ? 1 : 0)
    const isForThreads = threads > 0 && (sharing >= 2 || isForced)
    if (!isForThreads && nodes === undefined) return undefined
    const most = split.order === undefined && threads > 0 ? PIECES_A_THREAD : 1
    const count = sharing * Math.max(1, Math.min(most, Math.floor(split.piecesMax / Math.max(1, sharing))))
    let spans: readonly Span[]
    try {
      spans = spansOf.flatMap((of) => of(x))
    } catch (error) {
      // In `$1 <> 0 AND a > 10 / $1` the scan never begins. If it does, it fails as this has.
      if (error instanceof SqlError && error.code.startsWith('2')) return undefined
      throw error
    }
    const placed =
      nodes &&
      common &&
      spread({ nodes, kv, reader: x.txn, spans, common, aligned, ownThreads: sharing, ownPieces: count })
    if (placed !== undefined || !isForThreads) return placed
    const pieces = piecesOf(spans, Math.max(2, count), kv, x.txn)
    return pieces.length < 2 ? undefined : { pieces: pieces.map(aligned) }
  }
}

/** All are at work before any is waited for, and each has a credit of its own: a merge needs the next rows of all. */
function* sideBySide(
  runs: readonly { readonly run: Gathering; readonly thread: Thread | undefined; readonly isOwn: boolean }[],
  merged: (all: readonly Steps[]) => Steps,
): Steps {
  try {
    for (const { run, thread } of runs) run.start(thread === undefined ? [] : [thread])
    for (const { run, isOwn } of runs) if (isOwn) yield* run.untilBegun()
    yield* merged(runs.map(({ run }) => run.rows()))
  } finally {
    for (const { run } of runs) run.stop()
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
