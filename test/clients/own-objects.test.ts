/** Text search objects, XML, extensions' types, foreign objects and row versions: over a restart, in psql, and through pg_dump. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { psql } from '../support/psql.ts'
import { postgresBin, startPostgres, type TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

const OBJECTS = `
create extension unaccent; create extension intarray; create extension earthdistance cascade; create extension postgres_fdw;
create type later;
create collation german (provider = icu, locale = 'de');
create domain page as xml check (xpath_exists('/a', value));
create domain place as cube check (cube_is_point(value));
create domain word as text collate german;
create text search dictionary stems (template = snowball, language = french);
create text search configuration fr (copy = french);
alter text search configuration fr alter mapping for word with unaccent, stems;
comment on text search configuration fr is 'no accents';
create table docs(title word, body page, tags int[], at place default '(1,2)', wanted query_int, config regconfig default 'fr');
create index on docs using gin (to_tsvector('fr', title));
create index on docs using gin (tags gin__int_ops);
create index on docs using gist (at);
insert into docs values ('Hôtels', '<a><b n="1"/></a>', '{1,2}', default, '1&!3');
create view parts as select xmlelement(name n, xmlattributes(title), n) from docs, xmltable('//b' passing body columns n int path '@n') x;
create server far foreign data wrapper postgres_fdw options (dbname 'unused');
grant usage on foreign server far to public;
create user mapping for public server far options (user 'it''s');
create foreign table remote(a int options (column_name 'b') not null) server far options (table_name 't');`

const QUESTIONS = [
  ...[
    'dF+ fr',
    'dFd+ stems',
    'dT later',
    'dD public.(page|place|word)',
    'dO',
    'd docs',
    'd remote',
    'det+',
    'deu+',
    'dx',
  ].map((command) => `\\${command}`),
  'set enable_seqscan = off;',
  `select * from docs, parts where to_tsvector('fr', title) @@ 'hotel' and tags @@ wanted and at <@ '(0,0),(3,3)';`,
].join('\n')

async function run(server: TestServer, input: string, database = 'alopex'): Promise<string> {
  const { out, code } = await psql(server, ['-q', '-v', 'ON_ERROR_STOP=1'], {
    input: `\\c ${database}\n${input}`,
    mergeErrors: true,
  })
  expect(code, out).toBe(0)
  return out
}

async function dump({ host, port }: TestServer): Promise<string> {
  const { stdout } = await promisify(execFile)(join(postgresBin()!, 'pg_dump'), [
    '-h',
    host,
    '-p',
    String(port),
    '-U',
    'postgres',
    'alopex',
  ])
  return stdout.replaceAll(/^(--|\\(un)?restrict).*\n/gm, '')
}

describe.skipIf(postgresBin() === undefined)('beside PostgreSQL', () => {
  let ours: TestServer
  let theirs: TestServer
  beforeAll(async () => {
    ;[ours, theirs] = await Promise.all([startTarget(), startPostgres()])
    await Promise.all([run(ours, OBJECTS), run(theirs, OBJECTS)])
  }, 300_000)
  afterAll(() => Promise.all([ours.dispose(), theirs.dispose()]))

  test('a restart keeps them, and psql shows the same', async () => {
    const versions = await run(ours, 'select ctid, xmin from docs')
    await ours.stop()
    await ours.start()
    expect(await run(ours, 'select ctid, xmin from docs')).toBe(versions)
    expect(await run(ours, QUESTIONS)).toBe(await run(theirs, QUESTIONS))
  }, 300_000)

  test('the dump is the same, and can be restored', async () => {
    const text = await dump(ours)
    expect.soft(text).toBe(await dump(theirs))
    await run(ours, 'create database restored')
    await run(ours, text, 'restored')
    expect(await run(ours, QUESTIONS, 'restored')).toBe(await run(ours, QUESTIONS))
  }, 300_000)

  test.each(['primary key', 'not null'])(
    'of two updates by the same xmin, the one that waits finds no row (%s)',
    async (key) => {
      for (const { host, port } of [theirs, ours]) {
        const [first, second] = [0, 1].map(
          () => new pg.Client({ host, port, user: 'postgres', database: 'postgres' }),
        ) as [pg.Client, pg.Client]
        await Promise.all([first.connect(), second.connect()])
        await first.query(`drop table if exists t; create table t(id int ${key}, n int)`)
        const { rows } = await first.query('insert into t values (1, 0) returning xmin')
        const update = (client: pg.Client) =>
          client.query('update t set n = n + 1 where id = 1 and xmin = $1', [rows[0].xmin])
        await first.query('begin')
        expect((await update(first)).rowCount).toBe(1)
        const waiting = update(second)
        while ((await first.query('select from pg_locks where not granted')).rowCount === 0);
        await first.query('commit')
        expect((await waiting).rowCount).toBe(0)
        await Promise.all([first.end(), second.end()])
      }
    },
  )
})
