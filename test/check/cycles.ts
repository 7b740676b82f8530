/**
 * Faults on three nodes, as many as wanted: `node test/check/cycles.ts 1000`. It can be stopped at any time and goes on where it
 * was; what came of each cycle stands in a file, a line each.
 *
 *     node test/check/cycles.ts CYCLES [FILE] [FAULT]
 *     NETWORK=namespaces unshare --net node test/check/cycles.ts …     over the kernel's network instead of proxies
 *     MODE=cluster node test/check/cycles.ts …                         a distributed cluster, whose ranges split and merge
 */

import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import type { Level } from '../../cluster-cli/check/list-append.ts'
import { chance } from '../concurrency/random.ts'
import { FAULTS, runCycle } from './faults.ts'
import { Namespaces } from './namespaces.ts'
import { Nodes } from './nodes.ts'

const [cycles = '30', file = 'cycles.jsonl', only] = process.argv.slice(2)
const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']
const done = existsSync(file) ? readFileSync(file, 'utf8').split('\n').length - 1 : 0
let wrong = 0

const isDistributed = process.env.MODE === 'cluster'
const nodes = await Nodes.start(
  1000,
  process.env.NETWORK === 'namespaces' ? new Namespaces() : undefined,
  isDistributed,
)
try {
  for (let number = done + 1; number <= Number(cycles); number++) {
    const seeded = chance(number)
    const fault = seeded.pick(
      FAULTS.filter(({ name, isPossible }) => (isPossible?.(nodes) ?? true) && (only ?? name) === name),
    )
    const level = seeded.pick(LEVELS)
    const policy = seeded.percent(30) && !isDistributed ? 'sync' : 'semi-sync'
    const { found, ...outcome } = await runCycle(nodes, { number, fault, level, policy, chance: seeded })
    const line = { number, fault: fault.name, level, policy, ...outcome, found: found.map(({ name }) => name) }
    appendFileSync(file, `${JSON.stringify(line)}\n`)
    console.log(JSON.stringify(line))
    for (const { name, story } of found) console.log(`${name}\n${story}`)
    if (found.length > 0) wrong++
  }
} catch (error) {
  console.error(await nodes.describe())
  throw error
} finally {
  await nodes.dispose()
}
console.log(`${wrong} cycles showed what is not allowed`)
process.exit(wrong === 0 ? 0 : 1)
