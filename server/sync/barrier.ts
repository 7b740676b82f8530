/**
 * Waits until this node and some peers have all that each of them had at the start. A row that changes again moves to the end of the
 * sequence, so no number of the start says when that is; but once a batch has reached the end, its acknowledgement does.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Level } from '../../replication/sync/message.ts'
import type { Exchange } from './exchange.ts'
import { SyncError } from './result.ts'

const AGAIN_MS = 50
const CALL_AGAIN_MS = 250
/** While batches follow each other by themselves, asking only holds them up. */
const FLOWING_MS = 300
const FLOWING_ROWS = 512

/** Throws `timeout`, or `unapplied` when all has arrived but not all is in the tables. */
export async function waitForPeers(
  exchange: Exchange,
  ids: readonly string[],
  timeoutMs: number,
  closing: AbortSignal,
): Promise<void> {
  let stop: SyncError | undefined
  let late = ids
  const rounds = async (): Promise<void> => {
    // In the second round each peer gets what the first has brought from the others.
    for (let round = Math.min(ids.length, 2); round > 0; round--) {
      const progress = new Map(ids.map((id) => [id, [new Progress(), new Progress()] as const]))
      const unapplied = new Map<string, number>()
      for (late = ids; late.length > 0 && stop === undefined;) {
        await exchange.tick(false)
        let pause = late.some((id) => exchange.isConnected(id)) ? 0 : CALL_AGAIN_MS
        for (const id of late) {
          const levels = await exchange.levels(id)
          const [own, other] = progress.get(id)!
          if (levels === undefined) {
            progress.set(id, [new Progress(), new Progress()])
            await exchange.reachKnown(true)
            pause ||= AGAIN_MS
            continue
          }
          if (levels.own.busy + levels.other.busy > 0) pause ||= AGAIN_MS
          if ([levels.own, levels.other].some(({ sent, latest }) => latest - sent > FLOWING_ROWS)) pause ||= FLOWING_MS
          unapplied.set('this node', levels.own.unapplied).set(id, levels.other.unapplied)
          const hasArrived = [own.hasArrived(levels.own), other.hasArrived(levels.other)]
          if (!hasArrived.includes(false)) late = late.filter((each) => each !== id)
        }
        if (pause > 0 && late.length > 0) await sleep(pause)
      }
      const counts = [...unapplied].filter(([, count]) => count > 0).map(([id, count]) => `${count} on ${id}`)
      if (round === 1 && counts.length > 0)
        throw new SyncError('unapplied', `everything was exchanged, but there are dead letters: ${counts.join(', ')}`)
    }
  }
  const { promise, reject } = rejection()
  const end = (error: SyncError): void => {
    stop = error
    reject(error)
  }
  const timer = setTimeout(() => {
    const why = (id: string): string => (exchange.errors.has(id) ? `${id} (${exchange.errors.get(id)})` : id)
    end(new SyncError('timeout', `not in sync after ${timeoutMs} ms with ${late.map(why).join(', ')}`))
  }, timeoutMs)
  const onClose = (): void => end(new SyncError('closed', 'the client was closed'))
  if (closing.aborted) onClose()
  closing.addEventListener('abort', onClose)
  const running = rounds()
  // Its error is this call's, or comes after the call has ended with another.
  exchange.inBackground(Promise.allSettled([running]))
  try {
    await Promise.race([promise, running])
  } finally {
    clearTimeout(timer)
    closing.removeEventListener('abort', onClose)
  }
}

function rejection(): { promise: Promise<never>; reject: (error: Error) => void } {
  let reject!: (error: Error) => void
  const promise = new Promise<never>((_, fail) => {
    reject = fail
  })
  return { promise, reject }
}

/** Of one direction of a line. */
class Progress {
  #end: number | undefined

  hasArrived({ acknowledged, sent, latest, busy }: Level): boolean {
    if (busy > 0) this.#end = undefined
    else if (sent === latest) this.#end ??= sent
    return this.#end !== undefined && acknowledged >= this.#end
  }
}
