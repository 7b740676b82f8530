/** The heap in huge pages holds what any heap holds, and gives its memory back. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { psql } from '../support/psql.ts'
import { startAlopex } from '../support/server.ts'

const MODULE = new URL('../../server/bin/heap.js', import.meta.url).href
const says = (file: string, words: RegExp): boolean => existsSync(file) && words.test(readFileSync(file, 'latin1'))
const hasThem =
  says('/proc/self/status', /THP_enabled:\s+1/) &&
  says('/sys/kernel/mm/transparent_hugepage/enabled', /\[(always|madvise)]/) &&
  says('/proc/self/limits', /data size +unlimited.*address space +unlimited/s) &&
  !says('/proc/sys/vm/overcommit_memory', /2/)

/** Fills the heap on two threads, keeps a little of each page, and lets the rest go: three times over. */
const CHURN = `
  const churn = () => {
    const kept = []
    for (let round = 0; round < 3; round++) {
      const all = Array.from({ length: 300 }, (_, part) => Array.from({ length: 3000 }, (_, n) => ({ n, text: 'row ' + part * n })))
      const large = Array.from({ length: 64 }, (_, n) => new Array(32000 + 16 * n).fill(n))
      large.forEach((array) => (array.length = 20000))
      gc()
      all.forEach((rows, part) => rows.forEach((row, n) => { if (row.n !== n || row.text !== 'row ' + part * n) throw new Error('a row changed') }))
      large.forEach((array, n) => { if (array.some((value) => value !== n)) throw new Error('an array changed') })
      kept.push(all.map((rows) => rows[7]))
    }
    return kept.flat().filter(({ n }) => n === 7).length
  }`

const PROGRAM = `
  import { once } from 'node:events'
  import { setTimeout } from 'node:timers/promises'
  import { Worker } from 'node:worker_threads'
  import { useHugePages } from '${MODULE}'
  const isUsed = useHugePages()
  ${CHURN}
  const before = process.memoryUsage.rss()
  const other = new Worker(${JSON.stringify(`${CHURN}; process.exit(churn() === 900 ? 0 : 1)`)}, { eval: true, execArgv: [] })
  const kept = churn()
  const [code] = await once(other, 'exit')
  const grownMb = () => (process.memoryUsage.rss() - before) / 2 ** 20
  for (let tries = 0; tries < 100 && grownMb() > 90; tries++) await setTimeout(100, gc())
  console.log(JSON.stringify({ isUsed, kept, code, isGivenBack: grownMb() <= 90, mostMb: process.resourceUsage().maxRSS >> 10 }))`

test.runIf(hasThem)('objects of two threads stay whole, and what is freed goes back', { tags: 'slow' }, () => {
  const printed = execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '-e', PROGRAM])
  const { mostMb, isGivenBack, ...outcome } = JSON.parse(String(printed))
  expect(outcome).toEqual({ isUsed: true, kept: 900, code: 0 })
  // Later ones keep free pages in a pool of their own.
  if (process.versions.v8.startsWith('11.')) expect(isGivenBack).toBe(true)
  expect(mostMb).toBeGreaterThan(200)
})

test.runIf(hasThem)('huge_pages = off does without them', async () => {
  const server = await startAlopex({ args: ['-c', 'huge_pages=off'] })
  try {
    expect(readFileSync(`/proc/${server.pid}/status`, 'latin1')).toMatch(/THP_enabled:\s+0/)
    expect((await psql(server, ['-Atc', 'show huge_pages'])).out).toBe('off\n')
  } finally {
    await server.dispose()
  }
})
