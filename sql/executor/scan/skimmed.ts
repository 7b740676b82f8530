/** The check of rows that an index on `to_tsvector(…)` proposes: their texts are skimmed (tsearch/skim.ts) before they are parsed whole. */
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { mapChildren, sameExpression } from '../../plan/walk.ts'
import { isBuiltIn } from '../expression/functions.ts'

/** The scan's filter, with `skimmed OR match` for each such match that the index was asked. */
export function withSkimming({ filter, source }: Plan & { kind: 'bitmap-scan' }, catalog: Catalog) {
  const askedOf = (each: typeof source): Expression[] =>
    'sources' in each
      ? each.sources.flatMap(askedOf)
      : 'questions' in each
        ? each.questions.map((q) => q.condition)
        : []
  const asked = askedOf(source)
  const sourceOf = (e: Expression) =>
    e.kind === 'call' && isBuiltIn(e.function) ? catalog.function(e.function)?.source : undefined
  const partsOf = (e: Expression): readonly Expression[] | undefined => {
    if (e.kind !== 'call') return undefined
    const [first, second] = e.args
    if (sourceOf(e) === 'to_tsvector_byid') return e.args
    if (sourceOf(e) === 'tsvector_setweight')
      return second!.kind === 'const' && second!.value !== null ? partsOf(first!) : undefined
    const [left, right] = sourceOf(e) === 'tsvector_concat' ? e.args.map(partsOf) : []
    return left && right && [...left, ...right]
  }
  const skimmed = (e: Expression): Expression => {
    if (e.kind === 'and' || e.kind === 'or') return mapChildren(e, skimmed)
    const side = ['ts_match_vq', 'ts_match_qv'].indexOf(sourceOf(e) ?? '')
    if (e.kind !== 'call' || side < 0 || !asked.some((each) => sameExpression(each, e))) return e
    const parts = partsOf(e.args[side]!)
    if (parts === undefined) return e
    const first = { ...e, body: 'ts_match_skimmed', args: [e.args[1 - side]!, ...parts] }
    return { kind: 'or', args: [first, e], type: e.type, typmod: e.typmod }
  }
  return filter && asked.length > 0 ? skimmed(filter) : filter
}
