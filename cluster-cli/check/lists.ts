/**
 * Sessions that append to lists and read them, and the history of what they saw, for `anomalies`. A list can be kept in several
 * ways, so that keys, secondary indexes, upserts and locked rows all stand in one history:
 *
 *     keyed     an array found by its key; the first append inserts it, ON CONFLICT the others change it
 *     indexed   an array found by an index whose entry changes with each append
 *     locked    SELECT FOR UPDATE, then the whole array anew, as a program does that counts by itself
 *     rows      a row for each number, behind the last one that the statement sees
 */
import pg from 'pg'
import type { Level, Step, Transaction } from './list-append.ts'

export interface Chance {
  /** 0 … bound - 1 */
  below(bound: number): number
  pick<T>(from: readonly T[]): T
  /** True in so many of a hundred cases. */
  percent(of: number): boolean
}

export const FORMS = ['keyed', 'indexed', 'locked', 'rows'] as const
export type Form = (typeof FORMS)[number]

/** How many lists there are at most. */
const LISTS = 1000

export const TABLES = `
  create table keyed (list int primary key, items int[] not null);
  create table indexed (id int primary key, list int, length int, items int[] not null);
  create index on indexed (list, length);
  insert into indexed select n, n, 0, '{}' from generate_series(0, ${LISTS - 1}) as n;
  create table locked (list int primary key, items int[] not null);
  insert into locked select n, '{}' from generate_series(0, ${LISTS - 1}) as n;
  create table rows (list int, place int, item int not null, primary key (list, place))`

const READ: Record<Form, string> = {
  keyed: 'select items from keyed where list = $1',
  indexed: 'select items from indexed where list = $1 and length >= 0',
  locked: 'select items from locked where list = $1',
  rows: 'select array(select item from rows where list = $1 order by place) as items',
}
const APPEND: Record<Form, string> = {
  keyed: `insert into keyed values ($1, array[$2::int])
    on conflict (list) do update set items = keyed.items || excluded.items`,
  indexed: 'update indexed set items = items || $2::int, length = length + 1 where list = $1 and length >= 0',
  locked: 'update locked set items = $2 where list = $1',
  rows: 'insert into rows select $1, coalesce(max(place), 0) + 1, $2 from rows where list = $1',
}

/** What a session says first. Only a superuser may have deadlocks looked for sooner. */
export const settings = (level: Level): string =>
  `set default_transaction_isolation = '${level}';
  select set_config('deadlock_timeout', '20ms', false) where current_setting('is_superuser')::boolean`

export interface Workload {
  readonly forms: readonly Form[]
  readonly chance: Chance
  /** Opens a session, and another one when that is lost; undefined: there will be none. */
  connect(session: number): Promise<pg.Client | undefined>
}

/** One history for any number of sessions, each a call of `run`. Its clock counts beginnings and ends. */
export class Lists {
  readonly history: Transaction[] = []
  readonly #workload: Workload
  #now = 0
  #value = 0
  #begun = 0

  constructor(workload: Workload) {
    this.#workload = workload
  }

  /** Transactions one after the other, as long as `goesOn`. */
  async run(session: number, goesOn: () => boolean): Promise<void> {
    const { connect } = this.#workload
    let client: pg.Client | undefined
    while (goesOn()) {
      if (client === undefined) {
        client = await connect(session)
        if (client === undefined) return
      }
      if (!(await this.#transaction(client))) {
        client.end().catch(() => {})
        client = undefined
      }
    }
    await client?.end()
  }

  /** Reads all lists in one transaction. */
  async readAll(client: pg.Client): Promise<void> {
    const names = new Set(this.history.flatMap(({ steps }) => steps.map(([, list]) => list)))
    const steps: Step[] = []
    const began = ++this.#now
    await client.query('begin isolation level repeatable read read only')
    for (const name of names) steps.push(['read', name, await carryOut(client, ['read', name, []])])
    await client.query('commit')
    this.history.push({ outcome: 'committed', began, ended: ++this.#now, steps })
  }

  /** False when the session was lost. */
  async #transaction(client: pg.Client): Promise<boolean> {
    const plan = this.#plan()
    const isSingle = plan.length === 1 && !plan[0]![1].startsWith('locked')
    const steps: Step[] = []
    const began = ++this.#now
    let isAsked = isSingle
    const end = (outcome: Transaction['outcome']) =>
      this.history.push({ outcome, began, ended: outcome === 'unknown' ? Infinity : ++this.#now, steps })
    try {
      if (!isSingle) await client.query('begin')
      for (const step of plan) {
        // What was sent may have been carried out, answered or not.
        if (step[0] === 'append') steps.push(step)
        const values = await carryOut(client, step)
        if (step[0] === 'read') steps.push(['read', step[1], values])
      }
      isAsked = true
      if (!isSingle) await client.query('commit')
      end('committed')
      return true
    } catch (error) {
      const { code } = error as { code?: string }
      if (error instanceof pg.DatabaseError && !isLost(code)) {
        end('aborted')
        return (
          isSingle ||
          (await client.query('rollback').then(
            () => true,
            () => false,
          ))
        )
      }
      end(isAsked ? 'unknown' : 'aborted')
      return false
    }
  }

  /** A few lists are in use at a time, so that sessions meet. */
  #plan(): Step[] {
    const { chance, forms } = this.#workload
    const epoch = Math.floor(this.#begun++ / 100)
    return Array.from({ length: 1 + chance.below(4) }, (): Step => {
      const list = `${chance.pick(forms)} ${(epoch * 3 + chance.below(3)) % LISTS}`
      return chance.percent(50) ? ['append', list, ++this.#value] : ['read', list, []]
    })
  }
}

/** The session's end, or an outcome that the server does not know itself. */
export const isLost = (code = ''): boolean => code.startsWith('08') || code.startsWith('57P')

async function carryOut(client: pg.Client, [what, name, value]: Step): Promise<readonly number[]> {
  const [form, list] = name.split(' ') as [Form, string]
  const ask = async (text: string, values: unknown[]) => (await client.query<{ items: number[] }>(text, values)).rows
  if (what === 'read') return (await ask(READ[form], [list]))[0]?.items ?? []
  if (form === 'locked') {
    const [row] = await ask(`${READ.locked} for update`, [list])
    await ask(APPEND.locked, [list, [...row!.items, value]])
  } else await ask(APPEND[form], [list, value])
  return []
}
