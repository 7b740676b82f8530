/**
 * One workload for the ladder, every door at once, and a day in its life. A write is one statement, so that it fits through any door:
 * it moves an amount between two accounts, adds an entry with its indexes, sequence, foreign key and trigger, and takes the writer's
 * oldest entries away. Writers note what came of it in the books (books.ts), and read now and then.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isLost } from '../../cluster-cli/check/lists.ts'
import { ACCOUNTS, type Books, type Holdings, type Moment, noteOf, transferOf, WINDOW } from './books.ts'

export const TABLES = `
  create table accounts (id int primary key, balance bigint not null default 0);
  insert into accounts select generate_series(0, ${ACCOUNTS - 1});
  create table tallies (writer text primary key, last int not null, count int not null);
  create table entries (
    writer text, number int, id bigserial, payer int not null references accounts, at timestamptz default now(),
    note text, tags text[], about jsonb, place vector(3), primary key (writer, number)
  ) partition by hash (writer);
  create table entries_0 partition of entries for values with (modulus 2, remainder 0);
  create table entries_1 partition of entries for values with (modulus 2, remainder 1);
  create index on entries (payer);
  create index on entries using gin (tags);
  create index on entries using hnsw (place vector_l2_ops);

  create function tally() returns trigger language plpgsql as $$ begin
    update tallies set last = new.number, count = count + 1 where writer = new.writer;
    return null;
  end $$;
  create trigger tally after insert on entries for each row execute function tally();

  create function pay(who text, own int, known int, giver int, taker int, amount int, words text) returns text
  language plpgsql as $$
  declare met text;
  begin
    insert into tallies values (who, 0, 0) on conflict do nothing;
    -- A write that was given up must not come after a later one.
    if (select last from tallies where writer = who for update) >= own then raise 'overtaken'; end if;
    perform from accounts where id in (giver, taker) order by id for no key update;
    update accounts set balance = balance - amount where id = giver;
    update accounts set balance = balance + amount where id = taker;
    select json_agg(number) into met from entries where writer = who and number >= known;
    insert into entries (writer, number, payer, note, tags, about, place)
      values (who, own, giver, words, array[who, 'any'], jsonb_build_object('to', taker), array[giver, taker, amount]::vector);
    delete from entries where writer = who and number < least(known, own - ${WINDOW});
    return coalesce(met, '[]');
  end $$`

/** Whatever is written meanwhile, each gives 0. */
const READS = [
  'select sum(balance)::text from accounts',
  `select count(*)::text from (select writer, max(number) from entries group by writer) newest
     left join tallies using (writer) where last is distinct from max`,
  `select (least(5, (select count(*) from entries)) - count(*))::text
     from (select from entries order by place <-> '[600,600,50]' limit 5) near`,
  "select (count(*) - (select count(*) from entries where tags @> '{any}'))::text from entries",
]

const HOLDINGS = `select json_build_object(
  'tallies', (select coalesce(json_agg(json_build_array(writer, last, count)), '[]') from tallies),
  'entries', (select coalesce(json_agg(json_build_array(writer, number, payer, md5(note))), '[]') from entries),
  'balances', (select coalesce(json_agg(json_build_array(id, balance)), '[]') from accounts where balance <> 0),
  'counts', json_build_object(
    'its sequence', (select count(distinct id) from entries),
    'its payers', (select sum((select count(*) from entries where payer = a.id)) from accounts a),
    'its tags', (select count(*) from entries where tags @> '{any}'),
    'its vectors', (select count(*) from (select from entries order by place <-> '[0,0,0]' limit 100000) near)))::text`

/** Sends a statement, and gives the first value of its answer. An error has the SQLSTATE as its `code`, if the store has said one. */
export type Ask = (text: string) => Promise<string>

export interface Door {
  readonly ask: Ask
  close(): unknown
}

/** What is wrong with the store behind `ask`. Without `to` it is as of now. */
export async function compare(books: Books, ask: Ask, from: Moment = books.answered(), to?: Moment): Promise<string[]> {
  const holdings: Holdings & { counts: Record<string, number> } = JSON.parse(await ask(HOLDINGS))
  const { length } = holdings.entries
  const miscounts = Object.entries(holdings.counts).filter(([, count]) => count !== length)
  return [
    ...books.compare(holdings, from, to ?? books.sent()),
    ...miscounts.map(([way, count]) => `there are ${length} entries, but ${count} by ${way}`),
  ]
}

/** Ends what hangs. */
const PATIENCE_MS = 90_000
const AGAIN_MS = 50
const READ_EVERY = 4
/** Connections come and go. */
const WRITES_PER_CONNECTION = 200
/** What faults may cause: lost connections, conflicts, lacking room, nodes that are away, and no writes for now. */
const EXPECTED = /^(08|40|53|57|25006)/

export interface WriterOptions {
  readonly name: string
  readonly books: Books
  /** From one write to the next. */
  readonly paceMs: number
  /** `last`: why the door before was given up. */
  open(last: Error | undefined): Door | Promise<Door>
  found(fault: string): void
}

/** Writes until it is stopped, through a new door after each error. */
export class Writer {
  readonly name: string
  /** How often it has heard each error. */
  readonly heard = new Map<string, number>()
  readonly #options: WriterOptions
  readonly #running: Promise<void>
  #isOver = false
  #answers = 0
  #answeredAt = performance.now()
  #pauseMs = 0
  #latenciesMs: number[] = []

  constructor(options: WriterOptions) {
    this.name = options.name
    this.#options = options
    this.#running = this.#run()
  }

  /** Resolves when so many more writes are acknowledged. */
  async goOn(writes: number): Promise<void> {
    const since = performance.now()
    for (const enough = this.#answers + writes; this.#answers < enough; await sleep(20))
      if (performance.now() - Math.max(since, this.#answeredAt) > PATIENCE_MS)
        throw new Error(`${this.name} cannot write: ${[...this.heard.keys()].slice(-3).join('; ')}`)
  }

  /** Since the last call: the longest time between two acknowledgments, and how long each of those writes took. */
  takeTimes(): { readonly pauseMs: number; readonly latenciesMs: readonly number[] } {
    const times = { pauseMs: Math.round(this.#pauseMs), latenciesMs: this.#latenciesMs }
    this.#pauseMs = 0
    this.#latenciesMs = []
    return times
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#running
  }

  async #run(): Promise<void> {
    const { open, paceMs } = this.#options
    for (let last: Error | undefined; !this.#isOver;) {
      let door: Door | undefined
      try {
        door = await this.#inTime(Promise.resolve(open(last)))
        for (let turn = 1; turn <= WRITES_PER_CONNECTION && !this.#isOver; turn++) {
          const due = performance.now() + paceMs
          await this.#write(door)
          if (this.#answers % READ_EVERY === 0) await this.#read(door)
          await sleep(Math.max(0, due - performance.now()))
        }
        last = undefined
      } catch (error) {
        last = error as Error
        this.#hear(last)
        await sleep(Math.max(AGAIN_MS, paceMs))
      }
      await door?.close()
    }
  }

  async #write({ ask }: Door): Promise<void> {
    const { name, books, found } = this.#options
    const { number, known } = books.begin(name)
    const { payer, payee, amount } = transferOf(name, number)
    const text = `select pay('${name}', ${number}, ${known}, ${payer}, ${payee}, ${amount}, '${noteOf(name, number)}')`
    const began = performance.now()
    const met = await this.#inTime(ask(text)).catch((error: Error) => {
      const code = sqlStateOf(error)
      if (code !== undefined && (code === '57P03' || !isLost(code))) books.refused(name, number)
      throw error
    })
    for (const fault of books.acknowledged(name, number, JSON.parse(met))) found(fault)
    const now = performance.now()
    this.#latenciesMs.push(now - began)
    this.#pauseMs = Math.max(this.#pauseMs, now - this.#answeredAt)
    this.#answeredAt = now
    this.#answers++
  }

  async #read({ ask }: Door): Promise<void> {
    const text = READS[(this.#answers / READ_EVERY) % READS.length]!
    const answer = await this.#inTime(ask(text))
    if (answer !== '0') this.#options.found(`${this.name} got ${answer} for: ${text}`)
  }

  #inTime<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#options.found(`${this.name} has had no answer for ${PATIENCE_MS / 1000} s`)
        reject(new Error('no answer'))
      }, PATIENCE_MS)
      work.then(resolve, reject).finally(() => clearTimeout(timer))
    })
  }

  #hear(error: Error): void {
    const code = sqlStateOf(error)
    const words = `${code ?? '-'} ${error.message.trim().split('\n')[0]!.replaceAll(/\d+/g, 'N')}`
    if (code !== undefined && !EXPECTED.test(code) && !this.heard.has(words))
      this.#options.found(`${this.name} got ${code}: ${error.message}`)
    this.heard.set(words, (this.heard.get(words) ?? 0) + 1)
  }
}

function sqlStateOf(error: Error): string | undefined {
  const { code } = error as { code?: unknown }
  // Not EPIPE.
  return typeof code === 'string' && /^[^E][\dA-Z]{4}$/.test(code) ? code : undefined
}

/** Again and again, until it does not fail: nodes may be without a primary for a while. */
export async function atLast<T>(act: () => Promise<T>): Promise<T> {
  for (const end = performance.now() + PATIENCE_MS; ; await sleep(5 * AGAIN_MS)) {
    try {
      return await act()
    } catch (error) {
      if (performance.now() > end) throw error
    }
  }
}

/** Prints faults as they are found, the first few of each comparison, and counts them. */
export class Findings {
  readonly all: string[]

  constructor(earlier: string[] = []) {
    this.all = earlier
  }

  readonly add = (fault: string): void => {
    this.all.push(fault)
    console.log(`FAULT ${fault}`)
  }

  of(what: string, faults: readonly string[]): void {
    if (faults.length > 0) this.add(`${what}: ${faults.slice(0, 5).join('; ')} (${faults.length} in all)`)
  }
}
