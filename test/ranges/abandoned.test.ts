/** The only holder of a table is lost for good. Once the table is dropped, whatever reads the whole store works again. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { Engine } from '../../storage/engine/engine.ts'
import { rangeId, timestamp } from '../../storage/keys/brand.ts'
import { type KeySpan, REMOVALS, tableSpan } from '../../storage/keys/map.ts'
import { withoutAbandoned } from '../../storage/kv/abandoned.ts'
import type { RangeState } from '../../storage/kv/cuts.ts'
import { KvError } from '../../storage/range/errors.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { cli, program } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

const commandOf = (name: string): string => new URL(`../../cluster-cli/bin/${name}.js`, import.meta.url).pathname
const filled = (name: string): string =>
  `create table ${name} (id int primary key, n int unique); insert into ${name} select i, i from generate_series(1, 100) i`
const SUMS = "select (select sum(n) from first)::int, (select sum(n) from last)::int, to_regclass('lost')"

test('a lost range is passed over when its tables are dropped, and no sooner', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-abandoned-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster')
  await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  // What an earlier table has left empty lies in the lost range too.
  await ask(a, [filled('first'), filled('lost'), filled('earlier'), filled('last')].join(';'))
  await ask(a, 'drop table earlier; alter table lost set (alopex.replicas = 1)')
  await untilAnswer(a, "select cardinality(members), balanced from alopex_ranges('lost'), alopex_sharding", [[1, true]])
  await ask(a, 'alter system set alopex.balance = off')
  await ask(a, "select alopex_split('lost', 50)")
  await ask(a, "select alopex_move((select range from alopex_route('lost', 1)), '{b}'::text[])")
  await ask(a, "select alopex_move((select range from alopex_route('lost', 50)), '{c}'::text[])")
  // Former holders answer for a moment, unless they lack a commit.
  await ask(a, 'delete from lost where id = 100')
  const [[before]] = (await ask(a, "select alopex_changes_hold('early')")) as [[string]]
  await c.kill()

  const unreadable = { code: '57P03', message: expect.stringMatching(/^range \d+ cannot be read/) }
  await expect(ask(a, 'table lost')).rejects.toMatchObject(unreadable)
  await expect(ask(a, 'vacuum')).rejects.toMatchObject(unreadable)
  await ask(a, 'drop table lost')
  // Who reads from before the DROP would miss its rows.
  await expect(ask(a, `select from alopex_changes('early', ${before}, 0)`)).rejects.toMatchObject(unreadable)

  await ask(a, 'vacuum')
  await ask(a, 'create database copy template postgres')
  expect(await cli(a, 'snapshot', 'create', '--out', join(folder, 'snapshot'))).toMatchObject({ code: 0 })
  expect(await cli(a, 'backup', join(folder, 'backups'))).toMatchObject({ code: 0, err: '' })
  await program(process.execPath, [commandOf('alopex-cli'), 'restore', join(folder, 'backups'), join(folder, 'data')])
  const restored = await startAlopex({ folder: join(folder, 'data') })
  onTestFinished(() => restored.dispose())
  expect(await ask(restored, SUMS)).toEqual([[5050, 5050, null]])

  // As migrate and backup --follow read.
  const [[after]] = (await ask(a, "select alopex_changes_hold('late')")) as [[string]]
  await ask(a, 'delete from first where id = 1; delete from last where id = 2')
  const { rows } = await (await connect(a)).query(
    `select old_row as old from alopex_changes('late', ${after}, 0) where old_row is not null`,
  )
  expect(rows).toEqual([{ old: ['1', '1'] }, { old: ['2', '2'] }])
})

test('of lost ranges, those stay that any table reaches into, in whatever order tables come', () => {
  const span = (from: number, to: number): KeySpan => ({ from: tableSpan(5, from).from, to: tableSpan(5, to).from })
  const scan = ({ from }: KeySpan) => {
    if (from !== REMOVALS.from) throw new KvError({ kind: 'out-of-reach', range: rangeId(2) }, 'lost')
    return { next() {}, close() {} }
  }
  const ranges = [0, 10, 20, 30, 40, 50, 60].map((from) => ({ ...span(from, from + 10), placement: {} }) as RangeState)
  const tables = [span(59, 60), span(12, 13), span(10, 31)]
  const left = withoutAbandoned({ scan } as unknown as Engine, ranges, () => tables, [span(5, 65)], timestamp(1))
  expect(left).toEqual([span(10, 40), span(50, 60)])
})
