/** Conversations that two nodes answer together, in either direction. */
import { expect, test } from 'vitest'
import {
  bind,
  close,
  describe_,
  execute,
  message,
  parse,
  query,
  RawClient,
  sync,
  terminate,
} from '../server/raw-client.ts'
import { ask, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'

const WRITE = 'insert into t values (7) returning n'
const RUN = [bind('', ''), execute(), sync]
const NOT_UTF8 = Buffer.from("select 'é'\0", 'latin1')
const BAD_PARSE = message('P', Buffer.of(0), NOT_UTF8, Buffer.alloc(2))
const COUNT = [query('select count(*) from t')]
const HOLD = [query('declare c cursor with hold for values (4), (5)')]
const once = (sql: string, name = '') => [parse(name, sql), bind('', name), execute()]
const prepare = (sql: string) => [parse('', sql), describe_('S'), sync]
const failing = (name: string) => once('insert into t values (null)', name)

/** Turns, each answered before the next; a text is run by another session. Then the rows, errors and statuses that come. */
const CASES: Record<string, readonly [readonly (Buffer[] | string)[], string]> = {
  'the unnamed statement outlives a commit': [[prepare('select 1'), WRITE, RUN], 'I 1 I'],
  'and keeps its columns': [[prepare('table y'), 'alter table y add b int', RUN], 'I 0A000 I'],
  'it outlives a SET': [[prepare(WRITE), [...once('set a.b = 1', 'a'), sync], RUN], 'I I 7 I'],
  'and a skipped Parse': [
    [prepare('select 1'), prepare(WRITE), [...failing('a'), ...prepare('select 2')], RUN],
    'I I 23502 I 7 I',
  ],
  'also before that is answered': [
    [prepare(WRITE), prepare('select 1'), [...failing('a'), ...prepare('select 2'), ...RUN]],
    'I I 23502 I 1 I',
  ],
  'and a skipped Close': [[prepare(WRITE), [...failing('a'), close('S'), ...RUN], RUN], 'I 23502 I 7 I'],
  'a failed Parse ends it': [[prepare('select 1'), prepare('table missing'), RUN], 'I 42P01 I 26000 I'],
  'so does a Query': [[prepare(WRITE), [query('select 1')], [...once(WRITE, 'a'), ...RUN]], 'I 1 I 7 26000 I'],
  'a text that is not UTF-8 fails its block': [
    [[query(`begin; ${WRITE}`)], [message('Q', NOT_UTF8)], [query('commit')], COUNT],
    '7 T 22021 E I 0 I',
  ],
  'and its pipeline': [[[...once(WRITE), BAD_PARSE, ...RUN], COUNT], '7 22021 I 0 I'],
  'and overtakes no answer': [[[...once('select 1'), BAD_PARSE, ...RUN]], '1 22021 I'],
  'a Bind without names fails its pipeline': [[[...once(WRITE), message('B'), sync], COUNT], '7 08P01 I 0 I'],
  'messages find a held cursor': [
    [HOLD, [describe_('P', 'c'), sync], [execute('c', 1), sync], [close('P', 'c'), sync], HOLD],
    'I I 4 I I I',
  ],
  'also behind a query': [[HOLD, [...once('select 1'), execute('c', 1), sync]], 'I 1 4 I'],
  'SET TRANSACTION READ ONLY shows until its message ends': [
    [[query('set transaction read only; show transaction_read_only')], [query('show transaction_read_only')]],
    'on I off I',
  ],
  'the code of a shutdown ends no session': [[[query('do $$ begin raise admin_shutdown; end $$')]], '57P01 I'],
  'Close finds what PREPARE has made': [
    [[query('prepare a as select 1')], [close('S', 'a'), sync], [query('execute a')]],
    'I I 26000 I',
  ],
}

const briefly = (line: string): string[] => /^(?:[DZ]|E ERROR) (\S+)/.exec(line)?.slice(1) ?? []

test(
  'a client cannot tell which node answers',
  async () => {
    const start = nodeStarter()
    const primary = await start('primary', '--mode', 'primary')
    const replica = await start('replica', '--mode', 'replica', ...following(primary))
    await waitForReplicas(primary, '1h')
    for (const [server, options] of [
      [replica, '-c alopex.max_staleness=0'],
      [primary, '-c alopex.read_from=replica'],
    ] as const)
      for (const [name, [turns, expected]] of Object.entries(CASES)) {
        await ask(primary, 'drop table if exists t, y; create table t (n int not null); create table y (a int)')
        const client = await RawClient.start(server.port, { user: 'postgres', database: 'postgres', options })
        const lines: string[] = []
        for (const turn of turns) {
          if (typeof turn === 'string') await ask(primary, turn)
          else {
            client.send(...turn)
            for (const [type] of turn) if (type === 0x51 || type === 0x53) lines.push(...(await client.until('Z')))
          }
        }
        client.close()
        expect.soft(lines.flatMap(briefly).join(' '), `${name}, ${options}`).toBe(expected)
      }
  },
  LIMIT_MS,
)

test(
  'what a client sends right before its Terminate is run and answered',
  async () => {
    const start = nodeStarter()
    const primary = await start('primary', '--mode', 'primary')
    const replica = await start('replica', '--mode', 'replica', ...following(primary))
    await waitForReplicas(primary, '1h')
    await ask(primary, 'create table t (n int)')
    const slow = 'insert into t select 7 from pg_sleep(0.2) returning n'
    for (const [server, options, messages, expected] of [
      [replica, '', [query(slow), query(WRITE)], '7 I 7 I'],
      [replica, '', [...once(slow), sync], '7 I'],
      [replica, '', [query(`begin; ${slow}`)], '7 T'],
      [primary, '-c alopex.read_from=replica', [query('select 1')], '1 I'],
      [primary, '', COUNT, '3 I'],
    ] as const) {
      const client = await RawClient.start(server.port, { user: 'postgres', database: 'postgres', options })
      client.socket.end(Buffer.concat([...messages, terminate]))
      const lines = await client.rest()
      expect.soft(lines.flatMap(briefly).join(' ')).toBe(expected)
      expect.soft(lines.at(-2)).toMatch(/^Z/)
    }
  },
  LIMIT_MS,
)
