/** Transfers between accounts of different ranges, each with a numbered receipt, while the accounts are split and merged. */
import pg from 'pg'
import { onTestFinished } from 'vitest'
import { chance } from '../concurrency/random.ts'
import { ask, until } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

export async function openBank(server: TestServer): Promise<void> {
  await ask(
    server,
    `create table accounts (id int primary key, balance int not null);
     create table receipts (id serial primary key, payer int, payee int);
     insert into accounts select i, 0 from generate_series(0, 99) i`,
  )
  await ask(server, "select alopex_split('accounts', i) from generate_series(25, 75, 25) i")
}

/** The sum of all; accounts that differ from their receipts; receipts that were acknowledged and are gone. */
export const audit = (acknowledged: readonly number[]): string => `select sum(balance)::int,
    count(*) filter (where balance <> (select count(*) filter (where payee = a.id) - count(*) filter (where payer = a.id)
      from receipts))::int,
    (select count(*)::int from (select unnest('{${acknowledged}}'::int[]) except select id from receipts) gone)
  from accounts a`
export const BALANCED = [[0, 0, 0]]

/** What a server that dies, or changes its role, may say. */
const PASSING = ['57P01', '57P03', '40001', '08007', '08006', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', undefined]

export class Tellers {
  readonly acknowledged: number[] = []
  readonly #working: Promise<void>[]
  #isStopped = false
  #failure: unknown

  constructor(servers: readonly TestServer[], count: number) {
    this.#working = Array.from({ length: count }, (_, seed) => this.#work(servers[seed % servers.length]!, seed))
    onTestFinished(() => {
      this.#isStopped = true
    })
  }

  /** Resolves when so many more transfers were acknowledged. */
  async more(count: number): Promise<void> {
    const wanted = this.acknowledged.length + count
    await until(async () => this.acknowledged.length >= wanted || this.#failure !== undefined)
    if (this.#failure !== undefined) throw this.#failure
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#working)
    if (this.#failure !== undefined) throw this.#failure
  }

  async #work({ host, port }: TestServer, seed: number): Promise<void> {
    const random = chance(seed)
    while (!this.#isStopped) {
      const client = new pg.Client({ host, port, user: 'postgres', database: 'postgres' })
      client.on('error', () => {}) // its query hears of it too
      try {
        await client.connect()
        while (!this.#isStopped) {
          const [payer, payee] = [random.below(50), 50 + random.below(50)]
          if (random.percent(4))
            await client.query(`select alopex_${random.pick(['split', 'merge'])}('accounts', ${10 * random.below(10)})`)
          const results = await client.query(`update accounts set balance = balance - 1 where id = ${payer};
            update accounts set balance = balance + 1 where id = ${payee};
            insert into receipts (payer, payee) values (${payer}, ${payee}) returning id`)
          this.acknowledged.push((results as unknown as pg.QueryResult<{ id: number }>[])[2]!.rows[0]!.id)
          await new Promise((resolve) => setTimeout(resolve, random.below(8)))
        }
      } catch (error) {
        if (!PASSING.includes((error as { code?: string }).code)) this.#failure ??= error
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
      await client.end()
    }
  }
}
