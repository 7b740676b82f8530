/** What this server tells of its vector indexes: the rows of alopex_vector_indexes. */
import { entryPrefix } from '../../access/keys.ts'
import { isVectorIndex, vectorIndexSpec } from '../../access/vector-spec.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Value } from '../../types/value.ts'
import type { VectorIndexStatus } from '../../vector/vector-index.ts'
import type { Backend } from '../backend.ts'
import { rowsOfSession } from './session-function.ts'

const EPOCH_2000_MS = Date.UTC(2000, 0, 1)
/** hnsw.ef_search's default: what the shown recall belongs to. */
const SHOWN_EFFORT = 40
/** Of the 10 nearest. */
const SHOWN_DEPTH = 10

/** The recall of the least effort from the default on that was measured. */
const recallOf = ({ calibration }: VectorIndexStatus): number | null => {
  const asked = calibration.filter(({ isAsked }) => isAsked)
  const rows = (asked.length > 0 ? asked : calibration).filter(
    ({ share, depth }) => share === 1 && depth === SHOWN_DEPTH,
  )
  return (rows.find(({ effort }) => effort >= SHOWN_EFFORT) ?? rows.at(-1))?.recall ?? null
}

const calibrationText = ({ calibration }: VectorIndexStatus): string | null =>
  calibration.length === 0
    ? null
    : JSON.stringify(
        calibration.map((row) => ({
          ...row,
          recall: inTenThousandths(row.recall),
          error: inTenThousandths(row.error),
        })),
      )
const inTenThousandths = (n: number): number => Math.round(n * 10_000) / 10_000

/** All vector indexes of the session's database; asking for one that is not open opens it. One that is not valid has a graph while it is built. */
function* statusRows(session: Backend): Iterable<readonly Value[]> {
  const { catalog, server } = session
  for (const row of [...catalog.relations()]) {
    if (row.kind !== 'i' || !isVectorIndex(row)) continue
    const table = catalog.relation(row.index!.table)
    if (table === undefined) continue
    const { valid } = row.index!
    const index = valid
      ? server.vectors.open(vectorIndexSpec(catalog, table, row))
      : server.vectors
          .list()
          .find(({ spec }) => spec.index === row.oid && spec.prefix === entryPrefix(catalog.databaseOid, row))
    if (index === undefined) continue
    const { status } = index
    const slots = status.entries + status.dead
    yield [
      row.oid,
      table.oid,
      status.state,
      status.phase === '' ? null : status.phase,
      status.entries,
      status.tail,
      slots === 0 ? 0 : status.dead / slots,
      status.bytes,
      recallOf(status),
      calibrationText(status),
      status.builtAt === undefined ? null : (status.builtAt - EPOCH_2000_MS) * 1000,
      status.buildMs ?? null,
    ]
  }
}

export const VECTOR_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('alopex_vector_index_status', statusRows),
}
