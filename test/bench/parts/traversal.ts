/**
 * `node test/bench/parts/traversal.ts [checkout]`: walks over a tree of 9,000 edges among 30,000 others, on three nodes whose coordinator
 * holds none of them. For each kind of table and each direction it tells the best time of three, and the round trips of that walk.
 */
import { http, sql } from '../../support/doors.ts'
import { startAlopex, type TestServer } from '../../support/server.ts'

const TREE_EDGES = 9000
const OTHER_EDGES = 30_000
const COLUMNS = '(source text, target text, PRIMARY KEY (source, target))'
const TABLES = {
  plain: `CREATE TABLE plain ${COLUMNS}; CREATE INDEX ON plain (target)`,
  hashed: `CREATE TABLE hashed ${COLUMNS} PARTITION BY HASH (source); CREATE INDEX ON hashed (target);
    ${[0, 1, 2, 3].map((n) => `CREATE TABLE hashed${n} PARTITION OF hashed FOR VALUES WITH (MODULUS 4, REMAINDER ${n})`).join(';')}`,
}

const [checkout] = process.argv.slice(2)
const servers: TestServer[] = []
const start = async (name: string, ...args: string[]): Promise<TestServer> => {
  servers.push(await startAlopex({ args: ['--name', name, ...args], ...(checkout !== undefined && { checkout }) }))
  return servers.at(-1)!
}

try {
  const first = await start('a', '--mode', 'cluster', '-c', 'alopex.balance=off')
  await Promise.all(['b', 'c'].map((name) => start(name, '--mode', 'replica', '--primary', `127.0.0.1:${first.port}`)))
  while ((await sql(first, 'SELECT FROM alopex_nodes WHERE votes')).length < 3) await sql(first, 'SELECT pg_sleep(0.1)')
  for (const [table, definition] of Object.entries(TABLES)) {
    await sql(first, definition)
    // Each edge of the tree is there in both directions, under two roots.
    await sql(
      first,
      `INSERT INTO ${table} SELECT md5('out' || (i - 1) / 10), md5('out' || i) FROM generate_series(1, ${TREE_EDGES}) i
       UNION ALL SELECT md5('in' || i), md5('in' || (i - 1) / 10) FROM generate_series(1, ${TREE_EDGES}) i
       UNION ALL SELECT md5('from' || i), md5('to' || i) FROM generate_series(1, ${OTHER_EDGES - TREE_EDGES}) i; ANALYZE ${table}`,
    )
  }
  for (const table of ['plain', 'hashed0', 'hashed1', 'hashed2', 'hashed3'])
    await sql(first, `SELECT alopex_split('${table}', ''::text)`)
  const ranges = await sql(first, 'SELECT range FROM alopex_ranges() WHERE range > 1')
  for (const [range] of ranges) await sql(first, `SELECT alopex_move(${range}, '{b,c}'::text[])`)

  const trips = async (): Promise<number> =>
    Number(/^alopex_remote_reads_total (\d+)/m.exec((await http(first, 'GET /metrics')).text)?.[1])
  for (const table of Object.keys(TABLES))
    for (const way of ['out', 'in']) {
      let best = { ms: Number.POSITIVE_INFINITY, text: '' }
      for (let round = 0; round < 3; round++) {
        const [before, began] = [await trips(), performance.now()]
        const walk = `SELECT count(edge) FROM alopex_graph_traverse('${table}', md5('${way}0'), 10, '${way}bound')`
        const [[edges]] = (await sql(first, walk)) as [[string]]
        const ms = performance.now() - began
        if (ms < best.ms) best = { ms, text: `${edges} edges, ${(await trips()) - before} round trips` }
        if (ms > 2000) break
      }
      console.log(`${table}, ${way}bound: ${Math.round(best.ms)} ms, ${best.text}`)
    }
} finally {
  await Promise.all(servers.map((server) => server.dispose()))
}
