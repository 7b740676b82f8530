/** The graphs of one database server: they share the threads that link and search them. */
import { Graph } from './graph/graph.ts'
import { GraphPool } from './graph/pool.ts'
import type { Graphs } from './index-graph.ts'

/** `memoryLeft`: where no statement bounds them. */
export function openGraphs(pool = new GraphPool(), memoryLeft?: () => number): Graphs {
  return {
    create: (spec, limits) => Graph.create(spec, { ...limits, memoryLeft }, pool),
    restore: (spec, limits, blocks) => Graph.restore(spec, { ...limits, memoryLeft }, blocks, pool),
    close: () => pool.close(),
  }
}
