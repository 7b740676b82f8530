/** The types of vectors are always there. In PostgreSQL without the extension, a user's own type has the name. */
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('who makes a type called vector is told that it needs its schema', async () => {
  const { ask, close } = await openEmbedded()
  expect(await ask('create domain vector as float8[]')).toContain('the built-in type "vector" hides this one')
  expect(await ask("select '{0.123456789012}'::public.vector")).toContain('{0.123456789012}')
  await close()
})
