/** Aggregates over the columns that scans keep agree with a model, whatever was written since: on threads, replicas and old snapshots. */
import type pg from 'pg'
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { forcedThreads } from '../support/server.ts'

const ROWS = 20_000
const ROUNDS = 20
const TOTALS = 'select count(*)::float8, sum(v)::float8, sum(v::int8 * w)::float8 from t'

const totals = async (client: pg.Client) => (await client.query({ text: TOTALS, rowMode: 'array' })).rows

function totalsOf(model: ReadonlyMap<number, number>): number[][] {
  const sumOf = (term: (id: number, v: number) => number) => [...model].reduce((sum, [id, v]) => sum + term(id, v), 0)
  return [[model.size, sumOf((_, v) => v), sumOf((id, v) => id * v)]]
}

test(
  'updates, inserts, deletes, rollbacks and VACUUM between scans',
  async () => {
    const start = nodeStarter()
    const primary = await start('first', '--mode', 'primary', ...forcedThreads(3))
    const replica = await start('second', '--mode', 'replica', ...following(primary))
    await untilAnswer(primary, "select count(*)::int from alopex_nodes where state = 'streaming'", [[1]])
    await ask(primary, 'create table t (id int primary key, w int, v int)')
    await ask(primary, `insert into t select 2 * i, 2 * i, 1 from generate_series(1, ${ROWS}) i`)
    const [writer, inPieces, alone, old] = await Promise.all([1, 2, 3, 4].map(() => connect(primary)))
    await alone!.query('set max_parallel_workers_per_gather = 0')
    let model = new Map(Array.from({ length: ROWS }, (_, i) => [2 * i + 2, 1]))
    let then = model

    for (let round = 0; round < ROUNDS; round++) {
      if (round % 8 === 0) {
        await old!.query('commit')
        await writer!.query('vacuum t')
        await old!.query('begin isolation level repeatable read')
        then = model
      }
      expect(await totals(old!)).toEqual(totalsOf(then))
      const stride = [1, 997, 301, 2000][round % 4]!
      const ids = Array.from({ length: 60 }, (_, i) => (round * 7919 + i * stride) % (2 * ROWS))
      const [put, removed] = [[...new Set(ids.filter((_, i) => i % 3 > 0))], ids.filter((_, i) => i % 3 === 0)]
      const next = new Map([...model, ...put.map((id) => [id, round] as const)])
      for (const id of removed) next.delete(id)
      await writer!.query(`begin;
        insert into t select id, id, ${round} from unnest(array[${put}]) id on conflict (id) do update set v = excluded.v;
        delete from t where id in (${removed})`)
      expect(await totals(writer!)).toEqual(totalsOf(next))
      expect(await totals(alone!)).toEqual(totalsOf(model))
      await writer!.query(round % 5 === 4 ? 'rollback' : 'commit')
      if (round % 5 !== 4) model = next
      const found = await Promise.all([totals(inPieces!), totals(alone!), totals(old!)])
      expect(found).toEqual([model, model, then].map(totalsOf))
      await untilAnswer(replica, TOTALS, totalsOf(model))
    }
  },
  LIMIT_MS,
)
