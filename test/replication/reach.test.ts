/** The quick look at a statement's text never passes over what the parser would find to last in the session. */
import { beforeAll, expect, test } from 'vitest'
import { parseQuery, parserReady } from '../../sql/parser/parser.ts'
import { mayLast, reachOf } from '../../sql/session/nodes/reach.ts'

beforeAll(() => parserReady)

async function lasts(sql: string): Promise<boolean> {
  const nodes = (await parseQuery(sql)).map(({ node }) => node)
  const { leavesState, sets, deallocates } = reachOf(nodes, undefined)
  return leavesState || sets || deallocates !== undefined
}

test.each([
  'set work_mem = 100',
  '/* select */ reset all',
  'select 1;; discard all',
  'insert into t values (1);\n-- select\ndeallocate p',
  'update t set a = 1; listen here',
  'prepare p as select 1',
  'declare c cursor with hold for select 1',
  'select 1 into/**/TEMP t',
  'select 1 into local temporary t',
  `delete from t where pg_catalog."set_config"('a.b', 'c', false) = ''`,
  'select pg_try_advisory_lock(1)',
  'insert into t select setseed(0)',
  'select set_limit(0.5)',
  'set seed = 0.5',
  'select U&"setsee\\0064"(0)',
])('%s lasts', async (sql) => {
  expect([await lasts(sql), mayLast(sql)]).toEqual([true, true])
})

test.each([
  "INSERT INTO hosts (templateid, name) values (1, 'set');\n",
  ' update t set a = 1; delete from t',
  'select * from t for update',
])('%s need not be parsed', async (sql) => {
  expect([await lasts(sql), mayLast(sql)]).toEqual([false, false])
})
