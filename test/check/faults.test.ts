/** What clients of three nodes see while one of them is killed, stopped, cut off or full. More: `node test/check/cycles.ts 1000`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Level } from '../../cluster-cli/check/list-append.ts'
import { chance } from '../concurrency/random.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { isLong, rounds } from '../support/rounds.ts'
import { FAULTS, runCycle } from './faults.ts'
import { Nodes } from './nodes.ts'

const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']

/** Each fault once, or at each level. */
const CYCLES = FAULTS.length * rounds(1, LEVELS.length)

describe.each([
  { name: 'a primary with replicas', isDistributed: false },
  { name: 'a distributed cluster whose ranges split, merge and move', isDistributed: true },
])('$name', ({ isDistributed }) => {
  let nodes: Nodes
  beforeAll(async () => {
    nodes = await Nodes.start(isDistributed ? 1000 : 2000, undefined, isDistributed)
  }, LIMIT_MS)
  afterAll(() => nodes?.dispose(), LIMIT_MS)

  test.each(Array.from({ length: CYCLES }, (_, number) => ({ ...FAULTS[number % FAULTS.length]!, number })))(
    '$number: $name',
    async (fault) => {
      if (fault.isPossible?.(nodes) === false) {
        console.log(`the fault "${fault.name}" is left out: it wants root, or libfaketime`)
        return
      }
      const { number } = fault
      const { found } = await runCycle(nodes, {
        number,
        fault,
        level: LEVELS[number % 3]!,
        policy: (isLong ? number < FAULTS.length : number % 2 === 0) && !isDistributed ? 'sync' : 'semi-sync',
        chance: chance(number),
      })
      expect(found).toEqual([])
    },
    LIMIT_MS,
  )
})
