/** Changes of shape that meet what users have set up, or a node that is late. */
import { mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { urlOf } from '../support/doors.ts'
import type { TestServer } from '../support/server.ts'

async function pair(script: string) {
  const start = nodeStarter()
  const a = await start('a')
  await ask(a, script)
  return { start, a, b: await start('b', '--mode', 'replica', ...following(a)) }
}
/** Of a cluster that has the sequence `s`. */
async function untilWriting(consistency: string, ...nodes: TestServer[]): Promise<void> {
  for (const at of nodes) await untilAnswer(at, "select alopex_consistency(), nextval('s') > 0", [[consistency, true]])
}
async function switchTo(consistency: string, ...nodes: TestServer[]): Promise<void> {
  await ask(nodes[0]!, `select alopex_set_consistency('${consistency}')`)
  await untilWriting(consistency, ...nodes)
}

test('event triggers that raise stop no switch, and stay as they were', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair(`create sequence s; create table t (id serial primary key);
    create function guard() returns event_trigger language plpgsql as $$ begin raise 'no DDL here'; end $$;
    create event trigger drops on sql_drop execute function guard();
    create event trigger resting on sql_drop execute function guard();
    create event trigger sequences on ddl_command_start when tag in ('ALTER SEQUENCE') execute function guard();
    alter event trigger resting disable; alter event trigger sequences enable always`)
  await switchTo('ap', a, b)
  await ask(b, 'insert into t default values')
  await switchTo('cp', a, b)
  expect(await ask(a, 'select count(*)::int from t')).toEqual([[1]])
  expect(await ask(b, 'select evtenabled from pg_event_trigger order by evtname')).toEqual([['O'], ['D'], ['A']])
  await expect(ask(a, 'drop table t')).rejects.toThrow('no DDL here')
})

test('the way back waits for a peer that is still opening', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const many = Array.from({ length: 300 }, (_, n) => `create sequence s${n}`)
  const { a, b } = await pair(['create sequence s', ...many].join(';'))
  await ask(a, "select alopex_set_consistency('ap')")
  process.kill(b.pid, 'SIGSTOP')
  await untilWriting('ap', a).finally(() => process.kill(b.pid, 'SIGCONT'))
  while (!b.said.includes('writes apart')) await sleep(5)
  await untilAnswer(a, "select alopex_set_consistency('cp') is not null", [[true]])
  await untilWriting('cp', a, b)
})

test('a member starts where it cannot write its notes, as on a full disk', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create sequence s')
  await b.stop()
  mkdirSync(join(b.folder, 'node.json.new'))
  await b.start()
  await untilWriting('cp', a, b)
})

test('all write on where a node cannot note the way back, as on a full disk', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create sequence s')
  await switchTo('ap', a, b)
  for (const node of [a, b]) {
    const obstacle = join(node.folder, 'node.json.new')
    mkdirSync(obstacle)
    await expect(ask(a, "select alopex_set_consistency('cp')")).rejects.toThrow('node.json.new')
    await untilWriting('ap', a, b)
    rmdirSync(obstacle)
  }
  await switchTo('cp', a, b)
})

test('nodes do not part again without a peer that is not back yet', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { start, a, b } = await pair('create sequence s; create table t (id serial primary key)')
  const c = await start('c', '--mode', 'replica', ...following(a))
  await switchTo('ap', a, b, c)
  await ask(a, "select alopex_set_consistency('cp', 'majority')")
  await c.kill()
  await untilWriting('cp', a, b)
  await expect(ask(a, "select alopex_set_consistency('ap')")).rejects.toThrow('the node "c" cannot be reached')
  await c.start()
  await untilWriting('cp', c)
})

test("a database's default role does not hold for the nodes' own sessions", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create sequence s; create table t (id serial primary key); create role app')
  await ask(a, 'grant all on s to app; alter database postgres set role = app')
  for (const consistency of ['ap', 'cp']) {
    await ask(a, `set role none; select alopex_set_consistency('${consistency}')`)
    await untilWriting(consistency, a, b)
  }
})

test('a replica by division goes by the settings that came with its store', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [a, b] = await Promise.all([start('a'), start('b')])
  await ask(a, "alter system set work_mem = '7MB'")
  await ask(a, 'alter system set max_prepared_transactions = 3')
  await ask(a, `select alopex_divide('${urlOf(b)}')`)
  const shown = "select current_setting('work_mem'), current_setting('max_prepared_transactions')"
  expect(await ask(b, shown)).toEqual([['7MB', '3']])
})

test('sequences with the widest steps and the narrowest types are dealt', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair(`create sequence s; create sequence up increment ${2n ** 62n} minvalue ${-(2n ** 63n)};
    create sequence down increment ${-(2n ** 63n)} maxvalue ${2n ** 63n - 1n} cycle;
    create sequence small as smallint increment 20000 minvalue -32768; create sequence back as int increment -2000000000 maxvalue 2147483647`)
  const DEFINED =
    "select start_value, increment_by, min_value, max_value from pg_sequences where schemaname = 'public' order by 1, 2"
  const DRAWN = "select nextval('up'), nextval('down'), nextval('small'), nextval('back')"
  const defined = await ask(a, DEFINED)
  await switchTo('ap', a, b)
  const drawn = [await ask(a, DRAWN), await ask(b, DRAWN)].flat(2)
  expect(new Set(drawn).size).toBe(8)
  await switchTo('cp', a, b)
  expect(await ask(b, DEFINED)).toEqual(defined)
  expect(await ask(a, "select nextval('small')")).toEqual([['27232']])
})

test('what is renamed during the switch is as before afterwards', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b } = await pair(`create sequence s; create table t (id serial primary key); insert into t default values;
    create table z (id int primary key)`)
  const SYNCING =
    "select relname from pg_trigger join pg_class c on c.oid = tgrelid where tgname = 'alopex_sync' and relname <> 'store'"
  const switchBeside = async (table: string, renames: string): Promise<unknown> => {
    const holder = await connect(a)
    await holder.query('begin; lock z')
    const switched = switchTo('ap', a, b).catch((error: { code: string }) => error.code)
    await untilAnswer(a, SYNCING, [[table]])
    await holder.query(`${renames}; commit`)
    return switched
  }
  // Peers would know both by one name.
  expect(await switchBeside('t', 'alter table t rename to u; create table t (id int primary key)')).toBe('42710')
  expect(await ask(a, SYNCING)).toEqual([])
  await ask(a, 'drop table t')
  expect(await switchBeside('u', 'alter table u rename to v; alter sequence t_id_seq rename to u')).toBeUndefined()
  for (const at of [a, b]) await ask(at, 'insert into v default values')
  await switchTo('cp', a, b)
  await ask(a, 'insert into v default values')
  expect(await ask(a, 'select count(*)::int from v')).toEqual([[4]])
  expect(await ask(a, SYNCING)).toEqual([])
})

test('an open transaction on another peer holds the way back up, and is named', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b } = await pair('create sequence s; create table t (n int primary key)')
  await switchTo('ap', a, b)
  const writer = await connect(b)
  await writer.query('begin; insert into t values (1)')
  await expect(ask(a, "select alopex_set_consistency('cp')")).rejects.toMatchObject({
    code: '55P03',
    hint: expect.stringContaining('An open transaction'),
  })
  await untilWriting('ap', a, b)
  await writer.query('commit')
  await untilAnswer(a, 'table t', [[1]])
})
