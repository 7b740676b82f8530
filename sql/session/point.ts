/**
 * The shortest way from a statement to its row: one row by its whole key, read outside of a transaction block. It needs no
 * snapshot (the newest committed version is what a new READ COMMITTED snapshot would see), no operators and no portal
 * that can be read in portions. What cannot be answered so takes the usual way, with the same result.
 */

import type { Key, Oid } from '../../storage/keys/brand.ts'
import type { Found, Kv, Txn } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { Counters, RowChanges } from '../executor/counters.ts'
import type { CompileEnv } from '../executor/env.ts'
import type { DeferredChecks } from '../executor/modify/deferred.ts'
import type { Execution, MutableRow } from '../executor/operator.ts'
import { expressionsOf } from '../executor/plan-walk.ts'
import { compilePoint } from '../executor/scan/scan.ts'
import type { GetKey } from '../executor/scan/scan-source.ts'
import type { Plan, PlannedStatement } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import type { CallContext } from '../types/function.ts'
import type { Value } from '../types/value.ts'
import type { VectorSettings } from '../vector/settings.ts'
import type { VectorIndexes } from '../vector/vector-index.ts'
import { losingRows } from './sqlstate-of.ts'

export type PointRead = (x: Execution, get: GetKey) => MutableRow | undefined

/** undefined: the statement is no look-up of one row, or its expressions do more than look. */
export function pointRead(planned: PlannedStatement, env: CompileEnv): PointRead | undefined {
  const { plan } = planned
  if (planned.command !== 'select' || planned.writes.length > 0) return undefined
  const scan = plan.kind === 'project' ? plan.input : plan
  if (scan.kind !== 'index-scan' || !onlyLooks(plan, env.catalog) || !onlyLooks(scan, env.catalog)) return undefined
  return compilePoint(plan, env)
}

/** No subquery and no volatile function (nextval has to become durable with a transaction). */
const onlyLooks = (plan: Plan, catalog: Catalog): boolean =>
  !expressionsOf(plan).some((e) =>
    some(
      e,
      (node) =>
        node.kind === 'subplan' || (node.kind === 'call' && catalog.function(node.function)?.volatility === 'v'),
    ),
  )

interface PointHost {
  readonly kv: Kv
  readonly catalog: Catalog
  readonly context: CallContext
  readonly deferred: DeferredChecks
  readonly transaction: {
    readonly txn: Txn | undefined
    ensure(): Txn
    refuseMoved(catalog: Catalog, table: Oid): void
  }
  readonly server: { readonly vectors: VectorIndexes }
  readonly settings: { readonly vector: VectorSettings }
  readonly tracked: Counters
  readonly changes: RowChanges
}

const NOTHING: Value[] = []

/** The execution of a session's point reads, one after the other. A function that asks for the transaction has one begun. */
export class PointExecution implements Execution {
  parameters: readonly Value[] = NOTHING
  readonly outer: Value[] = []
  readonly kept = new Map<unknown, unknown>()
  affected = 0
  readonly workMemBytes = 0
  mayPause = false
  stoppedBy = undefined
  readonly instruments = undefined
  readonly get: GetKey
  readonly #host: PointHost

  constructor(host: PointHost) {
    this.#host = host
    const { kv } = host
    this.get = (key: Key): Found | undefined => {
      if (kv.isLosingRows) throw losingRows()
      return kv.get(key)
    }
  }

  refuseMoved(catalog: Catalog, table: Oid): void {
    const { transaction } = this.#host
    // One that only holds locks has a snapshot all the same, but the newest rows are read.
    if (transaction.txn?.hasBegun !== false) transaction.refuseMoved(catalog, table)
  }
  get counters(): Counters {
    return this.#host.tracked
  }
  get txn(): Txn {
    return this.#host.transaction.ensure()
  }
  get catalog(): Catalog {
    return this.#host.catalog
  }
  get context(): CallContext {
    return this.#host.context
  }
  get deferred(): DeferredChecks {
    return this.#host.deferred
  }
  get changes(): RowChanges {
    return this.#host.changes
  }
  get vectors(): VectorIndexes {
    return this.#host.server.vectors
  }
  get vectorSettings(): VectorSettings {
    return this.#host.settings.vector
  }
  sliceOver(): boolean {
    return false
  }
  crowded(): boolean {
    return false
  }
}
