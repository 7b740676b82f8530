/**
 * What a function's expressions and queries are prepared under: the catalog, the search path and the settings that literals
 * are read by. Each keeps the generation it was made in; when a call finds that it is another one, it looks whether they still hold.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Backend } from '../../session/backend.ts'

export class Generation {
  readonly version: number
  /** What a call's values are of. */
  readonly catalog: Catalog
  readonly path: readonly Oid[]
  readonly epoch: number
  constructor(session: Backend) {
    this.version = session.catalog.version
    this.catalog = session.catalog.steady()
    this.path = session.searchPath
    this.epoch = session.settings.epoch
  }

  /** Itself while everything is as it was. */
  renewed(session: Backend): Generation {
    const { catalog } = session
    const isSame =
      this.version === catalog.version && this.path === session.searchPath && this.epoch === session.settings.epoch
    return isSame ? this : new Generation(session)
  }
}

/** By search path, each of which is one session's: functions with paths of their own do not renew each other's. */
const latest = new WeakMap<readonly Oid[], Generation>()
/** The session's generation as it is now: the same object as long as nothing changes. */
export function generationOf(session: Backend): Generation {
  const known = latest.get(session.searchPath)
  const now = known === undefined ? new Generation(session) : known.renewed(session)
  if (now !== known) latest.set(now.path, now)
  return now
}
