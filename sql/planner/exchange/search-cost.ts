/**
 * What an exact vector search costs beyond its estimate. The planner takes all rows to be equally wide, which is enough to choose
 * among the ways to one table. Whether threads pay depends on the bytes: 10,000 embeddings may fill as many blocks as 500,000 orders.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { Plan } from '../../plan/plan.ts'
import { elementOfType, packedLength } from '../../types/vector/packed.ts'
import { COST, DISABLED } from '../estimate.ts'
import { everyPart } from './portable.ts'

const BLOCK_BYTES = 8192
/** A block of vectors is read, then measured. */
export const SEARCHED_BLOCK_COST = 2 * COST.page
/** About what a scan is charged for a row, with its share of a block and one condition. */
const SCANNED_ROW_COST = 0.025

const known = new WeakMap<Plan, number>()

/** The blocks of vectors that the plan's searches scan. A search is a sort that computes with vectors and keeps its first rows. */
export function searchedBlocks(plan: Plan, catalog: Catalog): number {
  let blocks = known.get(plan)
  if (blocks === undefined) {
    const count = isSearch(plan) ? scannedBlocks : searchedBlocks
    blocks = inputsOf(plan).reduce((sum, input) => sum + count(input, catalog), 0)
    known.set(plan, blocks)
  }
  return blocks
}

function isSearch(plan: Plan): boolean {
  if (plan.kind !== 'sort' || plan.limit === undefined) return false
  return !everyPart(plan, (part) => {
    const node = part as Plan | Expression
    return node.kind !== 'call' || node.args.every(({ type }) => elementOfType(type) === undefined)
  })
}

function scannedBlocks(plan: Plan, catalog: Catalog): number {
  if (plan.kind !== 'seq-scan' && plan.kind !== 'index-scan')
    return inputsOf(plan).reduce((sum, input) => sum + scannedBlocks(input, catalog), 0)
  const { estimate, table, wanted } = plan
  const rows = plan.kind === 'seq-scan' ? (estimate.totalCost % DISABLED) / SCANNED_ROW_COST : estimate.rows
  return (rows * wanted.reduce((sum, column) => sum + vectorBytes(table, column, catalog), 0)) / BLOCK_BYTES
}

/** By the declared dimensions, or else by ANALYZE; 0 for a column of another type. */
function vectorBytes(table: Oid, number: number, catalog: Catalog): number {
  const column = catalog.relation(table)?.columns[number - 1]
  const element = column && elementOfType(catalog.baseType(column.type))
  if (column === undefined || element === undefined) return 0
  const declared = column.typmod > 0 ? packedLength(element, column.typmod) : undefined
  return declared ?? catalog.statistics(table)?.columns.find((each) => each.column === number)?.averageWidth ?? 0
}
