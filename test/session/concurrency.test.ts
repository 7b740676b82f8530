/**
 * Two and three connections, step by step: locks, snapshots, races and DDL against open transactions. What is in
 * concurrency.txt and waits.txt (statements that meet a locked row in odd places) is PostgreSQL 15's record, word for word
 * (interleave.ts says how to read it). concurrency-own.txt has what is meant to differ:
 *
 *   two sessions that create the same table: the second one finds the table, not a duplicate key of a catalog
 *   two that GRANT on the same table: both hold, where PostgreSQL says XX000 (tuple concurrently updated)
 *   a snapshot from before a new primary key or a REFRESH: 40001, where PostgreSQL shows rows
 *   a new attribute and a new use of its type wait for each other
 *   SERIALIZABLE takes a unique value that it saw and another has freed: PostgreSQL's 40001, whose detail says "during write"
 *
 * RECORD=1 writes the file anew, from PostgreSQL with TEST_TARGET=postgres.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { isPostgres, startTarget } from '../support/target.ts'
import { readScenarios, Stage } from './interleave.ts'

let server: TestServer
let stage: Stage
beforeAll(async () => {
  server = await startTarget()
  stage = await Stage.open(server)
})
afterAll(async () => {
  await stage.close()
  await server.dispose()
})

const RECORD = process.env.RECORD === '1'

const FROM_POSTGRES = [
  'concurrency',
  'waits',
  'object-locks',
  'exclusion-waits',
  'utility-waits',
  'behind-changes',
  'attach-waits',
  'partition-locks',
  'restarts',
  'older-snapshots',
  'watching',
  'changed-rows',
]

for (const name of isPostgres ? FROM_POSTGRES : [...FROM_POSTGRES, 'concurrency-own']) {
  const file = new URL(`./${name}.txt`, import.meta.url)
  const scenarios = readScenarios(readFileSync(file, 'utf8'))
  describe(name, () => {
    const played: string[] = []
    test.each(scenarios)('$name', async (scenario) => {
      const text = await stage.play(scenario)
      played.push(text)
      if (!RECORD) expect(text).toBe(scenario.text)
    })
    afterAll(() => {
      const isOwn = name.endsWith('-own')
      if (RECORD && isOwn !== isPostgres && played.length === scenarios.length)
        writeFileSync(file, `${played.join('\n\n')}\n`)
    })
  })
}
