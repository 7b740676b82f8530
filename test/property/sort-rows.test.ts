/** The radix sort over packed keys gives what a stable sort by comparisons gives. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Catalog } from '../../sql/catalog/catalog.ts'
import { rowOrder } from '../../sql/executor/sort/order.ts'
import { sortNow } from '../../sql/executor/sort/sort-rows.ts'
import { OID } from '../../sql/types/oids.ts'

/** Integers are ordered without one. */
const catalog = {} as Catalog
const ROWS = 2000

const within = (limit: number) => fc.integer({ min: -limit, max: limit })
const values = [
  within(2),
  within(2 ** 11),
  within(2 ** 25),
  within(2 ** 51),
  fc.maxSafeInteger(),
  fc.oneof(within(9), fc.bigInt(2n ** 62n, 2n ** 62n + 9n)),
]
const key = fc.record({
  pool: fc.oneof(...values.map((value) => fc.array(fc.option<number | bigint>(value), { minLength: 1 }))),
  descending: fc.boolean(),
  nullsFirst: fc.boolean(),
})

test('keys of any range, direction and place of NULL', async () => {
  await fc.assert(
    fc.property(fc.array(key, { minLength: 1, maxLength: 4 }), (keys) => {
      const rows = Array.from({ length: ROWS }, (_, i) => [
        ...keys.map(({ pool }, k) => pool[((i * 7919) >> (2 * k)) % pool.length]!),
        i,
      ])
      const columns = keys.map(({ descending, nullsFirst }, column) => ({
        column,
        type: OID.int8,
        descending,
        nullsFirst,
      }))
      const order = rowOrder(catalog, columns)
      const numbers = (sorted: typeof rows) => sorted.map((row) => row.at(-1)).join()
      expect(numbers(sortNow(rows, columns, order, catalog))).toBe(numbers(rows.toSorted(order)))
    }),
  )
})
