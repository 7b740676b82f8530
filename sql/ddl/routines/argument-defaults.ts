/** A call that the catalog keeps holds the defaults of the arguments that were left out. When they are replaced, it gets the new ones. */
import type { FunctionRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { sameExpression } from '../../plan/walk.ts'
import { CLASS, type Ddl } from '../context.ts'
import { lockToDrop } from '../drop/dependency-locks.ts'
import { remakeAll } from '../types/kept-values.ts'

export async function followDefaults(
  ddl: Ddl,
  before: FunctionRow,
  { oid, argTypes, defaults = [] }: FunctionRow,
): Promise<void> {
  if (before.argDefaults === 0 || sameExpression(before.defaults, defaults)) return
  await lockToDrop(ddl, [{ classOid: CLASS.function, object: oid, sub: 0 }])
  const first = argTypes.length - defaults.length
  remakeAll({
    ddl,
    call(call) {
      const { written } = call
      if (call.function !== oid || written === undefined) return call
      const isGiven = (at: number): boolean => written.some(({ place }) => place === at)
      // Only built-in functions have their defaults as texts.
      return { ...call, args: call.args.map((arg, at) => (isGiven(at) ? arg : (defaults[at - first] as Expression))) }
    },
  })
}
