/**
 * The number that PARTITION BY HASH shares rows out by: PostgreSQL's own, so that a partition's rows belong to the same
 * partition there. NULLs do not count. Only text under a nondeterministic collation differs: it goes by its bytes, so equal
 * strings may lie apart.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import { type CallContext, functionBodies } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import type { Int64, Row, Value } from '../../types/value.ts'
import type { Catalog, Partitioning } from '../catalog.ts'
import { hasByteEquality, hasLooseFields } from '../types/collations.ts'
import { classEquality } from '../types/operator-classes.ts'

const SEED = 0x7a5b22367996dcfdn
const COMBINE = 0x49a0f4dd15e5a8e3n
const wide = (value: bigint): bigint => BigInt.asUintN(64, value)

/** Whether rows with equal keys lie in one partition. */
export const keepsEqualsTogether = (catalog: Catalog, { strategy, keys }: Partitioning): boolean =>
  strategy !== 'hash' ||
  keys.every(
    (key) =>
      hasByteEquality(catalog, key.collation || undefined) &&
      !hasLooseFields(catalog, key.type) &&
      classEquality(catalog, key) !== 'finer',
  )

export function partitionHash(catalog: Catalog, { keys }: Partitioning, context: CallContext): (values: Row) => bigint {
  const hashers = keys.map(({ type, typmod, opclass }) => {
    const fn = catalog.hashFunction(opclass)
    const row = fn && catalog.function(fn)
    const body = row && functionBodies.get(row.source)
    invariant(body !== undefined && body.kind !== 'set', `operator class ${opclass} has a hash function`)
    const call = {
      argTypes: [type, OID.int8],
      argTypmods: [typmod, -1],
      returnType: OID.int8,
      variadic: false,
      context,
    }
    return (body.kind === 'scalar' ? body.run : body.bind(call)) as unknown as (value: Value, seed: Int64) => Int64
  })
  const seed = BigInt.asIntN(64, SEED)
  return (values) => {
    let hash = 0n
    for (let i = 0; i < hashers.length; i++) {
      const value = values[i]!
      if (value === null) continue
      const own = wide(BigInt(hashers[i]!(value, seed)))
      hash ^= wide(own + COMBINE + (hash << 54n) + (hash >> 7n))
    }
    return hash
  }
}
