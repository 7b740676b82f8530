/** A view opens no way to write a system catalog. PostgreSQL lets a superuser do that, so it has no answer to record. */
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a change through a view over a catalog is refused, as one of the catalog is', async () => {
  const { ask, close } = await openEmbedded()
  await ask('create view classes as select oid, relname from pg_class; create view above as table classes')
  for (const change of ["update classes set relname = 'x'", 'delete from above', "insert into above values (1, 'x')"])
    expect(await ask(change)).toContain('permission denied: "pg_class" is a system catalog')
  await close()
})
