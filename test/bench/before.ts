/**
 * `npm run bench -- before=FOLDER [NAME …] [-NAME …]`: this checkout beside an earlier one, in which `npm ci` has run. A shared
 * machine varies more from day to day than releases do, and not alike for us and for PostgreSQL: so both run at once, in many
 * short turns, and a step's speed is the median of the turns' ratios. A step gets more turns while they leave it open on which side
 * of the floor it is; all of them count. Steps that the earlier one cannot do are left out.
 *
 * With the word `replicas` each is a primary with two replicas, and the steps are those in which eight clients read or write.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type StartOptions, startAlopex, type TestServer } from '../support/server.ts'
import { Trio } from './cluster/trio.ts'
import { median, type Step, show } from './contest.ts'
import { writeResults } from './results.ts'
import { type Plan, steps, vectorSteps } from './steps.ts'

const ROUNDS = 9
/** Of a step that takes seconds and that the other benchmark runs once. */
const LONG_ROUNDS = 3
/** Times a step's rounds, where they disagree. */
const PATIENCE = 5
const FLOOR = 0.9
/** Compiled code is slow at first. */
const WARM_UPS_OF_RATES = 2
const CODE_KEPT_MS = 11_000
const WITH_REPLICAS = /8 clients$/

interface Compared {
  readonly step: Step
  readonly before: number
  readonly now: number
  /** Above 1: better now. */
  readonly speed: number
  readonly turns: number
}

export async function benchBefore(words: readonly string[]): Promise<void> {
  const checkout = resolve(words.find((word) => word.startsWith('before='))!.slice('before='.length))
  const hasReplicas = words.includes('replicas')
  const names = words.filter((word) => !/^(before=|replicas$)/.test(word)).map((word) => word.toLowerCase())
  const wanted = names.filter((word) => !word.startsWith('-'))
  const unwanted = names.filter((word) => word.startsWith('-')).map((word) => word.slice(1))
  const folder = mkdtempSync(join(tmpdir(), 'alopex-bench-'))
  const plan: Plan = { scale: 10, seconds: 1, rounds: ROUNDS, folder }
  const chosen = [...steps(plan), ...vectorSteps(plan, false)].filter(({ name }) => {
    const has = (word: string) => name.toLowerCase().includes(word)
    const isWanted = wanted.length > 0 ? wanted.some(has) : !hasReplicas || WITH_REPLICAS.test(name)
    return name.startsWith('pgbench -i') || (isWanted && !unwanted.some(has))
  })
  const servers: TestServer[] = []
  const all: Compared[] = []
  try {
    await Promise.all([firstStart({ checkout }), firstStart({})])
    for (const options of [{ checkout }, {}])
      servers.push(...(hasReplicas ? (await Trio.start(options)).nodes : [await startAlopex(options)]))
    for (const step of chosen) {
      const compared = await compare(step, servers[0]!, servers[servers.length / 2]!)
      if (compared === undefined) continue
      console.log(line(compared))
      all.push(compared)
    }
  } finally {
    for (const server of servers) await server.dispose()
    rmSync(folder, { recursive: true })
  }
  const text = summary(checkout, all, unwanted)
  console.log(`\n${text}`)
  if (wanted.length === 0)
    writeResults('performance', `${hasReplicas ? 'replicas ' : ''}beside an earlier release`, text)
}

/** A checkout's first start joins its sources, and keeps V8's code for them some seconds later. */
async function firstStart(options: StartOptions): Promise<void> {
  const server = await startAlopex(options)
  await sleep(CODE_KEPT_MS)
  await server.dispose()
}

/** Undefined: the earlier one fails. */
async function compare(step: Step, earlier: TestServer, present: TestServer): Promise<Compared | undefined> {
  const isLong = step.rounds === 1 && step.unit === 'ms'
  const warmUps = step.warmUps ?? (step.better === 'more' ? WARM_UPS_OF_RATES : 0)
  const before: number[] = []
  const now: number[] = []
  const speeds = () => now.map((value, i) => (step.better === 'more' ? value / before[i]! : before[i]! / value))
  const rounds = isLong ? LONG_ROUNDS : step.rounds
  const isOpen = () => rounds > 1 && now.length < rounds * PATIENCE && !agree(speeds())
  for (let round = -warmUps; round < rounds || isOpen(); round++) {
    const isFirst = round === -warmUps
    for (const server of isFirst || round % 2 === 0 ? [earlier, present] : [present, earlier]) {
      try {
        if (isFirst || isLong) await step.prepare?.({ server, contestant: 'alopex' })
        const value = await step.run({ server, contestant: 'alopex' })
        if (round >= 0) (server === earlier ? before : now).push(value)
      } catch (error) {
        if (server === present) throw error
        console.log(`${step.name}: left out; before: ${(error as Error).message.trim().split('\n')[0]}`)
        return undefined
      }
    }
  }
  return { step, before: median(before), now: median(now), speed: median(speeds()), turns: now.length }
}

/** The sign test: more lie on one side of the floor than a coin would put there once in twenty times. */
function agree(speeds: readonly number[]): boolean {
  const lead = Math.abs(speeds.length - 2 * speeds.filter((speed) => speed < FLOOR).length)
  return lead >= 2 * Math.sqrt(speeds.length)
}

function line({ step, before, now, speed, turns }: Compared): string {
  const [then, today] = [before, now].map((value) => show({ kind: 'value', value }, step))
  return `| ${step.name} | ${then} | ${today} | ${speed.toFixed(2)} | ${turns} |`
}

function summary(checkout: string, all: readonly Compared[], unwanted: readonly string[]): string {
  const commit = execFileSync('git', ['log', '-1', '--format=%h of %cs'], { cwd: checkout, encoding: 'utf8' }).trim()
  const mean = Math.exp(all.reduce((sum, { speed }) => sum + Math.log(speed), 0) / all.length)
  const worst = all.toSorted((a, b) => a.speed - b.speed).slice(0, 5)
  const without = unwanted.length === 0 ? '' : ` (without ${unwanted.map((word) => `“${word}”`).join(', ')})`
  return [
    `${new Date().toISOString().slice(0, 10)}, beside commit ${commit}: ${all.length} rows${without}, geometric mean ${mean.toFixed(2)}.`,
    '',
    `| the worst rows (floor ${FLOOR}) | before | now | speed | turns |`,
    '| --- | ---: | ---: | ---: | ---: |',
    ...worst.map(line),
  ].join('\n')
}
