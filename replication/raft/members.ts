/**
 * Changing who is a member. One voter more or less can simply be agreed, because any majority of the old voters and any of
 * the new ones meet in somebody. Several at once go through a joint state in which both groups must agree:
 *
 *     voters 1 2 3  ──enter──▶  voters 3 4 5 and outgoing 1 2 3  ──leave──▶  voters 3 4 5
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import type { Members, MembersChange, MembersStep } from './message.ts'

export class MembersError extends Error {
  override readonly name = 'MembersError'
}

const NOBODY: ReadonlySet<NodeId> = new Set()
export const NO_MEMBERS: Members = {
  voters: NOBODY,
  outgoing: NOBODY,
  learners: NOBODY,
  nextLearners: NOBODY,
  endsItself: false,
}

export const isJoint = (members: Members): boolean => members.outgoing.size > 0

/** Everybody who gets the log, in order. */
export const everyone = ({ voters, outgoing, learners }: Members): NodeId[] =>
  [...new Set([...voters, ...outgoing, ...learners])].sort((a, b) => a - b)

const endsJoint = ({ steps, transition }: MembersChange): boolean => transition === 'auto' && steps.length === 0

/** The members after an agreed change. Throws MembersError where they would not be safe. */
export function changeMembers(members: Members, change: MembersChange): Members {
  const { steps, transition } = change
  if (endsJoint(change)) return leaveJoint(members)
  if (transition === 'auto' && steps.length === 1) return changeSimply(members, steps)
  return enterJoint(members, steps, transition !== 'explicit')
}

export function canChange(members: Members, change: MembersChange): boolean {
  try {
    changeMembers(members, change)
    return true
  } catch (error) {
    if (error instanceof MembersError) return false
    throw error
  }
}

export function enterJoint(members: Members, steps: readonly MembersStep[], endsItself: boolean): Members {
  if (isJoint(members)) throw new MembersError('an exchange of voters is under way')
  if (members.voters.size === 0) throw new MembersError('there are no voters to be exchanged')
  return { ...take({ ...members, outgoing: members.voters }, steps), endsItself }
}

export function leaveJoint(members: Members): Members {
  if (!isJoint(members)) throw new MembersError('no exchange of voters is under way')
  return {
    voters: members.voters,
    outgoing: NOBODY,
    learners: new Set([...members.learners, ...members.nextLearners]),
    nextLearners: NOBODY,
    endsItself: false,
  }
}

export function changeSimply(members: Members, steps: readonly MembersStep[]): Members {
  if (isJoint(members)) throw new MembersError('an exchange of voters is under way')
  const changed = take(members, steps)
  const differing =
    [...changed.voters].filter((node) => !members.voters.has(node)).length +
    [...members.voters].filter((node) => !changed.voters.has(node)).length
  if (differing > 1) throw new MembersError('more than one voter would change at once')
  return changed
}

function take(members: Members, steps: readonly MembersStep[]): Members {
  const voters = new Set(members.voters)
  const learners = new Set(members.learners)
  const nextLearners = new Set(members.nextLearners)
  for (const { kind, node } of steps) {
    if (kind === 'update' || (kind === 'learner' && learners.has(node))) continue
    voters.delete(node)
    learners.delete(node)
    nextLearners.delete(node)
    if (kind === 'voter') voters.add(node)
    // Who still has to agree with the outgoing voters cannot be a learner yet.
    if (kind === 'learner') (members.outgoing.has(node) ? nextLearners : learners).add(node)
  }
  if (voters.size === 0) throw new MembersError('no voter would be left')
  return { ...members, voters, learners, nextLearners }
}

/** Further nodes of a cluster follow without a vote: each voter more makes a commit wait longer. */
export const VOTERS_MAX = 7
