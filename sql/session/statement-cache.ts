/**
 * The statements that are kept for their next use: by database, search path and choice of plans, then by text and parameter types.
 *
 * A plan holds the catalog that it was made under, and a text that never comes again is never planned again. So after every few
 * changes of the catalog the statements go whose plans were out of date the time before already. Each cache is bounded, and so are
 * all of them together.
 */

import { LRUCache } from 'lru-cache'
import type { Oid } from '../../storage/keys/brand.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import { heapBytesMax, measureHeap } from '../types/heap.ts'
import { ShapeCache } from './lifting/lift.ts'
import type { Statement } from './statement.ts'

const CACHE_STATEMENTS = 2000
const CACHED_PATHS = 256
const OWN_CACHED_PATHS = 16
const CACHE_TEXT_MAX = 100_000 // longer statements are loads: they are not kept
/** Of the texts in one cache: trees and plans take up to a hundred times as much. */
const CACHE_CHARACTERS = 2_000_000
/** Of the texts in all of them, whose plans get about an eighth of a small heap. */
const ALL_CHARACTERS = Math.min(5_000_000, heapBytesMax() / 800)
/** A short text over a view may have a huge plan. So while the heap is fuller than this, each sweep keeps no more than that. */
const CROWDED = { heap: 0.5, kept: 0.5 }
/** What the shortest statement counts as there. */
const STATEMENT_CHARACTERS = 100
const CHANGES_BETWEEN_SWEEPS = 8
const CHARACTERS_BETWEEN_SWEEPS = ALL_CHARACTERS / 20

const weightOf = ({ text }: Statement): number => STATEMENT_CHARACTERS + text.length

/** Their number is bounded through their sizes: with `max`, room for all would be made at once, for each tenant's path. */
const statementsByText = () =>
  new LRUCache<string, Statement>({
    maxSize: CACHE_CHARACTERS,
    sizeCalculation: ({ text }) => Math.max(text.length, CACHE_CHARACTERS / CACHE_STATEMENTS),
  })

/** Shared by all sessions that agree in database, search path and choice of plans. */
export class StatementCache {
  readonly database: Oid
  /** Simple queries. */
  readonly simple = statementsByText()
  /** Of the extended protocol: the text may hold parameters, whose given types are part of the key. */
  readonly #extended = statementsByText()
  /** Simple queries with their literals lifted out. */
  readonly shapes: ShapeCache
  readonly #keeps: (statement: Statement) => void

  constructor(database: Oid, grows: (characters: number) => void) {
    this.database = database
    this.#keeps = (statement) => grows(weightOf(statement))
    this.shapes = new ShapeCache(this.#keeps, grows)
  }

  keepSimple(text: string, statement: Statement): void {
    this.#keep(this.simple, text, statement)
  }
  extended(text: string, types: readonly Oid[]): Statement | undefined {
    return this.#extended.get(types.length === 0 ? text : `${types.join(',')}|${text}`)
  }
  keepExtended(text: string, types: readonly Oid[], statement: Statement): void {
    this.#keep(this.#extended, types.length === 0 ? text : `${types.join(',')}|${text}`, statement)
  }

  /** A prepared statement of another path, for this one. Pools with a schema for each tenant change paths with every request. */
  counterpart({ variants: _, forget, ...other }: Statement): Statement {
    const { text, source, givenTypes, reading, labels } = other
    const fresh = { ...other, prepared: undefined }
    const isShared = forget !== undefined && other.isQuery && text === source && (reading ?? labels) === undefined
    if (!isShared) return fresh
    const known = this.extended(text, givenTypes)
    if (known === undefined) this.keepExtended(text, givenTypes, fresh)
    return known ?? fresh
  }

  #keep(cache: LRUCache<string, Statement>, key: string, statement: Statement): void {
    if (key.length > CACHE_TEXT_MAX || statement.prepared?.isLarge === true) return
    statement.forget = () => cache.delete(key)
    cache.set(key, statement)
    this.#keeps(statement)
  }

  /** Of each kind, the one that was used last comes first. */
  lists(): readonly (readonly Statement[])[] {
    return [[...this.simple.values()], [...this.#extended.values()], this.shapes.statements()]
  }
}

export class StatementCaches {
  readonly #catalogs: CatalogStore
  /** Bounded, because schemas come and go. A session keeps the one it is using. */
  readonly #caches: LRUCache<string, StatementCache>
  #version: number
  #sweptVersion = 0
  /** Since the last sweep for each. */
  #changes = 0
  #characters = 0

  constructor(catalogs: CatalogStore, pathsMax: number) {
    this.#catalogs = catalogs
    this.#caches = new LRUCache({ max: pathsMax })
    this.#version = catalogs.version
  }

  /** Sessions ask again whenever their catalog has changed. */
  of(database: Oid, path: readonly Oid[], planning: string): StatementCache {
    if (this.#version !== this.#catalogs.version) {
      this.#version = this.#catalogs.version
      if (++this.#changes >= CHANGES_BETWEEN_SWEEPS) this.#forgetOutdated()
    }
    const key = `${database}|${path.join(',')}|${planning}`
    let cache = this.#caches.get(key)
    if (cache === undefined) this.#caches.set(key, (cache = new StatementCache(database, this.#grows)))
    return cache
  }

  #forgetOutdated(): void {
    const before = this.#sweptVersion
    this.#sweptVersion = this.#version
    this.#changes = 0
    for (const cache of this.#caches.values()) {
      const newest = this.#catalogs.versionOf(cache.database)
      const isOutdated = ({ prepared }: Statement): boolean =>
        prepared !== undefined && prepared.catalogVersion < before && prepared.catalogVersion !== newest
      for (const statement of cache.lists().flat()) {
        if (isOutdated(statement)) statement.forget?.()
        for (const [name, variant] of statement.variants ?? [])
          if (isOutdated(variant)) statement.variants!.delete(name)
      }
    }
  }

  readonly #grows = (characters: number): void => {
    this.#characters += characters
    if (this.#characters >= CHARACTERS_BETWEEN_SWEEPS) this.#forgetSurplus()
  }

  #forgetSurplus(): void {
    this.#characters = 0
    const caches = [...this.#caches.values()]
    const ofShapes = caches.reduce((sum, { shapes }) => sum + shapes.weight, 0)
    const lists = caches.flatMap((cache) => cache.lists())
    const weight = lists.flat().reduce((sum, statement) => sum + weightOf(statement), ofShapes)
    const { used, limit } = measureHeap()
    const share = Math.min(
      ALL_CHARACTERS / weight,
      used > CROWDED.heap * limit && weight > CHARACTERS_BETWEEN_SWEEPS ? CROWDED.kept : 1,
    )
    if (share >= 1) return
    for (const list of lists) for (const statement of list.slice(Math.floor(list.length * share))) statement.forget?.()
    for (const { shapes } of caches) shapes.shrinkTo(share)
  }
}

const shared = new WeakMap<CatalogStore, StatementCaches>()

export function sharedCaches(catalogs: CatalogStore): StatementCaches {
  let caches = shared.get(catalogs)
  if (caches === undefined) shared.set(catalogs, (caches = new StatementCaches(catalogs, CACHED_PATHS)))
  return caches
}

/** For a session with a temporary schema: no other has its paths, and what it has kept ends with it. */
export const ownCaches = (catalogs: CatalogStore): StatementCaches => new StatementCaches(catalogs, OWN_CACHED_PATHS)
