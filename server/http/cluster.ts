/** The nodes of a cluster, as the view alopex_nodes has them. A server on its own is a cluster of one. */
import { notSupported } from '../../sql/types/error.ts'
import type { Link } from '../doors/link.ts'
import { HttpError } from './errors.ts'
import { type Call, inSession, objectOf, type Route } from './route.ts'

/** One node writes, and what others have written apart is never merged. */
const CONSISTENCY = 'cp'

export interface ClusterNode {
  readonly agent_id: string
  /** Where PostgreSQL's clients connect; a server on its own has none that it tells others. */
  readonly address: string | null
  readonly role: string
  /** When it was last heard from. */
  readonly last_sync_ms: number | null
  readonly reachable: boolean
}

/** As this node sees them. */
export async function nodesOf(link: Link, { house }: Call): Promise<readonly ClusterNode[]> {
  const rows = await link.rows(
    'select name, address, role, state, last_contact_ms from pg_catalog.alopex_nodes order by name',
  )
  const now = Date.now()
  return (rows.length === 0 ? [[house.nodeName, null, 'primary', 'leading', '0']] : rows).map(
    ([name, address, role, state, silence]) => ({
      agent_id: name!,
      address: address ?? null,
      role: role!,
      last_sync_ms: silence === null ? null : now - Number(silence),
      reachable: state !== 'unreachable',
    }),
  )
}

export const CLUSTER_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/v1/cluster/nodes',
    summary: 'The nodes of the cluster.',
    answer: inSession(async (link, call) => JSON.stringify({ nodes: await nodesOf(link, call) })),
  },
  {
    method: 'GET',
    path: '/v1/cluster/status',
    summary: 'The nodes, and whether one of them is out of reach.',
    answer: inSession(async (link, call) => {
      const nodes = await nodesOf(link, call)
      return JSON.stringify({ nodes, partitioned: nodes.some(({ reachable }) => !reachable), consistency: CONSISTENCY })
    }),
  },
  {
    method: 'DELETE',
    path: '/v1/cluster/nodes/:agent_id',
    summary: 'Takes a replica out of the cluster.',
    answer: inSession(async (link, call) => {
      const name = call.params.agent_id!
      if (!(await nodesOf(link, call)).some(({ agent_id }) => agent_id === name))
        throw new HttpError(404, '42704', `there is no node "${name}"`)
      await link.run('select pg_catalog.alopex_node_remove($1)', [name])
      return '{"ok":true}'
    }),
  },
  {
    method: 'POST',
    path: '/v1/cluster/consistency',
    summary: 'Not supported: a cluster is cp, and writes while a majority of its nodes is there.',
    body: objectOf({ consistency: { enum: ['cp', 'ap'] } }, 'consistency'),
    example: { consistency: 'cp' },
    answer: ({ body }) => {
      if ((body as { readonly consistency: string }).consistency === 'ap')
        throw notSupported('the consistency "ap"', {
          detail: 'Nodes that are cut off from the majority take no writes.',
        })
      throw notSupported('refusing writes while any node is out of reach', {
        detail: 'The cluster is cp already: it writes while a majority of its nodes is there.',
        hint: 'PUT /kv takes quorum; commits wait for all nodes that answer with alopex.replication = sync.',
      })
    },
  },
  {
    method: 'POST',
    path: '/v1/cluster/divide',
    summary: 'Not supported: a replica is started with --mode replica, and fetches its copy.',
    body: objectOf({ endpoint: { type: 'string' } }, 'endpoint'),
    example: { endpoint: 'http://replica:7475' },
    answer: () => {
      throw notSupported('filling a replica by push', {
        hint: 'alopex-cli replication add prints the command that starts one.',
      })
    },
  },
]
