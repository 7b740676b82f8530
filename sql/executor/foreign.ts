/** Plans over foreign tables need a session and a network, so their operators come from above (sql/foreign). */
import type { Plan } from '../plan/plan.ts'
import { notSupported } from '../types/error.ts'
import type { CompileEnv } from './env.ts'
import type { Operator } from './operator.ts'

export type ForeignPlan = Extract<Plan, { kind: 'virtual-scan' | 'insert' | 'update' | 'delete' | 'merge' }>
type Compiler = (plan: ForeignPlan, env: CompileEnv) => Operator

let compiler: Compiler = () => {
  throw notSupported('a foreign table without a network')
}

export function registerForeignCompiler(given: Compiler): void {
  compiler = given
}

/** Undefined when the plan's table is stored here. */
export const compileForeign = (plan: ForeignPlan, env: CompileEnv): Operator | undefined =>
  env.catalog.relation(plan.table)?.foreign === undefined ? undefined : compiler(plan, env)
