/**
 * The figures of a cluster, for Prometheus. Its primary tells them and no other node, so that sums over all nodes are right. Labels are
 * names of nodes and kinds of jobs: never a range's number, of which there is no end.
 */
import { Counter, Gauge, type Registry } from 'prom-client'
import type { ClusterFigures, ClusterNode } from '../../sql/session/nodes/cluster.ts'
import type { JobCounts, NodeShare, Overview } from '../../sql/session/nodes/sharding.ts'
import type { Database } from '../../sql/session/session.ts'

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number | boolean | undefined]
interface Samples {
  readonly labelNames: readonly string[]
  of(figures: ClusterFigures): readonly Sample[]
}

const ofCluster = (value: (figures: ClusterFigures) => Sample[1]): Samples => ({
  labelNames: [],
  of: (figures) => [[{}, value(figures)]],
})
const ofRanges = (value: (overview: Overview) => Sample[1]): Samples =>
  ofCluster(({ overview }) => overview && value(overview))
const ofNodes = (value: (node: ClusterNode) => Sample[1]): Samples => ({
  labelNames: ['node'],
  of: ({ nodes }) => nodes.map((node) => [{ node: node.name }, value(node)]),
})
const ofShares = (value: (share: NodeShare) => Sample[1]): Samples => ({
  labelNames: ['node'],
  of: ({ overview }) => overview?.nodes.map((share) => [{ node: share.name }, value(share)]) ?? [],
})
const ofJobs = (count: keyof JobCounts): Samples => ({
  labelNames: ['kind'],
  of: ({ overview }) => [...(overview?.jobs ?? [])].map(([kind, counts]) => [{ kind }, counts[count]]),
})

/** Those whose names end in _total are counters. */
const METRICS: readonly (readonly [name: string, help: string, samples: Samples])[] = [
  ['alopex_node_up', 'Whether the primary reaches the node', ofNodes(({ state }) => state !== 'unreachable')],
  ['alopex_node_lag_bytes', 'Of the logs, what the node lacks', ofNodes(({ lagBytes }) => lagBytes)],
  ['alopex_node_lag_seconds', 'Age of the oldest entry that it lacks', ofNodes(({ lagMs }) => lagMs && lagMs / 1000)],
  ['alopex_node_draining', 'Whether the node hands its ranges over', ofNodes(({ isDraining }) => isDraining)],
  ['alopex_node_ranges', 'Ranges that the node holds', ofShares(({ ranges }) => ranges)],
  ['alopex_node_leads', 'Ranges that the node leads', ofShares(({ leads }) => leads)],
  ['alopex_node_bytes', 'Size of the ranges that the node holds, estimated', ofShares(({ bytes }) => bytes)],
  ['alopex_range_writes_total', 'Writes to the ranges that the node leads', ofShares(({ writes }) => writes)],
  ['alopex_range_write_seconds_total', 'Time that they waited for their logs', ofShares((of) => of.waitedMs / 1000)],
  ['alopex_ranges', 'Ranges of the cluster', ofRanges(({ ranges }) => ranges)],
  ['alopex_ranges_under_replicated', 'Ranges that lack a copy', ofRanges(({ underReplicated }) => underReplicated)],
  ['alopex_ranges_without_leader', 'Ranges that nobody leads', ofRanges(({ withoutLeader }) => withoutLeader)],
  ['alopex_remote_reads_total', 'Round trips for rows that the coordinator lacks', ofCluster((of) => of.remoteReads)],
  ['alopex_jobs_running', 'Moves, splits and merges under way', ofJobs('running')],
  ['alopex_jobs_done_total', 'Moves, splits and merges that are done', ofJobs('done')],
  ['alopex_jobs_failed_total', 'Moves, splits and merges that have failed', ofJobs('failed')],
  ['alopex_jobs_copied_bytes_total', 'Bytes that moves have copied, estimated', ofJobs('bytes')],
]

export function addClusterMetrics(registry: Registry, database: Database): void {
  let figures: { readonly now: ClusterFigures | undefined } | undefined
  /** Once for all metrics of a request. */
  const figuresNow = (): ClusterFigures | undefined => {
    if (figures === undefined) setImmediate(() => (figures = undefined))
    return (figures ??= { now: database.clusterFigures?.() }).now
  }
  for (const [name, help, { labelNames, of }] of METRICS) {
    const collect = (): void => {
      const now = figuresNow()
      metric.reset()
      metric.remove({})
      for (const [labels, value] of now === undefined ? [] : of(now))
        if (value !== undefined) metric.inc(labels, Number(value))
    }
    const options = { name, help, labelNames, registers: [registry], collect }
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options)
  }
}
