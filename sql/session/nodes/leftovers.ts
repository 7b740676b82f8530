/**
 * What statements leave behind in a session that works for a replica's client: settings, temporary objects, held cursors, locks, a PREPARE, a LISTEN. A function
 * or trigger may do that without the statement's text showing it. The replica is told, by a parameter that it keeps from the client,
 * and passes everything on from then on; otherwise its own answers would go by the wrong role or tenant.
 */
import type { Sink } from '../session.ts'
import type { SessionSettings } from '../settings/settings.ts'

export const LEFTOVERS = 'alopex.leftovers'
/** Names a custom setting that is known now, and empty, as SET LOCAL leaves it. The replica can go on answering. */
export const EMPTY_SETTING = 'alopex.empty_setting'

interface Watched {
  readonly settings: SessionSettings
  readonly tempNamespace: number
  readonly mayHoldLocks: boolean
  readonly mayHoldStatements: boolean
  /** Who listens has some. */
  readonly onDiscard: readonly unknown[]
  readonly portals: { readonly named: ReadonlyMap<string, unknown> }
}

export class Leftovers {
  readonly #session: Watched
  #known = ''
  #hasToldHolds = false
  readonly #toldEmpty = new Set<string>()
  /** As of the last look, if that found no cursors. */
  #seen: { readonly changes: number; readonly tempNamespace: number } | undefined

  constructor(session: Watched) {
    this.#session = session
  }

  /** Between transactions. */
  tell(sink: Sink | undefined): void {
    const { settings, tempNamespace, portals, mayHoldLocks, mayHoldStatements, onDiscard } = this.#session
    const holds = mayHoldLocks || mayHoldStatements || onDiscard.length > 0
    if (holds && !this.#hasToldHolds) sink?.parameterStatus(LEFTOVERS, 'on')
    this.#hasToldHolds = holds
    const { changes } = settings
    const hasCursors = portals.named.size > 0
    if (this.#seen?.changes === changes && this.#seen.tempNamespace === tempNamespace && !hasCursors) return
    this.#seen = hasCursors ? undefined : { changes, tempNamespace }
    for (const name of settings.customNames()) {
      if (sink === undefined || this.#toldEmpty.has(name) || settings.get(name) !== '') continue
      this.#toldEmpty.add(name)
      sink.parameterStatus(EMPTY_SETTING, name)
    }
    const lasting = [...settings.ofSession()].filter(([name, value]) =>
      name.includes('.') ? value !== '' : name !== 'role' || value !== 'none',
    )
    const state = JSON.stringify([lasting, tempNamespace, [...portals.named.keys()]])
    if (state !== this.#known) sink?.parameterStatus(LEFTOVERS, 'on')
    this.#known = state
  }
}
