/**
 * A nested loop that looks up an index for each outer row would make a round trip for each, where that index lies on other nodes. So
 * the store is told what a batch of outer rows will ask for. Only values that need no computing are told of: a later row may never
 * have its turn, and must not fail before it.
 */
import { prefixSpan } from '../../../storage/keys/map.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { domainRules } from '../expression/domain.ts'
import type { Execution, RowBatch } from '../operator.ts'
import { indexSource, prefixKey } from '../scan/index-bounds.ts'

type NestedLoop = Extract<Plan, { kind: 'nested-loop' }>

/** It leaves the loop's slots with other values. */
export type ExpectPartners = (x: Execution, outer: RowBatch) => void

/** Fewer gain nothing. */
const ROWS_MIN = 10

export function partnersExpecter(plan: NestedLoop, env: CompileEnv): ExpectPartners | undefined {
  let scan = plan.inner
  while (scan.kind === 'project' || scan.kind === 'limit') scan = scan.input
  if (scan.kind !== 'index-scan' || scan.reverse) return undefined
  const inner = scan
  let expect: ExpectPartners | undefined
  return (x, outer) => {
    if (outer.length >= ROWS_MIN && x.txn.hasFarRows()) (expect ??= compiled(plan, inner, env))(x, outer)
  }
}

function compiled(
  { params }: NestedLoop,
  scan: Extract<Plan, { kind: 'index-scan' }>,
  env: CompileEnv,
): ExpectPartners {
  const isAtHand = (e: Expression): boolean =>
    e.kind === 'relabel'
      ? domainRules(env.catalog, e.type) === undefined && isAtHand(e.arg)
      : ['column', 'outer', 'param', 'const'].includes(e.kind)
  const slots = params.map(({ expression }) => expression)
  const isPlain =
    slots.every(isAtHand) && scan.bounds.equal.every((each) => each.kind === 'value' && isAtHand(each.expression))
  const prefixOf = isPlain ? prefixKey(scan, indexSource(scan, env.catalog.relation(scan.table)!, env), env) : undefined
  if (prefixOf === undefined) return () => {}
  const values = compileRow(slots, env)
  return (x, outer) => {
    const valuesOf = values.bind(x)
    const spans = outer.flatMap((row) => {
      for (const [i, value] of valuesOf(row).entries()) x.outer[params[i]!.slot] = value
      const prefix = prefixOf(x)
      return prefix === undefined ? [] : prefixSpan(prefix)
    })
    x.txn.expect(spans)
  }
}
