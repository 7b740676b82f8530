/** A holder's graph of one range, over a store that the test writes as a range's log would. */
import { expect, onTestFinished, test } from 'vitest'
import type { NodeState } from '../../server/cluster/options.ts'
import { HeldEntries, HINTS_MAX } from '../../server/cluster/queries/held-entries.ts'
import { HeldGraphs } from '../../server/cluster/queries/held-graphs.ts'
import type { Log } from '../../server/monitoring/log.ts'
import { registerTypes } from '../../sql/types/types.ts'
import { openGraphs } from '../../sql/vector/graphs.ts'
import type { Part } from '../../sql/vector/spread/holders.ts'
import type { Batch } from '../../storage/engine/engine.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { key, nodeId, oid, rangeId, timestamp } from '../../storage/keys/brand.ts'
import { TABLES } from '../../storage/keys/map.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'
import { until } from '../support/cluster.ts'

registerTypes()

const PREFIX = key(`${TABLES.from}index/`)
const entry = (name: string) => key(PREFIX + name)
const packed = (x: number): Uint8Array => new Uint8Array(Float32Array.of(x, 0).buffer)
const PART: Part = {
  route: { id: rangeId(2), from: entry('a'), to: entry('m'), nodes: [nodeId(1)], index: 0, lastId: 2 },
  spec: {
    index: oid(2),
    table: oid(1),
    name: 'near',
    prefix: PREFIX,
    rowPrefix: key('row/'),
    element: 'f32',
    dimensions: 2,
    metric: 'l2',
    distanceSource: 'l2_distance',
    method: 'hnsw',
    m: 16,
    efConstruction: 64,
    lists: 100,
    quantization: 'none',
    tenantColumns: 0,
  },
}

function holder(memoryLeft?: () => number) {
  const engine = openMemoryEngine()
  const whereabouts = new Whereabouts()
  whereabouts.setHoldings([PART.route])
  const warnings: string[] = []
  const log = { warn: (_: object, message: string) => warnings.push(message) } as unknown as Log
  const graphs = new HeldGraphs(
    { openGraphs: () => openGraphs(undefined, memoryLeft), log },
    { engine } as unknown as NodeState,
    whereabouts,
  )
  onTestFinished(async () => {
    await graphs.close()
    expect(warnings).toEqual([])
  })
  const apply = async (fill: (batch: Batch) => void): Promise<void> => {
    const batch = engine.createBatch()
    fill(batch)
    await engine.write(batch, 'buffered')
    graphs.applied([batch])
  }
  const keep = (at: number, parts = [PART]) => graphs.keep({ kind: 'keep', snapshot: timestamp(at), parts })
  return {
    graphs,
    warnings,
    apply,
    keep,
    put: (name: string, at: number, x: number) =>
      apply((batch) => batch.put(entry(name), timestamp(at), Buffer.concat([packed(x), Buffer.alloc(2)]))),
    ready: (at: number) => until(() => Promise.resolve(keep(at)[0]?.state === 'ready')),
    /** Names by their distance from 0, and what has served. */
    async search(at: number): Promise<string> {
      const manner = { count: 10, effort: 10, all: false, staysHere: true, tenant: undefined, allow: undefined }
      const errand = { ...PART, ...manner, kind: 'search', snapshot: timestamp(at), query: packed(0) } as const
      const { names, isRead } = await graphs.search(errand, new AbortController())
      return `${names.join('')} ${isRead ? 'read' : 'graph'}`
    },
  }
}

test('what was applied before the graph began, and is committed later, is found; other ranges are not', async () => {
  const { put, ready, search } = holder()
  await put('a', 5, 3)
  await put('z', 5, 0)
  await put('b', 11, 2)
  await put('b', 12, 4)
  expect(await search(10)).toBe('a read')
  await ready(10)
  expect([await search(12), await search(11), await search(10)]).toEqual(['ab graph', 'ba graph', 'a graph'])
  expect(await search(9)).toBe('a read')
})

test('writes that are taken back leave no trace, and those that are collected as garbage do no harm', async () => {
  const { apply, put, ready, search } = holder()
  for (const [place, name] of ['a', 'b', 'c'].entries()) await put(name, 5, place + 1)
  await ready(10)
  await put('a', 11, 9)
  await put('d', 11, 0)
  await apply((batch) => batch.remove(entry('b'), timestamp(11)))
  await apply((batch) => ['a', 'b', 'd'].map((name) => batch.purge(entry(name), timestamp(11))))
  await apply((batch) => batch.remove(entry('c'), timestamp(12)))
  await apply((batch) => [5, 12].map((at) => batch.purge(entry('c'), timestamp(at))))
  expect(await search(13)).toBe('ab graph')
})

test('a graph goes when it is not named, when its rows go, and when a write comes for a time that is past', async () => {
  const { graphs, keep, put, ready, search } = holder()
  await put('a', 5, 2)
  await ready(10)
  keep(10, [])
  expect(await search(10)).toBe('a read')
  await ready(10)
  graphs.gone(PART.route)
  expect(await search(10)).toBe('a read')
  await ready(10)
  await put('b', 8, 1)
  expect(await search(10)).toBe('ba read')
  await ready(10)
  expect(await search(10)).toBe('ba graph')
})

test('a graph for which there is no memory is given up, and its entries are read', async () => {
  const { apply, keep, search, warnings } = holder(() => 0)
  await apply((batch) => {
    for (let x = 1; x <= 2000; x++)
      batch.put(entry(`b${String(x).padStart(4, '0')}`), timestamp(5), Buffer.concat([packed(x), Buffer.alloc(2)]))
  })
  await until(() => Promise.resolve(keep(10)[0]?.state === 'failed'))
  expect(keep(10)[0]).toMatchObject({ state: 'failed', bytes: 0 })
  expect(await search(10)).toMatch(/^b0001b0002.* read$/)
  expect(warnings.splice(0)).toEqual([expect.stringContaining('is given up')])
})

test('hints are bounded, and none is taken for a snapshot that is being caught up with', async () => {
  const entries = new HeldEntries(openMemoryEngine(), PART.route)
  await entries.open(timestamp(10))
  const advancing = entries.advance(timestamp(20))
  expect(entries.heard(entry('a'), timestamp(15))).toBe(false)
  await advancing
  expect(entries.heard(entry('a'), timestamp(21))).toBe(true)
  await entries.advance(timestamp(21))
  let taken = 0
  while (taken <= HINTS_MAX && entries.heard(entry(`b${taken}`), timestamp(22))) taken++
  expect(taken).toBe(HINTS_MAX)
})
