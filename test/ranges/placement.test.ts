/** The planner, on paper. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ARRIVING_MAX } from '../../replication/placement/board.ts'
import { contentsOf } from '../../replication/placement/extents.ts'
import { type Placing, type Step, USUAL_WISH, type Wish } from '../../replication/placement/picture.ts'
import { type Key, nodeId } from '../../storage/keys/brand.ts'
import { MB, PaperCluster } from './paper-cluster.ts'

const on = (...nodes: number[]) => ({ holders: nodes.map(nodeId) })
const kinds = (steps: readonly Step[]): string[] => [...new Set(steps.map(({ kind }) => kind))].sort()
const spreadOf = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts)
const holdersOf = ({ ranges }: PaperCluster): number[][] => ranges.map(({ holders }) => holders.toSorted())

function balanced(nodes: number, ranges: number): PaperCluster {
  const cluster = new PaperCluster(nodes)
  cluster.add(ranges)
  cluster.settle()
  return cluster
}

test('a new node gets its share, a few ranges at a time, and nothing else is copied', () => {
  const cluster = balanced(3, 24)
  expect(cluster.leads()).toEqual([8, 8, 8])
  cluster.join()
  const first = cluster.round().filter(({ kind }) => kind === 'move')
  expect(first).toHaveLength(ARRIVING_MAX)
  expect(first[0]!.reason).toBe('node1 holds 24 ranges, node4 0')
  expect(cluster.settle().filter(({ kind }) => kind === 'move')).toHaveLength(18 - ARRIVING_MAX)
  expect(cluster.copies()).toEqual([18, 18, 18, 18])
  expect(cluster.leads()).toEqual([6, 6, 6, 6])
})

test('a node that is away keeps its ranges; a dead or removed one is replaced, also while balancing is off', () => {
  const cluster = balanced(5, 20)
  cluster.change(2, { state: 'away' })
  expect(cluster.settle()).toEqual([])
  cluster.isBalancing = false
  cluster.change(2, { state: 'dead' })
  expect(kinds(cluster.settle())).toEqual(['repair'])
  expect(cluster.copies()[1]).toBe(0)
  cluster.nodes.pop()
  expect(cluster.settle()[0]).toMatchObject({ kind: 'repair', reason: 'one of its nodes was removed' })
  expect(cluster.copies()).toEqual([20, 0, 20, 20])
})

test('with balancing off, what all nodes hold stays so, however large', () => {
  const cluster = new PaperCluster(4)
  cluster.isBalancing = false
  cluster.add(3, { ...on(1, 2, 3, 4), isPlaced: false, bytes: 900 * MB })
  cluster.change(4, { state: 'dead' })
  expect(cluster.settle()).toEqual([])
})

test.each([1, 2, 5])('a range without tables gets as many copies as the cluster gives its tables: %i', (replicas) => {
  const cluster = new PaperCluster(5)
  cluster.replicas = replicas
  cluster.add(1, { ...on(1), wish: undefined })
  cluster.settle()
  expect(cluster.ranges[0]!.holders).toHaveLength(replicas)
})

test('a draining node gives its leads at once, and its copies when there is a node to take them', () => {
  const cluster = balanced(3, 9)
  cluster.change(3, { isDraining: true })
  expect(kinds(cluster.settle())).toEqual(['lead'])
  expect([cluster.copies()[2], cluster.leads()[2]]).toEqual([9, 0])
  cluster.join()
  cluster.settle()
  expect(cluster.copies()).toEqual([9, 9, 0, 9])
})

test('copies go to different hosts and regions, and to the regions that a table names', () => {
  const cluster = new PaperCluster()
  for (const region of ['eu', 'eu', 'eu', 'us', 'us', 'asia']) cluster.join({ region })
  cluster.change(2, { host: 'host1' })
  cluster.add(1)
  cluster.add(1, { wish: { replicas: 2, regions: ['eu'] } })
  cluster.add(1, { wish: { replicas: 5, regions: ['eu', 'us'] } })
  cluster.settle()
  const [usual, two, five] = cluster.ranges.map(({ holders }) => holders.map((node) => cluster.nodes[node - 1]!))
  expect(usual!.map(({ region }) => region).sort()).toEqual(['asia', 'eu', 'us'])
  expect(two!.map(({ host }) => host).sort()).toEqual(['host1', 'host3'])
  expect(five!.map(({ id }) => id).sort()).toEqual([1, 2, 3, 4, 5])
})

test('the coordinator holds and leads no more than its share, but the busiest ranges', () => {
  const cluster = balanced(6, 24)
  const far = cluster.ranges.filter(({ holders }) => !holders.includes(cluster.coordinator)).slice(0, 3)
  cluster.ranges = cluster.ranges.map((range) => (far.includes(range) ? { ...range, writes: 500, reads: 900 } : range))
  cluster.settle()
  expect(cluster.ranges.filter(({ writes }) => writes > 0).map(({ leader }) => leader)).toEqual([1, 1, 1])
  expect([cluster.copies(), cluster.leads()]).toEqual([Array(6).fill(12), Array(6).fill(4)])
})

test('a range that a person has moved stays, unless its node dies', () => {
  const cluster = new PaperCluster(5)
  cluster.add(4, { isPinned: true })
  expect(cluster.settle()).toEqual([])
  cluster.change(3, { state: 'dead' })
  expect(kinds(cluster.settle())).toEqual(['repair'])
})

test('large and busy ranges are split, as far as there is room', () => {
  const cluster = new PaperCluster(1)
  cluster.add(1, { bytes: 500 * MB })
  cluster.add(1, { writes: 6000, isCutByHand: true })
  cluster.add(1, { bytes: 500 * MB, canBeHalved: false })
  expect(cluster.settle()[0]!.reason).toBe('it has 500 MB, more than 64 MB')
  expect(cluster.ranges.map(({ bytes }) => bytes / MB)).toEqual([...Array(8).fill(62.5), 10, 10, 10, 10, 500])
  cluster.limits = { ...cluster.limits, rangeBytes: MB, ranges: 32 }
  cluster.settle()
  expect(cluster.ranges).toHaveLength(28)
})

test('splits that are still waiting take their room', () => {
  const cluster = new PaperCluster(1)
  cluster.limits = { ...cluster.limits, ranges: 8 }
  cluster.add(2, { bytes: 500 * MB, isBusy: true, isSplitting: true })
  cluster.add(2, { bytes: 500 * MB })
  expect(cluster.round()).toHaveLength(1)
})

test('a split that may come to nothing moves no other range', () => {
  const cluster = new PaperCluster(2)
  cluster.replicas = 1
  const wish = { ...USUAL_WISH, replicas: 1 }
  cluster.add(2, { ...on(1), wish, bytes: 70 * MB })
  cluster.add(1, { ...on(1), wish, bytes: 40 * MB })
  cluster.add(3, { ...on(2), wish, bytes: 40 * MB })
  expect(kinds(cluster.round())).toEqual(['split'])
})

test('small, quiet neighbours are merged, but not over a cut made by hand, nor with another wish', () => {
  const cluster = new PaperCluster(3)
  cluster.add(4, { bytes: MB })
  cluster.add(1, { bytes: MB, isCutByHand: true })
  cluster.add(1, { bytes: MB, writes: 1000 })
  cluster.add(1, { bytes: 30 * MB, wish: { replicas: 5, regions: [] } })
  cluster.add(2, { bytes: 0, wish: undefined })
  cluster.settle()
  expect(cluster.ranges.map(({ bytes }) => bytes / MB)).toEqual([4, 1, 1, 30])
})

test('hash partitions lie where the ring says, wherever they were; a new node takes from them, and nothing else moves', () => {
  const [cluster, other] = [new PaperCluster(6), new PaperCluster(6)]
  for (let remainder = 0; remainder < 64; remainder++) {
    const wish = { ...USUAL_WISH, ringKey: `64/${remainder}` }
    cluster.add(1, { wish, bytes: 0 })
    other.add(1, { wish, bytes: 0, ...on(4, 5, 6, 1) })
  }
  for (const each of [cluster, other]) each.settle()
  expect(holdersOf(other)).toEqual(holdersOf(cluster))
  const newcomer = cluster.join()
  const moves = cluster.settle().filter((step): step is Placing => step.kind === 'move')
  expect(moves.every(({ holders }) => holders.includes(newcomer))).toBe(true)
  expect(moves.length).toBe(cluster.copies()[6])
  expect(Math.abs(moves.length - (64 * 3) / 7)).toBeLessThan(10)
})

test('a range has the wish of its tables, and a border where they differ', () => {
  const span = (from: string, to: string) => ({ from: from as Key, to: to as Key })
  const five: Wish = { replicas: 5, regions: ['eu'] }
  const extents = [
    { ...span('a', 'c'), wish: USUAL_WISH },
    { ...span('c', 'e'), wish: { replicas: 3, regions: [] } },
    { ...span('f', 'h'), wish: five },
  ]
  const contents = contentsOf([span('a', 'd'), span('d', 'g'), span('g', 'h'), span('h', 'z')], extents)
  expect(contents.map(({ wish, border }) => [wish, border])).toEqual([
    [USUAL_WISH, undefined],
    [{ replicas: 5, regions: [] }, 'f'],
    [five, undefined],
    [undefined, undefined],
  ])
})

const anyNode = fc.record({
  host: fc.constantFrom('a', 'b', 'c', 'd', 'e'),
  region: fc.constantFrom('', 'eu', 'us'),
  state: fc.constantFrom<'ready' | 'dead'>('ready', 'ready', 'ready', 'ready', 'dead'),
  isDraining: fc.constantFrom(false, false, false, false, true),
})
const anyRange = fc.record({
  seats: fc.uniqueArray(fc.nat(11), { minLength: 1, maxLength: 5 }),
  bytes: fc.nat(200).map((count) => count * MB),
  writes: fc.oneof(fc.constant(0), fc.nat(6000)),
  reads: fc.nat(3000),
  isCutByHand: fc.boolean(),
  wish: fc.constantFrom<Wish>(
    USUAL_WISH,
    USUAL_WISH,
    { replicas: 5, regions: [] },
    { replicas: 1, regions: ['us'] },
    { replicas: 3, regions: ['eu', 'us'] },
    { replicas: 3, regions: [], ringKey: '2/0' },
    { replicas: 3, regions: ['eu'], ringKey: '2/1' },
  ),
})

test('from anywhere it comes to rest, one copy a step, with every range as its table wants it', {
  timeout: 600_000,
}, async () => {
  const nodes = fc.array(anyNode, { maxLength: 7, size: 'max' })
  await fc.assert(
    fc.property(nodes, fc.array(anyRange, { maxLength: 40, size: 'max' }), (others, ranges) => {
      const cluster = new PaperCluster(3)
      for (const node of others) cluster.join(node)
      const isUp = (node: number): boolean => cluster.nodes[node - 1]!.state === 'ready'
      for (const { seats, ...facts } of ranges) {
        const holders = [...new Set(seats.map((seat) => 1 + (seat % cluster.nodes.length)))]
        if (2 * holders.filter(isUp).length > holders.length) cluster.add(1, { ...facts, ...on(...holders) })
      }
      const cutsByHand = (): number => cluster.ranges.filter(({ isCutByHand }) => isCutByHand).length
      const byHand = cutsByHand()
      for (let round = 0; round < 3; round++) {
        const before = new Map(cluster.ranges.map(({ id, holders }) => [id, holders]))
        const steps = cluster.round()
        expect(new Set(steps.map(({ range }) => range)).size).toBe(steps.length)
        for (const step of steps.filter((each) => 'holders' in each)) {
          expect(step.holders).toContain(step.leader)
          expect(step.holders.filter((node) => !before.get(step.range)!.includes(node)).length).toBeLessThan(2)
          expect(before.get(step.range)!.filter((node) => !step.holders.includes(node)).length).toBeLessThan(2)
        }
      }
      cluster.settle()
      const usable = cluster.nodes.filter(({ id, isDraining }) => isUp(id) && !isDraining).map(({ id }) => id)
      for (const { holders, wish, bytes } of cluster.ranges) {
        expect(new Set(holders).size).toBe(Math.min(wish!.replicas, usable.length))
        expect(usable).toEqual(expect.arrayContaining([...holders]))
        expect(bytes).toBeLessThanOrEqual(64 * MB)
      }
      expect(cutsByHand()).toBe(byHand)
    }),
    { numRuns: Number(process.env.PLACEMENT_RUNS ?? 100) },
  )
})

test('equal nodes end with equal shares, and loads that waver by a third move nothing to and fro', {
  timeout: 600_000,
}, async () => {
  const loads = fc.array(fc.nat(1500), { minLength: 1, maxLength: 60, size: 'max' })
  await fc.assert(
    fc.property(fc.integer({ min: 3, max: 8 }), loads, fc.iterator(fc.nat(33)), (nodes, rates, noise) => {
      const cluster = new PaperCluster(nodes)
      for (const writes of rates) cluster.add(1, { writes })
      cluster.settle()
      expect(spreadOf(cluster.copies())).toBeLessThanOrEqual(2)
      expect(spreadOf(cluster.leads())).toBeLessThanOrEqual(3)
      const traded: Step[] = []
      for (let round = 0; round < 40; round++) {
        cluster.ranges = cluster.ranges.map((range, place) => ({
          ...range,
          writes: rates[place]! * (1 + noise.next().value! / 100),
        }))
        traded.push(...cluster.settle())
      }
      // A pair at the very edge may be traded once; none is traded back.
      const moves = traded.map((step) => JSON.stringify({ ...step, reason: undefined }))
      expect(new Set(moves).size).toBe(moves.length)
    }),
    { numRuns: 40 },
  )
})
