/** Four nodes, of which the coordinator holds no entries of the vector indexes: their searches give what a scan of the table gives. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { following, LIMIT_MS, primaryOf, until, untilAnswer } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const SLOW = { timeout: LIMIT_MS }
const nodes: TestServer[] = []
const clients: pg.Client[] = []
let client: pg.Client

async function connect({ host, port }: TestServer): Promise<pg.Client> {
  const options = '-c enable_seqscan=off -c enable_sort=off -c alopex.min_recall=1'
  const opened = new pg.Client({ host, port, user: 'postgres', database: 'postgres', options })
  opened.on('error', () => {})
  await opened.connect()
  clients.push(opened)
  return opened
}

/** On a loaded machine a holder may be late. */
async function sql(text: string, on = client): Promise<unknown[]> {
  for (;;) {
    try {
      return (await on.query<unknown[]>({ text, rowMode: 'array' })).rows?.flat() ?? []
    } catch (error) {
      if ((error as { code: string }).code !== '57P03') throw error
    }
  }
}

const vectorOf = (number: string): string =>
  `array[${[1, 2, 3, 4].map((place) => `sin((${number}) * ${place}.${place}7 + ${place})`).join()}]::vector`
const rowsFor = (from: number, to: number): string =>
  `select i, i % 3, i % 10, ${vectorOf('i')} from generate_series(${from}, ${to}) i`
const nearest = (where = 'true', limit = 10, distance = `v <-> '[0.3, -0.2, 0.5, 0.1]'`): string =>
  `select id from items where ${where} order by ${distance} limit ${limit}`
const planOf = async (query: string): Promise<string> =>
  (await sql(`explain (analyze, costs off, timing off) ${query}`)).join('\n')

/** No index serves a distance that something is added to. */
const exactly = (query: string, on = client): Promise<unknown[]> =>
  sql(query.replace(/order by (.*) limit/, 'order by ($1) + 0 limit'), on)

async function expectExact(on = client): Promise<void> {
  for (const query of [nearest(), nearest('id % 50 = 7'), nearest('kind = 4'), nearest('true', 900)])
    expect(await sql(query, on), query).toEqual(await exactly(query, on))
}

/** All ranges of the tables. */
async function moveTo(holders: string): Promise<void> {
  await until(async () => {
    const ranges = await sql('select range::int from alopex_ranges() where range > 1')
    for (const [place, range] of ranges.entries()) {
      const names = holders.split(',')
      const turned = names.map((_, at) => names[(at + place) % names.length])
      await sql(`select alopex_move(${range}, '{${turned.join()}}'::text[])`)
    }
    const placed = `select bool_and(members <@ '{${holders}}'::text[]) from alopex_ranges() where range > 1`
    return (await sql(placed))[0] === true
  })
}

/** Resolves with the plan, when graphs on other nodes serve all ranges. */
async function untilServed(query = nearest()): Promise<string> {
  let plan = ''
  await until(async () => /Node .* entries=/.test((plan = await planOf(query))) && !/read=|coordinator/.test(plan))
  return plan
}
const rangesIn = (plan: string): string[] =>
  [...plan.matchAll(/ranges=([\d,]+)/g)].flatMap(([, ids]) => ids!.split(','))

beforeAll(async () => {
  for (const name of ['node1', 'node2', 'node3', 'node4']) {
    const mode = nodes.length > 0 ? ['--mode', 'replica', ...following(nodes[0]!)] : ['--mode', 'cluster']
    const args = [
      '--name',
      name,
      '--region',
      nodes.length > 0 ? 'far' : 'near',
      '--threads',
      '1',
      '-c',
      'alopex.balance=off',
      ...mode,
    ]
    nodes.push(await startAlopex({ args, env: { ALOPEX_TEST_RANGE_ROWS: '1700' } }))
  }
  await untilAnswer(nodes[0]!, 'select count(*) >= 3 from alopex_nodes where votes', [[true]])
  client = await connect(nodes[0]!)
  await sql('create table items (id int primary key, tenant int, kind int, v vector(4)); create index on items (kind)')
  await sql(`insert into items ${rowsFor(1, 3000)}`)
  await sql('create index near on items using hnsw (v vector_l2_ops); analyze items')
  await moveTo('node2,node3,node4')
}, LIMIT_MS)

afterAll(async () => {
  await Promise.all(clients.map((each) => each.end()))
  await Promise.all(nodes.map((node) => node.dispose()))
}, LIMIT_MS)

test('each range of the entries is searched by one holder, in its graph', SLOW, async () => {
  const plan = await untilServed()
  expect(plan).toMatch(/Node node[234]: ranges=[\d,]+ entries=\d+ bytes=\d+/)
  expect(rangesIn(plan).length).toBeGreaterThan(1)
  expect(new Set(rangesIn(plan)).size).toBe(rangesIn(plan).length)
  await expectExact()
  await until(
    async () => `${await sql('select state, entries::int, tail::int from alopex_vector_indexes')}` === 'ready,3000,0',
  )
  await sql('set hnsw.ef_search = 40')
  expect(await planOf(nearest())).toMatch(/Effort: 40/)
  const [found, truth] = [await sql(nearest()), await exactly(nearest())]
  expect(found.filter((id) => truth.includes(id)).length).toBeGreaterThanOrEqual(8)
  await sql('reset hnsw.ef_search')
})

test('a function that searches is answered also where it cannot pause', SLOW, async () => {
  await untilServed()
  await sql(
    `create function first_of() returns int language plpgsql as $$ begin return (${nearest('true', 1)}); end $$`,
  )
  await sql(`create function all_of() returns int[] language plpgsql as $$
    declare id int; ids int[]; begin for id in ${nearest().replace('id', 'items.id')} loop ids := ids || id; end loop; return ids; end $$`)
  const truth = await exactly(nearest())
  await sql("set statement_timeout = '20s'")
  expect(await sql('select first_of(), all_of()')).toEqual([truth[0], truth])
  expect(await sql('select array_agg(first_of() order by i) from generate_series(1, 1) i')).toEqual([[truth[0]]])
  expect(await sql('select array_agg(all_of() order by i) from generate_series(1, 1) i')).toEqual([[truth]])
  await sql('reset statement_timeout')
})

test('a search sees its snapshot, its own writes, and nothing uncommitted', SLOW, async () => {
  const [old, writer] = [await connect(nodes[1]!), await connect(nodes[0]!)]
  await sql('begin isolation level repeatable read', old)
  const before = await sql(nearest(), old)
  await sql('begin', writer)
  await sql(`delete from items where id = ${before[0]}`, writer)
  await sql(`update items set v = '[9, 9, 9, 9]' where id = ${before[1]}`, writer)
  await sql(`insert into items values (0, 0, 4, '[0.3, -0.2, 0.5, 0.1]')`, writer)
  const after = await sql(nearest(), writer)
  expect(after.slice(0, 9)).toEqual([0, ...before.slice(2)])
  await expectExact(writer)
  expect(await sql(nearest())).toEqual(before)
  await sql('commit', writer)
  expect(await sql(nearest())).toEqual(after)
  expect(await sql(nearest(), old)).toEqual(before)
  await sql('commit', old)
})

test('large commits, and the splits that they bring, are followed', SLOW, async () => {
  const before = rangesIn(await untilServed()).length
  await sql(`update items set v = ${vectorOf('-id')} where id % 3 = 0`)
  await expectExact()
  for (let from = 3001; rangesIn(await planOf(nearest())).length === before; from += 600) {
    await sql(`insert into items ${rowsFor(from, from + 599)}`)
    await expectExact()
  }
  await moveTo('node3,node4,node2')
  await untilServed()
  await expectExact()
})

test('indexes by tenant, and of smaller elements, are spread too', SLOW, async () => {
  await sql('create index by_tenant on items using hnsw (tenant, v vector_l1_ops)')
  await sql("create index concurrently small on items using hnsw (v vector_cosine_ops) with (quantization = 'f16')")
  await moveTo('node2,node3,node4')
  await sql('set alopex.min_recall = 0.99')
  const [ofTenant, rough] = [
    nearest('tenant = 1', 10, "v <+> '[1, 0, 0, 1]'"),
    nearest('true', 3, "v <=> '[1, 0, 0, 1]'"),
  ]
  await until(async () => /by_tenant.*Node node[234]/s.test(await planOf(ofTenant)))
  expect(await sql(ofTenant)).toEqual(await exactly(ofTenant))
  await until(async () => /small.*Node node[234]/s.test(await planOf(rough)))
  expect(await sql(rough)).toEqual(await exactly(rough))
  await sql('reset alopex.min_recall; drop index by_tenant, small')
  expect(await sql('select indexname::text from alopex_vector_indexes')).toEqual(['near'])
})

test('ranges of the entries are merged under writes, and under an old snapshot', SLOW, async () => {
  // Ranges that were moved by hand are not merged: the cluster cuts these itself, and keeps them out of the coordinator's region.
  await sql("create table wide (id int primary key, v vector(256)) with (alopex.regions = 'far')")
  await sql('create index broad on wide using hnsw (v vector_l2_ops)')
  for (const setting of ["range_size = '256kB'", 'balance = on']) await sql(`alter system set alopex.${setting}`)
  const cuts = "select from alopex_jobs where kind = 'split' and relations = 'broad' and reason like 'it has%'"
  for (let from = 0; (await sql(`select exists (${cuts} and state = 'done')`))[0] === false; from += 200) {
    await sql(`insert into wide select i, array(select sin(i * j * 1.37 + j) from generate_series(1, 256) j)::vector
      from generate_series(${from}, ${from + 199}) i`)
    await sql('select pg_sleep(1)')
  }
  await sql("alter system set alopex.range_size = '1GB'")
  await sql('analyze wide')
  const untilBalanced = () => until(async () => (await sql('select balanced from alopex_sharding'))[0] === true)
  await untilBalanced()
  // Distances stand for their rows: some are equal.
  const distance = "v <-> array_fill(0.1, '{256}')::vector"
  const first = (limit: number, what = distance): string =>
    `select ${what} from wide order by ${distance} limit ${limit}`
  const doomed = await exactly(first(100, 'id'))
  const parts = async (): Promise<number> => rangesIn(await planOf(first(10))).length
  const truth = await exactly(first(1_000_000))
  const before = rangesIn(await untilServed(first(10))).length
  const reader = await connect(nodes[0]!)
  await sql('begin isolation level repeatable read', reader)
  expect(await sql(first(10), reader)).toEqual(truth.slice(0, 10))
  await sql('alter system set alopex.balance_delay = 0')
  let gone = 0
  do {
    if (gone < doomed.length) await sql(`delete from wide where id = ${doomed[gone++]}`)
    expect(await sql(first(10))).toEqual(truth.slice(gone, gone + 10))
    expect(await sql('select state from alopex_vector_indexes')).not.toContain('failed')
  } while ((await parts()) === before)
  await untilBalanced()
  expect(rangesIn(await untilServed(first(10))).length).toBeLessThan(before)
  expect(await sql(first(truth.length))).toEqual(truth.slice(gone))
  expect(await sql(first(10), reader)).toEqual(truth.slice(0, 10))
  await sql('commit', reader)
  await sql('alter system set alopex.balance = off')
})

test('a silent holder, and a dead one, are made up for; so is the coordinator', SLOW, async () => {
  const keeper = async (): Promise<TestServer> => nodes[Number(/Node node(\d)/.exec(await untilServed())![1]) - 1]!
  const truth = await exactly(nearest())
  const { pid } = await keeper()
  process.kill(pid, 'SIGSTOP')
  try {
    expect(await sql(nearest())).toEqual(truth)
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  const dead = await keeper()
  await dead.kill()
  expect(await sql(nearest())).toEqual(truth)
  await sql(`delete from items where id = ${truth[0]}`)
  await untilServed()
  await expectExact()
  await dead.start()
  await until(async () => `${await sql("select count(*) from alopex_nodes where state = 'streaming'")}` === '3')
  await nodes[0]!.kill()
  await until(async () => {
    client = await connect(await primaryOf(nodes.slice(1)))
    return (await sql('select count(*) from items')).length > 0
  })
  await expectExact()
  expect(await planOf(nearest())).not.toContain('Node ')
})
