/** Vector indexes have no graphs here: their entries are read. */
const absent = (): never => {
  throw new Error('there are no graphs in a viewer')
}
export const openGraphs = absent
export class LiveIndex {
  constructor() {
    absent()
  }
}
export class TenantIndex extends LiveIndex {}
export class SpreadIndex extends LiveIndex {}
export class Keepers extends LiveIndex {}
