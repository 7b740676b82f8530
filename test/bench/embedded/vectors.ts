/** 100,000 vectors of 384 dimensions, searched beside hnswlib at the same recall; their snapshot then goes to the viewer. */
import { join } from 'node:path'
import type { Database } from '../../../server/library/alopex.ts'
import { type DataSet, K, mixture, truthOf } from '../vector/vector-data.ts'
import { cli, counted, type Figure, inTurns, open, peer, untilIdle } from './measure.ts'
import { viewerFigures } from './viewer.ts'

interface Hnswlib {
  initIndex(size: number, m: number, efConstruction: number): void
  addPoint(vector: number[], id: number): void
  setEf(effort: number): void
  searchKnn(vector: number[], count: number): { neighbors: number[] }
}
type Recall = (found: readonly (readonly number[])[]) => number

const EFFORT_MAX = 1000

export async function* vectorFigures(folder: string, scale: number): AsyncGenerator<Figure> {
  const set = mixture('mixture', 'cosine', 100_000 * scale, 384, 100)
  const truth = truthOf(set).get(1000)!
  const recallOf: Recall = (found) =>
    found.flatMap((ids, i) => ids.filter((id) => truth[i]!.has(id))).length / (K * found.length)
  const queries = set.queries.map((query) => Array.from(query))
  const data = join(folder, 'documents')
  const db = await open(data)
  try {
    await db.transaction(async (tx) => {
      await tx.execute(`CREATE TABLE documents (id int PRIMARY KEY, embedding vector(${set.dimensions}))`)
      const insert = tx.prepare('INSERT INTO documents VALUES ($1, $2)')
      for (const row of set.vectors.entries()) await insert.execute(row)
    })
    await db.execute('CREATE INDEX ON documents USING hnsw (embedding vector_cosine_ops); ANALYZE documents')
    yield await searches(db, set, queries, recallOf)
  } finally {
    await db.close()
  }
  const file = join(folder, 'snapshot.alopex')
  cli('snapshot', 'create', '--from', data, '--out', file)
  yield* viewerFigures(file, queries, recallOf)
}

async function searches(db: Database, set: DataSet, queries: number[][], recallOf: Recall): Promise<Figure> {
  const hnswlib = peer<{ HierarchicalNSW: new (metric: string, dimensions: number) => Hnswlib }>('hnswlib-node')
  const index = new hnswlib.HierarchicalNSW(set.metric, set.dimensions)
  index.initIndex(set.vectors.length, 16, 64)
  for (const [id, vector] of set.vectors.entries()) index.addPoint(Array.from(vector), id)
  const nearest = db.prepare<{ id: number }>(`SELECT id FROM documents ORDER BY embedding <=> $1 LIMIT ${K}`)
  const own = async (): Promise<number[][]> => {
    const found: number[][] = []
    for (const query of queries) found.push((await nearest.query([query])).map(({ id }) => id))
    return found
  }
  const other = (): number[][] => queries.map((query) => index.searchKnn(query, K).neighbors)
  await inTurns(20, own, other)
  // Our index measures itself in the background, and then settles on its effort.
  await untilIdle()
  const recall = recallOf(await own())
  // The least effort with which hnswlib comes within a hundredth of that.
  for (let effort = K; effort < EFFORT_MAX && recallOf(other()) < recall - 0.01; effort += 2) index.setEf(effort)
  const { ours, theirs } = await inTurns(41, own, other)
  const each = (ms: number, share: number): string =>
    `${counted((1000 * ms) / queries.length)} µs at recall ${share.toFixed(3)}`
  return {
    work: `${K} nearest of ${counted(set.vectors.length)} × ${set.dimensions}, speed beside hnswlib-node`,
    measured: `${each(ours, recall)} against ${each(theirs, recallOf(other()))}`,
    value: theirs / ours,
    unit: '×',
    floor: 0.5,
    aim: 0.8,
  }
}
