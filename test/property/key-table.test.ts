/** A table of keys numbers them in the order of first sight, however many columns they have. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { keyTable } from '../../sql/executor/hashing.ts'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { OID } from '../../sql/types/oids.ts'
import { Numeric } from '../../sql/types/value.ts'
import { openEmbedded } from '../session/embedded.ts'

/** Four values each, of which the last two are equal. */
const COLUMNS = [
  { type: OID.int8, values: [null, 1, 2n ** 60n, 2n ** 60n] },
  { type: OID.text, values: [null, '', 'a', 'a'] },
  { type: OID.bpchar, values: [null, 'b', 'a', 'a '] },
  { type: OID.float8, values: [null, Number.NaN, 0, -0] },
  { type: OID.numeric, values: [null, new Numeric(1, 1), new Numeric(1, 0), new Numeric(10, 1)] },
]

test('equal keys get one number, and others the next', async () => {
  const embedded = await openEmbedded()
  const { catalog } = (await embedded.session()) as ClientSession
  const columnLists = fc.array(fc.constantFrom(...COLUMNS), { minLength: 1, maxLength: 6 })
  const choices = fc.array(fc.array(fc.nat(3), { minLength: 6, maxLength: 6 }), { minLength: 100, maxLength: 200 })
  await fc.assert(
    fc.property(columnLists, choices, (columns, chosen) => {
      const table = keyTable(catalog, columns)
      const seen: string[] = []
      for (const choice of chosen) {
        const key = columns.map(({ values }, i) => values[choice[i]!]!)
        const name = columns.map((_, i) => Math.min(2, choice[i]!)).join()
        expect(table.find(key)).toBe(seen.indexOf(name))
        if (!seen.includes(name)) seen.push(name)
        expect([table.add(key), table.size]).toEqual([seen.indexOf(name), seen.length])
      }
    }),
  )
  await embedded.close()
})
