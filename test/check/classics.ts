/**
 * Three small workloads that go on beside the lists, each with a rule that a person can check by eye. Their two tables are made
 * before and behind all others, so whatever cuts there are lie between them.
 *
 *     bank        money goes from one table to the other: every snapshot has the same sum
 *     register    one value is read, written and swapped: some order of the calls explains all answers
 *     long fork   each table has a counter of its own: no two snapshots disagree about which of two steps came first
 */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import type { Anomaly } from '../../cluster-cli/check/list-append.ts'
import { isLost, type Workload } from '../../cluster-cli/check/lists.ts'
import { isLinearizable, type Operation } from './linearizable.ts'

const table = (name: string): string => `create table ${name} (name text primary key, value int not null);
  insert into ${name} values ('account', 0), ('counter', 0), ('register', 0)`
export const [WEST, EAST] = [table('west'), table('east')]

const PAUSE_MS = 30
const VALUES = 4

type Pair = readonly [west: number, east: number]

export interface Seen {
  readonly accounts: Pair[]
  readonly counters: Pair[]
  readonly register: Operation<number>[]
}

export function brokenRules({ accounts, counters, register }: Seen): Anomaly[] {
  const found: Anomaly[] = []
  const uneven = accounts.find(([west, east]) => west + east !== 0)
  if (uneven !== undefined) found.push({ name: 'bank', story: `a snapshot had the balances ${uneven.join(' and ')}` })
  const sorted = counters.toSorted((a, b) => a[0] - b[0] || a[1] - b[1])
  const fork = sorted.findIndex(([, east], place) => east < (sorted[place - 1]?.[1] ?? 0))
  if (fork >= 0) found.push({ name: 'long fork', story: `snapshots had ${sorted[fork - 1]} and ${sorted[fork]}` })
  if (!isLinearizable(register, 0)) found.push({ name: 'register', story: JSON.stringify(register) })
  return found
}

export class Classics implements Seen {
  readonly accounts: Pair[] = []
  readonly counters: Pair[] = []
  readonly register: (Operation<number> & { readonly what: string })[] = []
  readonly #workload: Omit<Workload, 'forms'>
  #now = 0

  constructor(workload: Omit<Workload, 'forms'>) {
    this.#workload = workload
  }

  async run(session: number, goesOn: () => boolean): Promise<void> {
    const { chance, connect } = this.#workload
    const acts = [this.#transfer, this.#count, this.#look, this.#look, this.#write, this.#swap, this.#read]
    while (goesOn()) {
      const client = await connect(session)
      if (client === undefined) return
      try {
        for (; goesOn(); await sleep(PAUSE_MS))
          await chance
            .pick(acts)(client)
            .catch(async (error: unknown) => {
              if (!isRefused(error)) throw error
              await client.query('rollback')
            })
      } catch (error) {
        // A session ends in many ways under faults; a mistake in this file is none of them.
        if (error instanceof TypeError) throw error
      } finally {
        client.end().catch(() => {})
      }
    }
  }

  async readAll(client: pg.Client): Promise<void> {
    await this.#look(client)
    await this.#read(client)
  }

  readonly #transfer = async (client: pg.Client): Promise<void> => {
    const amount = this.#workload.chance.below(200) - 100
    await client.query(`update west set value = value + ${amount} where name = 'account';
      update east set value = value - (${amount}) where name = 'account'`)
  }

  readonly #count = async (client: pg.Client): Promise<void> => {
    await client.query(
      `update ${this.#workload.chance.pick(['west', 'east'])} set value = value + 1 where name = 'counter'`,
    )
  }

  readonly #look = async (client: pg.Client): Promise<void> => {
    const values = async (of: string): Promise<number[]> =>
      (await client.query(`select value from ${of} order by name`)).rows.map(({ value }) => value)
    await client.query('begin isolation level repeatable read')
    const [west, east] = [await values('west'), await values('east')]
    this.accounts.push([west[0]!, east[0]!])
    this.counters.push([west[1]!, east[1]!])
    await client.query('commit')
  }

  readonly #read = async (client: pg.Client): Promise<void> => {
    const called = ++this.#now
    const [{ value }] = (await client.query("select value from east where name = 'register'")).rows
    const step = (state: number) => (state === value ? state : undefined)
    this.register.push({ what: `read ${value}`, called, answered: ++this.#now, step })
  }

  readonly #write = (client: pg.Client): Promise<void> => this.#change(client, undefined)
  readonly #swap = (client: pg.Client): Promise<void> => this.#change(client, this.#workload.chance.below(VALUES))

  /** `from`: only where the register has this. */
  async #change(client: pg.Client, from: number | undefined): Promise<void> {
    const to = this.#workload.chance.below(VALUES)
    const what = `${from ?? 'any'} to ${to}`
    const call = { called: ++this.#now, overwrites: from === undefined }
    const fits = (state: number): boolean => (from ?? state) === state
    const changed = (state: number) => (fits(state) ? to : undefined)
    const unchanged = (state: number) => (fits(state) ? undefined : state)
    try {
      const { rowCount } = await client.query(
        `update east set value = ${to} where name = 'register' and value = ${from ?? 'value'}`,
      )
      const step = rowCount === 1 ? changed : unchanged
      this.register.push({ what: `${what}: ${rowCount}`, ...call, answered: ++this.#now, step })
    } catch (error) {
      if (!isRefused(error)) this.register.push({ what, ...call, answered: Infinity, step: changed })
      throw error
    }
  }
}

/** It has surely changed nothing. */
const isRefused = (error: unknown): boolean => error instanceof pg.DatabaseError && !isLost(error.code)
