/** Approximate searches in a snapshot beside exact ones, for queries that lie as the stored vectors do, and for others. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32, inflateRawSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { writeSnapshot } from '../../server/snapshot/snapshot.ts'
import { SnapshotReader } from '../../viewer/reader.ts'

const [ROWS, DIMENSIONS, QUERIES] = [6000, 32, 40]

function vectorMakers() {
  let seed = 1
  const uniform = () => (seed = (seed * 48271) % 2147483647) / 2147483647
  const normal = () => Math.sqrt(-2 * Math.log(uniform())) * Math.cos(2 * Math.PI * uniform())
  const anywhere = () => Array.from({ length: DIMENSIONS }, normal)
  const centres = Array.from({ length: 30 }, anywhere)
  const clustered = () => centres[Math.floor(uniform() * centres.length)]!.map((each) => each + 0.6 * normal())
  return {
    anywhere,
    clustered,
    huge: () => clustered().map((each) => each * 1e6),
    'of many lengths'() {
      const length = Math.exp(normal())
      return anywhere().map((each) => length * (1 + each))
    },
  }
}

test.each([
  ['clustered', 'vector_l2_ops', '<->'],
  ['clustered', 'vector_cosine_ops', '<=>'],
  ['of many lengths', 'vector_ip_ops', '<#>'],
  ['huge', 'vector_l2_ops', '<->'],
] as const)('vectors that are %s, by %s', { tags: 'slow' }, async (kind, operatorClass, operator) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-snapshot-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const [data, file] = [join(folder, 'data'), join(folder, 'snapshot')]
  const makers = vectorMakers()
  const db = await Database.open(Config.default().path(data))
  await db.execute(`create table items (id int primary key, v vector(${DIMENSIONS}));
    create index on items using hnsw (v ${operatorClass}) with (m = 4, ef_construction = 8)`)
  const texts = Array.from({ length: ROWS }, () => `[${makers[kind]()}]`)
  await db.query('insert into items select id, v::vector from unnest($1::text[]) with ordinality u (v, id)', [texts])
  await db.execute('analyze items')
  await db.close()
  await writeSnapshot(data, file, { database: 'alopex', tables: [] })
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, { crc32, inflate: inflateRawSync })
  onTestFinished(() => reader.close())

  async function searches(query: () => number[], filter = 'true') {
    let [found, candidates] = [0, 0]
    for (let i = 0; i < QUERIES; i++) {
      const distance = `v ${operator} '[${query()}]'`
      const nearest = (order: string) => `select id from items where ${filter} order by ${order} limit 10`
      const both = await reader.query(`(${nearest(distance)}) intersect (${nearest(`(${distance}) + 0`)})`)
      found += both.rows.length
      const plan = await reader.query(`explain analyze ${nearest(distance)}`)
      candidates += Number(/Candidates: (\d+)/.exec(plan.rows.join())?.[1] ?? ROWS)
    }
    return { recall: found / 10 / QUERIES, shareRead: candidates / ROWS / QUERIES }
  }

  const familiar = await searches(makers[kind])
  expect(familiar.recall).toBeGreaterThanOrEqual(0.93)
  if (kind !== 'huge') expect(familiar.shareRead).toBeLessThan(0.15)
  expect((await searches(makers.anywhere)).recall).toBeGreaterThanOrEqual(0.93)
  expect((await searches(makers.anywhere, 'id > 600')).recall).toBeGreaterThanOrEqual(0.93)
})
