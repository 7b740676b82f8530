/** A layered map does as a map does, and copies do not touch one another. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { LayeredMap } from '../../sql/catalog/store/layered-map.ts'

const key = fc.integer({ min: 0, max: 12 })
const step = fc.oneof(
  fc.record({ kind: fc.constant('set' as const), key, value: fc.integer() }),
  fc.record({ kind: fc.constant('delete' as const), key }),
  fc.record({ kind: fc.constant('copy' as const) }),
)

test('a layered map holds what a map holds', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      let layered = new LayeredMap<number, { n: number }>()
      let plain = new Map<number, { n: number }>()
      const earlier: [LayeredMap<number, { n: number }>, Map<number, { n: number }>][] = []
      for (const each of steps) {
        if (each.kind === 'copy') {
          earlier.push([layered, plain])
          layered = new LayeredMap(layered)
          plain = new Map(plain)
        } else if (each.kind === 'set') {
          const value = { n: each.value }
          layered.set(each.key, value)
          plain.set(each.key, value)
        } else {
          layered.delete(each.key)
          plain.delete(each.key)
        }
      }
      for (const [one, other] of [...earlier, [layered, plain] as const]) {
        expect(one.size).toBe(other.size)
        expect(new Set(one.values())).toEqual(new Set(other.values()))
        for (let k = 0; k <= 12; k++) expect(one.get(k)).toBe(other.get(k))
      }
    }),
    { numRuns: 500 },
  )
})
