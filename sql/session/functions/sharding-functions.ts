/** Moving ranges and draining nodes of a distributed cluster, and what it does by itself (../nodes/sharding.ts). */
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { ArrayValue } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { Sharding } from '../nodes/sharding.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1)
const timeOf = (ms: number | undefined): number | null => (ms === undefined ? null : (ms - POSTGRES_EPOCH_MS) * 1000)

export const SHARDING_FUNCTIONS: FunctionTable = {
  alopex_move: ofSession((session, range: number | bigint, to: string | ArrayValue) => {
    if (typeof to !== 'string' && to.elements.includes(null)) throw sqlError('22004', "a node's name must not be null")
    const nodes = typeof to === 'string' ? to : (to.elements as readonly string[])
    return change(session, (sharding) => sharding.move(Number(range), nodes))
  }),
  alopex_drain: ofSession((session, name: string) => change(session, (sharding) => sharding.drain(name, true))),
  alopex_undrain: ofSession((session, name: string) => change(session, (sharding) => sharding.drain(name, false))),
  ...rowsOfSession('alopex_sharding_state', ({ server }) => {
    const overview = server.cluster?.distribution?.sharding.overview()
    if (overview === undefined) return []
    const { isBalancing, isAtRest, ranges, underReplicated, withoutLeader, jobs } = overview
    const running = [...jobs.values()].reduce((sum, counts) => sum + counts.running, 0)
    return [[isBalancing, isAtRest(), ranges, underReplicated, withoutLeader, running]]
  }),
  ...rowsOfSession('alopex_job_list', ({ server, isSuperuser }) => {
    if (!isSuperuser) throw sqlError('42501', 'must be superuser to see the jobs: they are of all databases')
    return (server.cluster?.distribution?.sharding.jobs() ?? []).map((job) => [
      job.id,
      job.kind,
      job.state,
      job.range,
      job.relations,
      job.action,
      job.reason,
      job.bytes,
      timeOf(job.startedAt),
      timeOf(job.endedAt),
      job.error ?? null,
    ])
  }),
}

function change(session: Backend, how: (sharding: Sharding) => Promise<boolean>): boolean {
  if (!session.isSuperuser) throw sqlError('42501', 'must be superuser to move ranges')
  const sharding = session.server.cluster?.distribution?.sharding
  if (sharding === undefined)
    throw sqlError('55000', 'this server is no node of a distributed cluster', {
      hint: 'alopex-cluster init --from makes one of it.',
    })
  return session.suspend(() => how(sharding), 'IPC') as boolean
}
