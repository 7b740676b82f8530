/** PostgreSQL 15 has no NOT VALID foreign keys on partitioned tables, so there is no answer to record. */
import { expect, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

test("validating a partitioned table's foreign key reads the partitions, also with ONLY", async () => {
  const server = await openMemory()
  const session = await server.connect()
  const validate = 'alter table only p validate constraint k;'
  const setup = `create table r (a int primary key);
create table p (a int) partition by list (a);
create table p1 partition of p default;
insert into p values (1);
alter table p add constraint k foreign key (a) references r not valid;`
  expect(await runScript(session, setup)).not.toContain('ERROR')
  expect(await runScript(session, validate)).toContain('23503')
  expect(await runScript(session, `insert into r values (1);\n${validate}`)).not.toContain('ERROR')
  await session.close()
  await server.close()
})
