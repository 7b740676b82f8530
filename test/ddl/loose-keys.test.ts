/** Keys under nondeterministic collations, where the answers are not PostgreSQL's. */
import { expect, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

async function run(script: string): Promise<string[]> {
  const server = await openMemory()
  const session = await server.connect()
  await runScript(session, "create collation ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);\n")
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text.split('\n').filter((line) => !/^(>> |CREATE |INSERT |[A-Z]+ NAME:|$)/.test(line))
}

test('a unique key that hash partitions could not keep is refused', async () => {
  const refusal = (word: string) =>
    `ERROR:  0A000: a ${word} constraint on a hash partition key with the nondeterministic collation "ci" is not supported`
  expect(
    await run(`
create table h (k text collate ci primary key) partition by hash (k);
create table h (k text collate ci) partition by hash (k);
create unique index on h (k);
create unique index on h (k collate "C");
create table top (k text collate ci primary key) partition by list (k);
create table below partition of top default partition by hash (k);
alter table h alter k set not null;
alter table top attach partition h default;
`),
  ).toEqual([refusal('PRIMARY KEY'), refusal('UNIQUE'), refusal('PRIMARY KEY'), 'ALTER TABLE', refusal('PRIMARY KEY')])
})

test('an index is refused in a locale whose equal strings it would tell apart', async () => {
  expect(
    await run(`
create collation ko (provider = icu, locale = 'ko-u-ks-level1', deterministic = false);
create table t (k text collate ko unique);
`),
  ).toEqual([
    'ERROR:  0A000: an index by the nondeterministic collation "ko" is not supported',
    'DETAIL:  Indexes do not know which strings are equal in its locale.',
  ])
})

test('a foreign key compares bytes where the referenced index does', async () => {
  expect(
    await run(`
create table p (k text collate ci);
create unique index on p (k collate "C");
create table c (k text collate ci references p (k) on delete cascade);
create index on c (k);
insert into p values ('a'), ('A');
insert into c values ('a'), ('A');
delete from p where k collate "C" = 'a';
table c;
create table late (k text collate ci);
insert into late values ('a');
alter table late add foreign key (k) references p (k);
`),
  ).toEqual([
    'DELETE 1',
    'k',
    'A',
    'ERROR:  23503: insert or update on table "late" violates foreign key constraint "late_k_fkey"',
    'DETAIL:  Key (k)=(a) is not present in table "p".',
  ])
})

test('a stricter collation does not leave children without their parent', async () => {
  expect(
    await run(`
create table p (k text collate ci primary key);
create table c (k text references p);
insert into p values ('a');
insert into c values ('A');
alter table p alter k type text collate "C";
`),
  ).toEqual([
    'ERROR:  23503: insert or update on table "c" violates foreign key constraint "c_k_fkey"',
    'DETAIL:  Key (k)=(A) is not present in table "p".',
  ])
})

test.each(['gin', 'gist'])('a %s index of trigrams finds equal texts that share none', async (method) => {
  expect(
    await run(`
create extension pg_trgm;
create table t (k text collate ci);
insert into t values ('ａｂｃ');
create index on t using ${method} (k ${method}_trgm_ops);
set enable_seqscan = off;
select k from t where k = 'abc';
`),
  ).toContain('ａｂｃ')
})
