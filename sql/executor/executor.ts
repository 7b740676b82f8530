/**
 * The door: from a plan to an operator that can run any number of times.
 *
 *     const operator = compilePlan(plan, compileEnv(catalog, chooseMode(plan, false)))
 *     for (const step of runPlan(operator, execution)) if (step instanceof Pause) await step.promise; else send(step)
 *
 * Compiling is cheap: code for expressions is made when an operator first runs. Under EXPLAIN ANALYZE every operator is
 * watched: rows, loops and times are counted between its caller's steps.
 */

import type { Catalog } from '../catalog/catalog.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import { compileAggregate } from './aggregate/aggregate.ts'
import { compileWindow } from './aggregate/window.ts'
import { cursorOf, Stepping } from './cursor.ts'
import { observesItself } from './effects.ts'
import type { CompileEnv } from './env.ts'
import { closeSubplans } from './expression/subplan.ts'
import { compileForeign } from './foreign.ts'
import { compileHashJoin } from './join/hash-join.ts'
import { compileMergeJoin } from './join/merge-join.ts'
import { compileNestedLoop } from './join/nested-loop.ts'
import { compileLimit, compileUnique } from './limit.ts'
import { closeSpills } from './memory/spill.ts'
import { type Execution, type Instruments, type Operator, Pause, type Steps, usedSince } from './operator.ts'
import { expressionsOf } from './plan-walk.ts'
import { otherCompilers } from './registry.ts'
import { closeKeptRows, compileKept, isWorthKeeping } from './rescan.ts'
import { compileFusedJoin } from './row-loop.ts'
import { compileAppend } from './scan/append.ts'
import { compileFunctionScan, compileProjectSet } from './scan/function-scan.ts'
import { compileSample } from './scan/sample.ts'
import { compileVirtualScan } from './scan/virtual-scan.ts'
import { compileSetOp } from './set-op.ts'
import { compileFilter, compileProject, compileResult, compileTransitionScan, compileValues } from './simple.ts'
import { compileSmall, isSmall } from './small/small.ts'
import { compileGroupTop } from './sort/group-top.ts'
import { compileSort } from './sort/sort.ts'
import { compileCteScan, compileMaterialize, compileRecursiveUnion, compileWith } from './with.ts'

export const compileEnv = (catalog: Catalog, mode: CompileEnv['mode']): CompileEnv => ({ catalog, mode, compilePlan })

/** Rows from which generated code pays for itself. */
const OFTEN_ROWS = 200
/** The same for a scan that keeps few of its rows: what reading some thousands costs. */
const OFTEN_COST = 100

/** 'often' for plans that will run again or see many rows somewhere. */
export function chooseMode(plan: Plan, repeated: boolean): CompileEnv['mode'] {
  const many = (node: Plan): boolean =>
    node.estimate.rows >= OFTEN_ROWS ||
    node.estimate.totalCost >= OFTEN_COST ||
    inputsOf(node).some(many) ||
    expressionsOf(node).some((e) => some(e, (part) => part.kind === 'subplan' && many(part.plan)))
  return repeated || many(plan) ? 'often' : 'once'
}

export function compilePlan(plan: Plan, env: CompileEnv): Operator {
  if (env.isObserved === undefined) return compilePlan(plan, { ...env, isObserved: observesItself(plan, env.catalog) })
  if (env.isRescanned === true && isSmall(plan, env))
    return compileSmall(plan, env, (usual) => compilePlan(plan, usual))
  return watched(plan, isWorthKeeping(plan, env) ? compileKept(plan, env, compileNode) : compileNode(plan, env))
}

/** Runs the plan. What it yields: batches of rows, and pauses to wait for. Temporary files are closed when it ends or is left (`return`). */
export function* runPlan(operator: Operator, execution: Execution, ended?: () => void): Steps {
  try {
    yield* operator.run(execution)
  } finally {
    ended?.()
    closeSubplans(execution)
    closeKeptRows(execution)
    closeSpills(execution)
  }
}

function compileNode(plan: Plan, env: CompileEnv): Operator {
  switch (plan.kind) {
    case 'result':
      return compileResult(plan, env)
    case 'values':
      return compileValues(plan, env)
    case 'sample':
      return compileSample(plan, env)
    case 'filter':
      return compileFilter(plan, env)
    case 'project':
      return compileProject(plan, env)
    case 'nested-loop':
      return compileNestedLoop(plan, env)
    case 'hash-join':
      return compileFusedJoin(plan, env, () => compileHashJoin(plan, env)) ?? compileHashJoin(plan, env)
    case 'group-top':
      return compileGroupTop(plan, env)
    case 'sort':
      return compileSort(plan, env)
    case 'limit':
      return compileLimit(plan, env)
    case 'unique':
      return compileUnique(plan, env)
    case 'aggregate':
      return compileAggregate(plan, env)
    case 'append':
      return compileAppend(plan, env)
    case 'merge-join':
      return compileMergeJoin(plan, env)
    case 'project-set':
      return compileProjectSet(plan, env)
    case 'function-scan':
      return compileFunctionScan(plan, env)
    case 'virtual-scan':
      return compileForeign(plan, env) ?? compileVirtualScan(plan, env)
    case 'window':
      return compileWindow(plan, env)
    case 'set-op':
      return compileSetOp(plan, env)
    case 'recursive-union':
      return compileRecursiveUnion(plan, env)
    case 'cte-scan':
      return compileCteScan(plan)
    case 'transition-scan':
      return compileTransitionScan(plan, env)
    case 'with':
      return compileWith(plan, env)
    case 'materialize':
      return compileMaterialize(plan, env)
    default:
      return otherCompilers(plan, env)
  }
}

/** The operator, counted when the execution asks for it. */
function watched(plan: Plan, operator: Operator): Operator {
  return {
    behind: operator.behind,
    run(x) {
      return x.instruments === undefined ? operator.run(x) : count(plan, operator, x, x.instruments)
    },
    open(x) {
      return x.instruments === undefined ? cursorOf(operator, x) : new Stepping(count(plan, operator, x, x.instruments))
    },
  }
}

function* count(plan: Plan, operator: Operator, x: Execution, instruments: Instruments): Steps {
  let instrument = instruments.get(plan)
  if (instrument === undefined) {
    instrument = { buffers: undefined, rows: 0, loops: 0, startupMs: 0, totalMs: 0, extra: {} }
    instruments.set(plan, instrument)
  }
  instrument.loops++
  const steps = operator.run(x)
  let first = true
  let spent = 0
  try {
    for (;;) {
      const before = instruments.buffers?.()
      const from = performance.now()
      const { value, done } = steps.next()
      const took = performance.now() - from
      if (before !== undefined) instrument.buffers = usedSince(before, instruments.buffers!(), instrument.buffers)
      instrument.totalMs += took
      spent += took
      if (done) break
      if (!(value instanceof Pause)) {
        if (first) instrument.startupMs += spent
        first = false
        instrument.rows += value.length
      }
      yield value
      // While other threads work for it, its time goes on.
      if (value instanceof Pause && value.wait === 'Gather') {
        const waited = performance.now() - from - took
        instrument.totalMs += waited
        spent += waited
      }
    }
    if (first) instrument.startupMs += spent
  } finally {
    steps.return(undefined)
  }
}
