/**
 * Functions made ready to run, each session's own. They outlast changes of the catalog that do not concern them (session/grounds.ts).
 * But each of their statements holds the catalog alive that it last ran under, so all of them go once a session has seen many.
 */
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import type { Backend } from '../session/backend.ts'
import { type Grounded, grounded } from '../session/grounds.ts'

const ROUTINES_MAX = 500
const CATALOGS_MAX = 100

interface Kept<T> extends Grounded<T> {
  readonly row: FunctionRow
  /** Of the last catalog under which it was found to hold. */
  version: number
}

interface OfSession<T> {
  readonly routines: Map<string, Kept<T>>
  catalog: Catalog
  catalogs: number
}

export class KeptRoutines<T> {
  readonly #sessions = new WeakMap<Backend, OfSession<T>>()

  get(session: Backend, row: FunctionRow, key: string, make: () => T): T {
    const routines = this.#routines(session)
    const { version } = session.catalog
    let kept = routines.get(key)
    if (kept?.row !== row || (kept.version !== version && !kept.holds(session))) {
      kept = { ...grounded(session, make), row, version }
      if (routines.size >= ROUTINES_MAX) routines.clear()
      routines.set(key, kept)
    }
    kept.version = version
    return kept.made
  }

  #routines(session: Backend): Map<string, Kept<T>> {
    const { catalog } = session
    let own = this.#sessions.get(session)
    if (own === undefined || (own.catalog !== catalog && ++own.catalogs > CATALOGS_MAX))
      this.#sessions.set(session, (own = { routines: new Map(), catalog, catalogs: 1 }))
    own.catalog = catalog
    return own.routines
  }
}
