/**
 * Whether a statement is shared with other threads and nodes. They see what is committed at its snapshot and nothing else, so it must only
 * read, and its transaction must not have written what it reads, changed the catalog, or need to know what it has read
 * (SERIALIZABLE). The session keeps all the rest: its locks, its client, cancels and timeouts.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { rowSpan } from '../../access/keys.ts'
import { compileGather, EXCHANGE } from '../../executor/exchange/gather.ts'
import type { Exchange } from '../../executor/exchange/gathering.ts'
import type { SessionFacts } from '../../executor/exchange/messages.ts'
import type { Nodes } from '../../executor/exchange/nodes.ts'
import { chooseMode, compileEnv, compilePlan } from '../../executor/executor.ts'
import type { Instruments, Operator } from '../../executor/operator.ts'
import { registerCompiler } from '../../executor/registry.ts'
import type { Plan, PlannedStatement } from '../../plan/plan.ts'
import { type GatherOptions, PIECE_SHARE, withGathers, workOf } from '../../planner/exchange/gather.ts'
import type { Backend } from '../backend.ts'
import { isBusy } from '../scheduler.ts'
import type { PreparedQuery } from '../statement.ts'

registerCompiler(['gather', 'gathered'], compileGather)

/** A plan that was over so soon the last time stays here, whatever it is estimated to cost: handing it over would slow it down. */
const SHORT_MS = 2
/** Waking another thread, and being woken by it, adds a tenth to a plan of half this time. */
const BRIEF_MS = 40
/** The same for a plan that has not run yet, in times parallel_setup_cost. */
const BRIEF_SETUPS = 25
/** A thread takes long to start and much memory: on a quiet server it is for plans that cost so many times parallel_setup_cost. */
const LONG_SETUPS = 10

/** What runs instead of the statement's own operator; undefined: that does. */
export function overThreads(session: Backend, prepared: PreparedQuery): Operator | undefined {
  const gathering = gatheringOf(session, prepared)
  if (gathering === undefined) return undefined
  const { plan } = gathering
  const operator = (gathering.operator ??= compilePlan(plan, compileEnv(session.catalog, chooseMode(plan, false))))
  return {
    *run(x) {
      const isShort = gathering.lastMs < SHORT_MS && !session.settings.quick.forcesGather
      const staysHere = x.instruments === undefined ? isShort : !gathering.isShown
      const began = performance.now()
      x.kept.set(EXCHANGE, exchangeOf(session, gathering))
      yield* (staysHere ? prepared.operator : operator).run(x)
      gathering.lastMs = performance.now() - began
    },
  }
}

/** For EXPLAIN: as it would run now, or as it has run with those instruments. Under force_parallel_mode = regress, as without threads. */
export function shownPlan(session: Backend, prepared: PreparedQuery, ran?: Instruments): PlannedStatement {
  const isHidden = session.settings.get('force_parallel_mode') === 'regress'
  const gathering = isHidden ? undefined : gatheringOf(session, prepared)
  const isUsed = gathering?.isShown === true && ran?.has(gathering.plan) !== false
  return isUsed ? { ...prepared.planned, plan: gathering.plan } : prepared.planned
}

interface Gathering {
  /** The options that it was made with. */
  readonly options: string
  readonly plan: Plan
  /** Which thread runs a whole plan is no part of it: as in PostgreSQL, EXPLAIN shows that only where it is forced. */
  readonly isShown: boolean
  operator?: Operator
  /** How long its last run took. */
  lastMs: number
}
const gatherings = new WeakMap<Plan, Gathering>()

function gatheringOf(session: Backend, prepared: PreparedQuery): Gathering | undefined {
  const { threads, cluster } = session.server
  const nodes = cluster?.fragments
  if (threads === undefined && nodes === undefined) return undefined
  const { plan } = prepared.planned
  const { gatherCost, forcesGather } = session.settings.quick
  const cost = forcesGather ? Number.POSITIVE_INFINITY : plan.estimate.totalCost
  if (cost < gatherCost * PIECE_SHARE) return undefined
  const isCheap = cost < gatherCost && workOf(plan, session.catalog) < gatherCost
  const away = nodes === undefined ? [] : tablesAway(session, prepared, nodes)
  if ((isCheap && away.length === 0) || !readsCommitted(session, prepared)) return undefined
  const options = optionsOf(session, away)
  if (options.workers + options.nodes === 0) return undefined
  const text = Object.values(options).join()
  let gathering = gatherings.get(plan)
  if (gathering?.options !== text) {
    const made = withGathers(plan, session.catalog, options)
    const isShown = made.isSplit || options.isForced
    gatherings.set(plan, (gathering = { options: text, plan: made.plan, isShown, lastMs: Number.POSITIVE_INFINITY }))
  }
  return gathering.plan === plan ? undefined : gathering
}

function readsCommitted(session: Backend, { planned, suspends }: PreparedQuery): boolean {
  const { transaction, catalog } = session
  if (planned.command !== 'select' || planned.writes.length > 0 || suspends) return false
  if (session.mustAnswer || session.callers.length > 0) return false
  const isWatched = transaction.isolation === 'serializable' && !(transaction.readOnly && transaction.deferrable)
  if (isWatched || transaction.hasCatalogChanges || session.server.young.hasMoved(session.kv)) return false
  const { txn } = transaction
  if (txn === undefined || txn.written === 0) return true
  return planned.reads.every((oid) => {
    const table = catalog.relation(oid)
    return table === undefined || txn.countOwn(rowSpan(catalog.databaseOid, table)) === 0
  })
}

/** Other threads that a session may use at once. */
export const workersOf = (settings: Backend['settings']): number =>
  Math.min(settings.number('max_parallel_workers_per_gather'), settings.number('max_parallel_workers'))

/** Those with rows that this node does not hold. */
function tablesAway({ catalog }: Backend, { planned }: PreparedQuery, nodes: Nodes): readonly Oid[] {
  return planned.reads.filter((oid) => {
    const table = catalog.relation(oid)
    const routes =
      table === undefined || table.storageId === 0 ? [] : nodes.routesIn(rowSpan(catalog.databaseOid, table))
    return routes.some((route) => !route.nodes.includes(nodes.self))
  })
}

function optionsOf({ settings, server }: Backend, away: readonly Oid[]): GatherOptions {
  const workers = workersOf(settings)
  return {
    workers: Math.min(server.threads?.count ?? 0, workers),
    nodes: workers === 0 ? 0 : (server.cluster?.fragments?.ready().length ?? 0),
    away,
    setupCost: settings.quick.gatherCost,
    rowCost: settings.number('parallel_tuple_cost'),
    blocksMin: settings.number('min_parallel_table_scan_size'),
    isForced: settings.quick.forcesGather,
  }
}

function exchangeOf(session: Backend, { plan, lastMs }: Gathering): Exchange {
  const { settings } = session
  const { threads, cluster } = session.server
  const isLong = workOf(plan, session.catalog) >= LONG_SETUPS * settings.quick.gatherCost
  return {
    threads,
    nodes: cluster?.fragments,
    kv: session.kv,
    pid: session.pid,
    catalog: session.transaction.catalog,
    isForced: settings.quick.forcesGather,
    isLong,
    isBrief: Number.isFinite(lastMs)
      ? lastMs < BRIEF_MS
      : workOf(plan, session.catalog) < BRIEF_SETUPS * settings.quick.gatherCost,
    helps: settings.bool('parallel_leader_participation'),
    isBusy,
    notice: (notice) => session.notice(notice),
    facts: () => factsOf(session),
  }
}

export const factsOf = (session: Backend): SessionFacts => ({
  settings: session.settings.live,
  quotesAll: session.settings.quick.quotesAll,
  searchPath: session.searchPath,
  tempNamespace: session.tempNamespace,
  userOid: session.userOid,
  transactionStart: session.transactionStart,
  statementStart: session.statementStart,
  leftMs: session.deadline - performance.now(),
})
