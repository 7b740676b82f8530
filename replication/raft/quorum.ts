/**
 * Majorities. While voters are being exchanged there are two groups, and each of them must agree; a group without voters
 * agrees with everything.
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import type { Members } from './message.ts'

export type VoteResult = 'won' | 'lost' | 'open'

/** The highest index that a majority of both groups has. */
export function agreedIndex(
  { voters, outgoing }: Pick<Members, 'voters' | 'outgoing'>,
  indexOf: (node: NodeId) => number,
): number {
  return Math.min(majorityIndex(voters, indexOf), majorityIndex(outgoing, indexOf))
}

function majorityIndex(voters: ReadonlySet<NodeId>, indexOf: (node: NodeId) => number): number {
  if (voters.size === 0) return Number.POSITIVE_INFINITY
  // Asked for every answer of a follower, and voters are few: counting costs less than sorting.
  let agreed = 0
  for (const node of voters) {
    const index = indexOf(node)
    if (index <= agreed) continue
    let having = 0
    for (const other of voters) if (indexOf(other) >= index) having++
    if (having > voters.size >> 1) agreed = index
  }
  return agreed
}

/** What the votes so far mean: `voteOf` is undefined for who has not answered. */
export function countVotes(
  { voters, outgoing }: Pick<Members, 'voters' | 'outgoing'>,
  voteOf: (node: NodeId) => boolean | undefined,
): VoteResult {
  const results = [majorityVote(voters, voteOf), majorityVote(outgoing, voteOf)]
  if (results.includes('lost')) return 'lost'
  return results.includes('open') ? 'open' : 'won'
}

function majorityVote(voters: ReadonlySet<NodeId>, voteOf: (node: NodeId) => boolean | undefined): VoteResult {
  let granted = 0
  let refused = 0
  for (const node of voters) {
    const vote = voteOf(node)
    if (vote === true) granted++
    else if (vote === false) refused++
  }
  const majority = Math.floor(voters.size / 2) + 1
  if (voters.size === 0 || granted >= majority) return 'won'
  return voters.size - refused < majority ? 'lost' : 'open'
}
