/**
 * For tests: cuts tables while they are written, so that whatever runs above meets ranges, splits and merges at every turn. With
 * ALOPEX_TEST_RANGE_ROWS=3 in the environment, servers and the stores of `npm test` do so at every third key. In a distributed cluster
 * each new range goes to other nodes: three, or ALOPEX_TEST_RANGE_HOLDERS.
 */
import { type Key, nodeId } from '../keys/brand.ts'
import { TABLES } from '../keys/map.ts'
import { KvError } from '../range/errors.ts'
import type { Kv } from './kv.ts'

/** With so many, an old cut goes for each new one. */
const RANGES_MAX = 24
/** Further keys are passed over while so many wait. In a cluster each costs elections and copies. */
const WAITING_MAX = { alone: 8, inCluster: 2 }

export function cutAsWritten(kv: Kv, rows: number, nodeCount = (): number => 0): void {
  const place = async (key: Key): Promise<void> => {
    const { id } = kv.cuts.ranges().find(({ to }) => to > key)!
    const nodes = Array.from({ length: nodeCount() }, (_, place) => nodeId(1 + ((id + place) % nodeCount())))
    const holders = nodes.slice(0, Number(process.env.ALOPEX_TEST_RANGE_HOLDERS ?? 3))
    if (nodes.length > 1) await kv.cuts.place(id, { holders, leader: holders[0] })
  }
  const waiting: Key[] = []
  let written = 0
  const cut = async (): Promise<void> => {
    for (let [key] = waiting; key !== undefined; [key] = waiting) {
      const tables = kv.cuts.ranges().slice(2)
      const [oldest] = tables.sort((a, b) => a.id - b.id)
      try {
        if (tables.length >= RANGES_MAX) await kv.cuts.merge({ from: oldest!.from, to: oldest!.to })
        if (await kv.cuts.split(key)) await place(key)
      } catch (error) {
        // The store is closing, full, or another node's: its commits say so too.
        if (!(error instanceof KvError)) throw error
      }
      waiting.shift()
    }
  }
  const hasRoom = (): boolean => waiting.length < (nodeCount() > 1 ? WAITING_MAX.inCluster : WAITING_MAX.alone)
  kv.follow(TABLES.from, (_, changes) =>
    changes.each((key) => {
      if (++written % rows === 0 && hasRoom() && waiting.push(key) === 1) void cut()
    }),
  )
}
