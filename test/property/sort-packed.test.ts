/** A sort of packed rows gives what a stable sort by comparisons gives: in memory, by files, and when a late value does not fit. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { rowOrder } from '../../sql/executor/sort/order.ts'
import { Numeric, type Row, type Value } from '../../sql/types/value.ts'
import { catalog, column, node, OID, run, sortKey, values } from '../executor/fixture.ts'

const ROWS = 5000
const within = (limit: number) => fc.integer({ min: -limit, max: limit })
const cents = (units: number) => new Numeric(units, 2)

const kind = (type: (typeof OID)[keyof typeof OID], usual: fc.Arbitrary<Value>, misfit: fc.Arbitrary<Value>) =>
  fc.record({
    type: fc.constant(type),
    pool: fc.array(fc.option(usual), { minLength: 1, maxLength: 200, size: 'medium' }),
    misfit: fc.option(fc.record({ at: fc.nat(ROWS - 1), value: misfit }), { freq: 2 }),
    descending: fc.boolean(),
    nullsFirst: fc.boolean(),
  })
const key = fc.oneof(
  kind(OID.int8, within(3), fc.constant(2n ** 62n)),
  kind(OID.int8, fc.maxSafeInteger(), fc.constant(null)),
  kind(OID.timestamp, within(2 ** 50), fc.constantFrom(Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY)),
  kind(
    OID.float8,
    within(99).map((n) => n / 7),
    fc.constantFrom(Number.NaN, -0),
  ),
  kind(OID.numeric, within(2 ** 20).map(cents), fc.constantFrom(new Numeric(5, 1), new Numeric(0, 0, 'NaN'))),
)
const carried = fc.oneof(key, kind(OID.text, fc.string(), fc.constant('x'.repeat(5000))))

test('keys of any kind, direction and place of NULL', async () => {
  await fc.assert(
    fc.property(
      fc.array(key, { minLength: 1, maxLength: 3 }),
      fc.array(carried, { maxLength: 2 }),
      fc.constantFrom(1000, 150_000, 10_000_000),
      (keys, others, workMemBytes) => {
        const all = [...keys, ...others]
        const rows: Row[] = Array.from({ length: ROWS }, (_, i) => [
          ...all.map(({ pool, misfit }, k) =>
            misfit?.at === i ? misfit.value : pool[((i * 7919) >> (2 * k)) % pool.length]!,
          ),
          i,
        ])
        const types = [...all.map(({ type }) => type), OID.int4]
        const sortKeys = keys.map((each, at) => sortKey(column(at, each.type), each.descending, each.nullsFirst))
        const input = values(types, rows)
        const sort = node(
          { kind: 'sort', input, keys: sortKeys, limit: undefined, offset: undefined, presorted: 0 },
          types,
        )
        const order = rowOrder(
          catalog,
          keys.map((each, at) => ({ ...each, column: at })),
        )
        expect(printed(run(sort, 'often', { workMemBytes }))).toBe(printed(rows.toSorted(order)))
      },
    ),
    { numRuns: 60 },
  )
})

const printed = (rows: readonly Row[]): string =>
  JSON.stringify(rows, (_, value) =>
    typeof value === 'bigint' || typeof value === 'number' ? `${Object.is(value, -0) ? '-' : ''}${value}` : value,
  )
