/** A closed graph's memory goes back to the system, though neither its owner nor the pool's threads have anything more to do. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'

const GRAPH = join(import.meta.dirname, '../../sql/vector/graph')
/** A process of its own, where nothing else makes garbage. Each graph reserves gigabytes of addresses. */
const PROGRAM = `
  import { readFileSync } from 'node:fs'
  import { setTimeout as sleep } from 'node:timers/promises'
  import { Graph } from '${GRAPH}/graph.ts'
  import { GraphPool } from '${GRAPH}/pool.ts'
  const gigabytes = () => /VmSize:\\s+(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1] / 2 ** 20
  const pool = new GraphPool(2)
  async function linked() {
    const spec = { element: 'f32', metric: 'l2', dimensions: 4, m: 4, efConstruction: 8 }
    const graph = Graph.create(spec, { bytesMax: 2 ** 32 }, pool)
    for (let n = 0; n < 50; n++) graph.append(new Uint8Array(new Float32Array(4).fill(n).buffer), 1)
    await graph.linkAll(0, 50)
    return graph
  }
  const graphs = [await linked()]
  const before = gigabytes()
  while (graphs.length < 4) graphs.push(await linked())
  const taken = gigabytes() - before
  while (graphs.length > 1) graphs.pop().close()
  for (let turn = 0; turn < 70 && gigabytes() > before + 2; turn++) await sleep(100)
  console.log(JSON.stringify({ taken, kept: gigabytes() - before }))`

test('three graphs that threads have linked', () => {
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', PROGRAM])
  const { taken, kept } = JSON.parse(printed.toString())
  expect(taken).toBeGreaterThan(10)
  expect(kept).toBeLessThan(2)
}, 60_000)
