/** A program with nothing else to do closes its pool while a thread's answer is on its way. */
import { Graph } from '../../sql/vector/graph/graph.ts'
import { GraphPool } from '../../sql/vector/graph/pool.ts'

for (let round = 0; round < 5; round++) {
  const pool = new GraphPool(1)
  const spec = { element: 'f32', metric: 'l2', dimensions: 1, m: 4, efConstruction: 8 } as const
  const graph = Graph.create(spec, { bytesMax: 1 << 20 }, pool)
  for (const n of [1, 2]) graph.append(new Uint8Array(Float32Array.of(n).buffer), 1)
  await graph.linkAll(0, 1)
  const linked = Promise.allSettled([graph.linkAll(1, 2)])
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
  await Promise.all([pool.close(), linked])
}
console.log('closed')
