/** System catalogs and sequences: rows that the catalog makes when asked, all or those alone that one column's value picks out. */

import { catalogKey } from '../../../storage/keys/map.ts'
import type { Txn } from '../../../storage/kv/kv.ts'
import { objects, pages } from '../../access/large-objects.ts'
import { CTID, XMIN } from '../../catalog/builtin/system-columns.ts'
import type { Catalog, VirtualContext } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { aclValue } from '../../catalog/system-tables/virtual-source.ts'
import type { Plan } from '../../plan/plan.ts'
import { notSupported } from '../../types/error.ts'
import type { CallContext } from '../../types/function.ts'
import type { Row, Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileValue } from '../expression/compile.ts'
import { BATCH_ROWS, type Operator, type RowBatch, SLICE_OVER } from '../operator.ts'
import { Pace } from '../pace.ts'
import { subscriptionRows } from './subscription-rows.ts'

type VirtualScan = Extract<Plan, { kind: 'virtual-scan' }>

const TABLE_OID = -6
/** So few are not worth a look at the clock. */
const LOOKED_UP_ROWS = 8
/** The xmin of catalog rows. Its age() is always 0, so tools that ask for what has changed lately miss nothing. */
const AGELESS = 3
/** The session's context. Without a session there are catalogs, and no sequences. */
const virtualContext = (context: CallContext): VirtualContext => context as CallContext & VirtualContext

/** pg_largeobject, pg_largeobject_metadata and pg_subscription: rows of the store, which no catalog keeps in memory. */
const STORED: Readonly<Record<number, (txn: Txn, catalog: Catalog) => Iterable<Row>>> = {
  2613: (txn, { databaseOid }) => pages(txn, databaseOid),
  *2995(txn, catalog) {
    for (const [object, { owner, acl }] of objects(txn, catalog.databaseOid))
      yield [object, owner, aclValue(catalog, acl)]
  },
  6100: subscriptionRows,
}

export function compileVirtualScan(plan: VirtualScan, env: CompileEnv): Operator {
  const filter = compilePredicate(plan.filter, env)
  const wanted = plan.wanted.map((attribute) => {
    if (attribute > 0) return (row: Row): Value => row[attribute - 1] ?? null
    if (attribute === TABLE_OID) return (): Value => plan.table
    return (_: Row, place: number): Value => (attribute === CTID ? place : attribute === XMIN ? AGELESS : 0)
  })
  if (plan.withKey) {
    if (plan.table !== CLASS.relation) throw notSupported('changing or locking rows of a system catalog')
    wanted.push(([oid]) => catalogKey(env.catalog.databaseOid, CLASS.relation, oid as number))
  }
  const isSequence = env.catalog.relation(plan.table)?.kind === 'S'
  const column = plan.lookup?.column ?? 0
  // A row's ctid is its place among all rows.
  const value = plan.wanted.includes(CTID) ? undefined : plan.lookup && compileValue(plan.lookup.value, env)
  return {
    *run(x) {
      const holds = filter.bind(x)
      // Known once a run: a constant, a parameter, or a value of the outer row of a nested loop.
      const wantedValue = value?.bind(x)(NO_ROW)
      if (wantedValue === null) return
      const lookup = wantedValue === undefined ? undefined : { column, value: wantedValue }
      let out: RowBatch = []
      const stored = STORED[plan.table]
      const shown = isSequence ? x.catalog : (x.shownCatalog ?? x.catalog)
      const rows = stored?.(x.txn, x.catalog) ?? shown.virtualRows(plan.table, virtualContext(x.context), lookup)
      const pace = new Pace(x)
      let place = 0
      for (const full of rows) {
        if (++place > LOOKED_UP_ROWS && pace.over()) yield SLICE_OVER
        const row = new Array<Value>(wanted.length)
        for (let i = 0; i < wanted.length; i++) row[i] = wanted[i]!(full, place)
        if (!holds(row)) continue
        out.push(row)
        if (out.length < BATCH_ROWS) continue
        yield out
        out = []
        if (x.sliceOver()) yield SLICE_OVER
      }
      if (out.length > 0) yield out
    },
  }
}
const NO_ROW: Row = []
