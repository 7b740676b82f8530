/**
 * An index of which the coordinator lacks some ranges. There is no graph here: each part's lies with its keeper (keepers.ts), and what
 * is known of their sizes and recall is what the last round has brought.
 */
import { coverAll, prefixSpan } from '../../../storage/keys/map.ts'
import type { Route } from '../../../storage/kv/kv.ts'
import type { Value } from '../../types/value.ts'
import { EntriesIndex } from '../exact/entries-index.ts'
import { Calibration } from '../live/calibration.ts'
import type { Reading } from '../reading.ts'
import { statusOfAll } from '../status.ts'
import type { SearchOptions, VectorIndexSpec, VectorIndexStatus, VectorSearch } from '../vector-index.ts'
import { FEW_ENTRIES, type PartStatus } from './holders.ts'
import type { Keepers } from './keepers.ts'
import { SpreadSearch } from './spread-search.ts'

export class SpreadIndex extends EntriesIndex {
  readonly isSpread = true
  readonly #keepers: Keepers
  readonly #calibrations = new WeakMap<PartStatus, readonly Calibration[]>()

  constructor(spec: VectorIndexSpec, keepers: Keepers) {
    super(spec)
    this.#keepers = keepers
  }

  override search(txn: Reading, query: Value, options: SearchOptions): VectorSearch {
    const routes = this.#keepers.routesOf(this.spec)
    const isRouted = coverAll(routes, prefixSpan(this.spec.prefix))
    if (!isRouted || (options.tenant === undefined && !this.isKeyKnown)) return super.search(txn, query, options)
    return new SpreadSearch({ spec: this.spec, keepers: this.#keepers, routes }, txn, query, options)
  }

  /** What the hardest part needs: all the nearest may lie there. */
  override effortFor(recall: number, limit: number, share: number): number {
    const parts = this.#parts().flatMap((part) => part?.status ?? [])
    const slots = parts.reduce((sum, { entries, dead }) => sum + entries + dead, 0)
    const measured = parts.filter(({ entries }) => entries >= FEW_ENTRIES).flatMap((part) => this.#calibrationsOf(part))
    // Parts and tenants that are too small for a graph are read whole.
    if (measured.length === 0) return super.effortFor(recall, limit, share)
    const isQuantized = this.spec.quantization !== 'none'
    return Math.max(...measured.map((each) => each.effortFor(recall, limit, share, slots, isQuantized)))
  }

  #calibrationsOf(part: PartStatus): readonly Calibration[] {
    let calibrations = this.#calibrations.get(part)
    if (calibrations === undefined) {
      calibrations = part.calibrations.map((table) => {
        const calibration = new Calibration()
        calibration.restore(table)
        return calibration
      })
      this.#calibrations.set(part, calibrations)
    }
    return calibrations
  }

  /** Undefined: no node can keep it. */
  #parts(): readonly ({ readonly status: PartStatus | undefined } | undefined)[] {
    const keepers = this.#keepers
    // A new one gets its keeper in the next round.
    const coming = (route: Route) => (keepers.nodesFor(route).length > 0 ? { status: undefined } : undefined)
    return keepers.routesOf(this.spec).map((route) => keepers.keepingOf(route) ?? coming(route))
  }

  override get status(): VectorIndexStatus {
    const parts = this.#parts()
    const states = parts.map((part) => (part === undefined ? 'failed' : (part.status?.state ?? 'loading')))
    const state = states.includes('loading') ? 'loading' : states.includes('failed') ? 'failed' : 'ready'
    const known = parts.flatMap((part) => part?.status ?? []).sort((a, b) => b.entries - a.entries)
    return { ...statusOfAll(known), state }
  }
}
