/** Casts, comparisons and assignments where a type's own rules count. The answers are PostgreSQL 15's, but for the limit of a gap. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
})
afterAll(() => db.close())

test('a jsonb subscript far beyond the end is refused', async () => {
  await db.ask(`create table documents as select '{"list": []}'::jsonb j`)
  for (const path of [`['seen']['1700000000']`, `['list'][1700000000]`, `['list'][1700000000]['a']`])
    expect(await db.ask(`update documents set j${path} = 'true'`)).toContain('54000')
  expect(await db.ask(`update documents set j['list'][1][1] = '[1]' returning j`)).toContain('[null, [null, [1]]]')
})
