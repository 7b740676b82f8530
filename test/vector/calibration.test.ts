/** What a calibration asks for finds what was promised, of queries that are not stored. */

import { describe, expect, test } from 'vitest'
import { Graph } from '../../sql/vector/graph/graph.ts'
import { Audit } from '../../sql/vector/live/audit.ts'
import { Calibration } from '../../sql/vector/live/calibration.ts'
import { graphJudge } from '../../sql/vector/live/judge.ts'
import { random } from '../bench/vector/vector-data.ts'
import { isLong } from '../support/rounds.ts'
import { openDatabaseOver } from './database.ts'

const QUERIES = 250
const STORED = 4000

type Metric = 'l2' | 'cosine' | 'inner-product'
type Draw = (chance: () => number, gauss: () => number, i: number) => Float32Array

/** 40 centres, vectors about half a unit from their own. */
function mixture(dimensions: number): Draw {
  const centres: Float32Array[] = []
  return (chance, gauss) => {
    while (centres.length < 40) centres.push(Float32Array.from({ length: dimensions }, gauss))
    return centres[Math.floor(chance() * 40)]!.map((x) => x + gauss() * 0.5)
  }
}

/** Vectors come two by two. */
function twice(dimensions: number): Draw {
  let last = new Float32Array(dimensions)
  return (_, gauss, i) => {
    if (i % 2 === 0) last = Float32Array.from({ length: dimensions }, gauss)
    return last.slice()
  }
}

const SETS: readonly (readonly [name: string, metric: Metric, draw: Draw])[] = [
  ['clusters', 'cosine', mixture(48)],
  ['uniform', 'l2', (chance) => Float32Array.from({ length: 24 }, chance)],
  ['Gaussian', 'inner-product', (_, gauss) => Float32Array.from({ length: 32 }, gauss)],
  ['many twice', 'l2', twice(16)],
]

const bytesOf = ({ buffer }: Float32Array): Uint8Array => new Uint8Array(buffer)

/** Linked in this thread: the same graph in every run. */
async function graphOf(metric: Metric, vectors: readonly Float32Array[], m = 8): Promise<Graph> {
  const spec = { element: 'f32', metric, dimensions: vectors[0]!.length, m, efConstruction: 5 * m, seed: 3 } as const
  const graph = Graph.create(spec, { bytesMax: 64 << 20 })
  for (const vector of vectors) graph.append(bytesOf(vector), 1)
  await graph.linkAll(0, graph.slots)
  return graph
}

async function recallOf(graph: Graph, queries: readonly Float32Array[], effort: number, limit: number) {
  let found = 0
  for (const vector of queries) {
    const query = bytesOf(vector)
    const bound = (await graph.exact(query, { limit })).distances.at(-1)!
    const search = graph.search(query, { effort })
    const hits = (await search.next())!
    search.close()
    found += Math.min(limit, hits.distances.filter((distance) => distance <= bound).length)
  }
  return found / queries.length / limit
}

describe('a calibration', () => {
  test.each(SETS)('keeps what it promises: %s', async (_, metric, draw) => {
    const chance = random(11)
    const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
    const all = Array.from({ length: STORED + QUERIES }, (_, i) => draw(chance, gauss, i))
    // Of what comes twice, often one is stored.
    for (let i = all.length - 1; i > 0; i--) {
      const j = Math.floor(chance() * (i + 1))
      ;[all[i], all[j]] = [all[j]!, all[i]!]
    }
    const queries = all.slice(STORED)
    const graph = await graphOf(metric, all.slice(0, STORED))
    const calibration = new Calibration()
    await calibration.run(graph, STORED, () => false)
    for (const limit of [10, 40, 200])
      for (const promised of [0.9, 0.98]) {
        const effort = calibration.effortFor(promised, limit, 1, STORED)
        expect(effort).toBeLessThan(STORED / 3)
        expect(await recallOf(graph, queries, effort, limit)).toBeGreaterThan(promised - 0.005)
      }
    graph.close()
  })

  test('does not ask what is stored twice where there are others', async () => {
    const chance = random(21)
    const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
    const once = Array.from({ length: 2500 }, () => Float32Array.from({ length: 24 }, gauss))
    const all = [...once.slice(0, 2000), ...once.slice(500, 1500)]
    const graph = await graphOf('l2', all)
    const calibration = new Calibration()
    await calibration.run(graph, all.length, () => false)
    const effort = calibration.effortFor(0.9, 10, 1, all.length)
    expect(await recallOf(graph, once.slice(2000), effort, 10)).toBeGreaterThan(0.895)
    graph.close()
  })

  test('is careful before it has measured, and of a graph that has outgrown it', async () => {
    const calibration = new Calibration()
    const efforts = () => [4000, 20_000, 1e6].map((slots) => calibration.effortFor(0.95, 10, 1, slots))
    expect(efforts()).toEqual([200, 1000, 1280])
    const chance = random(1)
    const graph = await graphOf(
      'l2',
      Array.from({ length: 2000 }, () => Float32Array.of(chance(), chance())),
    )
    await calibration.run(graph, graph.slots, () => false)
    expect(efforts()).toEqual([10, 1000, 1280])
  })

  test('knows where no effort is enough: clusters that no link joins', async () => {
    const chance = random(5)
    const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
    const vectors: Float32Array[] = []
    for (let i = 0; i < 100; i++) {
      const centre = Float32Array.from({ length: 32 }, () => gauss() * 10)
      for (let j = 0; j < 60; j++) vectors.push(centre.map((x) => x + gauss() * 0.1))
    }
    const graph = await graphOf('l2', vectors, 2)
    const calibration = new Calibration()
    await calibration.run(graph, graph.slots, () => false)
    // A walk would look at as much as there is.
    expect(calibration.effortFor(0.95, 10, 1, graph.slots) * 20).toBeGreaterThan(graph.slots)
    graph.close()
  })

  test.each(['bit', 'f16'])(
    'of smaller elements compares with the vectors themselves: %s',
    { timeout: 60_000 },
    async (quantization) => {
      const chance = random(31)
      const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
      const text = () => `[${Array.from({ length: 32 }, () => gauss().toFixed(3)).join(',')}]`
      const db = await openDatabaseOver()
      try {
        await db.run('create table q (id int primary key, v vector(32))')
        const rows = Array.from({ length: 3000 }, (_, i) => `(${i}, '${text()}')`)
        await db.run(`insert into q values ${rows.join(',')}`)
        await db.run(`create index on q using hnsw (v vector_cosine_ops) with (quantization = ${quantization})`)
        const recall = async (queries: number) => {
          let found = 0
          for (let i = 0; i < queries; i++) {
            const near = `select id from q order by v <=> '${text()}' limit 10`
            await db.run('set enable_seqscan = off')
            const ids = (await db.rows(near)).flat()
            await db.run('set enable_seqscan = on; set enable_indexscan = off')
            const truth = new Set((await db.rows(near)).flat())
            await db.run('set enable_indexscan = on')
            found += ids.filter((id) => truth.has(id)).length / (queries * 10)
          }
          return found
        }
        // It has yet to measure itself.
        expect(await recall(5)).toBeGreaterThan(0.85)
        const [index] = db.indexes()
        while (index!.status.calibration.length === 0) await new Promise((resolve) => setTimeout(resolve, 20))
        const least = index!.status.calibration.find(({ effort, depth }) => effort === 10 && depth === 10)!
        // Signs alone tell little.
        if (quantization === 'bit') expect(least.recall).toBeLessThan(0.5)
        else expect(least.recall).toBeGreaterThan(0.5)
        expect(await recall(40)).toBeGreaterThan(0.93)
      } finally {
        await db.close()
      }
    },
  )

  test.each([
    { size: 20, dimensions: 128, limits: [10, 30] },
    { size: 150, dimensions: 32, limits: [10, 300] },
  ])(
    'of bits holds where clusters of $size end',
    { tags: 'slow', timeout: 120_000 },
    async ({ size, dimensions, limits }) => {
      const chance = random(41)
      const noise = () => Array.from({ length: dimensions }, () => chance() - 0.5)
      const centres = Array.from({ length: Math.floor(STORED / size) }, noise)
      const text = (i: number) =>
        `'[${noise().map((x, j) => (centres[i % centres.length]![j]! + x * 0.3).toFixed(4))}]'`
      const db = await openDatabaseOver()
      try {
        await db.run(`create table q (id int primary key, v vector(${dimensions}))`)
        await db.run(`insert into q values ${Array.from({ length: STORED }, (_, i) => `(${i}, ${text(i)})`)}`)
        await db.run('create index on q using hnsw (v vector_cosine_ops) with (quantization = bit)')
        await db.run('set enable_seqscan = off')
        while (db.indexes()[0]!.status.calibration.length === 0) await new Promise((resolve) => setTimeout(resolve, 20))
        for (const limit of limits) {
          let found = 0
          for (let i = 0; i < 40; i++) {
            const near = `select id from q order by (v <=> ${text(i)})`
            const truth = new Set((await db.rows(`${near} + 0 limit ${limit}`)).flat())
            found += (await db.rows(`${near} limit ${limit}`)).flat().filter((id) => truth.has(id)).length
          }
          expect(found / 40 / limit, `LIMIT ${limit}`).toBeGreaterThan(0.93)
        }
      } finally {
        await db.close()
      }
    },
  )

  test('is made again when some vectors of a harder kind have come', { timeout: 120_000 }, async () => {
    const db = await openDatabaseOver()
    try {
      const filled = (rows: number, element: string) =>
        `insert into q select array(select ${element} from generate_series(1, 64) j where i > 0) from generate_series(1, ${rows}) i`
      await db.run(`create table q (v vector(64)); select setseed(0.5); ${filled(3000, 'random() * (j <= 4)::int')}`)
      await db.run('create index on q using hnsw (v vector_l2_ops)')
      const leastRecall = () => db.indexes()[0]!.status.calibration[0]?.recall
      await expect.poll(leastRecall, { timeout: 50_000 }).toBeGreaterThan(0.97)
      await db.run(filled(1500, 'random()'))
      await expect.poll(leastRecall, { timeout: 50_000 }).toBeLessThan(0.95)

      await db.run('set enable_seqscan = off')
      const planWith = async (added: number) =>
        (await db.rows(`explain select from q order by (v <-> '[${Array(64).fill(1)}]') + ${added} limit 1`)).join()
      expect(await planWith(1)).toContain('q_v_idx')
      expect(await planWith(0)).not.toContain('q_v_idx')
    } finally {
      await db.close()
    }
  })

  test.each(isLong ? ['none', 'f16'] : ['none'])(
    'learns from queries that are harder than stored vectors: %s',
    { timeout: 400_000 },
    async (quantization) => {
      const chance = random(41)
      const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
      const near = (centre: number[], spread: number) => centre.map((x) => x + spread * gauss())
      const topic = () => near(Array(48).fill(0), 1)
      const passages = Array.from({ length: 250 }, topic).flatMap((centre) =>
        Array.from({ length: 20 }, () => near(centre, 0.4)),
      )
      const db = await openDatabaseOver()
      try {
        await db.run('create table q (id int primary key, v vector(48)); set enable_seqscan = off')
        await db.run(`insert into q values ${passages.map((v, i) => `(${i}, '[${v}]')`)}`)
        await db.run(`create index on q using hnsw (v vector_l2_ops) with (quantization = ${quantization})`)
        const table = () => db.indexes()[0]!.status.calibration
        await expect.poll(() => table().length, { timeout: 100_000 }).toBeGreaterThan(0)
        const recall = async () => {
          let found = 0
          for (const query of Array.from({ length: 100 }, topic)) {
            const distances = passages.map((v) => v.reduce((sum, x, i) => sum + (x - query[i]!) ** 2, 0))
            const bound = Float64Array.from(distances).sort()[9]!
            const rows = await db.rows(`select id from q order by v <-> '[${query}]' limit 10`)
            found += rows.filter(([id]) => distances[Number(id)]! <= bound).length
            await new Promise((resolve) => setTimeout(resolve, 5))
          }
          return found / 1000
        }
        await expect.poll(recall, { timeout: 250_000 }).toBeGreaterThan(0.93)
        const [stored, asked] = table().filter(({ effort }) => effort === 10)
        expect(asked!.isAsked).toBe(true)
        expect(asked!.recall).toBeLessThan(stored!.recall - 0.1)
      } finally {
        await db.close()
      }
    },
  )

  test('unlearns what a checkpoint has of real queries from many easy ones, not from a few', async () => {
    const chance = random(9)
    const vectors = Array.from({ length: 1000 }, () => Float32Array.from({ length: 4 }, chance))
    const graph = await graphOf('l2', vectors)
    const stored = { share: 1, depth: 10, effort: 10, recall: 0.95, error: 0.01 }
    const table = [stored, { ...stored, recall: 0.5, isAsked: true as const }]
    const isOver = () => false
    const audited = { graph, linked: 1000, edition: 0, isOver, judging: () => graphJudge(graph, 1000, isOver) }
    const audit = new Audit()
    const after = async (queries: Float32Array[]) => {
      for (const packed of queries.map(bytesOf)) await audit.add({ packed, walked: packed }, audited)
      return audit.rowsBeside(table)
    }
    expect(await after(vectors.slice(0, 16))).toBeUndefined()
    expect(await after(vectors.slice(16, 64))).toEqual([])
    graph.close()
  })

  test('has all measured where many real queries fall short at any effort, but not for a few', async () => {
    const chance = random(5)
    const gauss = () => Math.sqrt(-2 * Math.log(chance())) * Math.cos(2 * Math.PI * chance())
    const around = (centre: Float32Array) => centre.map((x) => x + gauss() * 0.1)
    const centres = Array.from({ length: 100 }, () => Float32Array.from({ length: 32 }, () => gauss() * 10))
    const vectors = centres.flatMap((centre) => Array.from({ length: 60 }, () => around(centre)))
    // With so few links the graph falls into parts.
    const graph = await graphOf('l2', vectors, 2)
    const linked = graph.slots
    const isOver = () => false
    const audited = { graph, linked, edition: 0, isOver, judging: () => graphJudge(graph, linked, isOver) }
    const calibration = new Calibration()
    calibration.restore([{ share: 1, depth: 10, effort: 10, recall: 0.99, error: 0 }])
    const audit = new Audit()
    const effortAfter = async (asked: Float32Array[]) => {
      for (const packed of asked.map(around).map(bytesOf)) await audit.add({ packed, walked: packed }, audited)
      calibration.takeAsked(audit.rowsBeside(calibration.table)!)
      return calibration.effortFor(0.95, 10, 1, linked)
    }
    expect(await effortAfter(centres.slice(0, 32))).toBe(1280)
    expect(await effortAfter(centres.slice(32, 64))).toBe(linked)
    graph.close()
  })

  test('tells what it measured, with its error', async () => {
    const chance = random(8)
    const graph = await graphOf(
      'l2',
      Array.from({ length: 1000 }, () => Float32Array.from({ length: 8 }, chance)),
    )
    const calibration = new Calibration()
    await calibration.run(graph, graph.slots, () => false)
    const near = calibration.table.filter(({ depth }) => depth === 10)
    expect(near[0]).toMatchObject({ share: 1, effort: 10 })
    expect(near.at(-1)!.recall).toBeGreaterThanOrEqual(0.998)
    for (const { recall, error } of calibration.table) {
      expect(recall).toBeLessThanOrEqual(1)
      expect(error).toBeLessThan(0.05)
    }
    const restored = new Calibration()
    restored.restore(calibration.table)
    expect(restored.effortFor(0.97, 30, 1, 1000)).toBe(calibration.effortFor(0.97, 30, 1, 1000))
    graph.close()
  })
})

test('a quantized graph that has outgrown what it measured takes as many candidates as a new one', () => {
  const calibration = new Calibration()
  expect(calibration.effortFor(0.95, 10, 1, 12_000, true)).toBe(10_000)
  calibration.restore([{ share: 1, depth: 10, effort: 40, recall: 1, error: 0 }])
  calibration.slots = 1000
  expect(calibration.effortFor(0.95, 10, 1, 1500, true)).toBeLessThanOrEqual(40)
  expect(calibration.effortFor(0.95, 10, 1, 12_000, true)).toBe(10_000)
})
