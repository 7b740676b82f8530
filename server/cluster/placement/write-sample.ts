/**
 * Where a busy range could be cut so that its writes part. The first half of a sample of commits proposes a key, and the second half
 * tries it: that rules out one hot row, keys that only grow, and commits that would all have to write to both parts.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Key } from '../../../storage/keys/brand.ts'
import { type KeySpan, TABLES } from '../../../storage/keys/map.ts'
import type { Kv } from '../../../storage/kv/kv.ts'
import { CUT_BYTES_MAX } from './survey.ts'

const SAMPLE_MS = { step: 1000, max: 5000 }
const COMMITS = { min: 40, enough: 400, max: 4000 }
/** A larger commit is a load, and is not looked at. */
const KEYS_MAX = 256
/** Each part gets at least this share of the commits to itself. */
const SHARE_MIN = 1 / 3

export type Written = readonly [first: Key, last: Key]

export async function sampleWrites(kv: Kv, { from, to }: KeySpan): Promise<readonly Written[]> {
  const commits: Written[] = []
  const stop = kv.follow(TABLES.from, (_, changes) => {
    if (commits.length >= COMMITS.max || changes.most > KEYS_MAX) return
    const keys: Key[] = []
    changes.each((key) => void (key >= from && key < to && keys.push(key)))
    if (keys.length > 0) commits.push([keys[0]!, keys.at(-1)!])
  })
  for (let ms = 0; ms < SAMPLE_MS.max && commits.length < COMMITS.enough; ms += SAMPLE_MS.step)
    await sleep(SAMPLE_MS.step, undefined, { ref: false })
  stop()
  return commits
}

export function partingKey(commits: readonly Written[]): Key | undefined {
  if (commits.length < COMMITS.min) return undefined
  const [proposing, trying] = [commits.slice(0, commits.length >> 1), commits.slice(commits.length >> 1)]
  const firsts = proposing.map(([first]) => first).sort()
  const key = firsts[firsts.length >> 1]!.slice(0, CUT_BYTES_MAX) as Key
  const below = trying.filter(([, last]) => last < key).length
  const above = trying.filter(([first]) => first >= key).length
  return Math.min(below, above) >= SHARE_MIN * trying.length ? key : undefined
}
