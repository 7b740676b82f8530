/** A database that is made from a template shares nothing with it, by whatever way its rows are found. */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

const TEMPLATE = `
create extension vector; create extension bloom;
create table users (id int primary key, mail text unique, code int, late int unique deferrable, span int4range, tags int[], place point,
  weight int, flag int, embedding vector(2), home text, exclude using btree (code with =), exclude using gist (span with &&));
insert into users select i, 'm' || i, i, i, int4range(i, i + 1), array[i], point(i, i), i, i, array[i, i], 'template' from generate_series(1, 3) i;
create index on users using hash ((id * 10)); create index on users (upper(mail)) where id > 0; create index on users using gin (tags);
create index on users using spgist (place); create index on users using brin (weight); create index on users using bloom (flag);
create index on users using hnsw (embedding vector_l2_ops);
create table orders (id int, owner int references users on delete cascade) partition by range (id);
create table rest partition of orders default; create index on orders (owner); insert into orders values (1, 1), (2, 2);
create materialized view seen as select id, home from users; create unique index on seen (id);
`
const WAYS = [
  'id = 2',
  "mail = 'm2'",
  'code = 2',
  'late = 2',
  'span @> 2',
  'id * 10 = 20',
  "upper(mail) = 'M2' and id > 0",
  "tags @> '{2}'",
  "place ~= '(2,2)'",
  'weight = 2',
  'flag = 2',
  "id = (select id from users order by embedding <-> '[2,2]' limit 1)",
]

test('a copy, and the copy of a copy, read and change only their own rows', async () => {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const ask = async (database: string, script: string): Promise<string[]> => {
    const session = await server.connect('postgres', database)
    const text = await runScript(session, `set enable_seqscan = off;\n${script.replaceAll('; ', ';\n')};\n`)
    await session.close()
    expect(text).not.toContain('ERROR')
    return text.split('\n').filter((line) => line.startsWith('= '))
  }
  await ask('alopex', TEMPLATE.trim().slice(0, -1))
  await ask('postgres', 'create database first template alopex; create database second template first')
  const databases = ['first', 'second', 'alopex']
  for (const database of databases)
    await ask(
      database,
      `update users set home = '${database}' where mail = 'm2'; refresh materialized view concurrently seen`,
    )
  await ask('second', "delete from users where mail = 'm1'")

  for (const database of databases) {
    const reads = [...WAYS.map((way) => `users where ${way}`), 'seen where id = 2'].map(
      (from) => `select '= ' || home from ${from}`,
    )
    expect(await ask(database, reads.join('; '))).toEqual(reads.map(() => `= ${database}`))
    const counts = "select '= ' || (select count(*) from users) || ' ' || (select count(*) from orders)"
    expect(await ask(database, counts)).toEqual([database === 'second' ? '= 2 1' : '= 3 2'])
  }
})

test("a copy cannot have another locale where rows lie by the template's, and pg_dump can unmark a template", async () => {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const ask = async (database: string, text: string): Promise<string> => {
    const session = await server.connect('postgres', database)
    const answer = await runScript(session, `${text};\n`)
    await session.close()
    return answer
  }
  const copy = (name: string, locale: string) =>
    ask('postgres', `create database ${name} template alopex locale '${locale}' is_template true`)
  await ask('alopex', 'create table plain (v text unique)')
  expect(await copy('harmless', 'en_US.UTF-8')).not.toContain('ERROR')
  await ask('alopex', 'create table parted (v text primary key) partition by range (v)')
  expect(await copy('other', 'en_US.UTF-8')).toMatch(/22023.*new collation \(en_US.UTF-8\) is incompatible/)
  expect(await copy('same', 'POSIX')).not.toContain('ERROR')

  expect(
    await ask('postgres', "UPDATE pg_catalog.pg_database SET datistemplate = false WHERE datname = 'same'"),
  ).toContain('UPDATE 1')
  expect(await ask('postgres', 'drop database same')).not.toContain('ERROR')
  expect(await ask('postgres', 'drop database harmless')).toContain('42809')
})
