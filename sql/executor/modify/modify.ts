/** The plan kinds that touch stored rows, made known to the executor. Called once by whoever puts a database together. */
import type { Plan } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { compileForeign } from '../foreign.ts'
import type { Operator } from '../operator.ts'
import { registerCompiler } from '../registry.ts'
import { compileNearest } from '../scan/nearest.ts'
import { compileScan } from '../scan/scan.ts'
import { compileVectorScan } from '../vector/vector-scan.ts'
import { compileDelete } from './delete.ts'
import { compileInsert } from './insert.ts'
import { compileInstead } from './instead.ts'
import { compileLockRows } from './lock-rows.ts'
import { compileMerge } from './merge.ts'
import { compileUpdate } from './update.ts'

function compile(plan: Plan, env: CompileEnv): Operator {
  switch (plan.kind) {
    case 'seq-scan':
    case 'index-scan':
    case 'bitmap-scan':
      return compileScan(plan, env)
    case 'nearest-scan':
      return compileNearest(plan, env)
    case 'vector-scan':
      return compileVectorScan(plan, env)
    case 'insert':
      return compileForeign(plan, env) ?? compileInstead(plan, env) ?? compileInsert(plan, env)
    case 'update':
      return compileForeign(plan, env) ?? compileInstead(plan, env) ?? compileUpdate(plan, env)
    case 'delete':
      return compileForeign(plan, env) ?? compileInstead(plan, env) ?? compileDelete(plan, env)
    case 'merge':
      return compileForeign(plan, env) ?? compileMerge(plan, env)
    case 'lock-rows':
      return compileLockRows(plan, env)
    default:
      throw new TypeError(`plan node ${plan.kind} touches no table`)
  }
}

export function registerTableOperators(): void {
  registerCompiler(
    [
      'seq-scan',
      'index-scan',
      'bitmap-scan',
      'nearest-scan',
      'vector-scan',
      'insert',
      'update',
      'delete',
      'merge',
      'lock-rows',
    ],
    compile,
  )
}
