/** Many slots hold one vector, as placeholders do: they are found, and do not keep searches from what else there is. */
import { crc32 } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { Graph, type GraphSpec } from '../../sql/vector/graph/graph.ts'
import { GraphPool } from '../../sql/vector/graph/pool.ts'
import { plainSearch } from '../../sql/vector/graph/twin.ts'

const LIMITS = { bytesMax: 64 << 20 }
const SLOTS = 3000
const SPEC: GraphSpec = { element: 'f32', metric: 'l2', dimensions: 48, m: 16, efConstruction: 64 }

/** A share of the slots holds the placeholder, give or take `jitter`; the others, and the queries, lie in clusters. */
function sample(share: number, element: number, jitter = 0) {
  let state = 1
  const random = () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32
  const spread = () => random() + random() + random() - 1.5
  const centres = Array.from({ length: 100 }, () => Float32Array.from({ length: SPEC.dimensions }, spread))
  const ordinary = () => new Uint8Array(centres[Math.floor(random() * 100)]!.map((n) => n + spread() * 1.2).buffer)
  const placeholder = new Uint8Array(new Float32Array(SPEC.dimensions).fill(element).buffer)
  const around = (by: number) =>
    new Uint8Array(new Float32Array(placeholder.buffer).map((n) => n + spread() * by).buffer)
  const copy = () => (jitter === 0 ? placeholder : around(jitter))
  return {
    placeholder,
    around,
    stored: Array.from({ length: SLOTS }, () => (random() < share ? copy() : ordinary())),
    queries: Array.from({ length: 50 }, ordinary),
    allow: Uint8Array.from({ length: SLOTS / 8 }, () => 1 << Math.floor(random() * 8)),
  }
}

async function linked(spec: GraphSpec, stored: readonly Uint8Array[], pool?: GraphPool): Promise<Graph> {
  const graph = Graph.create(spec, LIMITS, pool)
  for (const vector of stored) graph.append(vector, 1)
  await graph.linkAll(0, stored.length)
  return graph
}

async function recall(graph: Graph, queries: readonly Uint8Array[], limit: number, allow?: Uint8Array) {
  let found = 0
  for (const query of queries) {
    const bound = (await graph.exact(query, { limit, allow })).distances.at(-1)! + 1e-4
    const search = graph.search(query, { effort: Math.max(limit, 40), allow })
    found += (await search.next())!.distances.subarray(0, limit).filter((distance) => distance <= bound).length
    search.close()
  }
  return found / queries.length / limit
}

test.each([
  ['l2', 0.1, 0],
  ['l2', 0.5, 1],
  ['cosine', 0.3, 1],
  ['inner-product', 0.3, 1],
] as const)('%s, a share of %d all %d: also filtered, after deletes and a restore', async (metric, share, element) => {
  const spec = { ...SPEC, metric }
  const { placeholder, stored, queries, allow } = sample(share, element)
  const check = async (graph: Graph) => {
    expect(await recall(graph, [placeholder], 100)).toBe(1)
    expect(await recall(graph, [placeholder], 10, allow)).toBe(1)
    expect(await recall(graph, queries, 10)).toBeGreaterThan(0.95)
    expect(await recall(graph, queries, 10, allow)).toBeGreaterThan(0.95)
  }
  let graph = await linked(spec, stored)
  await check(graph)
  // The first of the placeholders among them.
  const isGone = (slot: number) => slot < 200 || slot % 10 === 0
  for (const slot of stored.keys()) if (isGone(slot)) graph.markDeleted(slot, 2)
  await check(graph)
  for (let restores = 0; restores < 2; restores++) {
    graph = await Graph.restore(spec, LIMITS, graph.checkpoint(SLOTS))
    for (const [slot, vector] of stored.entries()) if (!isGone(slot)) graph.setVector(slot, vector)
    await graph.dropAbsent()
    await check(graph)
  }
})

test.each(['l2', 'cosine'] as const)('%s: near copies are told apart, and hide no neighbour', async (metric) => {
  const spec = { ...SPEC, metric }
  const { placeholder, around, stored, queries, allow } = sample(0.2, 1, 5e-3)
  const similar = Array.from({ length: 60 }, () => around(0.5))
  const all = [...queries, placeholder, ...stored, ...similar]
  const check = async (graph: Graph, isThere: (slot: number) => boolean) => {
    const missed: number[] = []
    for (const [slot, vector] of all.entries()) {
      const search = graph.search(vector, { effort: 40 })
      if (isThere(slot) && (await search.next())!.slots[0] !== slot) missed.push(slot)
      search.close()
    }
    expect(missed.length).toBeLessThan(5)
    expect(await recall(graph, similar, 10, allow)).toBeGreaterThan(0.95)
  }
  let graph = await linked(spec, all)
  await check(graph, () => true)
  for (const query of [placeholder, ...similar.slice(0, 3)]) {
    const search = graph.search(query, { effort: 40 })
    const plain = plainSearch(
      spec,
      graph.memory,
      (slot) => all[slot]!,
      query,
      40,
      () => true,
    )
    const { distances } = (await search.next())!
    const last = plain.at(-1)!.distance
    expect(distances.at(-1)).toBeCloseTo(metric === 'l2' ? Math.sqrt(last) : last, 6)
    search.close()
  }
  // The original among them.
  const isThere = (slot: number) => slot % 10 !== 0
  graph = await Graph.restore(spec, LIMITS, graph.checkpoint(all.length))
  for (const [slot, vector] of all.entries()) if (isThere(slot)) graph.setVector(slot, vector)
  await graph.dropAbsent()
  await check(graph, isThere)
})

/** With what it has measured. */
async function nearest(graph: Graph, query: Uint8Array) {
  const search = graph.search(query, { effort: 40 })
  const hits = (await search.next())!
  search.close()
  return { ...hits, visited: search.visited }
}

const floatsOf = (vector: Uint8Array) => new Float32Array(vector.buffer)
const moved = (vector: Uint8Array, by: Uint8Array, factor = 1) =>
  new Uint8Array(floatsOf(vector).map((n, i) => n + floatsOf(by)[i]! * factor).buffer)

test('equal vectors come before the near copies among them', async () => {
  const { around, stored, queries } = sample(0, 0)
  const [own] = queries as [Uint8Array]
  const mixed = Array.from({ length: 600 }, (_, i) => (i % 5 === 1 ? moved(own, around(1e-3)) : own))
  const { distances } = await nearest(await linked(SPEC, [...stored, ...mixed]), own)
  expect([...distances]).toEqual(new Array(40).fill(0))
})

test('of many clusters of near copies a search measures its own', async () => {
  const { around, queries } = sample(0, 0)
  const all = Array.from({ length: 5000 }, (_, i) => moved(queries[i % 50]!, around(1e-3)))
  const { slots, visited } = await nearest(await linked(SPEC, all), all[4321]!)
  expect(slots[0]).toBe(4321)
  expect(visited).toBeLessThan(600)
})

test('near copies of one vector stay a chain, even where they are most of all', async () => {
  const { around, stored, queries } = sample(0, 0)
  const few = stored.slice(0, 300)
  const graph = await linked(SPEC, [...few, ...Array.from({ length: 5000 }, () => moved(queries[0]!, around(3e-3)))])
  expect(graph.needsNearLinked).toBe(false)
  expect(await recall(graph, few, 1)).toBe(1)
})

test('vectors along a line, in any order, are no copies of each other', async () => {
  const [from, along] = sample(0, 0).queries as [Uint8Array, Uint8Array]
  const all = Array.from({ length: 6000 }, (_, i) => moved(from, along, (crc32(`${i}`) / 2 ** 32) * 0.3))
  const graph = await linked(SPEC, all)
  const distances = []
  for (const vector of all.slice(0, 300)) distances.push((await nearest(graph, vector)).distances[0]!)
  expect(distances.filter((distance) => distance > 0).length).toBeLessThan(5)
  expect(graph.needsNearLinked).toBe(false)
})

test('a graph whose nodes close in on a chain asks to be built otherwise, also after a restore', async () => {
  const { around, stored, queries } = sample(0, 0)
  const [own] = queries as [Uint8Array]
  const copies = Array.from({ length: 20 }, () => moved(own, around(5e-3)))
  const graph = await linked(SPEC, [...stored, ...copies])
  expect(graph.needsNearLinked).toBe(false)
  for (let i = 0; i < 100; i++) graph.link(graph.append(moved(own, around(0.027)), 1))
  expect(graph.needsNearLinked).toBe(true)
  expect((await Graph.restore(SPEC, LIMITS, graph.checkpoint(graph.slots))).needsNearLinked).toBe(true)
})

test('linked by threads, and once more, they come before all others, each once, round after round', async () => {
  const pool = new GraphPool(2)
  onTestFinished(() => pool.close())
  const { placeholder, stored } = sample(0.5, 1)
  const graph = await linked(SPEC, stored, pool)
  await graph.linkAll(0, SLOTS / 2)
  const search = graph.search(placeholder, { effort: 70 })
  const slots: number[] = []
  for (let hits = await search.next(); hits !== undefined; hits = await search.next()) slots.push(...hits.slots)
  expect(slots.toSorted((a, b) => a - b)).toEqual([...stored.keys()])
  expect(slots.slice(0, 1400).filter((slot) => stored[slot] !== placeholder)).toEqual([])
  graph.close()
})

test('a checkpoint of version 5, which knows no copies, is read', async () => {
  const { stored, queries } = sample(0, 0)
  const blocks = [...(await linked(SPEC, stored)).checkpoint(SLOTS)]
  const head = Buffer.from(Buffer.from(blocks[0]!.subarray(4)).toString().replace('"version":6', '"version":5'))
  const sealed = Buffer.concat([Buffer.from(Uint32Array.of(crc32(head)).buffer), head])
  const graph = await Graph.restore(SPEC, LIMITS, blocks.with(0, sealed))
  for (const [slot, vector] of stored.entries()) graph.setVector(slot, vector)
  await graph.dropAbsent()
  expect(await recall(graph, queries, 10)).toBeGreaterThan(0.95)
})
