/** Which index a foreign key finds its children by, where none has all its columns. */
import { expect, test } from 'vitest'
import { compileEnv } from '../../sql/executor/executor.ts'
import { foreignKeyOf } from '../../sql/executor/modify/foreign-key.ts'
import type { ClientSession } from '../../sql/session/client-session.ts'
import type { Oid } from '../../storage/keys/brand.ts'
import { openEmbedded } from '../session/embedded.ts'

test.each([
  ['1, i', 'select', 'by_parent'],
  ['1, i', 'analyze', 'by_parent'],
  ['i, 1', 'analyze', 'child_pkey'],
])('tenants and parents %s, after %s: %s', async (values, last, index) => {
  const embedded = await openEmbedded()
  await embedded.ask(`create table parent (tenant int, id int, primary key (tenant, id));
    create table child (tenant int, parent int, id serial, primary key (tenant, id), foreign key (tenant, parent) references parent);
    create index by_parent on child (parent);
    insert into parent select ${values} from generate_series(1, 100) i; insert into child table parent; ${last}`)
  const oid = Number.parseInt(await embedded.ask("select 'child'::regclass::oid"), 10) as Oid
  const { catalog } = (await embedded.session()) as ClientSession
  const child = catalog.relation(oid)!
  const key = foreignKeyOf(child, child.constraints.find(({ type }) => type === 'f')!, compileEnv(catalog, 'once'))
  expect(key.childPath?.relation.name).toBe(index)
  await embedded.close()
})
