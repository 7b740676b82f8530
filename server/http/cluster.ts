/** The nodes of a cluster, as the view alopex_nodes has them. A server on its own is a cluster of one. */
import { consistencyRequest } from '../../sql/session/nodes/cluster.ts'
import { SqlError, sqlError } from '../../sql/types/error.ts'
import type { Invitation } from '../cluster/shapes/divide.ts'
import type { Helm, Switched } from '../cluster/shapes/helm.ts'
import type { StoreFile } from '../cluster/store/pieces.ts'
import type { Link } from '../doors/link.ts'
import { HttpError } from './errors.ts'
import { type Call, inOwnSession, inSession, objectOf, type Route } from './route.ts'

export interface ClusterNode {
  readonly agent_id: string
  /** Where PostgreSQL's clients connect; a server on its own has none that it tells others. */
  readonly address: string | null
  /** Of its HTTP door; this and the next are null until the node has been heard from. */
  readonly endpoint: string | null
  readonly added_at_ms: number | null
  readonly role: string
  readonly region: string | null
  /** When it was last heard from. */
  readonly last_sync_ms: number | null
  readonly reachable: boolean
}

/** The body of /v1/mesh/ingest (../cluster/shapes/divide.ts). */
interface Ingested {
  readonly files?: readonly StoreFile[]
  readonly transfer: string
  readonly block?: number
  readonly sum: string
  readonly data?: string
  readonly primary?: string
}

const TEXT = { type: 'string' }
const COUNT = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER }

/** As this node sees them. Not by SQL: a distributed cluster that has lost its majority answers none. */
export function nodesOf({ house }: Call): readonly ClusterNode[] {
  const { steering } = house.options
  const nodes = steering?.shape.node?.nodes() ?? steering?.peers?.()
  const now = Date.now()
  if (nodes === undefined) {
    const alone = { address: null, endpoint: steering?.endpoint ?? null, role: 'primary', added_at_ms: null }
    const region = house.options.config.region ?? null
    return [{ agent_id: house.nodeName, ...alone, region, last_sync_ms: now, reachable: true }]
  }
  const cards = steering!.cards()
  return nodes
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, address, role, region, state, lastContactMs }) => ({
      agent_id: name,
      address,
      endpoint: cards.get(name)?.endpoint ?? null,
      role,
      region: region ?? null,
      added_at_ms: cards.get(name)?.addedAt ?? null,
      last_sync_ms:
        state === 'unreachable' || lastContactMs === undefined
          ? (cards.get(name)?.writtenAt ?? null)
          : now - lastContactMs,
      reachable: state !== 'unreachable',
    }))
}

/** What only the primary knows. null: there is none that says so. */
async function ofPrimary(link: Link, call: Call, sql: string): Promise<string | null> {
  if (!nodesOf(call).some(({ role, reachable }) => role === 'primary' && reachable)) return null
  return link.value(sql).catch((error: unknown) => {
    if (error instanceof SqlError && /^(?:57P|08)/.test(error.code)) return null
    throw error
  })
}

interface Spread {
  readonly ranges: object | null
  /** By node. */
  readonly shares: Readonly<Record<string, object>>
}
const SPREAD = `select json_build_object(
  'ranges', (select json_build_object('count', ranges, 'under_replicated', under_replicated, 'without_leader', without_leader)
    from alopex_sharding),
  'shares', (select json_object_agg(name, json_build_object('ranges', ranges, 'leads', leads)) from alopex_nodes))`

/** In a distributed cluster, with what each node holds and leads. */
async function nodesAndRanges(
  link: Link,
  call: Call,
): Promise<{ nodes: readonly ClusterNode[]; ranges?: object | null }> {
  const { house } = call
  if (house.options.steering?.shape.node?.distribution === undefined) return { nodes: nodesOf(call) }
  const said = house.hasOlderNodes ? null : await ofPrimary(link, call, SPREAD)
  const { ranges, shares } = (said === null ? { ranges: null, shares: {} } : JSON.parse(said)) as Spread
  const nodes = nodesOf(call).map((node) => ({ ...node, ranges: null, leads: null, ...shares[node.agent_id] }))
  return { nodes, ranges }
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
    answer: inOwnSession(async (link, call) => JSON.stringify({ nodes: (await nodesAndRanges(link, call)).nodes })),
  },
  {
    method: 'GET',
    path: '/v1/cluster/status',
    summary: 'The nodes, whether one of them is out of reach, and a hash that names the newest commit.',
    answer: inOwnSession(async (link, call) => {
      const tip = await ofPrimary(link, call, 'select alopex_log_tip()')
      const { nodes, ranges } = await nodesAndRanges(link, call)
      const { consistency = 'cp', shape } = call.house.options.steering ?? {}
      const quorum = consistency === 'ap' ? undefined : shape?.node?.agreement.needsAll === true ? 'all' : 'majority'
      const partitioned = nodes.some(({ reachable }) => !reachable)
      return JSON.stringify({ agent_id: call.house.nodeName, nodes, ranges, partitioned, consistency, quorum, tip })
    }),
  },
  {
    method: 'DELETE',
    path: '/v1/cluster/nodes/:agent_id',
    summary: 'Takes a replica out of the cluster.',
    answer: inSession(async (link, call) => {
      const name = call.params.agent_id!
      if (!nodesOf(call).some(({ agent_id }) => agent_id === name))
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
      'What /v1/cluster/divide calls at an empty server. {}: would it? files: a transfer begins. block: the next one. primary: it joins.',
    body: {
      ...objectOf({
        files: { type: 'array', items: objectOf({ name: TEXT, bytes: COUNT }, 'name', 'bytes'), minItems: 1 },
        transfer: TEXT,
        block: COUNT,
        sum: TEXT,
        data: TEXT,
        primary: { type: 'string', pattern: '^.+:\\d{1,5}$' },
        token: TEXT,
      }),
      dependencies: { primary: ['token'], token: ['primary'], block: ['transfer', 'sum'], data: ['block'] },
    },
    example: {},
    answer: asSuperuser(async (helm, { body }) => {
      const { files, transfer, block, sum, data, primary } = body as Ingested
      if (files !== undefined) return helm.beginTransfer(files)
      if (block !== undefined)
        return helm.takeBlock(transfer, { block, sum, bytes: data === undefined ? null : Buffer.from(data, 'base64') })
      if (primary !== undefined) return helm.ingest(body as Invitation)
      helm.checkEmpty()
      return { is_empty: true, takes_blocks: true }
    }),
  },
]
