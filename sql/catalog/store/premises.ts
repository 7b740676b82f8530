/**
 * What some work has asked of a catalog's objects, with the answers. Under a later catalog that answers the same, the work would come
 * out the same. What was not found counts too: a new table may hide the one that a name meant.
 *
 *     named relation "2200 t" → [t]      get statistics 16384 → nothing      children 16384 → []
 *
 * Descriptors never change, so answers are compared by identity.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { DescriptorKind, RelationRow, TypeRow } from '../catalog.ts'
import { type Asked, lookUp, type Objects, type Reference } from './objects.ts'

const FIRST_USER_OID = 16384
/** Caches stand for these without asking again, and they seldom change: all work rests on them. */
const ALWAYS: readonly DescriptorKind[] = ['extension', 'cast', 'search-configuration', 'search-dictionary']

export class Premises {
  readonly #questions: Asked[] = []
  readonly #answers: unknown[] = []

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
        this.#answers.push(answer)
        if (answer !== undefined) askForParts(objects, asked, Array.isArray(answer) ? answer : [answer])
      }
      return made
    } finally {
      objects.listener = outer
    }
  }

  holdIn(objects: Objects): boolean {
    return this.#questions.every((asked, i) => isSame(asked, this.#answers[i], lookUp(objects, asked)))
  }
}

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
