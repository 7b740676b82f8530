/**
 * What the log says of a store that takes no writes: once that they are refused, and once that there is room again.
 *
 *     refused ── a little room ── refused ── a little room ──── room that lasts
 *        │                                                        │
 *     "refused until there is room"                            "there is room again"
 *
 * On a disk that stays full, small writes find a few bytes now and then: that is no news. On a small disk little room is enough
 * when it has lasted for longer.
 */
import { statfsSync } from 'node:fs'
import type { EngineError, EngineReason } from '../../storage/engine/engine.ts'
import type { Log } from './log.ts'

/** Reasons that pass, in words. */
export const PASSING: Readonly<Partial<Record<EngineReason, string>>> = {
  'disk-full': 'there is no room on the disk',
  'too-many-files': 'the process has no file descriptor left (raise its limit: ulimit -n, LimitNOFILE)',
}

/** For how long writes have to be taken before that is told, by what is free then. With less room does not last. */
const LASTING = [
  { bytes: 32 << 20, looks: 1 },
  { bytes: 4 << 20, looks: 6 },
] as const
const LOOK_MS = 10_000

export interface Surroundings {
  readonly freeBytes: () => number
  /** Calls back once, later; returns how to give that up. */
  readonly after: (milliseconds: number, then: () => void) => () => void
}

/** For `EngineOptions.onWriting`. */
export function writingTeller(
  path: string,
  log: Pick<Log, 'fatal' | 'error' | 'warn'>,
  { freeBytes, after }: Surroundings = ofProcess(path),
): (stopped: EngineError | undefined) => void {
  let isRefused = false
  let giveUp = (): void => {}

  const look = (looks = 1): void => {
    giveUp = after(LOOK_MS, () => {
      const free = freeBytes()
      if (!LASTING.some((each) => free >= each.bytes && looks >= each.looks)) return look(looks + 1)
      isRefused = false
      log.warn(`there is room again for the store in ${path}: writes are taken`)
    })
  }

  return (stopped) => {
    giveUp()
    if (stopped === undefined) return look()
    const passing = PASSING[stopped.reason]
    if (passing === undefined)
      log.fatal(
        `writing to the store in ${path} has ended: ${stopped.message}. Reads go on. What the disk holds of the last commits is not known: check it, then start the server again`,
      )
    else if (!isRefused)
      log.error(`writes to the store in ${path} are refused until there is room, reads go on: ${passing}`)
    isRefused = true
  }
}

const ofProcess = (path: string): Surroundings => ({
  freeBytes() {
    try {
      const { bavail, bsize } = statfsSync(path)
      return bavail * bsize
    } catch {
      // There is no descriptor left, or the folder is gone.
      return 0
    }
  },
  after(milliseconds, then) {
    const timer = setTimeout(then, milliseconds).unref()
    return () => clearTimeout(timer)
  },
})
