/**
 * Where a commit must be before its client is told. But for async a majority of the voters has it; where there is one voter, that is
 * the primary alone:
 *
 *                 three voters or more          fewer that have rows, with replicas
 *     async       the primary                   the primary
 *     semi-sync   a majority                    the primary and every replica
 *     sync        every replica                 the primary and every replica
 *
 * A replica that does not answer for alopex.sync_timeout is waited for no more, and again once it has caught up. All nodes know of
 * it, and of the policy, by the log.
 */
import type { Members } from '../../../replication/raft/message.ts'
import type { ReplicationPolicy } from '../../../sql/session/nodes/cluster.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { Apart } from './identity.ts'

/** What all nodes have agreed on. */
export interface Agreement {
  readonly replication: ReplicationPolicy
  /** Replicas that have caught up, and answer in time. */
  readonly inStep: readonly number[]
  /** Replicas of an only voter that it has not heard since their first copy began: it starts without asking them. */
  readonly joining?: readonly number[]
  /** Which promotion by force this history comes from; the later one counts. */
  readonly promotion: number
  /** The highest number of a node that was taken out: none is given twice. */
  readonly lastRemoved: number
  /** No commit while a node that has rows is out of reach, and each waits for all of them. */
  readonly needsAll?: boolean
  /** By name, the peers that are to join a new group of their first. No commit until enough have: they could go on without it. */
  readonly returning?: readonly string[]
  /** The group ends: there are no more commits. */
  readonly apart?: Apart
  /** The store is cut, and each range has a group of its own. Said when the cluster is founded, or later; never taken back. */
  readonly isDistributed?: true
  /** Its ranges are split, merged and moved without being asked. */
  readonly isBalancing?: boolean
  /** Nodes that hand their ranges over. */
  readonly draining?: readonly number[]
  /** What ALTER SYSTEM has set of that, by name. */
  readonly settings?: Readonly<Record<string, string | undefined>>
  /** The primary's settings that its replicas go by (../sessions/meaning.ts). */
  readonly meaning?: Readonly<Record<string, string>>
}

export const FIRST_AGREEMENT: Agreement = { replication: 'semi-sync', inStep: [], promotion: 0, lastRemoved: 0 }

export const readAgreement = (data: Uint8Array | undefined): Agreement =>
  data === undefined ? FIRST_AGREEMENT : { ...FIRST_AGREEMENT, ...(JSON.parse(Buffer.from(data).toString()) as object) }
export const agreementBytes = (agreement: Agreement): Buffer => Buffer.from(JSON.stringify(agreement))

export const replicasOf = ({ voters, learners }: Members, primary: NodeId | undefined): NodeId[] =>
  [...voters, ...learners].filter((node) => node !== primary)

/**
 * Whom commits wait for, beside a majority of the voters. `members` are those that have rows: with a witness, a majority may be the
 * primary and nobody else who has them.
 */
export function awaitedBy(
  { replication, inStep, needsAll }: Agreement,
  members: Members,
  primary: NodeId,
): Set<NodeId> {
  const waits = needsAll === true || replication === 'sync' || (replication === 'semi-sync' && members.voters.size < 3)
  return new Set(waits ? replicasOf(members, primary).filter((node) => inStep.includes(node)) : [])
}

/** Commits are answered before a majority has them. */
export const runsAhead = ({ replication, needsAll }: Agreement, { voters }: Members): boolean =>
  needsAll !== true && replication === 'async' && voters.size >= 3

/** What holds now: less than what is wanted while replicas are missing. */
export function policyInForce(agreement: Agreement, members: Members, primary: NodeId | undefined): ReplicationPolicy {
  const replicas = replicasOf(members, primary)
  const present = replicas.filter((node) => agreement.inStep.includes(node))
  if (agreement.replication === 'async' || (members.voters.size < 3 && present.length === 0)) return 'async'
  return agreement.replication === 'sync' && present.length === replicas.length ? 'sync' : 'semi-sync'
}
