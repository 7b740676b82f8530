/** A system view is bound once in a process, so these have a file of their own. */
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test("a function's variables do not get into the system view that it reads first", async () => {
  const db = await openEmbedded()
  await db.ask('CREATE TABLE a (b varchar(7))')
  const length = "(SELECT character_maximum_length FROM information_schema.columns WHERE table_name = 'a')"
  expect(await db.ask(`DO $$DECLARE t int; BEGIN ASSERT ${length} = 7; END$$`)).toBe('DO')
  const tables = "SELECT FROM pg_tables WHERE tablename = 'a'"
  expect(
    await db.ask(`DO $$#variable_conflict use_variable\nDECLARE c pg_class; BEGIN ASSERT EXISTS (${tables}); END$$`),
  ).toBe('DO')
  expect(await db.ask(tables)).toContain('SELECT 1')
  await db.close()
})
