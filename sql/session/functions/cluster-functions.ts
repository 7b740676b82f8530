/** Functions about the nodes of a cluster (../nodes/cluster.ts): `alopex-cli replication` and joining nodes call them. */
import { createHash } from 'node:crypto'
import { millisecondsOf } from '../../../storage/keys/clock.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Backend } from '../backend.ts'
import { clockMicros } from '../call-context.ts'
import {
  alone,
  type Cluster,
  type ClusterNode,
  consistencyRequest,
  cutStore,
  type SteeringRequest,
} from '../nodes/cluster.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1)

/** What takes a node in makes a server on its own a primary first. */
function takeIn(session: Backend, how: (cluster: Cluster) => string | Promise<string>): string {
  // A node learns the cluster's secret, with which it acts as any user.
  if (!session.isSuperuser) throw sqlError('42501', 'must be superuser to add a node to a cluster')
  if (session.server.cluster === undefined && session.server.kv.cuts.isCut) throw cutStore()
  return session.suspend(() => session.server.foundCluster().then(how), 'IPC') as string
}

/** Gives the answer as JSON. */
function steer(session: Backend, request: () => SteeringRequest): string {
  // The server connects to whatever is named, and nodes act as any user.
  if (!session.isSuperuser) throw sqlError('42501', 'must be superuser to change the shape of a cluster')
  const { steering } = session.server
  if (steering === undefined) throw alone()
  return session.suspend(() => steering.ask(request()).then((answer) => JSON.stringify(answer)), 'IPC') as string
}

function parsed(request: string): SteeringRequest {
  try {
    return Object(JSON.parse(request)) as SteeringRequest
  } catch {
    throw sqlError('22P02', 'the request is not JSON')
  }
}

/** A replica waits so long for what its primary has answered. */
const TIP_MS = 3000

/** Names the newest commit: no two of a history have the same timestamp. null: it is not known which that is. */
function tipOf(session: Backend): string | null {
  const { cluster, steering, kv, backups } = session.server
  if (steering?.consistency === 'ap') return null
  if (cluster?.isReplica === true) {
    const hasCaughtUp = (): Promise<boolean> =>
      new Promise((resolve) => {
        const timer = setTimeout(resolve, TIP_MS, false)
        const tell = (isSo: boolean) => (): void => {
          clearTimeout(timer)
          resolve(isSo)
        }
        cluster.catchUp().then(tell(true), tell(false))
      })
    if (session.suspend(hasCaughtUp, 'IPC') !== true) return null
  }
  return createHash('sha256')
    .update(`${cluster?.id ?? backups.store}:${kv.now()}`)
    .digest('hex')
}

function clusterOf(session: Backend): Cluster {
  if (!session.isSuperuser && session.catalog.role(session.userOid)?.replication !== true)
    throw sqlError('42501', 'must be superuser or replication role to change the nodes of a cluster')
  const { cluster } = session.server
  if (cluster !== undefined) return cluster
  throw alone()
}

/** PostgreSQL counts bytes of its log; here they are entries. */
const positionOf = (entry: number): string =>
  `${Math.floor(entry / 2 ** 32).toString(16)}/${(entry % 2 ** 32).toString(16)}`.toUpperCase()
const replayed = ofSession(({ server: { cluster } }) =>
  cluster?.isReplica === true ? positionOf(cluster.applied) : null,
)

/** The replicas of this primary, as processes that send to them: they have no sessions, so their numbers are small. */
export function sendersOf(session: Backend): readonly { readonly pid: number; readonly node: ClusterNode }[] {
  const { cluster } = session.server
  if (cluster === undefined || cluster.isReplica) return []
  return cluster
    .nodes()
    .map((node, place) => ({ pid: place + 1, node }))
    .filter(({ node }) => node.role !== 'primary' && node.lastContactMs !== undefined)
}

export const CLUSTER_FUNCTIONS: FunctionTable = {
  pg_last_wal_receive_lsn: replayed,
  pg_last_wal_replay_lsn: replayed,
  pg_last_xact_replay_timestamp: ofSession(({ server: { cluster, kv } }) =>
    cluster?.isReplica === true ? (millisecondsOf(kv.now()) - POSTGRES_EPOCH_MS) * 1000 : null,
  ),
  pg_current_wal_lsn: ofSession(({ server: { cluster } }) => {
    if (cluster === undefined) throw notSupported('pg_current_wal_lsn of a server on its own')
    if (cluster.distribution !== undefined)
      throw notSupported('waiting for a position in the log of a distributed cluster', {
        detail: 'Each range has a log of its own.',
      })
    if (!cluster.isReplica) return positionOf(cluster.applied)
    throw sqlError('55000', 'recovery is in progress', {
      hint: 'WAL control functions cannot be executed during recovery.',
    })
  }),
  ...rowsOfSession('pg_stat_get_wal_senders', (session) =>
    sendersOf(session).map(({ pid, node: { state, position = 0, syncState, lastContactMs = 0 } }) => {
      const at = positionOf(position)
      const isSync = syncState === 'async' ? 0 : 1
      const heard = clockMicros() - Math.round(lastContactMs * 1000)
      const word = state === 'streaming' ? 'streaming' : 'catchup'
      return [pid, word, at, at, at, at, null, null, null, isSync, syncState, heard]
    }),
  ),
  ...rowsOfSession('alopex_node_list', ({ server: { cluster, steering } }) => {
    const shares = cluster?.distribution?.sharding.overview()?.nodes
    const rounded = (figure: number | undefined) => (figure === undefined ? null : Math.round(100 * figure) / 100)
    return (cluster?.nodes() ?? steering?.peers?.() ?? []).map((node) => {
      const share = shares?.find(({ name }) => name === node.name)
      return [
        node.name,
        node.address,
        node.role,
        node.state,
        node.votes,
        node.lagBytes ?? null,
        node.lastContactMs ?? null,
        node.lagMs ?? null,
        node.firstPid,
        node.region ?? null,
        node.isDraining ?? false,
        share?.ranges ?? null,
        share?.leads ?? null,
        share?.bytes ?? null,
        rounded(share?.load),
        rounded(share?.latencyMs),
      ]
    })
  }),
  ...rowsOfSession('alopex_lost_changes', function* (session) {
    const { isSuperuser, server } = session
    if (!isSuperuser) throw sqlError('42501', 'must be superuser to see what was lost: it is of all databases')
    for (const { node, at, database, relation, change, row, sql } of server.cluster?.lost() ?? [])
      yield [node, (Date.parse(at) - POSTGRES_EPOCH_MS) * 1000, database, relation, change, row, sql]
  }),
  ...rowsOfSession('alopex_replication_state', (session) => {
    const { cluster } = session.server
    return cluster === undefined ? [] : [[cluster.id, cluster.term, cluster.policy]]
  }),
  alopex_node_join: ofSession((session, newcomer: string) => takeIn(session, (cluster) => cluster.join(newcomer))),
  alopex_node_invite: ofSession((session) => takeIn(session, (cluster) => cluster.invite())),
  alopex_node_ask: ofSession((session, request: string) => steer(session, () => parsed(request))),
  alopex_divide: ofSession((session, endpoint: string, token: string) =>
    steer(session, () => ({ kind: 'divide', endpoint, token: token || undefined })),
  ),
  alopex_set_consistency: ofSession((session, consistency: string, quorum: string) =>
    steer(session, () => consistencyRequest(consistency, quorum || undefined)),
  ),
  alopex_consistency: ofSession(({ server }) => server.steering?.consistency ?? 'cp'),
  alopex_log_tip: ofSession(tipOf),
  alopex_is_distributed: ofSession(({ server }) => server.cluster?.distribution !== undefined),
  alopex_node_remove: ofSession((session, name: string) => {
    if (session.server.steering?.consistency === 'ap') {
      steer(session, () => ({ kind: 'remove', name }))
      return ''
    }
    const cluster = clusterOf(session)
    session.suspend(() => cluster.remove(name).then(() => true), 'IPC')
    return ''
  }),
  alopex_promote: ofSession((session, isForced: boolean) => {
    const cluster = clusterOf(session)
    return session.suspend(() => cluster.promote(isForced), 'IPC') as string
  }),
  alopex_switchover: ofSession((session, name: string | null) => {
    const cluster = clusterOf(session)
    session.suspend(() => cluster.switchover(name ?? undefined).then(() => true), 'IPC')
    return ''
  }),
}
