/**
 * The books of clients that write one after the other, each numbering its writes: which were acknowledged, which refused, and of
 * which nobody knows. An acknowledgment also tells which of the unknown ones before it were kept, so only the last few stay in doubt.
 *
 *     a a r a u u a      becomes      a a r a k d a      (kept, dropped)
 *
 * What a write does follows from its writer and number alone. So the books say what any store must hold that is as of some moment
 * between two others: the store itself, a replica, a backup, a snapshot.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'

export const ACCOUNTS = 1200
/** A writer's entries stay in the store for so many of its writes: the data does not grow. */
export const WINDOW = 300

type Mark = 'acknowledged' | 'refused' | 'unknown' | 'kept' | 'dropped'

/** A number for each writer. */
export type Moment = Readonly<Record<string, number>>

export interface Transfer {
  readonly payer: number
  readonly payee: number
  readonly amount: number
}

/** What a store holds, at one snapshot. */
export interface Holdings {
  readonly tallies: readonly (readonly [writer: string, last: number, count: number])[]
  readonly entries: readonly (readonly [writer: string, number: number, payer: number, noteHash: string])[]
  /** Those that are not zero. */
  readonly balances: readonly (readonly [account: number, balance: number])[]
}

const md5 = (text: string): string => createHash('md5').update(text).digest('hex')

export function transferOf(writer: string, number: number): Transfer {
  const hash = md5(`${writer} ${number}`)
  const part = (at: number): number => Number.parseInt(hash.slice(at, at + 6), 16)
  return { payer: part(0) % ACCOUNTS, payee: part(6) % ACCOUNTS, amount: 1 + (part(12) % 100) }
}
export const noteOf = (writer: string, number: number): string => md5(`${writer} ${number}`).repeat(1 + (number % 8))

export class Books {
  /** Write n is at n - 1. */
  readonly #marks = new Map<string, Mark[]>()
  readonly #file: string | undefined

  /** With a file they outlast the process, however it ends. */
  constructor(file?: string) {
    this.#file = file
    if (file === undefined || !existsSync(file)) return
    for (const line of readFileSync(file, 'utf8').split('\n').slice(0, -1)) {
      const [writer, number, mark] = line.split(' ') as [string, string, Mark]
      this.#of(writer)[Number(number) - 1] = mark
    }
  }

  /** Before a write is sent. `known`: the writer's last one that was acknowledged, or 0. */
  begin(writer: string): { readonly number: number; readonly known: number } {
    const number = this.#of(writer).length + 1
    this.#mark(writer, number, 'unknown')
    return { number, known: this.#of(writer).lastIndexOf('acknowledged') + 1 }
  }

  refused(writer: string, number: number): void {
    this.#mark(writer, number, 'refused')
  }

  /** `there`: the writer's entries that this write has met, from `known` on. Gives what is wrong with that. */
  acknowledged(writer: string, number: number, there: readonly number[]): string[] {
    const marks = this.#of(writer)
    const known = marks.lastIndexOf('acknowledged') + 1
    const wrong = known === 0 || there.includes(known) ? [] : [`${writer} ${known} was acknowledged, and is lost`]
    for (let between = known + 1; between < number; between++) {
      const isThere = there.includes(between)
      if (marks[between - 1] !== 'refused') this.#mark(writer, between, isThere ? 'kept' : 'dropped')
      else if (isThere) wrong.push(`${writer} ${between} was refused, and is there`)
    }
    this.#mark(writer, number, 'acknowledged')
    return wrong
  }

  /** What is read from now on has at least this. */
  answered(): Moment {
    return Object.fromEntries(
      [...this.#marks].map(([writer, marks]) => [writer, marks.lastIndexOf('acknowledged') + 1]),
    )
  }
  /** What was read until now has at most this. */
  sent(): Moment {
    return Object.fromEntries([...this.#marks].map(([writer, marks]) => [writer, marks.length]))
  }

  counts(): Record<Mark, number> {
    const counts = { acknowledged: 0, refused: 0, unknown: 0, kept: 0, dropped: 0 }
    for (const marks of this.#marks.values()) for (const mark of marks) counts[mark]++
    return counts
  }

  /** What is wrong with a store that should be as of some moment between the two. Tallies of others' writers are passed over. */
  compare({ tallies, entries, balances }: Holdings, from: Moment, to: Moment): string[] {
    const wrong: string[] = []
    const expected = new Map<number, number>()
    const add = (account: number, amount: number) => expected.set(account, (expected.get(account) ?? 0) + amount)
    for (const [writer, marks] of this.#marks) {
      const [, last = 0, count = 0] = tallies.find(([name]) => name === writer) ?? []
      if (last < (from[writer] ?? 0)) wrong.push(`${writer} ends at ${last}, but ${from[writer]} had been acknowledged`)
      if (last > (to[writer] ?? 0)) wrong.push(`${writer} ends at ${last}, which had not been sent`)
      const own = entries.filter(([name]) => name === writer)
      const there = new Set(own.map(([, number]) => number))
      const isKept = (number: number): boolean => {
        const mark = number <= last ? marks[number - 1] : undefined
        return mark === 'acknowledged' || mark === 'kept' || (mark === 'unknown' && there.has(number))
      }
      for (const [, number, payer, noteHash] of own) {
        if (!isKept(number))
          wrong.push(`${writer} ${number} is there: it is ${marks[number - 1]}, and ${last} the last`)
        else if (payer !== transferOf(writer, number).payer || noteHash !== md5(noteOf(writer, number)))
          wrong.push(`${writer} ${number} has other values than were written`)
      }
      if (there.size < own.length) wrong.push(`${writer} has an entry twice`)
      let kept = 0
      for (let number = 1; number <= last; number++) {
        if (!isKept(number)) continue
        kept++
        if (number >= last - WINDOW && !there.has(number)) wrong.push(`${writer} ${number} is missing`)
        const { payer, payee, amount } = transferOf(writer, number)
        add(payer, -amount)
        add(payee, amount)
      }
      if (kept !== count) wrong.push(`${writer} has a tally of ${count} writes up to ${last}, the books have ${kept}`)
    }
    for (const [account, balance] of balances) add(account, -balance)
    for (const [account, lack] of expected) if (lack !== 0) wrong.push(`account ${account} is off by ${-lack}`)
    return wrong
  }

  #of(writer: string): Mark[] {
    if (!this.#marks.has(writer)) this.#marks.set(writer, [])
    return this.#marks.get(writer)!
  }

  #mark(writer: string, number: number, mark: Mark): void {
    if (this.#file !== undefined) appendFileSync(this.#file, `${writer} ${number} ${mark}\n`)
    this.#of(writer)[number - 1] = mark
  }
}
