/**
 * The isolation anomalies of the Hermitage suite, each at each level, by real connections. A scenario interleaves two or
 * three transactions over two rows and says whether the anomaly was seen; a transaction that the server ended with a
 * serialization failure or a deadlock has prevented it. What must be prevented is PostgreSQL's row; more is welcome.
 *
 *     G0 write cycles, G1a aborted reads, G1b intermediate reads, G1c circular information flow, OTV observed transaction
 *     vanishes, PMP predicate-many-preceders, P4 lost update, G-single read skew, G2-item write skew, G2 anti-dependency
 *     cycles: Adya's names ("Weak Consistency", 1999)
 */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { isPostgres, TARGETS } from '../support/target.ts'

const IS_BLOCKED = 'select 1 where cardinality(pg_blocking_pids($1)) > 0'
const PREVENTING = new Set(['40001', '40P01'])

type Rows = readonly (readonly [id: number, value: number])[]

/** One transaction. */
class Transaction {
  readonly #client: pg.Client
  readonly #observer: pg.Client
  /** Of the statement that may still wait. */
  #last: Promise<Rows> = Promise.resolve([])
  failed = false

  constructor(client: pg.Client, observer: pg.Client) {
    this.#client = client
    this.#observer = observer
  }

  /** Resolves when the statement is done, or when it waits for a lock; its rows come by the returned function. */
  async step(text: string): Promise<() => Promise<Rows>> {
    await this.#last
    if (!this.failed) {
      this.#last = this.#client.query({ text, rowMode: 'array' }).then(
        ({ rows }) => rows as unknown as Rows,
        (error: pg.DatabaseError) => {
          if (!PREVENTING.has(error.code ?? '')) throw error
          this.failed = true
          return []
        },
      )
    }
    const done = this.#last
    const { processID } = this.#client as unknown as { processID: number }
    while ((await Promise.race([done, sleep(10)])) === undefined)
      if ((await this.#observer.query(IS_BLOCKED, [processID])).rowCount === 1) break
    return () => done
  }

  /** Rows of a statement that does not wait. */
  rows = async (text: string): Promise<Rows> => (await this.step(text))()

  /** Commits what has not failed. */
  async commit(): Promise<void> {
    await this.#last
    await this.rows('commit')
    if (this.failed) await this.#client.query('rollback')
  }

  abort = (): Promise<Rows> => this.rows('rollback')
}

interface Stage {
  readonly t1: Transaction
  readonly t2: Transaction
  readonly t3: Transaction
  /** What the table holds at the end. */
  final(): Promise<Rows>
}

type Level = 'read committed' | 'repeatable read' | 'serializable'
const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']

interface Scenario {
  readonly name: string
  /** The weakest of PostgreSQL's levels that prevents it. */
  readonly preventedFrom: Level
  /** Resolves with whether the anomaly was seen. */
  run(stage: Stage): Promise<boolean>
}

const value = (rows: Rows, id: number): number | undefined => rows.find((row) => row[0] === id)?.[1]
const ALL = 'select id, value from test order by id'
const of = (id: number) => `select id, value from test where id = ${id}`
const set = (id: number, to: number | string) => `update test set value = ${to} where id = ${id}`

const SCENARIOS: readonly Scenario[] = [
  {
    name: 'G0: two writers of two rows end as if one had followed the other',
    preventedFrom: 'read committed',
    async run({ t1, t2, final }) {
      await t1.step(set(1, 11))
      await t2.step(set(1, 12))
      await t1.step(set(2, 21))
      await t1.commit()
      await t2.step(set(2, 22))
      await t2.commit()
      const rows = await final()
      return value(rows, 2)! - value(rows, 1)! !== 10
    },
  },
  {
    name: 'G1a: what is rolled back is never read',
    preventedFrom: 'read committed',
    async run({ t1, t2 }) {
      await t1.step(set(1, 101))
      const during = await t2.rows(ALL)
      await t1.abort()
      const after = await t2.rows(ALL)
      await t2.commit()
      return value(during, 1) !== 10 || value(after, 1) !== 10
    },
  },
  {
    name: 'G1b: what is overwritten before the commit is never read',
    preventedFrom: 'read committed',
    async run({ t1, t2 }) {
      await t1.step(set(1, 101))
      const during = await t2.rows(ALL)
      await t1.step(set(1, 11))
      await t1.commit()
      const after = await t2.rows(ALL)
      await t2.commit()
      return value(during, 1) === 101 || value(after, 1) === 101
    },
  },
  {
    name: 'G1c: two transactions do not read from each other',
    preventedFrom: 'read committed',
    async run({ t1, t2 }) {
      await t1.step(set(1, 11))
      await t2.step(set(2, 22))
      const first = await t1.rows(of(2))
      const second = await t2.rows(of(1))
      await t1.commit()
      await t2.commit()
      return value(first, 2) === 22 || value(second, 1) === 11
    },
  },
  {
    name: 'OTV: a transaction once observed does not vanish',
    preventedFrom: 'read committed',
    async run({ t1, t2, t3 }) {
      await t1.step(set(1, 11))
      await t1.step(set(2, 19))
      await t2.step(set(1, 12))
      await t1.commit()
      const first = await t3.rows(of(1))
      await t2.step(set(2, 18))
      const second = await t3.rows(of(2))
      await t2.commit()
      const third = await t3.rows(of(2))
      const fourth = await t3.rows(of(1))
      await t3.commit()
      const isDirty = value(first, 1) === 12 || value(second, 2) === 18
      const vanished = value(first, 1) === 11 && value(second, 2) === 20
      return isDirty || vanished || (value(third, 2) === 18) !== (value(fourth, 1) === 12)
    },
  },
  {
    name: 'PMP: a predicate read twice gives the same rows',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step('select id, value from test where value = 30')
      await t2.step('insert into test (id, value) values (3, 30)')
      await t2.commit()
      const again = await t1.rows('select id, value from test where value % 3 = 0')
      await t1.commit()
      return again.length > 0
    },
  },
  {
    name: 'PMP: a predicate of a write holds when it is done',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step('update test set value = value + 10')
      await t2.step('delete from test where value = 20')
      await t1.commit()
      const left = await t2.rows('select id, value from test where value = 20')
      await t2.commit()
      return !t2.failed && left.length > 0
    },
  },
  {
    name: 'P4: no update is lost',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step(of(1))
      await t2.step(of(1))
      await t1.step(set(1, 11))
      await t2.step(set(1, 11))
      await t1.commit()
      await t2.commit()
      return !t1.failed && !t2.failed
    },
  },
  {
    name: 'G-single: two rows are read as of one moment',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step(of(1))
      await t2.step(ALL)
      await t2.step(set(1, 12))
      await t2.step(set(2, 18))
      await t2.commit()
      const second = await t1.rows(of(2))
      await t1.commit()
      return value(second, 2) === 18
    },
  },
  {
    name: 'G-single: two predicates are read as of one moment',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step('select id, value from test where value % 5 = 0')
      await t2.step('update test set value = 12 where value = 10')
      await t2.commit()
      const second = await t1.rows('select id, value from test where value % 3 = 0')
      await t1.commit()
      return second.length > 0
    },
  },
  {
    name: 'G-single: a read and the predicate of a write are as of one moment',
    preventedFrom: 'repeatable read',
    async run({ t1, t2 }) {
      await t1.step(of(1))
      await t2.step(ALL)
      await t2.step(set(1, 12))
      await t2.step(set(2, 18))
      await t2.commit()
      await t1.step('delete from test where value = 20')
      await t1.commit()
      return !t1.failed
    },
  },
  {
    name: 'G2-item: no write skew over two rows',
    preventedFrom: 'serializable',
    async run({ t1, t2 }) {
      await t1.step('select id, value from test where id in (1, 2)')
      await t2.step('select id, value from test where id in (1, 2)')
      await t1.step(set(1, 11))
      await t2.step(set(2, 21))
      await t1.commit()
      await t2.commit()
      return !t1.failed && !t2.failed
    },
  },
  {
    name: 'G2: no write skew over a predicate',
    preventedFrom: 'serializable',
    async run({ t1, t2 }) {
      await t1.step('select id, value from test where value % 3 = 0')
      await t2.step('select id, value from test where value % 3 = 0')
      await t1.step('insert into test (id, value) values (3, 30)')
      await t2.step('insert into test (id, value) values (4, 42)')
      await t1.commit()
      await t2.commit()
      return !t1.failed && !t2.failed
    },
  },
  {
    name: 'G2: a reader of a committed state does not complete a cycle',
    preventedFrom: 'serializable',
    async run({ t1, t2, t3 }) {
      await t1.step(ALL)
      await t2.step(set(2, 'value + 5'))
      await t2.commit()
      await t3.step(ALL)
      await t3.commit()
      await t1.step(set(1, 0))
      await t1.commit()
      return !t1.failed && !t2.failed && !t3.failed
    },
  },
]

describe.each(TARGETS)('$name', ({ start }) => {
  let server: TestServer
  let clients: pg.Client[] = []
  beforeAll(async () => {
    server = await start()
    clients = Array.from(
      { length: 4 },
      () => new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex' }),
    )
    for (const client of clients) await client.connect()
    await clients[3]!.query('create table test (id int primary key, value int)')
  })
  afterAll(async () => {
    for (const client of clients) await client.end()
    await server?.dispose()
  })

  describe.each(LEVELS)('%s', (level) => {
    test.each(SCENARIOS.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
      const observer = clients[3]!
      await observer.query('delete from test')
      await observer.query('insert into test (id, value) values (1, 10), (2, 20)')
      // The third transaction begins when it is first needed: a snapshot is taken by the first statement.
      for (const client of clients.slice(0, 3)) await client.query(`begin isolation level ${level}`)
      const [t1, t2, t3] = clients.slice(0, 3).map((client) => new Transaction(client, observer))
      const final = async () => (await observer.query({ text: ALL, rowMode: 'array' })).rows as unknown as Rows
      let isSeen: boolean
      try {
        isSeen = await scenario.run({ t1: t1!, t2: t2!, t3: t3!, final })
      } finally {
        for (const client of clients.slice(0, 3)) await client.query('rollback')
      }
      const mustPrevent = LEVELS.indexOf(level) >= LEVELS.indexOf(scenario.preventedFrom)
      if (mustPrevent) expect(isSeen).toBe(false)
      else if (isPostgres) expect(isSeen).toBe(true)
    })
  })
})
