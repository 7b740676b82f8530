/** In a statement that the catalog keeps as a text, alopex_hybrid_search goes on meaning the table and columns that it was made for. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
  await run(`create schema home; create schema other; create table log (id text); create table asks (q text);
    create table home.docs (id int primary key, body text, e vector(2)); insert into home.docs values (1, 'fox', '[1,0]');
    create table other.docs (like home.docs including all); insert into other.docs values (55, 'fox', '[1,0]')`)
})
afterEach(() => db.close())

const run = async (sql: string): Promise<void> => expect(await db.ask(sql), sql).not.toContain('ERROR')

/** A function and a rule that search with these arguments, in which `?` stands for the words. */
async function keep(args: string): Promise<void> {
  const insert = (words: string) => `insert into log select id from alopex_hybrid_search(${args.replace('?', words)})`
  await run(`set search_path = home, public;
    create function public.search(q text) returns void begin atomic ${insert('q')}; end;
    create rule search as on insert to asks do also ${insert('new.q')};
    set search_path = other, public`)
}

async function expectFound(): Promise<void> {
  await run(`delete from log; select search('fox'); insert into asks values ('fox')`)
  expect(await db.ask('select string_agg(id, $$ $$) from log')).toMatch(/^1 1$/m)
}

const PLAIN = `'docs', 'body', ?, 'e', '[1,0]', 1`

describe('alopex_hybrid_search in a kept text', () => {
  test.each([
    PLAIN,
    `query => /* é */ ?, vector_column => 'e', query_vector => '[1,0]', text_column => 'body', tbl => 'docs'`,
    `'DOCS'::regclass, name 'body', lower(?), cast('e' as text), '[1,0]'`,
    `$x$docs$x$, E'bod\\171', ?, U&'\\0065', '[1,0]'`,
    `'do'\n'cs', $x$body$x$, ?, 'e', (select e from docs where body = 'fox')`,
  ])('keeps its table and follows its names: %s', async (args) => {
    await keep(args)
    await expectFound()
    for (const change of [
      'create temporary table docs (like other.docs including all)',
      `alter table home.docs rename body to "it's \\ Text"`,
      'alter table home.docs rename e to body',
      'alter table home.docs rename id to e',
      'alter table home.docs add q text',
      `alter table home.docs rename to "Doc's"`,
      'alter schema home rename to "new home"',
      `alter table "new home"."Doc's" set schema public`,
      `create index on "Doc's" using hnsw (body vector_cosine_ops)`,
    ]) {
      await run(change)
      await expectFound()
    }
  })

  test('only the names are written anew', async () => {
    await keep(`'docs', 'body', ? || ' or body or docs', 'e', '[1,0]', 1`)
    await run('alter table home.docs rename body to words; alter table home.docs rename id to key')
    expect(await db.ask(`select pg_get_functiondef('search'::regproc)`)).toContain(
      `insert into public.log select id from alopex_hybrid_search('home.docs', 'words', q || ' or body or docs', 'e', '[1,0]', 1)`,
    )
  })

  test('is restored as a dump has it: without a search path, and before the key', async () => {
    await keep(PLAIN)
    const printed = await db.ask(`select pg_get_functiondef('search'::regproc)`)
    await run('drop function search; alter table home.docs drop constraint docs_pkey')
    await run(`set search_path = ''; set check_function_bodies = off; ${/CREATE.*END/is.exec(printed)![0]}`)
    expect(await db.ask(`select public.search('fox')`)).toContain('ERROR 55000')
    await run('alter table home.docs rename to papers; alter table home.papers add primary key (id); reset search_path')
    await expectFound()
  })

  test('a rule needs the key at once', async () => {
    await run('create table docs (body text, e vector(2)); create table asking (q text)')
    expect(
      await db.ask(`create rule searching as on insert to asking do also
        select id from alopex_hybrid_search(${PLAIN.replace('?', 'new.q')})`),
    ).toContain('ERROR 55000')
  })

  test('a body that only reads cannot wait for the key', async () => {
    await run('create table docs (body text, e vector(2)); set check_function_bodies = off')
    expect(
      await db.ask(`create function search(q text) returns setof text begin atomic
        select id from alopex_hybrid_search(${PLAIN.replace('?', 'q')}); end`),
    ).toContain('ERROR 55000')
  })
})
