/**
 * `npm run bench -- placement [quick]`: the planner on paper, with 1,000 nodes in five regions and 100,000 ranges, a hundredth of them hash
 * partitions. For each event, the plans and steps until it rests, and how long one plan takes.
 */
import { USUAL_WISH } from '../../../replication/placement/picture.ts'
import { nodeId } from '../../../storage/keys/brand.ts'
import { PaperCluster } from '../../ranges/paper-cluster.ts'
import { median } from '../contest.ts'
import { writeResults } from '../results.ts'

const REGIONS = 5
const NODES_A_HOST = 4

export function benchPlacement(words: readonly string[]): void {
  const isQuick = words.includes('quick')
  const [nodes, ranges] = isQuick ? [100, 10_000] : [1000, 100_000]
  const cluster = new PaperCluster()
  const join = (count: number): void => {
    for (let joined = 0; joined < count; joined++) {
      const number = cluster.nodes.length
      const region = `region${number % REGIONS}`
      cluster.join({ region, host: `${region}-${Math.floor(number / REGIONS / NODES_A_HOST)}` })
    }
  }
  const begin = (): void => {
    join(nodes)
    for (let number = 0; number < ranges; number++)
      cluster.add(1, {
        holders: [0, 1, 2].map((next) => nodeId(1 + ((number + next) % nodes))),
        writes: 2000 / (1 + ((number * 7919) % ranges)),
        wish: number % 101 === 0 ? { ...USUAL_WISH, ringKey: `${ranges}/${number}` } : USUAL_WISH,
      })
  }
  const each = (facts: Parameters<PaperCluster['change']>[1], first: number) => (): void => {
    for (let number = 0; number < nodes / 100; number++) cluster.change(first + 97 * number, facts)
  }
  const events: readonly (readonly [string, () => void])[] = [
    ['the hash partitions go to their places', begin],
    ['nothing happens', () => {}],
    [`${nodes / 100} nodes die`, each({ state: 'dead' }, 2)],
    [`${nodes / 100} nodes are drained`, each({ isDraining: true }, 3)],
    [`${nodes / 20} nodes join`, () => join(nodes / 20)],
  ]
  const lines = [
    `| ${nodes.toLocaleString('en-US')} nodes, ${ranges.toLocaleString('en-US')} ranges | plans | steps | a plan: median | longest | copies on a node |`,
    '| --- | ---: | ---: | ---: | ---: | ---: |',
  ]
  console.log(lines.join('\n'))
  for (const [name, happen] of events) {
    happen()
    const steps = cluster.settle(5000).length
    const plans = cluster.plansMs.splice(0)
    const copies = cluster.copies().filter((count) => count > 0)
    const times = [median(plans), Math.max(...plans)].map((ms) => `${Math.round(ms)} ms`)
    const figures = [plans.length, steps, ...times, `${Math.min(...copies)} to ${Math.max(...copies)}`]
    lines.push(`| ${[name, ...figures].join(' | ')} |`)
    console.log(lines.at(-1))
  }
  if (!isQuick) writeResults('performance', 'placement', lines.join('\n'))
}
