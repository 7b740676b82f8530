/**
 * `--consistency`: what a new cluster switches to by itself, once it has its nodes. Not sooner, because with "ap" no node can be added.
 * It holds only while nobody has set the consistency: what was set at run time is stronger, also after a restart.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { consistencyRequest } from '../../../sql/session/nodes/cluster.ts'
import { SqlError } from '../../../sql/types/error.ts'
import type { Steering } from './steering.ts'

const LOOK_MS = 250
/** A node is not ready yet, or another change is under way. */
const PASSING = ['57P03', '55006']

export async function setFirstConsistency(steering: Steering, consistency: 'cp' | 'ap', nodes: number): Promise<void> {
  const helm = await steering.helm()
  for (;;) {
    await sleep(LOOK_MS, undefined, { ref: false })
    const { node } = steering.shape
    if (helm.isClosed || steering.consistency === 'ap') return
    if (node === undefined || helm.isDividing || steering.writes !== 'all') continue
    if (node.agreement.needsAll !== undefined || node.agreement.apart !== undefined) return
    const all = node.nodes()
    if (node.isReplica || all.length < nodes || all.some(({ state }) => state !== 'leading' && state !== 'streaming'))
      continue
    try {
      await helm.answer(consistencyRequest(consistency, undefined))
      return
    } catch (error) {
      if (!(error instanceof SqlError && PASSING.includes(error.code))) throw error
    }
  }
}
