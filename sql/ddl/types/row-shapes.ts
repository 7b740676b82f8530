/**
 * After columns have been added, dropped or renamed. Rows of a composite type that lie in tables know their columns by
 * number and need nothing. What knows them by place follows here: the catalog's constants, ROW(…) and (value).field in its
 * expressions, functions in FROM, and the keys of indexes.
 *
 *     (zip, street, city)   DROP ATTRIBUTE zip      '(1,Main,Rome)' → '(Main,Rome)'      (a).city: third → second
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { columnInfo } from '../../catalog/descriptors/stored-query.ts'
import { typesIn } from '../../catalog/types/parts.ts'
import type { Expression } from '../../plan/expression.ts'
import type { ColumnInfo, Query } from '../../plan/query.ts'
import { replaceVars } from '../../plan/walk.ts'
import { recordOf } from '../../types/record/composite.ts'
import type { RecordValue } from '../../types/value.ts'
import { current, type Ddl } from '../context.ts'
import { dependencyGraph } from '../drop/dependency-graph.ts'
import { type Remaking, type RowNode, remakeAll } from './kept-values.ts'
import { refillStale, spelledBy } from './stale-indexes.ts'

/** A row type's columns without the dropped ones. */
interface Reshaping {
  readonly before: readonly ColumnRow[]
  readonly after: readonly ColumnRow[]
}

/** For the changes since the mark. The relations' locks keep out new users of their types (drop/dependency-locks.ts). */
export async function followRowShapes(ddl: Ddl, mark: number): Promise<void> {
  const shapes = reshapedSince(ddl, mark)
  if (shapes.size === 0 || !isAnyUsed(ddl, shapes)) return
  remakeAll(remakingFor(ddl, shapes))
  const renumbered = [...shapes].flatMap(([type, shape]) => (isAlike(shape, 'number') ? [] : type))
  await refillOverRows(ddl, renumbered)
}

/** Fills anew the indexes that hold rows of these types, or their text. */
export async function refillOverRows(ddl: Ddl, types: readonly Oid[]): Promise<void> {
  const isRespelled = (type: Oid): boolean => typesIn(ddl.editor, type).some(({ oid }) => types.includes(oid))
  await refillStale(
    ddl,
    (index) => index.keys.some((key) => isRespelled(key.type)) || spelledBy(ddl, index).some(isRespelled),
  )
}

const live = ({ columns }: RelationRow): ColumnRow[] => columns.filter((column) => !column.dropped)
const isAlike = ({ before, after }: Reshaping, by: 'name' | 'number'): boolean =>
  before.length === after.length && before.every((column, i) => column[by] === after[i]![by])

/** By their row types. */
function reshapedSince(ddl: Ddl, mark: number): Map<Oid, Reshaping> {
  const shapes = new Map<Oid, Reshaping>()
  const seen = new Set<Oid>()
  for (const { kind, oid, old } of ddl.editor.changes.slice(mark)) {
    if (kind !== 'relation' || seen.has(oid)) continue
    seen.add(oid)
    if (old === undefined || ddl.editor.relation(oid) === undefined) continue
    const now = current(ddl, oid)
    const shape = { before: live(old as RelationRow), after: live(now) }
    if (now.rowType !== 0 && !(isAlike(shape, 'number') && isAlike(shape, 'name'))) shapes.set(now.rowType, shape)
  }
  return shapes
}

/** Few tables' row types are, and every ADD COLUMN asks. */
export function isAnyUsed(ddl: Ddl, rowTypes: Pick<ReadonlySet<Oid>, 'has'>): boolean {
  const used = [...dependencyGraph(ddl).typeUses.keys()]
  return used.some((type) => typesIn(ddl.editor, type).some(({ oid }) => rowTypes.has(oid)))
}

function remakingFor(ddl: Ddl, shapes: ReadonlyMap<Oid, Reshaping>): Remaking {
  const shapeOf = (type: Oid) => shapes.get(ddl.editor.baseType(type))
  return {
    ddl,
    value(type, value) {
      const shape = shapes.get(type.oid)
      if (shape === undefined) return value
      const { values, names } = value as RecordValue
      return recordOf(
        shape.after,
        placesIn(shape, values.length, names).map((at) => values[at] ?? null),
      )
    },
    node(node) {
      const shape = shapeOf(node.kind === 'row' ? node.type : node.arg.type)
      return shape === undefined ? node : reshaped(node, shape)
    },
    query: (query) => query.relations.reduce((before, _, at) => withSpreadRows(before, at, shapeOf), query),
  }
}

/** Where each of today's columns is in a row of `count` values; -1: nowhere. Earlier releases left rows of still older shapes. */
function placesIn({ before, after }: Reshaping, count: number, names: readonly string[] | undefined): number[] {
  return after.map(({ number, name }) => {
    const at = before.findIndex((column) => column.number === number)
    return count === before.length || names === undefined ? at : names.indexOf(before[at]?.name ?? name)
  })
}

function reshaped(node: RowNode, shape: Reshaping): RowNode {
  const { before, after } = shape
  if (node.kind === 'row') {
    const fields = placesIn(shape, node.fields.length, node.names).map(
      (at, i): Expression =>
        node.fields[at] ?? { kind: 'const', value: null, type: after[i]!.type, typmod: after[i]!.typmod },
    )
    return { ...node, fields, names: after.map(({ name }) => name) }
  }
  const isNamed = ({ name }: ColumnRow): boolean => name === node.name
  const meant = before.find(isNamed) ?? after.find(isNamed) ?? before[node.index]
  const index = after.findIndex(({ number }) => number === meant?.number)
  const name = after[index]?.name
  return name === undefined || (index === node.index && name === node.name) ? node : { ...node, index, name }
}

/** A function in FROM has its rows' columns side by side: they are numbered anew. Their names stay. */
function withSpreadRows(query: Query, at: number, shapeOf: (type: Oid) => Reshaping | undefined): Query {
  const relation = query.relations[at]!
  if (relation.kind !== 'function') return query
  const shapes = relation.calls.map(({ call, composite }) => (composite ? shapeOf(call.type) : undefined))
  if (shapes.every((shape) => shape === undefined)) return query
  const rest = relation.columns.map((column, i): Numbered => ({ column, was: i + 1 }))
  const parts = relation.calls.map(({ columns: count }, i): Numbered[] => {
    const [own, shape] = [rest.splice(0, count), shapes[i]]
    if (shape === undefined) return own
    return shape.after.map((column) => {
      const place = shape.before.findIndex(({ number }) => number === column.number)
      return own[place] ?? { column: columnInfo(column), was: undefined }
    })
  })
  const all = [...parts.flat(), ...rest]
  const calls = relation.calls.map((source, i) => ({ ...source, columns: parts[i]!.length }))
  const relations = query.relations.with(at, { ...relation, calls, columns: all.map(({ column }) => column) })
  // The walk counts the query itself as a level.
  return replaceVars(
    { ...query, relations },
    (of, column, original) => {
      const now = of === at && column > 0 ? all.findIndex(({ was }) => was === column) + 1 : column
      return now === column ? undefined : { ...original, column: now }
    },
    -1,
  )
}

interface Numbered {
  readonly column: ColumnInfo
  readonly was: number | undefined
}
