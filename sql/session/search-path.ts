/**
 * Where a session looks for names: search_path as schemas. What a statement's text means depends on it, so each path comes with the
 * cache of the statements that were bound under it.
 */

import { type Oid, oid } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { OWN_SCHEMA, OWN_SCHEMA_MARK } from '../catalog/own-routines/enable.ts'
import { mayUseSchema } from '../catalog/privileges/privileges.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import { PG_CATALOG } from '../types/oids.ts'
import { coerceName, foldName } from '../types/text/string-types.ts'
import type { SessionSettings } from './settings/settings.ts'
import { ownCaches, type StatementCache, type StatementCaches, sharedCaches } from './statement-cache.ts'

const EARLIER_PATHS_MAX = 8

export interface Path {
  readonly setting: string
  readonly version: number
  readonly user: Oid
  readonly temporary: Oid
  readonly planning: string
  readonly path: readonly Oid[]
  readonly cache: StatementCache
}

interface Seeker {
  readonly server: { readonly catalogs: CatalogStore }
  readonly catalog: Catalog
  readonly settings: SessionSettings
  readonly databaseOid: Oid
  readonly userOid: Oid
  readonly tempNamespace: Oid
}

export class SearchPaths {
  readonly #session: Seeker
  #known: Path | undefined
  /** Those before it: a function with SET search_path, SECURITY DEFINER or an old snapshot comes back to its own, and keeps its plans. */
  #earlierPaths: readonly Path[] = []
  #ownCaches: StatementCaches | undefined

  constructor(session: Seeker) {
    this.#session = session
  }

  /** What "$user" stands for. The role alopex must not find its new tables in the schema that alopex_enable has made. */
  get #userSchema(): string | undefined {
    const { catalog } = this.#session
    const name = catalog.role(this.#session.userOid)?.name
    const own = name === OWN_SCHEMA ? catalog.namespaceByName(name) : undefined
    return own !== undefined && catalog.relationByName(own.oid, OWN_SCHEMA_MARK) !== undefined ? undefined : name
  }

  /** A schema that the role may not look into is passed over, like one that does not exist. */
  #usable(name: string): Oid | undefined {
    const { catalog, userOid } = this.#session
    const found = catalog.namespaceByName(name)?.oid
    return found !== undefined && mayUseSchema(catalog, userOid, found) ? found : undefined
  }

  /** The effective path: temporary schema, pg_catalog where it is not listed, then the listed schemas that exist. */
  now(): Path {
    const { catalog } = this.#session
    const setting = this.#session.settings.quick.searchPath
    const known = this.#known
    if (
      known !== undefined &&
      known.version === catalog.version &&
      known.setting === setting &&
      known.user === this.#session.userOid &&
      known.temporary === this.#session.tempNamespace &&
      known.planning === this.#session.settings.planning
    ) {
      return known
    }
    const recent = known === undefined ? [] : [known, ...this.#earlierPaths]
    this.#known = recent.find(
      ({ setting: its, version, user, temporary, planning }) =>
        version === catalog.version &&
        its === setting &&
        user === this.#session.userOid &&
        temporary === this.#session.tempNamespace &&
        planning === this.#session.settings.planning,
    )
    this.#earlierPaths = recent.filter((each) => each !== this.#known).slice(0, EARLIER_PATHS_MAX)
    if (this.#known !== undefined) return this.#known
    const user = this.#userSchema
    const path: Oid[] = []
    for (const name of splitIdentifiers(setting)) {
      const schema = name === '$user' ? (user ?? '') : name
      const found = schema === 'pg_temp' ? this.#session.tempNamespace : this.#usable(schema)
      if (found !== undefined && found !== 0 && !path.includes(found)) path.push(found)
    }
    if (!path.includes(PG_CATALOG)) path.unshift(PG_CATALOG)
    if (this.#session.tempNamespace !== 0 && !path.includes(this.#session.tempNamespace))
      path.unshift(this.#session.tempNamespace)
    const { catalogs } = this.#session.server
    const caches =
      this.#session.tempNamespace === 0 ? sharedCaches(catalogs) : (this.#ownCaches ??= ownCaches(catalogs))
    this.#known = {
      setting,
      version: catalog.version,
      user: this.#session.userOid,
      temporary: this.#session.tempNamespace,
      planning: this.#session.settings.planning,
      path,
      // Where policies hold each role has plans of its own.
      cache: caches.of(
        this.#session.databaseOid,
        path,
        `${this.#session.settings.planning}|${this.#session.tempNamespace}|${catalog.hasRowSecurity ? this.#session.userOid : ''}`,
      ),
    }
    return this.#known
  }

  /** The schemas of search_path that exist, without those that are looked in anyway. */
  listed(): readonly Oid[] {
    const user = this.#userSchema
    const found: Oid[] = []
    for (const name of splitIdentifiers(this.#session.settings.get('search_path'))) {
      const namespace =
        name === 'pg_temp'
          ? this.#session.tempNamespace
          : (this.#usable(name === '$user' ? (user ?? '') : name) ?? oid(0))
      if (namespace !== 0 && !found.includes(namespace)) found.push(namespace)
    }
    return found
  }

  /** The schema new objects go to; undefined when the path has none. The temporary one may not be made yet. */
  forCreation(): Oid | 'pg_temp' | undefined {
    const listed = splitIdentifiers(this.#session.settings.get('search_path'))
    const user = this.#userSchema
    for (const name of listed) {
      if (name === 'pg_temp') return name
      const found = this.#usable(name === '$user' ? (user ?? '') : name)
      if (found !== undefined) return found
    }
    return undefined
  }
}

/** 'a, "B c", $user' to its names, folded as identifiers are. */
export function splitIdentifiers(text: string): string[] {
  const names: string[] = []
  const pattern = /\s*(?:"((?:[^"]|"")*)"|([^",\s]+))\s*(?:,|$)/gy
  for (let match = pattern.exec(text); match !== null && match[0] !== ''; match = pattern.exec(text)) {
    names.push(match[1] !== undefined ? match[1].replaceAll('""', '"') : foldName(match[2]!))
  }
  return names.map(coerceName)
}
