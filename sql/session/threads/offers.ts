/** The statements of a lent session (loan.ts) that the other thread may run: plans that the session has ready, may run, and that are short. */
import type { Offer, Wanted } from '../../executor/exchange/loans.ts'
import { type PackedPlan, packPlan } from '../../executor/exchange/packing.ts'
import { longNamesOf } from '../../parser/long-names.ts'
import type { Plan, PlannedStatement } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { everyPart, isPortable } from '../../planner/exchange/portable.ts'
import { costOf } from '../../planner/exchange/wide-values.ts'
import { SqlError } from '../../types/error.ts'
import { checkAccess } from '../access.ts'
import type { Backend } from '../backend.ts'
import { Fitting } from '../fitted-plans.ts'
import { type Lifted, runAs } from '../lifting/lift.ts'
import { shapeOf } from '../lifting/shape.ts'
import { needsNoTrial } from '../lifting/trial.ts'
import type { Named } from '../runs.ts'
import type { Field } from '../session.ts'
import { hasTypes, isCurrent, type PreparedQuery, type Statement, sameFields, searchesVectors } from '../statement.ts'

/** A plan that costs more is not short. */
const COST_MAX = 1000
/** To copy a plan of more parts, a long VALUES for one, would hold up all sessions. */
const PARTS_MAX = 20_000
/** Of a client with more statements the session runs the others. */
const OFFERS_MAX = 500

const packed = new WeakMap<PreparedQuery, PackedPlan | undefined>()

/** undefined: it is not short, or needs its session. */
export function shortPlan(prepared: PreparedQuery, { catalog }: Backend): PackedPlan | undefined {
  if (!packed.has(prepared)) {
    const { writes, plan } = prepared.planned
    const runs = prepared.failure === undefined && prepared.unpopulated === undefined && !prepared.callsRoutine
    const drafts = writes.length > 0
    const isPlain = prepared.query.replaces === undefined && !searchesVectors(catalog, prepared)
    const isShort = runs && isPlain && (drafts || !prepared.suspends) && costOf(plan) < COST_MAX
    const isSent = isShort && !prepared.isLarge && isSmall(plan) && isPortable(plan, catalog, drafts)
    packed.set(prepared, isSent ? packPlan(plan).packed : undefined)
  }
  return packed.get(prepared)
}

function isSmall(plan: Plan): boolean {
  let parts = 0
  return everyPart(plan, () => ++parts <= PARTS_MAX)
}

/** Whether its plan is the best for all values of its lifted literals; others are chosen by those. */
function suitsAllValues({ point, planned: { plan } }: PreparedQuery): boolean {
  if (plan.kind === 'insert') return plan.input.estimate.totalCost < 1 || plan.input.kind === 'values'
  const changes = plan.kind === 'update' || plan.kind === 'delete' || plan.kind === 'lock-rows'
  return changes ? plan.input.estimate.rows <= 1 : point !== undefined
}

interface Found {
  readonly statement: Statement | undefined
  readonly lifted?: Lifted | undefined
}

interface Made {
  readonly wanted: Wanted
  readonly named: Named | undefined
  /** A copy: as it was prepared then. */
  readonly statement: Statement
  readonly fields: readonly Field[] | undefined
}

export class Offers {
  readonly made: Made[] = []
  readonly #session: Backend
  readonly #named = new Map<string, Named>()
  readonly #lastPlans = new WeakMap<Query, PlannedStatement>()

  constructor(session: Backend) {
    this.#session = session
    this.noteRun()
  }

  /** When the session has answered. */
  noteRun(): void {
    const { lastQuery } = this.#session
    if (lastQuery !== undefined) this.#lastPlans.set(lastQuery.query, lastQuery.planned)
  }

  /** No name that the thread knows has been taken away, or given anew. */
  get areValid(): boolean {
    for (const [name, named] of this.#named) if (this.#session.prepared.get(name) !== named) return false
    return true
  }

  make(wanted: Wanted): Offer | 'never' | undefined {
    const session = this.#session
    if (this.made.length >= OFFERS_MAX) return 'never'
    const { statement, lifted } = this.#find(wanted)
    if (statement?.isQuery === false) return 'never'
    const prepared = statement?.prepared
    if (statement === undefined || prepared === undefined || !isCurrent(session, statement, prepared)) return undefined
    const { fields, parameterTypes, planned } = prepared
    const named = wanted.by === 'name' ? session.prepared.get(wanted.name) : undefined
    if (named !== undefined && !(sameFields(fields, named.fields) && hasTypes(prepared, named.types))) return 'never'
    if (wanted.by === 'query' && (lifted === undefined ? parameterTypes.length > 0 : !suitsAllValues(prepared)))
      return 'never'
    if (lifted !== undefined && !needsNoTrial(session, lifted, prepared)) return 'never'
    // Its commit is part of a Query's duration.
    if (wanted.by === 'query' && planned.writes.length > 0 && session.settings.quick.logMinDurationMs >= 0)
      return 'never'
    const plan = shortPlan(prepared, session)
    if (plan === undefined || !this.#isAllowed(prepared)) return 'never'
    if (session.passage?.isOfPrimary === false) {
      const reach = session.passage.reach(wanted.by === 'name' ? statement.text : wanted.sql)
      if (reach instanceof Promise || !reach.isQuery) return 'never'
    }
    // The thread cannot fit a plan to values. Whether this client's values need one, a run in the session shows.
    if (parameterTypes.length > 0 && Fitting.of(planned) !== undefined) {
      const last = this.#lastPlans.get(prepared.query)
      if (last !== planned) return last === undefined ? undefined : 'never'
    }
    if (wanted.by === 'name' && wanted.name !== '') this.#named.set(wanted.name, named!)
    const { plan: _, ...aroundPlan } = planned
    const { text } = lifted && wanted.by === 'query' ? runAs(lifted, session.userOid, wanted.sql) : statement
    return {
      number: this.made.push({ wanted, named, statement: { ...statement, text }, fields }) - 1,
      text,
      plan,
      outerSlots: planned.outerSlots,
      isPoint: prepared.point !== undefined,
      tag: planned.command === 'insert' ? 'INSERT 0' : planned.command.toUpperCase(),
      locks: planned.locks,
      pruned: prepared.locksFor && { planned: aroundPlan, named: [...prepared.relationsUsed] },
      writes: planned.writes,
      scans: plan.nodes.some(({ kind }) => kind.endsWith('-scan')),
      parameterTypes,
      columns: fields?.map(({ type: _, ...column }) => column),
      places: lifted?.places,
    }
  }

  /** Where extended-query.ts and simple-query.ts would. */
  #find(wanted: Wanted): Found {
    const { cache } = this.#session.path()
    if (wanted.by === 'name') {
      const named = this.#session.prepared.get(wanted.name)
      return { statement: named?.cache === cache ? named.statement : undefined }
    }
    // The client is told of them each time.
    if (longNamesOf(wanted.sql).length > 0) return { statement: undefined }
    if (wanted.by === 'parse') return { statement: cache.extended(wanted.sql, wanted.types) }
    const shape = shapeOf(wanted.sql)
    const lifted = shape && cache.shapes.find(shape)
    return { statement: lifted?.statement ?? cache.simple.get(wanted.sql), lifted }
  }

  #isAllowed(prepared: PreparedQuery): boolean {
    const { catalog, userOid } = this.#session
    try {
      checkAccess(catalog, userOid, prepared, prepared.query)
      return true
    } catch (error) {
      if (error instanceof SqlError) return false
      throw error
    }
  }
}
