/**
 * A version of a catalog as another thread sees it. That thread asks for each descriptor when it first needs it and keeps the
 * answer, so it starts at once however many tables there are, and sees exactly what the statement was planned with.
 *
 *     mirror.relation(16384) → question → answerOf(catalog, question) → text → kept
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { DescriptorKind, RelationRow } from '../catalog.ts'
import { fromJson, toJson } from './codec.ts'
import { type Asked, lookUp, Objects, type Reference, type RowOf } from './objects.ts'
import { CatalogView } from './view.ts'

export interface Question {
  readonly of: 'local' | 'shared'
  readonly asked: Asked
}

export function mirrorOf(version: number, database: Oid, ask: (question: Question) => string): CatalogView {
  const objects = (of: Question['of']) => new AskedObjects((asked) => ask({ of, asked }))
  return new CatalogView(version, database, objects('local'), objects('shared'))
}

export function answerOf(catalog: CatalogView, { of, asked }: Question): string {
  return JSON.stringify(toJson(lookUp(catalog.objects[of], asked)))
}

/** Names and oids may come from rows: what is kept of them is bounded. */
const ANSWERS_MAX = 20_000

class AskedObjects extends Objects {
  readonly #ask: (asked: Asked) => string
  readonly #answers = new Map<string, unknown>()

  constructor(ask: (asked: Asked) => string) {
    super()
    this.#ask = ask
  }

  #answer<T>(...asked: Asked): T {
    this.listener?.(asked[0], asked[1], asked[2])
    const key = asked.join(' ')
    if (!this.#answers.has(key)) {
      if (this.#answers.size >= ANSWERS_MAX) this.#answers.clear()
      this.#answers.set(key, fromJson(JSON.parse(this.#ask(asked)) as never))
    }
    return this.#answers.get(key) as T
  }

  override get<K extends DescriptorKind>(kind: K, oid: Oid): RowOf[K] | undefined {
    return this.#answer('get', kind, oid)
  }
  override named<K extends DescriptorKind>(kind: K, name: string): readonly RowOf[K][] {
    return this.#answer('named', kind, name)
  }
  override all<K extends DescriptorKind>(kind: K): Iterable<RowOf[K]> {
    return this.#answer('all', kind)
  }
  override count(kind: DescriptorKind): number {
    return this.#answer('count', kind)
  }
  override get securedTables(): number {
    return this.#answer('secured')
  }
  override referencing(table: Oid): readonly Reference[] {
    return this.#answer('referencing', table)
  }
  override children(parent: Oid): readonly RelationRow[] {
    return this.#answer('children', parent)
  }
}
