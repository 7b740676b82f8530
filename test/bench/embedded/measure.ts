/** What the embedded benchmarks share: the built library, its peers, and timing in turns. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type * as Library from '../../../server/library/alopex.ts'
import { median } from '../contest.ts'

export interface Figure {
  readonly work: string
  readonly measured: string
  readonly value: number
  readonly unit: '' | '×' | 'ms' | 'kB'
  readonly floor: number
  readonly aim: number
}

export const ROOT = join(import.meta.dirname, '../../..')
export const LIBRARY = join(ROOT, 'server/built/alopex.cjs')
const PEERS = { 'better-sqlite3': '12', 'hnswlib-node': '3' }

export const open = (folder: string): Promise<Library.Database> =>
  (createRequire(LIBRARY)(LIBRARY) as typeof Library).Database.open(folder)

export function cli(...args: string[]): void {
  execFileSync(process.execPath, [join(ROOT, 'cluster-cli/bin/alopex-cli.js'), ...args])
}

/** Compiled at its first use, outside the checkout: `npm ci` neither pays for it nor removes it. */
export function peer<T>(name: keyof typeof PEERS): T {
  const folder = join(homedir(), '.cache', `alopex-bench-${process.versions.modules}`)
  if (!existsSync(join(folder, 'node_modules', name))) {
    console.log(`compiling ${Object.keys(PEERS).join(' and ')} in ${folder}, once`)
    mkdirSync(folder, { recursive: true })
    const allowScripts = Object.fromEntries(Object.keys(PEERS).map((each) => [each, true]))
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies: PEERS, allowScripts }))
    const env = {
      ...process.env,
      npm_config_nodedir: join(process.execPath, '../..'),
      npm_config_build_from_source: 'true',
    }
    execFileSync('npm', ['install', '--prefix', folder, '--no-audit'], { env, stdio: 'inherit' })
  }
  return createRequire(join(folder, 'package.json'))(name) as T
}

/** Resolves after a second in which this process did next to nothing; after a minute at the latest. */
export async function untilIdle(): Promise<void> {
  for (let seconds = 0; seconds < 60; seconds++) {
    const before = process.cpuUsage()
    await sleep(1000)
    if (process.cpuUsage(before).user < 20_000) return
  }
}

type Work = (round: number) => unknown

/** The median milliseconds of each. */
export async function inTurns(rounds: number, ours: Work, theirs: Work): Promise<{ ours: number; theirs: number }> {
  const times: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round++)
    for (const [side, work] of [ours, theirs].entries()) {
      const began = performance.now()
      await work(round)
      times[side]!.push(performance.now() - began)
    }
  return { ours: median(times[0]), theirs: median(times[1]) }
}

export const counted = (count: number): string => Math.round(count).toLocaleString('en-US')
