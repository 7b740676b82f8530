/** A change of a type can outdate indexes: their keys hold its values, or their expressions its text. They are filled anew. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { IndexRow } from '../../catalog/catalog.ts'
import { current, type Ddl, lockRelation } from '../context.ts'
import { requireNotInUse } from '../tables/in-use.ts'
import { refillIndexes } from '../tables/storage.ts'
import { spelledIn } from '../volatility.ts'

/** The types whose text its entries depend on. */
export const spelledBy = (ddl: Ddl, { keys, predicate }: IndexRow): Oid[] =>
  [predicate, ...keys.map((key) => key.expression)].flatMap((e) => (e === undefined ? [] : spelledIn(ddl, e)))

export async function refillStale(ddl: Ddl, test: (index: IndexRow) => boolean): Promise<void> {
  const isStale = (index: Oid): boolean => test(current(ddl, index).index!)
  for (const { oid } of [...ddl.editor.ownAll('relation')].filter(({ indexes }) => indexes.some(isStale))) {
    await lockRelation(ddl, oid, 'access-exclusive')
    const table = ddl.editor.relation(oid)
    if (table === undefined) continue
    requireNotInUse(ddl, table, 'ALTER TABLE')
    await refillIndexes(ddl, oid, table.indexes.filter(isStale))
  }
}
