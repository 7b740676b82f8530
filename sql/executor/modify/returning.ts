/** RETURNING, computed for each row when it is written. A user's function in it may have to wait, for DDL or a lock. */
import type { Expression } from '../../plan/expression.ts'
import { goesRowByRow } from '../effects.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import type { MutableRow } from '../operator.ts'
import { repeatable } from '../pace.ts'

/** Gives undefined when it has stopped (`stopOf`) and is to be asked again. */
export type Returning = Compiled<MutableRow | undefined>

export function compileReturning(list: readonly Expression[], env: CompileEnv): Returning {
  const compiled = compileRow(list, env)
  if (!list.some((e) => goesRowByRow(e, env))) return compiled
  return {
    bind(x) {
      const evaluate = compiled.bind(x)
      return (row) => repeatable(x, evaluate, row)
    },
  }
}
