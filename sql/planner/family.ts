/**
 * Reading a table with all that inherit from it, its partitions among them: an Append of the ways to read each. Conditions
 * are asked in each table, under its own attribute numbers; its rows come with the named table's columns.
 */
import { invariant } from '../../storage/keys/invariant.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { hasFamily, type Member, membersOf } from '../catalog/partitions.ts'
import { columnInfo } from '../catalog/stored-query.ts'
import type { Expression } from '../plan/expression.ts'
import type { Relation } from '../plan/query.ts'
import { replaceVars } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import { layoutOf, ROW_KEY } from './layout.ts'
import { costOf, type Path, pathOf, rowsOf } from './path.ts'
import { keptByConstants, partitionTests, pruningOf } from './prune.ts'
import { entriesOf, type ScanRequest, tablePaths } from './scan.ts'

type Table = Extract<Relation, { kind: 'table' }>

/** undefined: the relation is read by itself. */
export function familyPaths(r: ScanRequest): Path[] | undefined {
  const relation = r.relations[r.relation] as Table
  const { catalog } = r.level.shared
  const row = catalog.relation(relation.oid)
  if (row === undefined || row.virtual === true || !hasFamily(catalog, row)) return undefined
  if (relation.only && row.partitioning === undefined) return undefined
  r.level.shared.reads.add(row.oid)
  const tests = row.partitioning === undefined ? [] : partitionTests(r)
  const kept = tests.length === 0 ? undefined : keptByConstants(r, row, tests)
  const all = relation.only ? [] : membersOf(catalog, row)
  const members = all.filter(
    ({ table }) =>
      kept?.has(table.oid) !== false &&
      (table.session === undefined ||
        table.session === row.session ||
        table.namespace === r.level.shared.tempNamespace),
  )
  const wanted = [...r.wanted].filter((column) => column !== ROW_KEY).sort((x, y) => x - y)
  const entries = entriesOf(relation, r.relation, wanted, r.wanted.has(ROW_KEY))
  const inside = new Set([r.relation])
  if (members.length === 0) {
    const nothing: Expression = { kind: 'const', value: false, type: OID.bool, typmod: -1 }
    const targets = entries.map((e): Expression => ({ kind: 'const', value: null, type: e.type, typmod: e.typmod }))
    return [pathOf({ kind: 'result', targets, filter: nothing }, entries, 0, 0, 0, inside)]
  }
  const inputs = members.map((member, i) => {
    const alias = members.length === 1 ? relation.alias : `${relation.alias}_${i + 1}`
    return memberPath(r, relation, row, member, alias, entries)
  })
  if (inputs.length === 1) return [inputs[0]!]
  const rows = inputs.reduce((sum, path) => sum + rowsOf(path), 0)
  const cost = inputs.reduce((sum, path) => sum + costOf(path), 0)
  const pruning = pruningOf(
    row,
    members.map(({ table }) => table.oid),
    tests,
  )
  const plans = inputs.map(({ plan }) => plan)
  return [
    pathOf(
      { kind: 'append', inputs: plans, ...(pruning === undefined ? {} : { pruning }) },
      entries,
      rows,
      0,
      cost,
      inside,
    ),
  ]
}

function memberPath(
  r: ScanRequest,
  relation: Table,
  parent: RelationRow,
  { table, columns }: Member,
  alias: string,
  entries: readonly Expression[],
): Path {
  const at = r.relation
  const own: Relation = {
    ...relation,
    oid: table.oid,
    only: true,
    alias,
    columns: table.columns.map((column) => columnInfo(column)),
  }
  const isSame = table === parent || columns.every((number, i) => number === i || number === 0)
  const number = (column: number): number => (column > 0 ? columns[column]! : column)
  const moved = <T>(tree: T): T =>
    isSame
      ? tree
      : replaceVars(tree, (relationAt, column, original) =>
          relationAt === at && column > 0 ? { ...original, column: number(column) } : undefined,
        )
  const numbers = new Set([...r.wanted].map(number))
  const conditions = r.conditions.map(moved)
  const request: ScanRequest = {
    ...r,
    relations: r.relations.with(at, own),
    wanted: numbers,
    beside: () => numbers,
    conditions,
    guards: new Set(conditions.filter((_, i) => r.guards.has(r.conditions[i]!))),
    order: undefined,
  }
  const paths = tablePaths(request)
  const best = paths.reduce((a, b) => (costOf(b) < costOf(a) ? b : a))
  const places = entries.map((e) => {
    invariant(e.kind === 'var', 'a scan gives columns')
    return best.layout.find({ ...e, column: number(e.column) })
  })
  if (places.every((place, i) => place === i) && places.length === best.layout.entries.length)
    return { ...best, layout: layoutOf(entries), order: isSame ? best.order : [] }
  const targets = entries.map(
    (e, i): Expression => ({ kind: 'column', index: places[i]!, type: e.type, typmod: e.typmod }),
  )
  const { plan, relations } = best
  const { startupCost } = plan.estimate
  return pathOf({ kind: 'project', input: plan, targets }, entries, rowsOf(best), startupCost, costOf(best), relations)
}
