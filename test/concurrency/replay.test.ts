/**
 * Programs of two to four sessions over a few rows, replayed in the order in which they were recorded from PostgreSQL 15: who
 * waits for whom, who goes on when, every row, tag and SQLSTATE, and the tables that are left.
 *
 *     programs.txt   generated ones: hunt.ts makes them anew
 *     found.txt      the smallest of each kind that was answered otherwise once; RECORD=1 TEST_TARGET=postgres writes its
 *                    answers anew
 *     schema.txt     schema changes that race with writers and with each other; recorded the same way
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { lineDiff } from '../support/line-diff.ts'
import type { TestServer } from '../support/server.ts'
import { isPostgres, TARGETS } from '../support/target.ts'
import { TextClient } from '../support/text-client.ts'
import { readPrograms, writePrograms } from './program.ts'
import { Stage } from './stage.ts'

/** So many programs at once, each in a database of its own: sessions mostly wait for each other. */
const STAGES = 3

/** Only ends what hangs: each statement is followed by questions who waits, which take their time on a busy machine. */
const TEST_MS_MAX = 1_800_000

const RECORD = process.env.RECORD === '1' && isPostgres

/** A sample is each of so many programs. */
const SAMPLED_EVERY = 12

describe.each(TARGETS)('$name', ({ start, isSample }) => {
  let server: TestServer

  beforeAll(async () => {
    server = await start()
  })
  afterAll(() => server.dispose())

  for (const name of RECORD ? ['found', 'schema'] : ['found', 'schema', 'programs']) {
    const file = new URL(`${name}.txt`, import.meta.url)
    const programs = readPrograms(readFileSync(file, 'utf8')).filter((_, i) => !isSample || i % SAMPLED_EVERY === 0)
    test(
      `${name}: ${programs.length} interleaved programs end as on PostgreSQL`,
      async () => {
        const answers: string[] = []
        // Neighbours share a schema, which is then kept.
        const share = Math.ceil(programs.length / STAGES)
        const plays = Array.from({ length: STAGES }, async (_, i) => {
          const database = `${name}_${i}`
          const client = await TextClient.connect(server, 'postgres')
          await client.ask(`create database ${database}`)
          client.close()
          const stage = await Stage.open(server, database)
          for (let at = i * share; at < Math.min((i + 1) * share, programs.length); at++) {
            const { program } = programs[at]!
            answers[at] = await stage.play(program)
            expect(stage.isGone, `the server ended in program ${program.name}`).toBe(false)
          }
          stage.close()
        })
        await Promise.all(plays)
        if (RECORD) writeFileSync(file, writePrograms(answers))
        const differing = programs.flatMap(({ text }, i) => (text === answers[i] ? [] : [lineDiff(text, answers[i]!)]))
        if (!RECORD) expect(differing.join('\n\n')).toBe('')
      },
      TEST_MS_MAX,
    )
  }
})
