/** A cluster on paper, for the planner: its steps are done by changing numbers. A copy takes a round to arrive. */
import {
  type Limits,
  type NodeFacts,
  type Picture,
  type RangeFacts,
  type Step,
  USUAL_WISH,
} from '../../replication/placement/picture.ts'
import { createPlanner } from '../../replication/placement/placement.ts'
import { type NodeId, nodeId, type RangeId, rangeId } from '../../storage/keys/brand.ts'

export const MB = 2 ** 20

export class PaperCluster {
  nodes: NodeFacts[] = []
  ranges: RangeFacts[] = []
  coordinator = nodeId(1)
  isBalancing = true
  replicas = USUAL_WISH.replicas
  limits: Limits = { rangeBytes: 64 * MB, rangeWrites: 2500, ranges: 1_000_000 }
  /** The processor time of each plan. */
  readonly plansMs: number[] = []
  readonly #plan = createPlanner()
  #lastNode = 0
  #lastRange = 1

  constructor(nodes = 0) {
    while (this.nodes.length < nodes) this.join()
  }

  join(facts: Partial<NodeFacts> = {}): NodeId {
    const id = nodeId(++this.#lastNode)
    this.nodes.push({
      id,
      name: `node${id}`,
      host: `host${id}`,
      region: '',
      state: 'ready',
      isDraining: false,
      ...facts,
    })
    return id
  }

  change(node: number, facts: Partial<NodeFacts>): void {
    this.nodes = this.nodes.map((each) => (each.id === node ? { ...each, ...facts } : each))
  }

  /** Behind the others; on the first three nodes, unless `facts` say otherwise. */
  add(count: number, facts: Partial<RangeFacts> = {}): void {
    const holders = facts.holders ?? this.nodes.slice(0, 3).map(({ id }) => id)
    for (let made = 0; made < count; made++)
      this.ranges.push({
        id: rangeId(++this.#lastRange),
        holders,
        leader: holders[0],
        isPlaced: true,
        isLed: true,
        arriving: [],
        isBusy: false,
        isPinned: false,
        isYoung: false,
        bytes: 40 * MB,
        writes: 0,
        reads: 0,
        wish: USUAL_WISH,
        hasBorder: false,
        canBeHalved: true,
        isCutByHand: false,
        ...facts,
      })
  }

  copies(): number[] {
    return this.#counts(({ holders }) => holders)
  }
  leads(): number[] {
    return this.#counts(({ leader }) => (leader === undefined ? [] : [leader]))
  }
  #counts(nodesOf: (range: RangeFacts) => readonly NodeId[]): number[] {
    const counts = new Map(this.nodes.map(({ id }) => [id, 0]))
    for (const range of this.ranges)
      for (const node of nodesOf(range)) if (counts.has(node)) counts.set(node, counts.get(node)! + 1)
    return [...counts.values()]
  }

  /** Plans once, and does it. */
  round(): readonly Step[] {
    const { nodes, ranges, coordinator, isBalancing, limits, replicas } = this
    const picture: Picture = { nodes, ranges, coordinator, isBalancing, limits, replicas }
    const began = process.cpuUsage()
    const steps = this.#plan(picture)
    const { user, system } = process.cpuUsage(began)
    this.plansMs.push((user + system) / 1000)
    const byRange = new Map<RangeId, Step>(steps.map((step) => [step.range, step]))
    const merged = new Set(steps.flatMap((step) => (step.kind === 'merge' ? [step.next] : [])))
    this.ranges = ranges.flatMap((range, place) => {
      const step = byRange.get(range.id)
      if (step !== undefined) return this.#after(step, range, ranges[place + 1]!)
      if (merged.has(range.id)) return []
      return range.isBusy ? { ...range, isBusy: false, arriving: [] } : range
    })
    return steps
  }

  #after(step: Step, range: RangeFacts, next: RangeFacts): readonly RangeFacts[] {
    if (step.kind === 'split') {
      const { bytes, writes, reads } = range
      const half = { ...range, bytes: bytes / 2, writes: writes / 2, reads: reads / 2, hasBorder: false }
      return [half, { ...half, id: rangeId(++this.#lastRange), isCutByHand: false }]
    }
    if (step.kind === 'merge') {
      const sums = {
        bytes: range.bytes + next.bytes,
        writes: range.writes + next.writes,
        reads: range.reads + next.reads,
      }
      return [{ ...range, ...sums, id: rangeId(++this.#lastRange), wish: range.wish ?? next.wish }]
    }
    const { holders, leader } = step
    const arriving = holders.filter((node) => !range.holders.includes(node))
    return [{ ...range, holders, leader, arriving, isPlaced: true, isBusy: arriving.length > 0 }]
  }

  /** All steps until nothing is left to do. Throws where that takes more rounds. */
  settle(roundsMax = 1000): readonly Step[] {
    const steps: Step[] = []
    for (let round = 0; round < roundsMax; round++) {
      const wasBusy = this.ranges.some(({ isBusy }) => isBusy)
      const next = this.round()
      if (next.length === 0 && !wasBusy) return steps
      steps.push(...next)
    }
    throw new Error(`no rest after ${roundsMax} rounds: ${JSON.stringify(steps.slice(-6))}`)
  }
}
