/** What an index tells of itself that has several graphs: one for each tenant, or for each range. */
import type { VectorIndexStatus } from './vector-index.ts'

/** The calibration is that of the first. */
export function statusOfAll(all: readonly VectorIndexStatus[]): Omit<VectorIndexStatus, 'state'> {
  const sum = (of: (status: VectorIndexStatus) => number) => all.reduce((total, status) => total + of(status), 0)
  return {
    entries: sum((status) => status.entries),
    dead: sum((status) => status.dead),
    tail: sum((status) => status.tail),
    bytes: sum((status) => status.bytes),
    calibration: all[0]?.calibration ?? [],
    builtAt: all.reduce((last, { builtAt }) => Math.max(last, builtAt ?? 0), 0) || undefined,
    buildMs: all.length === 0 ? undefined : sum((status) => status.buildMs ?? 0),
    blocksDone: sum((status) => status.blocksDone),
    blocksTotal: sum((status) => status.blocksTotal),
    phase: all.find(({ phase }) => phase !== '')?.phase ?? '',
  }
}
