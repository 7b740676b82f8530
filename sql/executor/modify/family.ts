/**
 * UPDATE and DELETE of a table with all that inherit from it. Rows come with the columns of the table that was named; each is
 * changed in the table that its key says it lies in, which may have more columns, or the same ones at other places.
 *
 *     update p set a = 20       p1 (a < 10) │ row a = 5    →    deleted from p1, put into the partition of a = 20
 */

import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { rowPrefix } from '../../access/keys.ts'
import type { Catalog, RelationRow } from '../../catalog/catalog.ts'
import { Derived } from '../../catalog/derived.ts'
import { hasFamily, membersOf } from '../../catalog/partitions/partitions.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import type { Execution } from '../operator.ts'
import type { TableRun } from './modify-rows.ts'
import { type Destination, destination } from './route.ts'

/** Which table a row lies in. */
export type Places = (key: Key) => Destination

const families = new Derived<RelationRow, Places>()

/** undefined: all its rows are its own. */
export function placesOf(table: RelationRow, { catalog }: CompileEnv): Places | undefined {
  if (!hasFamily(catalog, table)) return undefined
  const known = families.under(catalog)
  let places = known.get(table)
  if (places === undefined) known.set(table, (places = makePlaces(table, catalog)))
  return places
}

function makePlaces(table: RelationRow, catalog: Catalog): Places {
  const byPrefix = new Map<string, Destination>()
  for (const member of membersOf(catalog, table))
    byPrefix.set(rowPrefix(catalog.databaseOid, member.table), destination(table, member.table))
  const lengths = [...new Set([...byPrefix.keys()].map((prefix) => prefix.length))]
  return (key) => {
    for (const length of lengths) {
      const found = byPrefix.get(key.slice(0, length))
      if (found !== undefined) return found
    }
    return invariant(false, `a row of ${table.name} lies in one of its tables`) as never
  }
}

/** One table's part in the change, in one execution. */
export interface Place extends Destination {
  readonly run: TableRun
  /** The stored row, with the columns that only this table has. */
  stored(key: Key, row: Row, isNewest: boolean): Row
}

export function bindPlaces(places: Places, root: TableRun, x: Execution): (key: Key) => Place {
  const bound = new Map<RelationRow, Place>()
  return (key) => {
    const to = places(key)
    let place = bound.get(to.table)
    if (place === undefined) {
      const run = root.partition(to)
      place = { ...to, run, stored: (at, row, isNewest) => (to.isSame ? row : wholeRow(run, x, at, isNewest)) }
      bound.set(to.table, place)
    }
    return place
  }
}

function wholeRow(run: TableRun, { txn }: Execution, key: Key, isNewest: boolean): Row {
  const found = isNewest ? txn.getNewest(key) : txn.get(key)
  invariant(found !== undefined, 'the row has just been read')
  return run.writer.read(found.buffer, found.start)
}

/** The columns that an UPDATE names, as the other table numbers them. */
export function assignedIn(assigned: ReadonlySet<number>, columns: readonly number[]): ReadonlySet<number> {
  if (lastAsked?.assigned !== assigned || lastAsked.columns !== columns)
    lastAsked = { assigned, columns, answer: new Set([...assigned].map((column) => columns[column]!)) }
  return lastAsked.answer
}
/** Rows come partition by partition. */
let lastAsked: { readonly assigned: object; readonly columns: object; readonly answer: ReadonlySet<number> } | undefined
