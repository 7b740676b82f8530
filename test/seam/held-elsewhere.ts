/** A store of which the keys from "b" to "s" are read as from another node, in two ranges. */
import type { Engine } from '../../storage/engine/engine.ts'
import { key, nodeId, rangeId } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { withFarRanges } from '../../storage/router/far/far.ts'
import { answerRead, askInTurn } from '../../storage/router/far/reads.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'

export const RANGES = [
  { id: rangeId(2), from: key('b'), to: key('row0150'), nodes: [nodeId(2)] },
  { id: rangeId(3), from: key('row0150'), to: key('s'), nodes: [nodeId(3)] },
]

export function heldElsewhere(store: Engine): Engine {
  const [here, there] = [new Whereabouts(), new Whereabouts()]
  there.setHoldings(RANGES)
  here.setRoutes(RANGES, 3)
  let index = 0
  // Whenever it is asked, the logs have gone on: the store may have been written.
  const goOn = (): Whereabouts => {
    index++
    for (const { id } of RANGES) {
      there.setApplied(id, index)
      here.setNeeded(id, index)
    }
    return there
  }
  goOn()
  const ask = askInTurn((_, read) => answerRead(store, goOn(), read))
  return withFarRanges(store, { whereabouts: here, ask, clock: { ...systemClock, now: () => index * 1e6 } })
}
