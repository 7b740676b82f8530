/**
 * What some work has asked of a catalog's objects, with the answers. Under a later catalog that answers the same, the work would come
 * out the same. What was not found counts too: a new table may hide the one that a name meant.
 *
 *     named relation "2200 t" → [t]      get statistics 16384 → nothing      children 16384 → []
 *
 * Descriptors never change, so answers are compared by identity. Only what the latest changes may concern is asked again.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { DescriptorKind, RelationRow, TypeRow } from '../catalog.ts'
import { type Asked, type Change, lookUp, type Objects, type Reference } from './objects.ts'

const FIRST_USER_OID = 16384
/** Caches stand for these without asking again, and they seldom change: all work rests on them. */
const ALWAYS: readonly DescriptorKind[] = ['extension', 'cast', 'search-configuration', 'search-dictionary']

export class Premises {
  readonly #questions: Asked[] = []
  readonly #answers: unknown[] = []
  /** The oids and names that were asked about, and the places of the questions about a whole kind. */
  readonly #keys = new Set<Oid | string>()
  readonly #others: number[] = []
  #heldAfter: Change | undefined

  /** Notes what `work` asks. The objects must not change meanwhile. */
  gather<T>(objects: Objects, work: () => T): T {
    const outer = objects.listener
    const seen: Record<string, Map<unknown, Set<unknown>>> = {}
    objects.listener = (question, subject, key) => {
      const subjects = (seen[question] ??= new Map())
      let keys = subjects.get(subject)
      if (keys === undefined) subjects.set(subject, (keys = new Set()))
      if (keys.has(key)) return
      keys.add(key)
      this.#questions.push([question, subject, key] as Asked)
    }
    try {
      const made = work()
      for (const kind of ALWAYS) objects.all(kind)
      // The list grows on the way.
      for (const asked of this.#questions) {
        const answer = lookUp(objects, asked)
        const key = asked[2] ?? (typeof asked[1] === 'number' ? asked[1] : undefined)
        if (key === undefined) this.#others.push(this.#answers.length)
        else this.#keys.add(key)
        this.#answers.push(answer)
        if (answer !== undefined) askForParts(objects, asked, Array.isArray(answer) ? answer : [answer])
      }
      this.#heldAfter = objects.lastChange
      return made
    } finally {
      objects.listener = outer
    }
  }

  holdIn(objects: Objects): boolean {
    const changes = objects.changesAfter(this.#heldAfter)
    if (changes?.length === 0) return true
    const isAnswered = (at: number): boolean =>
      isSame(this.#questions[at]!, this.#answers[at], lookUp(objects, this.#questions[at]!))
    const holds =
      changes === undefined || changes.some(({ keys }) => keys.some((key) => this.#keys.has(key)))
        ? this.#questions.every((_, at) => isAnswered(at))
        : this.#others.every((at) => !mayConcern(changes, this.#questions[at]!) || isAnswered(at))
    if (holds) this.#heldAfter = objects.lastChange
    return holds
  }
}

const mayConcern = (changes: readonly Change[], asked: Asked): boolean =>
  changes.some(({ kind }) => kind === (typeof asked[1] === 'string' ? asked[1] : 'relation'))

/** A type's behaviour, a domain's rules and the order of partitions are cached, so their parts may not have been asked for. */
function askForParts(objects: Objects, [question, kind]: Asked, rows: readonly unknown[]): void {
  const ask = (of: 'type' | 'relation', oid: Oid | undefined): void => {
    if (oid !== undefined && oid >= FIRST_USER_OID) objects.get(of, oid)
  }
  if (kind === 'type')
    for (const { baseType, element, range, rangeType, relation } of rows as readonly TypeRow[]) {
      for (const part of [baseType, element, range?.subtype, rangeType]) ask('type', part)
      ask('relation', relation)
    }
  if (kind === 'relation' || question === 'children')
    for (const { oid, columns, partitioning } of rows as readonly RelationRow[]) {
      for (const { type } of [...columns, ...(partitioning?.keys ?? [])]) ask('type', type)
      if (partitioning !== undefined) objects.children(oid)
    }
}

function isSame([question]: Asked, before: unknown, now: unknown): boolean {
  if (before === now) return true
  if (!Array.isArray(before) || !Array.isArray(now) || before.length !== now.length) return false
  return question === 'referencing'
    ? before.every(({ table }: Reference, i) => table === (now[i] as Reference).table)
    : before.every((row, i) => row === now[i])
}
