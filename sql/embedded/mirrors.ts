/**
 * What a thread without sessions runs plans with: the store, the types, and mirrors of catalogs, which it fills by asking the sessions'
 * thread. Whatever else a plan turns out to need throws NeedsSession.
 */
import { LRUCache } from 'lru-cache'
import type { Oid, Timestamp } from '../../storage/keys/brand.ts'
import type { Reader } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { mirrorOf } from '../catalog/store/mirror.ts'
import type { CompileEnv } from '../executor/env.ts'
import type { Asked, CallAnswer, Report, SessionCall, SessionFacts } from '../executor/exchange/messages.ts'
import { type PackedPlan, unpackPlan } from '../executor/exchange/packing.ts'
import { NeedsSession, NOTHING_ELSE } from '../executor/exchange/pieces.ts'
import { chooseMode, compileEnv, compilePlan } from '../executor/executor.ts'
import { spillTo } from '../executor/memory/spill.ts'
import { compileDelete } from '../executor/modify/delete.ts'
import { compileInsert } from '../executor/modify/insert.ts'
import { compileLockRows } from '../executor/modify/lock-rows.ts'
import { compileUpdate } from '../executor/modify/update.ts'
import type { Execution, Operator } from '../executor/operator.ts'
import { registerCompiler } from '../executor/registry.ts'
import { compileScan } from '../executor/scan/scan.ts'
import type { ScanPlan } from '../executor/scan/scan-source.ts'
import { ASKED_FUNCTIONS, type Plan } from '../plan/plan.ts'
import { type ContextHost, SessionContext } from '../session/call-context.ts'
import { sqlError } from '../types/error.ts'
import { bound, install } from '../types/function.ts'
import { registerTypes } from '../types/types.ts'
import type { Value } from '../types/value.ts'

export interface ThreadHost {
  readerAt(snapshot: Timestamp, readsAhead: boolean): Reader
  report(report: Report): void
  /** Waits for the answer to the question that was reported last. */
  answer(): unknown
}

/** A job or a loan. */
export interface Asker {
  readonly id: number
  readonly answers: Map<string, CallAnswer>
}

export interface Compiled {
  readonly nodes: readonly Plan[]
  readonly operator: Operator
}

/** Without what only operators ask for that write, or search graphs: no fragment has them. */
export type ThreadExecution = Omit<Execution, 'deferred' | 'changes' | 'vectors' | 'vectorSettings'>

const CATALOGS_MAX = 8
const PLANS_MAX = 256
/** Who asks for more settings takes their names from rows: it is better off with its session. */
const ANSWERS_MAX = 100

export class Mirrors {
  readonly host: ThreadHost
  /** Whose work runs: its session answers the questions. */
  asker: Asker | undefined
  readonly #catalogs = new LRUCache<string, Catalog>({ max: CATALOGS_MAX })
  readonly #plans = new LRUCache<number, Compiled>({ max: PLANS_MAX })

  constructor(host: ThreadHost) {
    this.host = host
  }

  /** Once, in a thread that has no database of its own. */
  furnishThread(spillFolder: string): void {
    registerTypes()
    registerCompiler(['seq-scan', 'index-scan', 'bitmap-scan'], (plan, env) => compileScan(plan as ScanPlan, env))
    registerCompiler(['insert', 'update', 'delete', 'lock-rows'], compileWriter)
    spillTo(spillFolder)
    for (const source of ASKED_FUNCTIONS)
      install({
        [source]: bound<(string | boolean)[]>(
          () =>
            (...args) =>
              this.#called({ source, args }),
        ),
      })
  }

  ask(question: Asked): unknown {
    this.host.report({ kind: 'question', asker: this.asker!.id, question })
    return this.host.answer()
  }

  /** These functions are stable: each asks once. */
  #called(call: SessionCall): Value {
    const { answers } = this.asker!
    const name = `${call.source} ${call.args.join()}`
    let answer = answers.get(name)
    if (answer === undefined) {
      if (answers.size >= ANSWERS_MAX) needsSession()
      answers.set(name, (answer = JSON.parse(this.ask(call) as string) as CallAnswer))
    }
    if ('code' in answer) throw sqlError(answer.code, answer.message, answer.fields)
    return answer.value
  }

  forget(): void {
    this.#catalogs.clear()
    this.#plans.clear()
  }

  catalog(database: Oid, version: number): Catalog {
    const name = `${database} ${version}`
    let catalog = this.#catalogs.get(name)
    // Whoever looks into it has this very version at the other end.
    if (catalog === undefined)
      this.#catalogs.set(name, (catalog = mirrorOf(version, database, (question) => this.ask(question) as string)))
    return catalog
  }

  compiled(plan: PackedPlan, catalog: Catalog, isRepeated: boolean): Compiled {
    let compiled = this.#plans.get(plan.id)
    if (compiled === undefined) {
      const nodes = unpackPlan(plan)
      compiled = { nodes, operator: compilePlan(nodes[0]!, compileEnv(catalog, chooseMode(nodes[0]!, isRepeated))) }
      this.#plans.set(plan.id, compiled)
    }
    return compiled
  }
}

function compileWriter(plan: Plan, env: CompileEnv): Operator {
  if (plan.kind === 'insert') return compileInsert(plan, env)
  if (plan.kind === 'update') return compileUpdate(plan, env)
  if (plan.kind === 'delete') return compileDelete(plan, env)
  return plan.kind === 'lock-rows' ? compileLockRows(plan, env) : needsSession()
}

/** Each BEGIN and COMMIT ends so, and nobody asks for its stack. */
const NEEDS_SESSION = new NeedsSession()
export function needsSession(): never {
  throw NEEDS_SESSION
}

/** The seed is the session's. No plan that is sent uses it, but the check of a table or a domain may. */
export class ThreadContext extends SessionContext {
  override random(): number {
    return needsSession()
  }
  override setSeed(): void {
    needsSession()
  }
}

export function contextHost(
  session: SessionFacts,
  catalog: Catalog,
  told: Pick<ContextHost, 'notice' | 'checkInterrupts'>,
): ContextHost {
  const host: ContextHost = {
    ...session,
    ...told,
    catalog,
    isDefiner: false,
    triggerDepth: 0,
    isRestricted: false,
    settings: { live: session.settings, get: needsSession },
    get kv() {
      return needsSession()
    },
    sequenceState: needsSession,
    sequenceLastValue: needsSession,
    runFunction: needsSession,
    callFunction: needsSession,
    callTrigger: needsSession,
    suspend: needsSession,
  }
  // A session's own functions take their host for the session.
  return Object.setPrototypeOf(Object.assign(host, { refreshCatalog: undefined }), NOTHING_ELSE) as ContextHost
}
