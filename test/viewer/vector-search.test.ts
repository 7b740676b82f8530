/** The query behind `vectorSearch`, for each type of vector. */
import { expect, onTestFinished, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { searchOf } from '../../viewer/vector-search.ts'

test.each(['vector', 'halfvec', 'sparsevec'])('a list of numbers finds the nearest %s', async (type) => {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  await db.execute(
    `CREATE TABLE t (id int, v ${type}(3)); INSERT INTO t VALUES (1, '[1,0,0]'::vector), (2, '[0,2,0]'::vector)`,
  )
  const { text, values } = searchOf({ table: 't', queryVector: [0, 1, 0], limit: 1 }, [['v', type]])
  expect(await db.query(text, values)).toMatchObject([{ id: 2, distance: 0 }])
})
