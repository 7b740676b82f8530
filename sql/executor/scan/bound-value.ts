import type { Expression } from '../../plan/expression.ts'
import { SqlError } from '../../types/error.ts'
import { signChange } from '../../types/number/oid-casts.ts'
import type { Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { domainRules } from '../expression/domain.ts'
import { evaluate } from '../expression/evaluate.ts'
import type { Execution } from '../operator.ts'

/** A value that no row gives: a parameter, an outer slot, a constant, or something computed of them. */
export function boundValue(e: Expression, env: CompileEnv): (x: Execution) => Value {
  switch (e.kind) {
    case 'param': {
      const at = e.index - 1
      return (x) => x.parameters[at] ?? null
    }
    case 'outer': {
      const { slot } = e
      return (x) => x.outer[slot] ?? null
    }
    case 'const': {
      const { value } = e
      return () => value
    }
    case 'relabel':
      if (domainRules(env.catalog, e.type) !== undefined || signChange(e.arg.type, e.type) !== undefined)
        return (x) => evaluate(e, NO_ROW, x, env)
      return boundValue(e.arg, env)
    default:
      return (x) => evaluate(e, NO_ROW, x, env)
  }
}
const NO_ROW: readonly Value[] = []

/** An error for what a value is: a division by zero, NaN as an integer, a bad tsquery, too long a result. */
export const isOfValue = (error: unknown): boolean => error instanceof SqlError && /^(2|3|0A|42|54|XX)/.test(error.code)
