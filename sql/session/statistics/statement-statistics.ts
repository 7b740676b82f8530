/**
 * How often each statement ran, how long it took, how many rows it gave: pg_stat_statements. While statements run they are
 * counted by their text as it came; texts that differ in their constants only become one when somebody looks:
 *
 *     select * from t where id = 7        3 calls  ┐
 *     select * from t where id = 9        2 calls  ┴→  select * from t where id = $1      5 calls
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { countRun, type Runs } from '../../executor/exchange/loans.ts'
import { normalize } from '../../parser/parser.ts'
import { clockMicros } from '../call-context.ts'

/** Texts that are kept; those that ran least go first. */
const TEXTS_MAX = 5000
/** Of all texts but the newest: a load by INSERT would else be kept whole. */
const CHARACTERS_MAX = 16 << 20

export class StatementCounts {
  readonly user: Oid
  readonly database: Oid
  /** With its constants as $1 …, once somebody has asked. */
  query: string | undefined
  calls = 0
  rows = 0
  totalMs = 0
  minimumMs = Number.POSITIVE_INFINITY
  maximumMs = 0
  /** Of squares, for the deviation. */
  squares = 0

  constructor(user: Oid, database: Oid) {
    this.user = user
    this.database = database
  }

  add(other: Runs): void {
    this.calls += other.calls
    this.rows += other.rows
    this.totalMs += other.totalMs
    this.squares += other.squares
    this.minimumMs = Math.min(this.minimumMs, other.minimumMs)
    this.maximumMs = Math.max(this.maximumMs, other.maximumMs)
  }
  get deviationMs(): number {
    const mean = this.totalMs / this.calls
    return Math.sqrt(Math.max(0, this.squares / this.calls - mean * mean))
  }
}

export class StatementStatistics {
  /** Texts that made room for others. */
  forgotten = 0
  /** Microseconds since 2000-01-01 UTC. */
  resetAt = clockMicros()
  #characters = 0
  readonly #texts = new Map<string, StatementCounts[]>()

  of(text: string, user: Oid, database: Oid): StatementCounts {
    let all = this.#texts.get(text)
    if (all === undefined) {
      if (this.#texts.size >= TEXTS_MAX) this.#forget()
      if (this.#characters > CHARACTERS_MAX) this.#forgetLong()
      this.#characters += text.length
      this.#texts.set(text, (all = []))
    }
    let counts: StatementCounts | undefined
    for (const each of all) if (each.user === user && each.database === database) counts = each
    if (counts === undefined) all.push((counts = new StatementCounts(user, database)))
    return counts
  }

  record(text: string, user: Oid, database: Oid, ms: number, rows: number): void {
    countRun(this.of(text, user, database), ms, rows)
  }

  /** Takes away the texts that ran least. */
  #forget(): void {
    const rarest = [...this.#texts].sort(([, a], [, b]) => calls(a) - calls(b)).slice(0, TEXTS_MAX / 20)
    for (const [text] of rarest) this.#delete(text)
    this.forgotten += rarest.length
  }

  /** Takes away the texts that use most room for each run. */
  #forgetLong(): void {
    for (const [text] of [...this.#texts].sort(([a, ofA], [b, ofB]) => calls(ofA) / a.length - calls(ofB) / b.length)) {
      if (this.#characters <= CHARACTERS_MAX * 0.75) return
      this.#delete(text)
      this.forgotten++
    }
  }

  #delete(text: string): void {
    this.#texts.delete(text)
    this.#characters -= text.length
  }

  /** One record for all texts that differ in constants only. */
  all(): StatementCounts[] {
    const merged = new Map<string, StatementCounts>()
    for (const [text, all] of this.#texts) {
      const query = (all[0]!.query ??= normalized(text))
      for (const each of all) {
        const key = `${each.user} ${each.database} ${query}`
        let sum = merged.get(key)
        if (sum === undefined) {
          merged.set(key, (sum = new StatementCounts(each.user, each.database)))
          sum.query = query
        }
        sum.add(each)
      }
    }
    return [...merged.values()]
  }

  reset(matches: (counts: StatementCounts, query: string) => boolean): void {
    for (const [text, all] of this.#texts) {
      const left = all.filter((each) => !matches(each, (all[0]!.query ??= normalized(text))))
      if (left.length === 0) this.#delete(text)
      else if (left.length < all.length) this.#texts.set(text, left)
    }
  }
}

const calls = (all: readonly StatementCounts[]): number => all.reduce((sum, each) => sum + each.calls, 0)
const normalized = (text: string): string => normalize(text.trim()).replace(/\s*;$/, '')

/** The number that a command's tag ends with: 'SELECT 3', 'INSERT 0 3'. 0 without one. */
export function rowsOfTag(tag: string): number {
  let rows = 0
  for (let at = tag.length - 1, weight = 1; at >= 0; at--, weight *= 10) {
    const digit = tag.charCodeAt(at) - 0x30
    if (digit < 0 || digit > 9) break
    rows += digit * weight
  }
  return rows
}
