/**
 * `alopex-cluster check`: sessions on all nodes append to lists and read them, and what they saw is held against their isolation
 * level. It brings no faults of its own: whoever runs it may kill nodes and cut networks meanwhile.
 *
 *     tables, cut into ranges ─▶ transactions at one level ─▶ every node is read ─▶ the history is checked ─▶ the next level
 */
import { randomBytes, randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { addressOf, connected, opened } from '../replication/replication.ts'
import { type Anomaly, anomalies, type Level, type Transaction } from './list-append.ts'
import { type Chance, FORMS, isLost, Lists, settings, TABLES } from './lists.ts'

export interface Verdict extends Readonly<Record<Transaction['outcome'], number>> {
  readonly level: Level
  readonly anomalies: readonly Anomaly[]
  /** Nodes that could not be read at the end. */
  readonly unread: readonly string[]
}

const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']
const SESSIONS = 8
/** Of one history: it is kept in memory. */
const TRANSACTIONS_MAX = 3000
/** A node that says nothing for so long is taken for lost. */
const LIMITS = { connectionTimeoutMillis: 5000, query_timeout: 20_000 }
/** So long a cluster may be without a leader where tables are made, read at the end, or dropped. */
const PATIENCE_MS = 60_000
const PAUSE_MS = 200
/** Where the store cannot be cut, or has no room for more ranges. */
const UNCUT = ['0A000', '54000']

const CHANCE: Chance = {
  below: (bound) => randomInt(bound),
  pick: (from) => from[randomInt(from.length)]!,
  percent: (of) => randomInt(100) < of,
}

/** Each level gets a third of the time. Its schema is gone when it ends, also by `signal`. */
export async function* check(
  connection: pg.ClientConfig,
  seconds: number,
  signal: AbortSignal,
): AsyncIterable<Verdict> {
  const run = new Run(await nodesOf(connection), `alopex_check_${randomBytes(4).toString('hex')}`, signal)
  for (const level of LEVELS)
    for (let leftMs = (seconds * 1000) / LEVELS.length; leftMs > 0 && !signal.aborted;) {
      await run.makeTables()
      try {
        const began = performance.now()
        const lists = await run.load(level, () => !signal.aborted && performance.now() - began < leftMs)
        leftMs -= performance.now() - began
        yield await run.judge(lists, level)
      } finally {
        await run.dropTables()
      }
    }
}

/** Those that take writes; the one that was asked, where it is on its own. */
async function nodesOf(connection: pg.ClientConfig): Promise<readonly pg.ClientConfig[]> {
  const { rows } = await connected(connection, (client) =>
    client.query<{ address: string }>(
      "select address from pg_catalog.alopex_nodes where role in ('primary', 'replica')",
    ),
  )
  const places = rows.length === 0 ? [{}] : rows.map(({ address }) => addressOf(address))
  return places.map((place) => ({ ...connection, ...LIMITS, ...place }))
}

class Run {
  readonly #nodes: readonly pg.ClientConfig[]
  readonly #schema: string
  readonly #setUp: string
  readonly #signal: AbortSignal

  constructor(nodes: readonly pg.ClientConfig[], schema: string, signal: AbortSignal) {
    this.#signal = signal
    this.#nodes = nodes
    this.#schema = schema
    this.#setUp = `set search_path = ${schema}; set alopex.read_from = 'primary'`
  }

  makeTables(): Promise<void> {
    return this.#onAnyNode(async (client) => {
      await client.query(`${this.#drop}; create schema ${this.#schema}; ${this.#setUp}; ${TABLES}`)
      const { rows } = await client.query<{ is: boolean }>('select pg_catalog.alopex_is_distributed() as is')
      if (!rows[0]!.is) return
      const cut = 'select pg_catalog.alopex_split(name::pg_catalog.regclass, 0) from pg_catalog.unnest($1::text[]) name'
      await client.query(cut, [FORMS]).catch((error: pg.DatabaseError) => {
        if (!UNCUT.includes(error.code ?? '')) throw error
      })
    })
  }

  dropTables(): Promise<void> {
    return this.#onAnyNode((client) => client.query(this.#drop)).catch((error: Error) => {
      throw new Error(`the schema ${this.#schema} is left: ${error.message}`)
    })
  }

  get #drop(): string {
    return `drop schema if exists ${this.#schema} cascade`
  }

  async load(level: Level, hasTime: () => boolean): Promise<Lists> {
    const goesOn = (): boolean => hasTime() && lists.history.length < TRANSACTIONS_MAX
    const connect = async (session: number): Promise<pg.Client | undefined> => {
      for (let turn = session; goesOn(); turn++) {
        let client: pg.Client | undefined
        try {
          client = await opened(this.#nodes[turn % this.#nodes.length]!)
          await client.query(`${this.#setUp}; ${settings(level)}`)
          return client
        } catch (error) {
          void client?.end()
          if (!isPassing(error)) throw error
          await sleep(PAUSE_MS)
        }
      }
      return undefined
    }
    const lists: Lists = new Lists({ forms: FORMS, chance: CHANCE, connect })
    const ends = await Promise.allSettled(Array.from({ length: SESSIONS }, (_, session) => lists.run(session, goesOn)))
    for (const end of ends) if (end.status === 'rejected') throw end.reason
    return lists
  }

  /** What is acknowledged and lost shows only when all is read once more. */
  async judge(lists: Lists, level: Level): Promise<Verdict> {
    const count = (outcome: Transaction['outcome']): number =>
      lists.history.filter((each) => each.outcome === outcome).length
    const counts = { committed: count('committed'), aborted: count('aborted'), unknown: count('unknown') }
    const readAll = async (client: pg.Client): Promise<void> => {
      await client.query(this.#setUp)
      await lists.readAll(client)
    }
    await this.#onAnyNode(readAll)
    const unread: string[] = []
    for (const node of this.#nodes)
      await connected(node, readAll).catch((error: unknown) => {
        if (!isPassing(error)) throw error
        unread.push(`${node.host}:${node.port}`)
      })
    return { level, ...counts, anomalies: anomalies(lists.history, level), unread }
  }

  async #onAnyNode(work: (client: pg.Client) => Promise<unknown>): Promise<void> {
    const end = performance.now() + PATIENCE_MS
    for (let turn = 0; ; turn++) {
      try {
        return void (await connected(this.#nodes[turn % this.#nodes.length]!, work))
      } catch (error) {
        const hasAskedAll = turn + 1 >= this.#nodes.length
        if (!isPassing(error) || performance.now() > end || (hasAskedAll && this.#signal.aborted)) throw error
        if (turn + 1 === this.#nodes.length)
          process.stderr.write(`waiting up to ${PATIENCE_MS / 1000} s for a node: ${(error as Error).message}\n`)
        await sleep(PAUSE_MS)
      }
    }
  }
}

/** A node is away, or its role changes. 42P06: a try whose connection was lost has made the schema after all, beside this one. */
const isPassing = (error: unknown): boolean =>
  !(error instanceof pg.DatabaseError) || isLost(error.code) || error.code === '40001' || error.code === '42P06'

export function printVerdict({ level, committed, aborted, unknown, anomalies: found, unread }: Verdict): string {
  return [
    `${level}: ${committed} committed, ${aborted} refused, ${unknown} without an answer; ${found.length === 0 ? 'nothing wrong' : 'WRONG'}`,
    ...unread.map((node) => `  ${node} could not be read at the end`),
    ...found.map(({ name, story }) => `  ${name}\n${story}`),
  ].join('\n')
}
