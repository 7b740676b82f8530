/**
 * A thread's line to its node's courier, over which it reads from other nodes and stands still meanwhile:
 *
 *     here:      post the question → wait for the bell → take the reply from the port
 *     courier:   put the reply on the port → ring
 */
import { receiveMessageOnPort } from 'node:worker_threads'
import { SERVER_TIMING, type Timing } from '../../../replication/raft/timing.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { type Clock, systemClock } from '../../../storage/keys/clock.ts'
import { withFarRanges } from '../../../storage/router/far/far.ts'
import type { Ask } from '../../../storage/router/far/reads.ts'
import { Whereabouts } from '../../../storage/router/whereabouts.ts'
import type { LineEnd, Question, Reply, ThreadLine } from './messages.ts'

/** All sessions stand still with the main thread, and soon the other nodes would call an election. */
const MAIN_WAIT_MS = 700
const THREAD_WAIT_MS = 3000
/** For a courier that does not even say that the time is up. */
const GRACE_MS = 100

/** Nodes that are more patient with their leaders are so with each other's answers. */
export const mainWaitMs = ({ electionMinMs }: Timing = SERVER_TIMING): number =>
  MAIN_WAIT_MS * Math.max(1, electionMinMs / SERVER_TIMING.electionMinMs)

export const steadyClock: Clock = { ...systemClock, now: () => performance.now() }

export const engineOver = (local: Engine, whereabouts: Whereabouts, ask: Ask): Engine =>
  withFarRanges(local, { whereabouts, ask, clock: steadyClock })

export const threadEngineOver = (local: Engine, line: ThreadLine): Engine =>
  engineOver(local, new Whereabouts(line.whereabouts), askOver(line, THREAD_WAIT_MS))

export function askOver({ port, bell }: LineEnd, waitMs: number): Ask {
  let lastId = 0
  /** Of those that somebody will wait for. */
  const replies = new Map<number, Reply['answer'] | undefined>()
  const collect = (): void => {
    for (let got = receiveMessageOnPort(port); got !== undefined; got = receiveMessageOnPort(port)) {
      const { id, answer } = got.message as Reply
      if (replies.has(id)) replies.set(id, answer)
    }
  }
  return (read) => {
    const id = ++lastId
    const until = performance.now() + waitMs + GRACE_MS
    replies.set(id, undefined)
    port.postMessage({ id, read, waitMs } satisfies Question)
    return {
      wait() {
        for (;;) {
          const rung = Atomics.load(bell, 0)
          const leftMs = until - performance.now()
          collect()
          const answer = replies.get(id)
          if (answer !== undefined || leftMs <= 0) {
            replies.delete(id)
            return answer ?? 'no node has answered in time'
          }
          Atomics.wait(bell, 0, rung, leftMs)
        }
      },
      forget: () => void replies.delete(id),
    }
  }
}
