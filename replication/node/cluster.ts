/**
 * Who belongs to a program's Raft group, changed while it runs. One node comes or goes at a time, by an entry of the log. That entry
 * names all who are members afterwards, so a newcomer has to know nothing: it learns who they are from the log.
 */
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'
import type { MembersChange, MembersStep } from '../raft/message.ts'
import type { Raft } from '../raft/raft.ts'

export interface Member {
  readonly nodeId: number
  readonly isLeader: boolean
  /** Up to which index it has the log. Only the leader knows. */
  readonly matchIndex: number | undefined
}

export interface ClusterHost {
  /** Undefined while the node does not run. */
  raft(): Raft | undefined
  /** On the leader; `make` is called when no other change is under way, and gives undefined where there is nothing to do. */
  change(make: (raft: Raft) => { readonly change: MembersChange; readonly data: Uint8Array } | undefined): Promise<void>
}

export class Cluster {
  readonly #host: ClusterHost

  /** Not for programs: each RaftNode has its `cluster`. */
  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** As far as this node has applied the log. */
  members(): readonly Member[] {
    const raft = this.#host.raft()
    if (raft === undefined) return []
    return [...raft.members.voters]
      .sort((a, b) => a - b)
      .map((node) => ({
        nodeId: node,
        isLeader: node === raft.leader,
        matchIndex: raft.role === 'leader' ? raft.progress.get(node)?.match : undefined,
      }))
  }

  /** It counts for majorities at once: start it first, with `joins`. Rejects as `propose` does. */
  addNode(node: number): Promise<void> {
    return this.#take({ kind: 'voter', node: nodeId(node) })
  }
  /** A leader that takes itself out stops leading. Rejects as `propose` does, and with RangeError for the last member. */
  removeNode(node: number): Promise<void> {
    return this.#take({ kind: 'remove', node: nodeId(node) })
  }

  #take(step: MembersStep): Promise<void> {
    return this.#host.change(({ members }) => {
      if (!Number.isSafeInteger(step.node) || step.node < 1)
        throw new RangeError(`a node's id is a whole number from 1 on, not ${step.node}`)
      if (members.voters.has(step.node) === (step.kind === 'voter')) return undefined
      const others = [...members.voters].filter((node) => node !== step.node)
      const after = step.kind === 'voter' ? [...others, step.node] : others
      if (after.length === 0) throw new RangeError('the last member cannot be removed')
      return { change: { steps: [step], transition: 'auto' }, data: Buffer.from(JSON.stringify(after)) }
    })
  }
}

/** `data`: of an entry that changes the members. For all but a newcomer it is one step. */
export function applyChange(raft: Raft, data: Uint8Array): void {
  const after = JSON.parse(Buffer.from(data).toString()) as readonly NodeId[]
  const { voters } = raft.members
  const steps: MembersStep[] = [
    ...after.filter((node) => !voters.has(node)).map((node) => ({ kind: 'voter' as const, node })),
    ...[...voters].filter((node) => !after.includes(node)).map((node) => ({ kind: 'remove' as const, node })),
  ]
  for (const step of steps) raft.changeMembers({ steps: [step], transition: 'auto' })
}
