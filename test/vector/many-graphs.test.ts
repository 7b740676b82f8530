/** Each partition of a table has a graph of its own: a small one must cost little, however many there are. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Graph } from '../../sql/vector/graph/graph.ts'
import { GraphPool } from '../../sql/vector/graph/pool.ts'
import { Calibration, MEASURED_AT_ONCE } from '../../sql/vector/live/calibration.ts'
import { graphJudge } from '../../sql/vector/live/judge.ts'

const SPEC = { element: 'f32', metric: 'l2', dimensions: 1, m: 4, efConstruction: 8 } as const

function filled(slots: number, pool?: GraphPool): Graph {
  const graph = Graph.create(SPEC, { bytesMax: 1 << 20 }, pool)
  for (let n = 0; n < slots; n++) graph.append(new Uint8Array(Float32Array.of(n).buffer), 1)
  return graph
}

test('making a graph does not start a full garbage collection', () => {
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Graph } from '${join(import.meta.dirname, '../../sql/vector/graph/graph.ts')}'
    const graphs = []
    while (graphs.length < 100) {
      graphs.push(Graph.create(${JSON.stringify(SPEC)}, { bytesMax: 2 ** 32 }))
      await sleep(5)
    }`
  const printed = execFileSync(process.execPath, ['--trace-gc', '--input-type=module', '-e', program]).toString()
  expect(printed.match(/Mark-Compact/g)?.length ?? 0).toBeLessThan(5)
}, 60_000)

test('a thread is given only the graphs that it works on, each once', async () => {
  const posted = vi.spyOn(Worker.prototype, 'postMessage')
  const pool = new GraphPool(1)
  onTestFinished(async () => {
    posted.mockRestore()
    await pool.close()
  })
  const before = filled(2, pool)
  const linked = filled(2, pool)
  await linked.linkAll(0, 1)
  const after = filled(2, pool)
  await linked.linkAll(1, 2)
  for (const graph of [before, linked, after]) graph.close()
  expect(posted.mock.calls.map(([{ kind }]) => kind)).toEqual(['attach', 'link', 'link', 'detach'])
})

test('few graphs are calibrated at once, and all in the end', async () => {
  const graph = filled(200)
  await graph.linkAll(0, graph.slots)
  let running = 0
  let most = 0
  const judging = () => {
    most = Math.max(most, ++running)
    return graphJudge(graph, graph.slots, () => false)
  }
  const runs = Array.from({ length: 3 * MEASURED_AT_ONCE }, () =>
    new Calibration().run(graph, graph.slots, () => false, judging).finally(() => running--),
  )
  expect(await Promise.all(runs)).not.toContain(false)
  expect(most).toBe(MEASURED_AT_ONCE)
})
