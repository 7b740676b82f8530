/**
 * Job queues that live in the database, each with two workers' programs at once: pg-boss and graphile-worker make their schemas,
 * functions and triggers by their own migrations, take jobs with SKIP LOCKED and wake each other with NOTIFY.
 */
import { Logger, makeWorkerUtils, run } from 'graphile-worker'
import { PgBoss } from 'pg-boss'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

const JOBS = 60

describe('job queues', () => {
  let server: TestServer
  let url: string
  beforeAll(async () => {
    server = await startTarget()
    url = `postgres://postgres@${server.host}:${server.port}/alopex`
  })
  afterAll(async () => {
    await server?.dispose()
  })

  test('pg-boss hands each job to one worker, and a failed one to the dead letters', { timeout: 300_000 }, async () => {
    const errors: Error[] = []
    const start = async (): Promise<PgBoss> => {
      const boss = new PgBoss(url)
      boss.on('error', (error) => errors.push(error))
      return await boss.start()
    }
    const [one, other] = [await start(), await start()]
    await one.createQueue('mail')
    await one.createQueue('failed')
    await one.createQueue('once', { policy: 'short', retryLimit: 0, deadLetter: 'failed' })
    await one.insert(
      'mail',
      Array.from({ length: JOBS }, (_, n) => ({ data: { n } })),
    )
    const done: number[] = []
    await new Promise<void>((resolve) => {
      for (const boss of [one, other, one, other])
        void boss.work<{ n: number }>('mail', { batchSize: 7, pollingIntervalSeconds: 0.5 }, async (jobs) => {
          done.push(...jobs.map((job) => job.data.n))
          if (done.length >= JOBS) resolve()
        })
    })
    expect(done.toSorted((a, b) => a - b)).toEqual(Array.from({ length: JOBS }, (_, n) => n))

    // A queue of the policy `short` holds one job that waits: a partial unique index says so.
    expect(await one.send('once', { x: 1 })).not.toBeNull()
    expect(await other.send('once', { x: 2 })).toBeNull()
    const [job] = await other.fetch('once')
    await other.fail('once', job!.id, { why: 'no' })
    expect((await one.fetch('failed')).map((each) => each.data)).toEqual([{ x: 1 }])
    await Promise.all([one, other].map((boss) => boss.stop({ graceful: true })))
    expect(errors).toEqual([])
  })

  test('graphile-worker runs each job once, those of one queue in order', { timeout: 300_000 }, async () => {
    const said: string[] = []
    const logger = new Logger(() => (level, message) => {
      if (level === 'error' || level === 'warning') said.push(message)
    })
    const utils = await makeWorkerUtils({ connectionString: url, logger })
    await utils.migrate()
    const done: number[] = []
    const ordered: number[] = []
    let finish: () => void = () => {}
    const finished = new Promise<void>((resolve) => {
      finish = resolve
    })
    const taskList = {
      send: async (payload: unknown) => {
        const { n } = payload as { n: number }
        done.push(n)
        if (n >= JOBS) ordered.push(n)
        if (done.length >= JOBS + 11) finish()
      },
    }
    const start = () => run({ connectionString: url, logger, taskList, concurrency: 3, noHandleSignals: true })
    const runners = [await start(), await start()]
    await utils.addJobs(Array.from({ length: JOBS }, (_, n) => ({ identifier: 'send', payload: { n } })))
    for (let n = JOBS; n < JOBS + 10; n++) await utils.addJob('send', { n }, { queueName: 'one by one' })
    // The second job of a key takes the first one's place.
    await utils.addJob('send', { n: -1 }, { jobKey: 'late', runAt: new Date(Date.now() + 1e8) })
    await utils.addJob('send', { n: -2 }, { jobKey: 'late' })
    await finished
    // A worker removes a job without waiting for that, and gives it up when it is stopped.
    const left = () => utils.withPgClient((client) => client.query('select from graphile_worker.jobs'))
    await expect.poll(async () => (await left()).rowCount).toBe(0)
    for (const runner of runners) await runner.stop()
    await utils.release()
    expect(done.toSorted((a, b) => a - b)).toEqual([-2, ...Array.from({ length: JOBS + 10 }, (_, n) => n)])
    expect(ordered).toEqual(Array.from({ length: 10 }, (_, n) => JOBS + n))
    expect(said).toEqual([])
  })
})
