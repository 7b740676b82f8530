/** Finds the part of a scan's filter that lists ctids: `ctid = $1`, `ctid = ANY (…)`, `ctid IN (SELECT … LIMIT n)`. */
import { oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'

export interface CtidCondition {
  /** An array, the same for all rows. */
  readonly listed: Expression
  readonly rest: Expression | undefined
}

const TID_EQUALS = 387
const TIDS = { type: oid(1010), typmod: -1 }

/** `place`: of ctid in the scan's row. */
export function ctidCondition(filter: Expression, place: number): CtidCondition | undefined {
  const parts = filter.kind === 'and' ? filter.args : [filter]
  for (const part of parts) {
    const listed = listedBy(part, (e) => e?.kind === 'column' && e.index === place)
    // A call may be volatile.
    if (listed === undefined || some(listed, ({ kind }) => kind === 'column' || kind === 'call')) continue
    const args = parts.filter((each) => each !== part)
    return { listed, rest: args.length > 1 ? { kind: 'and', args, type: OID.bool, typmod: -1 } : args[0] }
  }
  return undefined
}

function listedBy(e: Expression, isCtid: (e: Expression | undefined) => boolean): Expression | undefined {
  if (e.kind === 'call' && e.operator === TID_EQUALS && isCtid(e.args[0]))
    return { kind: 'array', elements: [e.args[1]!], elementType: OID.tid, nested: false, ...TIDS }
  if (e.kind === 'any-array' && e.operator === TID_EQUALS && !e.all && isCtid(e.left)) return e.right
  if (e.kind !== 'subplan' || e.link.kind !== 'any') return undefined
  const { left, right, operators } = e.link
  const isPlain = left.length === 1 && isCtid(left[0]) && operators[0] === TID_EQUALS && right[0]?.kind === 'column'
  return isPlain ? { ...e, link: { kind: 'array' }, ...TIDS } : undefined
}
