/** How a range's group gets from the members that it has to those that are wanted. Its leader takes one step at a time. */
import type { NodeId } from '../../storage/keys/brand.ts'
import type { RangeEntry } from '../../storage/router/directory.ts'
import { everyone, NO_MEMBERS } from '../raft/members.ts'
import type { Members, MembersStep } from '../raft/message.ts'

/** Of those who are in the cluster. */
export function wantedMembers({ placement }: RangeEntry, system: Members): Members {
  if (placement === undefined) return system
  const nodes = everyone(system)
  return { ...NO_MEMBERS, voters: new Set(placement.holders.filter((node) => nodes.includes(node))) }
}

/** Undefined: any voter will do. */
export function wantedLeader(entry: RangeEntry, wanted: Members, coordinator: NodeId | undefined): NodeId | undefined {
  return [entry.placement?.leader, coordinator].find((node) => node !== undefined && wanted.voters.has(node))
}

/** First the new ones learn; when they are ready, all votes change at once. The leader stays: its successor takes it out. */
export function stepsTo(
  wanted: Members,
  members: Members,
  leader: NodeId,
  isReady: (node: NodeId) => boolean,
): readonly MembersStep[] {
  if (wanted.voters.size === 0) return []
  const { voters } = members
  const present = everyone(members)
  const missing = everyone(wanted).filter((node) => !present.includes(node))
  if (missing.length > 0) return missing.map((node) => ({ kind: 'learner', node }))
  if (![...wanted.voters].every((node) => voters.has(node) || isReady(node))) return []
  return present.flatMap((node): MembersStep[] => {
    if (wanted.voters.has(node)) return voters.has(node) ? [] : [{ kind: 'voter', node }]
    if (node === leader) return []
    if (wanted.learners.has(node)) return voters.has(node) ? [{ kind: 'learner', node }] : []
    return [{ kind: 'remove', node }]
  })
}

export const areSame = (wanted: Members, members: Members): boolean =>
  everyone(members).length === everyone(wanted).length &&
  members.outgoing.size === 0 &&
  members.voters.size === wanted.voters.size &&
  [...wanted.voters].every((node) => members.voters.has(node))
