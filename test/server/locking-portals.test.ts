/** Portals that lock rows and are read in portions, as by JDBC's fetch size or asyncpg's fetchrow, beside PostgreSQL. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'
import { bind, close, execute, parse, query, RawClient, sync } from './raw-client.ts'

/** A number of rows to execute, a statement, or messages. A statement behind "other:" is a second session's. */
type Step = number | string | Buffer[]

const open = (text: string): Buffer[] => [parse('', text), bind('p', '', [])]
const ALL = open('table t order by id for update')
const unnamed = (text: string): Buffer[] => [parse('', text), bind('', '', [])]
const ONE = "create procedure pg_temp.one(inout a int) language sql as 'select 1'"
const FREE = 'other: select id from t order by id for update skip locked'

async function transcript({ port }: TestServer, steps: readonly Step[]): Promise<string[]> {
  const [own, other] = [await RawClient.start(port), await RawClient.start(port)]
  const fill = 'create table t (id int primary key, v int); insert into t select generate_series(1, 5), 0'
  const lines: string[] = []
  for (const step of [fill, 'begin', ...steps, 'commit', 'table t order by id', 'close all; drop table t']) {
    const client = String(step).startsWith('other:') ? other : own
    if (typeof step === 'string') client.send(query(step.replace('other:', '')))
    else client.send(...(typeof step === 'number' ? [execute('p', step)] : step), sync)
    // Descriptions have OIDs, and PostgreSQL refuses at Bind some of what is refused at Execute here.
    lines.push(...(await client.until('Z')).filter((line) => !/^[T2]/.test(line)))
  }
  own.close()
  other.close()
  return lines
}

describe.runIf(postgresBin() !== undefined)('a portal', () => {
  let servers: TestServer[]
  beforeAll(async () => {
    servers = await Promise.all([startAlopex(), startPostgres()])
  })
  afterAll(() => Promise.all(servers.map((server) => server.dispose())))

  test.each<[string, Step[]]>([
    ['locks what it gives', [ALL, 1, FREE, 2, FREE, 2, 2, 2, FREE]],
    ['leaves the rest of a queue', [open('table t order by -id for update skip locked'), 1, [close('P', 'p')], FREE]],
    ['passes by its own later writes', [ALL, 1, 'delete from t where id = 2', 'insert into t values (9)', 0]],
    ['takes later changes', [ALL, 1, 'other: update t set v = 7 where id = 3; delete from t where id = 4', 9]],
    ['keeps its snapshot', [ALL, 1, 'other: insert into t values (6)', 'select count(*) from t', 0]],
    ['has it from its Bind', [ALL, 'other: insert into t values (6)', 'insert into t values (7)', FREE, 0]],
    ['has it in portions too', [ALL, 'other: insert into t values (0)', 'update t set v = 1 where id = 1', 2, 0]],
    [
      'gives the transaction its snapshot',
      ['set transaction isolation level repeatable read', ALL, 'other: update t set v = 1 where id = 1', 0],
    ],
    ['locks its table at Bind', [ALL, 'other: begin; lock t in exclusive mode nowait', 'other: rollback', 0]],
    [
      'waits for its table at Bind',
      [
        'commit',
        [parse('q', 'table t for update')],
        "begin; set local lock_timeout = '50ms'",
        'other: begin; lock t',
        [bind('p', 'q', [])],
        'other: rollback',
      ],
    ],
    [
      'without a name has it from the Sync',
      [unnamed('table t order by id for update'), 'other: insert into t values (6)', [execute('')]],
    ],
    ['runs without a block', ['commit', [...ALL, execute('p')], FREE, ALL, 0]],
    ['is read by FETCH alone', [ALL, 'other: insert into t values (0)', 'fetch 2 p', FREE]],
    [
      'meets a conflict',
      ['set transaction isolation level repeatable read', ALL, 1, 'other: update t set v = 1 where id = 3', 1, 1],
    ],
    ['goes on beside updates', [ALL, 2, 'update t set v = 1 where id < 3', 2, 'update t set id = 7 where id = 4', 2]],
    ['outlives a later savepoint', [ALL, 1, 'savepoint s', 1, 'rollback to s', FREE, 0]],
    ['outlives a savepoint behind its Bind', [ALL, 'savepoint s', 1, 'rollback to s', 1, FREE]],
    ['ends with its savepoint', ['savepoint s', ALL, 1, 'rollback to s', 1]],
    ['ends with it unread', ['savepoint s', ALL, 'rollback to s', 1]],
    [
      'ends with it without locks',
      ['savepoint s', 'update t set v = 9', open('table t order by id'), 1, 'rollback to s', 1],
    ],
    ['frees its name with it', ['savepoint s', open('delete from t returning id'), 1, 'rollback to s', ALL, 0]],
    [
      'outlives a release',
      ['savepoint s', open('table t order by id'), 1, 'release s; savepoint r', 1, 'rollback to r', 0],
    ],
    ['of EXECUTE ends with it', ['prepare q as table t', 'savepoint s', open('execute q'), 1, 'rollback to s', 1]],
    [
      'of FETCH ends with it',
      ['savepoint s; declare c cursor for table t', open('fetch all c'), 1, 'rollback to s', 1],
    ],
    ...[
      'show work_mem',
      'explain (costs off) select 1',
      'call pg_temp.one(null)',
      'set work_mem = 99',
      'commit',
      '',
    ].flatMap((text): [string, Step[]][] => [
      [`of "${text}" ends with it`, [ONE, 'savepoint s', open(text), 'rollback to s', 0]],
      [`of "${text}" outlives a later one`, [ONE, open(text), 'savepoint s', 'rollback to s', 0]],
    ]),
    ['of ROLLBACK TO ends with it', ['savepoint s', open('rollback to s'), 0, ALL, 0]],
    ['of ROLLBACK TO ends a failure', ['savepoint s', 'select 1 / 0', open('rollback to s'), 0, ALL, 0]],
    [
      'without a name ends with it',
      ['savepoint s', open('rollback to s'), unnamed('table t'), [execute('p'), execute('')]],
    ],
    ['without a name fails with it', ['savepoint s', unnamed('select 1 / v from t'), [execute('')], [execute('')]]],
    ['fails at the row that does', [open('select 1 / (3 - id) from t for share'), 1, 1, 1]],
    ['is refused where nothing is written', ['set transaction read only', [...ALL, execute('p', 1)]]],
    [
      'is not made of the statement before a failed Parse',
      ['commit', [parse('', 'table t')], [parse('', 'tabel t')], [bind('p', '', []), execute('p')]],
    ],
    ['keeps its table', [ALL, 1, 'truncate t']],
    ['is read by FETCH too', [ALL, 1, 'fetch 2 p', FREE, 0]],
    ['that has written is read by FETCH too', [open('update t set v = 1 returning id'), 1, 'fetch 2 p', 0]],
    [
      'may be a cursor',
      ['declare p cursor for table t for update', 2, 'delete from t where current of p', 'fetch p', 0],
    ],
    ['may be a held cursor', ['declare p cursor with hold for table t', 'commit', 2, 'fetch prior p', 0]],
  ])('%s', async (_, steps) => {
    const [ours, theirs] = await Promise.all(servers.map((server) => transcript(server, steps)))
    expect(ours).toEqual(theirs)
  })
})
