/**
 * Looks for programs that PostgreSQL and Alopex answer differently:
 *
 *     node test/concurrency/hunt.ts --from 0 --count 1000 [--keep FOLDER] [--stages 3] [--accepted] [--record]
 *
 * Where PostgreSQL's answer depends on which of several sessions goes on first, each of its answers is right. Of each kind of
 * difference, the first failing program is shrunk, printed, and kept in FOLDER. Ends with 1 when there is a difference.
 * With --accepted, the accepted ones are printed too. With --keys, the programs are those of reused-keys.ts.
 *
 * With --record, nothing is shrunk, and the first 300 in which somebody waits and both answer alike become programs.txt:
 * `npm test` replays them (replay.test.ts).
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { lineDiff } from '../support/line-diff.ts'
import { ACCEPTED } from './accepted.ts'
import { difference } from './difference.ts'
import { generate } from './generate.ts'
import { Pair, Servers } from './pair.ts'
import { type Program, writePrograms } from './program.ts'
import { reusingKeys } from './reused-keys.ts'
import { serializableReason } from './serializable.ts'
import { shrink } from './shrink.ts'

const RECORDED_PROGRAMS = 300

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '0' },
    count: { type: 'string', default: '1000' },
    stages: { type: 'string', default: '3' },
    keep: { type: 'string' },
    accepted: { type: 'boolean', default: false },
    keys: { type: 'boolean', default: false },
    record: { type: 'boolean', default: false },
  },
})
const first = Number(values.from)
const end = first + Number(values.count)

/** Failing seeds by kind; the first is the one that was shrunk. */
const kinds = new Map<string, number[]>()
/** Seeds whose difference is accepted, by the reason. */
const reasons = new Map<string, number[]>()
const counts = { equal: 0, different: 0, varying: 0, accepted: 0 }
const recorded = new Map<number, string>()
let next = first

async function examine(pair: Pair, seed: number): Promise<void> {
  const program = (values.keys ? reusingKeys : generate)(seed)
  const [expected, got] = await pair.playBoth(program)
  const isEqual = expected.text === got.text
  const isWorthRecording = values.record && isEqual && got.text.includes('\n… waits for')
  if (isEqual && !isWorthRecording) {
    counts.equal++
    return
  }
  const others = await pair.others(program, expected, got)
  const isVarying = others.some((answer) => answer !== expected.text)
  if (isEqual || others.includes(got.text)) {
    counts[isVarying ? 'varying' : 'equal']++
    if (isWorthRecording && !isVarying) recorded.set(seed, got.text)
    return
  }
  const found = difference(expected.text, got.text)!
  const reason =
    ACCEPTED.find((each) => each.covers(found, expected.text))?.reason ??
    (await serializableReason(pair, program, found, got.text))
  if (reason !== undefined) {
    counts.accepted++
    reasons.set(reason, [...(reasons.get(reason) ?? []), seed])
    if (values.accepted) console.log(`# accepted: ${reason}\n${lineDiff(expected.text, got.text)}\n`)
    return
  }
  counts.different++
  const [, again] = await pair.playBoth(program)
  const isSteady = again.text === got.text
  if (!isSteady) console.log(`# not each time: seed ${seed}\n${lineDiff(expected.text, got.text)}\n`)
  const kind = isSteady ? found.kind : `not each time, ${found.kind}`
  const seeds = kinds.get(kind)
  kinds.set(kind, [...(seeds ?? []), seed])
  if (seeds === undefined && isSteady && !values.record) await show(pair, program, kind)
}

async function show(pair: Pair, program: Program, kind: string): Promise<void> {
  const small = await shrink(program, async (smaller) => {
    const [expected, got] = await pair.playBoth(smaller)
    if (difference(expected.text, got.text)?.kind !== kind) return false
    return !(await pair.others(smaller, expected, got)).includes(got.text)
  })
  const [expected, got] = await pair.playBoth(small)
  const about = `# ${kind}\n# seed ${program.name}; PostgreSQL (-) and Alopex (+)`
  const text = `${about}\n${lineDiff(expected.text, got.text)}\n`
  console.log(text)
  if (values.keep === undefined) return
  mkdirSync(values.keep, { recursive: true })
  const name = kind.replace(/[^a-zA-Z0-9]+/g, '-').slice(0, 80)
  writeFileSync(join(values.keep, `${name}.txt`), text)
}

const began = performance.now()
const servers = await Servers.start()
try {
  const work = Array.from({ length: Number(values.stages) }, async (_, i) => {
    const pair = new Pair(servers, i)
    while (next < end && recorded.size < RECORDED_PROGRAMS) {
      await examine(pair, next++)
      if ((next - first) % 200 === 0) console.log(`${next - first} programs: ${JSON.stringify(counts)}`)
    }
    pair.close()
  })
  await Promise.all(work)
} finally {
  await servers.dispose()
}
for (const [kind, seeds] of [...kinds, ...reasons].sort(([, a], [, b]) => b.length - a.length))
  console.log(`${String(seeds.length).padStart(5)}  ${kind}  (${seeds.slice(0, 5).join(', ')})`)
const seconds = Math.round((performance.now() - began) / 1000)
console.log(
  `${end - first} programs in ${seconds} s: ${counts.equal} equal, ${counts.different} different, ${counts.varying} equal to one of PostgreSQL's answers, ${counts.accepted} with an accepted difference`,
)
if (values.record) {
  const texts = [...recorded].sort(([a], [b]) => a - b).map(([, text]) => text)
  writeFileSync(new URL('programs.txt', import.meta.url), writePrograms(texts.slice(0, RECORDED_PROGRAMS)))
}
process.exit(counts.different === 0 ? 0 : 1)
