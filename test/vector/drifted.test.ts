/** A vector index whose condition, leading key or vector reads the time zone: a row's entry goes with the row all the same. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

const FIRST_DAY = "day(at) = '2024-01-01'"
const SOMETIMES = 'on_first_day(v, at)::vector(2)'

test.each([
  [`hnsw (v vector_l2_ops) where ${FIRST_DAY}`, FIRST_DAY, 'v'],
  [`ivfflat (v vector_l2_ops) with (lists = 1) where ${FIRST_DAY}`, FIRST_DAY, 'v'],
  [`hnsw (team, v vector_l2_ops) where ${FIRST_DAY}`, `team = 1 and ${FIRST_DAY}`, 'v'],
  ['hnsw (day(at), v vector_l2_ops)', FIRST_DAY, 'v'],
  ['hnsw (team, day(at), v vector_l2_ops)', `team = 1 and ${FIRST_DAY}`, 'v'],
  [`hnsw ((${SOMETIMES}) vector_l2_ops)`, 'true', SOMETIMES],
])('%s', async (index, condition, vector) => {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  const made = await db.ask(`create extension vector; set timezone = utc; set enable_seqscan = off;
    create function day(timestamptz) returns date immutable language plpgsql as 'begin return $1::date; end';
    create function on_first_day(v vector, at timestamptz) returns vector immutable language plpgsql
      as $$ begin return case when ${FIRST_DAY} then v end; end $$;
    create table t (id int primary key, v vector(2), team int default 1, at timestamptz default '2024-01-01 20:00Z');
    insert into t select i, array[i, 1]::vector from generate_series(1, 200) i;
    create index near on t using ${index}`)
  expect(made).not.toContain('ERROR')
  await db.ask("set timezone = 'Asia/Shanghai'")
  expect(await db.ask('delete from t where id in (1, 2, 4)')).toContain('DELETE 3')
  expect(await db.ask("update t set v = '[9000,1]' where id = 3")).toContain('UPDATE 1')
  await db.ask('set timezone = utc')
  const search = `select id from t where ${condition} order by ${vector} <-> '[0,1]' limit 3`
  expect(await db.ask(`explain ${search}`)).toContain('near')
  expect(await db.ask(search)).toBe('5\n6\n7\nSELECT 3')
})
