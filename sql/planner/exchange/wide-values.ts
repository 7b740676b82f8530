/**
 * What vectors and documents cost beyond a plan's estimate. The planner takes all rows to be equally wide, which is enough to choose
 * among the ways to one table. Whether threads pay depends on the bytes: 10,000 embeddings may fill as many blocks as 500,000 orders.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { elementOfType, packedLength } from '../../types/vector/packed.ts'
import { COST, DISABLED } from '../estimate.ts'
import { everyPart } from './portable.ts'

const BLOCK_BYTES = 8192
/** A block of them is read, then measured or looked into. */
export const WIDE_BLOCK_COST = 2 * COST.page
/** About what a scan is charged for a row, with its share of a block and one condition. */
const SCANNED_ROW_COST = 0.025
/** A shorter value is within what its row is charged. */
const DOCUMENT_BYTES_MIN = 128

type Scan = Extract<Plan, { kind: 'seq-scan' | 'index-scan' }>
const isScan = (plan: Plan): plan is Scan => plan.kind === 'seq-scan' || plan.kind === 'index-scan'

/** Without what ways that are switched off add to it: they make no table larger. */
export const costOf = (plan: Plan): number => plan.estimate.totalCost % DISABLED

const scannedRows = (scan: Scan): number =>
  scan.kind === 'seq-scan' ? costOf(scan) / SCANNED_ROW_COST : scan.estimate.rows

// ── Vectors ──────────────────────────────────────────────────────────────────────────────────────────────────────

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
  if (!isScan(plan)) return inputsOf(plan).reduce((sum, input) => sum + scannedBlocks(input, catalog), 0)
  const bytes = plan.wanted.reduce((sum, column) => sum + vectorBytes(plan.table, column, catalog), 0)
  return (scannedRows(plan) * bytes) / BLOCK_BYTES
}

/** By the declared dimensions, or else by ANALYZE; 0 for a column of another type. */
function vectorBytes(table: Oid, number: number, catalog: Catalog): number {
  const column = catalog.relation(table)?.columns[number - 1]
  const element = column && elementOfType(catalog.baseType(column.type))
  if (column === undefined || element === undefined) return 0
  const declared = column.typmod > 0 ? packedLength(element, column.typmod) : undefined
  return declared ?? catalog.statistics(table)?.columns.find((each) => each.column === number)?.averageWidth ?? 0
}

// ── Documents ────────────────────────────────────────────────────────────────────────────────────────────────────

export interface Documents {
  readonly blocks: number
  /** The rows that they lie in. */
  readonly rows: number
}

const knownDocuments = new WeakMap<Plan, Documents>()

/** The long texts, jsonb and the like that the plan scans, by ANALYZE. */
export function documentsIn(plan: Plan, catalog: Catalog): Documents {
  let documents = knownDocuments.get(plan)
  if (documents === undefined)
    knownDocuments.set(
      plan,
      (documents = isScan(plan) ? scannedDocuments(plan, catalog) : documentsBelow(plan, catalog)),
    )
  return documents
}

/** Whether it gives other columns of a scan than its documents. */
export function leavesDocuments(plan: Plan, catalog: Catalog): boolean {
  if (plan.kind !== 'project' || !isScan(plan.input)) return false
  const isGiven = (index: number) =>
    plan.targets.some((target) => some(target, (e) => e.kind === 'column' && e.index === index))
  const wanted = plan.input.wanted.filter((_, index) => isGiven(index))
  return scannedDocuments({ ...plan.input, wanted }, catalog).blocks === 0
}

function documentsBelow(plan: Plan, catalog: Catalog): Documents {
  const sum = { blocks: 0, rows: 0 }
  for (const input of inputsOf(plan)) {
    const { blocks, rows } = documentsIn(input, catalog)
    // A LIMIT reads only the beginning of its input.
    const share = costOf(plan) < costOf(input) ? costOf(plan) / costOf(input) : 1
    sum.blocks += share * blocks
    sum.rows += share * rows
  }
  return sum
}

function scannedDocuments(scan: Scan, catalog: Catalog): Documents {
  let bytes = 0
  for (const { column, averageWidth, nullFraction } of catalog.statistics(scan.table)?.columns ?? [])
    if (
      averageWidth >= DOCUMENT_BYTES_MIN &&
      scan.wanted.includes(column) &&
      vectorBytes(scan.table, column, catalog) === 0
    )
      bytes += averageWidth * (1 - nullFraction)
  const rows = bytes === 0 ? 0 : scannedRows(scan)
  return { blocks: (rows * bytes) / BLOCK_BYTES, rows }
}
