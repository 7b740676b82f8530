/** Builds and searches use no more of the graphs' threads than their session allows. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Graph } from '../../sql/vector/graph/graph.ts'
import { GraphPool } from '../../sql/vector/graph/pool.ts'
import { openGraphs } from '../../sql/vector/graphs.ts'
import { type Database, openDatabaseOver } from './database.ts'

class WatchedPool extends GraphPool {
  readonly linkedBy: (number | undefined)[] = []
  searches = 0
  override link(graph: number, until: number, threads?: number): Promise<void> {
    this.linkedBy.push(threads)
    return super.link(graph, until, threads)
  }
  override run(...args: Parameters<GraphPool['run']>): ReturnType<GraphPool['run']> {
    this.searches++
    return super.run(...args)
  }
}

const pool = new WatchedPool(3)
let db: Database
beforeAll(async () => {
  db = await openDatabaseOver({ vectorGraphs: () => openGraphs(pool) })
  await db.rows(`
    CREATE EXTENSION IF NOT EXISTS vector;
    CREATE TABLE t (id int PRIMARY KEY, v vector(8));
    INSERT INTO t SELECT i, (SELECT array_agg(sin(i * j)) FROM generate_series(1, 8) j) FROM generate_series(1, 200) i`)
})
afterAll(() => db.close())

const INDEX = 'CREATE INDEX ON t USING hnsw (v vector_l2_ops) WITH (m = 4, ef_construction = 8)'

test.each([
  ['', 3],
  ['SET LOCAL max_parallel_maintenance_workers = 0', 1],
  ['SET LOCAL max_parallel_maintenance_workers = 7; SET LOCAL max_parallel_workers = 1', 2],
])('a build after "%s" asks for %i threads', async (settings, threads) => {
  await db.rows(`BEGIN; ${settings}; ${INDEX}; ROLLBACK`)
  expect(pool.linkedBy.splice(0)).toEqual([threads])
})

test('a long search goes to another thread, unless it is to stay', async () => {
  const spec = { element: 'f32', metric: 'l2', dimensions: 2000, m: 4, efConstruction: 8 } as const
  const graph = Graph.create(spec, { bytesMax: 2 ** 28 }, pool)
  const vector = (n: number) => new Uint8Array(new Float32Array(spec.dimensions).fill(n).buffer)
  for (let n = 0; n < 6000; n++) graph.append(vector(n), 1)
  const nearest = async (staysHere: boolean) => {
    const search = graph.sweep(vector(7.25), { effort: 3, from: 0, staysHere })
    const slots = Array.from((await search.next())?.slots ?? [])
    search.close()
    return [slots, pool.searches]
  }
  expect(await nearest(true)).toEqual([[7, 8, 6], 0])
  expect(await nearest(false)).toEqual([[7, 8, 6], 1])
  graph.close()
})
