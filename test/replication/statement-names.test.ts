/** What fails or is skipped changes no prepared statement, on whichever node it ran. A session that passes nothing on says what is right. */
import { expect, test } from 'vitest'
import { bind, close, execute, message, parse, query, RawClient, sync } from '../server/raw-client.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

const WRITE = 'insert into t values (7) returning n'
const FAILS = 'insert into t values (null)'
const RUN = [bind('', 'a'), execute(), sync]
const once = (sql: string) => [parse('', sql), bind('', ''), execute()]
const prepare = (sql: string) => [parse('a', sql), sync]
const COPY = 'copy t from stdin'
const DATA = [message('d', Buffer.from('1\n')), message('c', Buffer.alloc(0))]
const each = (...texts: string[]) => texts.map((text) => [query(text)])
const TABLE = each('drop table if exists y; create table y (a int, b int); insert into y values (1, 2)')
const RESHAPE = 'alter table y drop a, add c text'
const inBlock = (turn: Buffer[]) => [...each('begin'), turn, ...each('commit')]
const BY_INT4 = [bind('', 'a', [Buffer.of(0, 0, 0, 1)], [1]), execute(), sync]

/** Each turn is sent at once, and answered before the next. Then the statement runs. */
const CASES = {
  'other rows in a block': [...TABLE, prepare('table y'), RUN, ...each(RESHAPE), ...inBlock(RUN), ...inBlock(RUN)],
  'other rows after a block': [...TABLE, ...inBlock(prepare('table y')), ...each(RESHAPE), RUN],
  'other rows undo a write': [
    ...TABLE,
    prepare('table y'),
    ...each(RESHAPE),
    [...once('delete from y'), ...RUN],
    ...each('select count(*) from y'),
  ],
  'the first rows again': [...TABLE, prepare('table y'), ...each(RESHAPE), ...inBlock(RUN), ...TABLE, ...inBlock(RUN)],
  'a parameter keeps its type in a block': [
    ...TABLE,
    prepare('select b from y where a = $1'),
    ...each('alter table y alter a type real'),
    ...inBlock(BY_INT4),
  ],
  'and after one': [
    ...TABLE,
    ...inBlock(prepare('select b from y where a = $1')),
    ...each('alter table y alter a type real'),
    BY_INT4,
  ],
  'a refused DISCARD ALL': [prepare('select 1'), ...each('begin', 'discard all', 'rollback', 'begin')],
  'a name stays taken': [prepare('select 1'), ...each(`${FAILS}; deallocate a`), prepare('select 2')],
  'one of two deallocations': [prepare(WRITE), ...each(`deallocate a; ${FAILS}; deallocate all`), prepare('select 2')],
  'a skipped Parse and DEALLOCATE': [[...once(FAILS), parse('a', WRITE), ...once('deallocate a'), sync]],
  'two refused names': [prepare(WRITE), [...prepare(`${WRITE} + 1`), ...prepare(`${WRITE} + 2`)]],
  'a refused and a skipped name': [prepare('select 1'), [parse('a', WRITE), ...prepare(WRITE)]],
  'behind a failed read': [prepare('select 1'), [...once('select 1 / count(*) from t where n < 0'), ...prepare(WRITE)]],
  'a function deallocates': [
    prepare(WRITE),
    ...each("do $$begin execute 'deallocate all'; end$$"),
    prepare('select 2'),
  ],
  'behind a COPY': [[query(COPY), ...DATA, ...prepare(WRITE), ...RUN]],
  'first run behind a COPY': [
    prepare('select 1'),
    [...once(COPY), ...DATA, sync, ...once(WRITE), ...RUN, query(WRITE)],
  ],
  'a skipped Close': [prepare(WRITE), [...once(FAILS), close('S', 'a'), sync]],
  'first bound in a failed block': [
    ...each('begin'),
    prepare('select 1'),
    ...each('commit', 'begin read only', 'select 1 / 0'),
    RUN,
    ...each('rollback'),
  ],
}

async function hold(server: TestServer, turns: readonly Buffer[][], options = ''): Promise<string[]> {
  const client = await RawClient.start(server.port, { user: 'postgres', database: 'postgres', options })
  const lines: string[] = []
  for (const turn of [...turns, RUN]) {
    client.send(...turn)
    for (const [type] of turn) if (type === 0x51 || type === 0x53) lines.push(...(await client.until('Z')))
  }
  client.close()
  return lines.filter((line) => !line.startsWith('S alopex.session_token'))
}

test(
  'through a replica, and with a replica that answers for the primary',
  async () => {
    const start = nodeStarter()
    const primary = await start('primary', '--mode', 'primary')
    await ask(primary, 'create table t (n int not null); create table y ()')
    const replica = await start('replica', '--mode', 'replica', ...following(primary))
    await waitForReplicas(primary, '1h')
    for (const [name, turns] of Object.entries(CASES)) {
      const expected = await hold(primary, turns)
      expect(await hold(replica, turns), name).toEqual(expected)
      expect(await hold(primary, turns, '-c alopex.read_from=replica'), name).toEqual(expected)
    }

    // A Parse that a dying replica has not answered may come again.
    const client = await connect(primary)
    await client.query("set alopex.read_from = 'replica'")
    await expect.poll(async () => (await client.query('select pg_is_in_recovery() as is')).rows).toEqual([{ is: true }])
    const named = { name: 'again', text: 'select 5 as n' }
    process.kill(replica.pid, 'SIGSTOP')
    const failed = expect(client.query(named)).rejects.toMatchObject({ code: '40001' })
    await ask(primary, 'select pg_sleep(0.2)')
    await replica.kill()
    await failed
    expect((await client.query(named)).rows).toEqual([{ n: 5 }])
  },
  LIMIT_MS,
)
