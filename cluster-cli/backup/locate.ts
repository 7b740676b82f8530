/**
 * From a time to the last timestamp that was committed by then. While the clocks agreed, timestamps tell the time to the
 * millisecond. Elsewhere the arrival of the changes does (timing.ts), and a time that neither can place is refused.
 */
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { endOfMillisecond, millisecondsOf } from '../../storage/keys/clock.ts'
import { BackupError } from './archive.ts'
import type { Frame } from './changes.ts'
import { showTime } from './moment.ts'
import { type Timing, TOLERANCE_MS } from './timing.ts'

/** The backup that the changes follow. */
export interface Base {
  readonly name: string
  readonly store: string
  readonly after: Timestamp
  readonly upTo: Timestamp
}

/** Commits that may have waited longer than this to be fetched are not dated by their arrival. */
const DELAY_MS_MAX = 2000

/** What was committed between two timestamps, and the times it covers. */
interface Stretch {
  readonly after: Timestamp
  readonly upTo: Timestamp
  readonly fromMs: number
  readonly toMs: number
  readonly isOnTime: boolean
  readonly timing: Timing | undefined
}

/** Whether another node, whose clock was seen to be wrong, has given timestamps between these two. */
export type Doubt = (after: Timestamp, upTo: Timestamp) => Promise<boolean>

/** `frames`: all changes after the backup. `time`: milliseconds since 1970. */
export async function locate(
  frames: AsyncIterable<Frame>,
  base: Base,
  time: number,
  isInDoubt: Doubt = () => Promise.resolve(false),
): Promise<Timestamp> {
  let found: Stretch | undefined
  let last: Stretch | undefined
  let hasJumped = false
  for await (const stretch of stretchesOf(frames, base.after)) {
    last = stretch
    if (stretch.timing?.clocks === 'jumped') hasJumped = true
    else if (stretch.fromMs <= time && time < stretch.toMs) {
      if (found !== undefined) throw unknown(time, 'the clock of backup --follow jumped, and showed that time twice')
      found = stretch
      if (!hasJumped) break
    }
  }
  // What a node that leads again has caught up with was not dated by its own clock.
  if (found?.timing?.sinceMs === 0 && (await isInDoubt(found.after, found.upTo))) found = { ...found, isOnTime: false }
  if (found !== undefined) return timestamp(Math.max(base.upTo, within(found, time)))
  if (last === undefined)
    throw new BackupError(
      `there are no changes after the backup ${base.name}: alopex-cli backup --follow keeps them. That backup alone: restore -b ${base.name}`,
    )
  // Where the server is lost, no later stretch will come, and the last commit may be of this very millisecond.
  if (time === last.toMs) return timestamp(Math.max(base.upTo, last.upTo))
  if (time < last.toMs) throw unknown(time, 'the clock of backup --follow jumped over that time')
  throw new BackupError(
    `${showTime(time)} is later than the last change that was kept: after the backup ${base.name} they go until ${showTime(last.toMs)}`,
  )
}

/** Where the changes end, and the time that `locate` takes for that. undefined: there are none. */
export async function endOf(
  frames: AsyncIterable<Frame>,
  after: Timestamp,
): Promise<Pick<Stretch, 'upTo' | 'toMs'> | undefined> {
  let last: Stretch | undefined
  for await (last of stretchesOf(frames, after));
  return last?.upTo === after ? undefined : last
}

async function* stretchesOf(frames: AsyncIterable<Frame>, start: Timestamp): AsyncGenerator<Stretch> {
  let after = start
  let fromMs = Number.NEGATIVE_INFINITY
  let agreed = true
  for await (const { upTo, timing } of frames) {
    if (upTo === undefined) continue
    const agrees = timing === undefined || timing.clocks === 'agree'
    const isOnTime = agreed && agrees
    const toMs = timing === undefined || isOnTime ? millisecondsOf(upTo) : timing.seenMs
    yield { after, upTo, fromMs, toMs, isOnTime, timing }
    after = upTo
    fromMs = toMs
    agreed = agrees
  }
}

function within({ after, fromMs, toMs, isOnTime, timing }: Stretch, time: number): number {
  if (timing === undefined && time <= Date.now() && toMs > Date.now() + TOLERANCE_MS)
    throw unknown(time, `the server's clock jumped to ${showTime(toMs)}, and an earlier release kept no other time`)
  if (timing === undefined || isOnTime) return Math.max(after, endOfMillisecond(time))
  if (time <= timing.sinceMs || timing.seenMs - timing.sinceMs <= DELAY_MS_MAX) return after
  const sinceMs = Math.max(fromMs, timing.sinceMs)
  throw unknown(
    time,
    `the server's timestamps did not match the clock of backup --follow, which was away or behind. Choose a time ${sinceMs > 0 ? `before ${showTime(sinceMs)} or ` : ''}after ${showTime(toMs)}`,
  )
}

const unknown = (time: number, reason: string): BackupError =>
  new BackupError(`cannot tell what was committed by ${showTime(time)}: ${reason}`)
