/** With async a primary answers before anybody else has a commit: when it dies, the next one may lack some. */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer } from '../support/cluster.ts'

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname

/** What the role replica alone does not put to rest. */
const GUARDED = `
  create table guarded (id int primary key, drawn int generated always as identity, place int unique deferrable,
    during int4range, exclude using gist (during with &&) deferrable);
  create table guarded_log (id serial primary key, what text);
  create function logged() returns trigger language plpgsql as 'begin insert into guarded_log (what) values (tg_name); return new; end';
  create trigger always after insert or update on guarded for each row execute function logged();
  create trigger replica before insert or update on guarded for each statement execute function logged();
  create rule ruled as on update to guarded do also insert into guarded_log (what) values ('rule');
  alter table guarded enable always trigger always, enable replica trigger replica, enable always rule ruled;
  insert into guarded (id, place, during) values (1, 1, '[1,2)'), (2, 2, '[2,3)');
  create table guarded_line (id int primary key, place int unique, name text);
  create unique index on guarded_line (lower(name));
  insert into guarded_line values (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'c'), (4, 9, 'd'), (5, 10, 'e')`
/** Each row gets what one with a higher key has given up. */
const MOVING_UP = `
  update guarded_line set place = 4 where id = 3; update guarded_line set place = 3 where id = 2;
  update guarded_line set place = 2 where id = 1; insert into guarded_line values (0, 1, 'z');
  update guarded_line set name = 'f' where id = 5; update guarded_line set name = 'e' where id = 4`
const OF_GUARDED =
  'select g::text from guarded g union all select l::text from guarded_log l union all select p::text from guarded_line p order by 1'

test(
  'another node takes over, and what only the old primary had answered can be made again',
  async () => {
    const start = nodeStarter()
    const first = await start('first', '--mode', 'primary', '--replication', 'async')
    const second = await start('second', '--mode', 'replica', ...following(first))
    const third = await start('third', '--mode', 'replica', ...following(first))
    await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
    await ask(first, 'create table heard (word text)')
    await ask(first, "create table kept (id int primary key, note text); insert into kept values (1, 'shared')")
    await ask(first, 'create type pair as (a int, b text); create table alike (n numeric, p pair, j json)')
    await ask(first, "insert into alike values (1.0, '(,)', '{}'), (1.00, null, '{}'), (1.00, '(,)', '{}')")
    await ask(first, `alter table alike add x xml; update alike set x = '<?xml version="1.0"?><b/>'`)
    await ask(first, GUARDED)
    for (const node of [second, third]) await untilAnswer(node, 'select count(*)::int from guarded', [[2]])
    for (const node of [second, third]) await untilAnswer(node, 'select count(*)::int from alike', [[3]])

    // What the primary has answered ahead of the others, a replica's session reads.
    const session = await connect(second)
    await session.query('create table own (n int primary key)')
    for (let n = 0; n < 100; n++) {
      await session.query('insert into own values ($1)', [n])
      expect((await session.query('select from own where n = $1', [n])).rowCount).toBe(1)
    }

    // It goes on though nobody else is there.
    await second.kill()
    await third.kill()
    await ask(first, "insert into kept values (2, 'it''s lost')")
    await ask(first, "update kept set note = 'changed' where id = 1")
    // What the row was before is gone from this store.
    await ask(first, 'vacuum kept')
    await ask(first, "insert into heard values ('twice'), ('twice')")
    await ask(first, "update heard set word = 'again'")
    await ask(first, "delete from alike where scale(n) = 2 and p::text = '(,)'")
    await ask(first, "insert into guarded (id, place, during) values (3, 3, '[5,6)')")
    await ask(
      first,
      'update guarded set drawn = default, place = 3 - place, during = int4range(3 - id, 4 - id) where id < 3',
    )
    await ask(first, MOVING_UP)
    const guarded = await ask(first, OF_GUARDED)
    await ask(first, 'create role forgotten')
    await ask(first, 'create table "two\nlines; --" ()')
    await first.kill()

    await Promise.all([second.start(), third.start()])
    const next = await primaryOf([second, third])
    expect(await ask(next, 'select * from kept')).toEqual([[1, 'shared']])
    await ask(next, "insert into kept values (3, 'next')")

    await first.start()
    await untilAnswer(first, 'select id from kept order by id', [[1], [3]])

    // Any node may be asked.
    await untilAnswer(
      first,
      "select change, sql from alopex_lost where database <> '' and sql !~ '^-- type |alike|guarded'",
      [
        ['insert', "INSERT INTO public.kept (id, note) VALUES ('2', 'it''s lost');"],
        ['update', "UPDATE ONLY public.kept SET note = 'changed' WHERE id = '1' AND note = 'shared';"],
        ['insert', "INSERT INTO public.heard (word) VALUES ('twice');"],
        ['insert', "INSERT INTO public.heard (word) VALUES ('twice');"],
        ...Array(2).fill([
          'update',
          "UPDATE ONLY public.heard SET word = 'again' WHERE ctid = (SELECT ctid FROM ONLY public.heard WHERE word = 'twice' LIMIT 1);",
        ]),
        ['definition', '-- public."two lines; --" was created, altered, emptied or dropped'],
      ],
    )
    expect(await ask(first, "select change from alopex_lost where database = ''")).toEqual([['definition']])
    const script = execFileSync(
      process.execPath,
      [CLI, 'replication', 'lost', '-h', '127.0.0.1', '-p', `${next.port}`],
      {
        encoding: 'utf8',
      },
    )
    expect(script).toContain('-- first, ')
    const statements = script.split('\n').filter((line) => !/^(--|\\)/.test(line))
    await ask(next, statements.join('\n'))
    expect(await ask(next, 'select * from kept order by id')).toEqual([
      [1, 'changed'],
      [2, "it's lost"],
      [3, 'next'],
    ])
    expect(await ask(next, 'select * from heard')).toEqual([['again'], ['again']])
    expect(await ask(next, 'select alike::text from alike order by 1')).toEqual([
      ['(1.0,"(,)",{},<b/>)'],
      ['(1.00,,{},<b/>)'],
    ])
    expect(await ask(next, OF_GUARDED)).toEqual(guarded)
    await expect(ask(next, 'update guarded set drawn = 7')).rejects.toMatchObject({ code: '428C9' })
    // A newer write is not overwritten.
    await ask(next, "delete from kept where id = 2; update kept set note = 'newer'")
    await expect(ask(next, statements.join('\n'))).rejects.toThrow('the row has changed since')
  },
  LIMIT_MS,
)
