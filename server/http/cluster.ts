/** The nodes of a cluster, as the view alopex_nodes has them. A server on its own is a cluster of one. */
import { consistencyRequest } from '../../sql/session/cluster.ts'
import { sqlError } from '../../sql/types/error.ts'
import type { Invitation } from '../cluster/shapes/divide.ts'
import type { Helm, Switched } from '../cluster/shapes/helm.ts'
import type { Link } from '../doors/link.ts'
import { HttpError } from './errors.ts'
import { type Call, inSession, objectOf, type Route } from './route.ts'

export interface ClusterNode {
  readonly agent_id: string
  /** Where PostgreSQL's clients connect; a server on its own has none that it tells others. */
  readonly address: string | null
  /** Of its HTTP door; this and the next are null until the node has been heard from. */
  readonly endpoint: string | null
  readonly added_at_ms: number | null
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
  const { steering } = house.options
  const cards =
    rows.length === 0
      ? new Map([[house.nodeName, { endpoint: steering?.endpoint, addedAt: undefined }]])
      : steering?.cards()
  return (rows.length === 0 ? [[house.nodeName, null, 'primary', 'leading', '0']] : rows).map(
    ([name, address, role, state, silence]) => ({
      agent_id: name!,
      address: address ?? null,
      endpoint: cards?.get(name!)?.endpoint ?? null,
      role: role!,
      added_at_ms: cards?.get(name!)?.addedAt ?? null,
      last_sync_ms: silence === null ? null : now - Number(silence),
      reachable: state !== 'unreachable',
    }),
  )
}

/** Not in a session: a change of the node's shape ends all of them. The one that is opened shows that the role may come in. */
const asSuperuser =
  (work: (helm: Helm, call: Call) => Promise<unknown>) =>
  async (call: Call): Promise<string> => {
    const isSuperuser = await inSession((link) => link.value('show is_superuser'))(call)
    if (isSuperuser !== 'on') throw sqlError('42501', 'must be superuser to change the shape of a cluster')
    return JSON.stringify(await work(await call.house.options.steering!.helm(), call))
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
      const { consistency = 'cp', shape } = call.house.options.steering ?? {}
      const quorum = consistency === 'ap' ? undefined : shape?.node?.agreement.needsAll === true ? 'all' : 'majority'
      return JSON.stringify({ nodes, partitioned: nodes.some(({ reachable }) => !reachable), consistency, quorum })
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
    summary:
      'ap: every node writes, and they merge. cp: one history; with the quorum all, no write while a node is out of reach.',
    body: objectOf({ consistency: { enum: ['cp', 'ap'] }, quorum: { enum: ['all', 'majority'] } }, 'consistency'),
    example: { consistency: 'cp', quorum: 'majority' },
    answer: asSuperuser(async (helm, { body }) => {
      const { consistency, quorum } = body as { readonly consistency: string; readonly quorum?: string }
      const switched = (await helm.answer(consistencyRequest(consistency, quorum))) as Switched
      await helm.settled(switched)
      return { ...switched, nodes: undefined }
    }),
  },
  {
    method: 'POST',
    path: '/v1/cluster/divide',
    summary: "Makes the empty server at an endpoint a replica. The token is a superuser's there.",
    body: objectOf({ endpoint: { type: 'string' }, token: { type: 'string' } }, 'endpoint'),
    example: { endpoint: 'http://localhost:7477' },
    answer: asSuperuser((helm, { body }) => {
      const { endpoint, token } = body as { readonly endpoint: string; readonly token?: string }
      return helm.answer({ kind: 'divide', endpoint, token })
    }),
  },
  {
    method: 'POST',
    path: '/v1/mesh/ingest',
    summary:
      'What /v1/cluster/divide calls: this server, which is empty, joins a primary. With {} it only says whether it would.',
    body: {
      ...objectOf({ primary: { type: 'string', pattern: '^.+:\\d{1,5}$' }, token: { type: 'string' } }),
      dependencies: { primary: ['token'], token: ['primary'] },
    },
    example: {},
    answer: asSuperuser(async (helm, { body }) => {
      if ('primary' in (body as object)) return helm.ingest(body as Invitation)
      helm.checkEmpty()
      return { is_empty: true }
    }),
  },
]
