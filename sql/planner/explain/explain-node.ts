/** The tree that EXPLAIN shows: nodes with their lines, and for each position of a node's rows how it reads in a condition above. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { quoteIdentifier } from '../../catalog/names.ts'
import { isCollate } from '../../catalog/print/deparse-expression.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, Pruning } from '../../plan/plan.ts'

/** Blocks found in memory and read, of the store and of temporary files. */
export interface NodeBuffers {
  readonly found: number
  readonly read: number
  readonly temporaryRead: number
  readonly temporaryWritten: number
}

/** Counters of one plan node, by the node's identity. */
export interface NodeCounters {
  readonly rows: number
  readonly loops: number
  readonly startupMs: number
  readonly totalMs: number
  readonly buffers: NodeBuffers | undefined
  readonly extra: Readonly<Record<string, number | string>>
}

export interface ExplainOptions {
  readonly verbose: boolean
  /** How far a vector search goes and why: 'effort 40 (hnsw.ef_search)'. */
  searchEffort?(plan: VectorScan): string | undefined
  /** The partitions that a run would read, by the parameters' values. */
  survivors?(pruning: Pruning): ReadonlySet<Oid>
}

export type VectorScan = Extract<Plan, { kind: 'vector-scan' }>

export type Relationship = 'Outer' | 'Inner' | 'Member' | 'InitPlan' | 'SubPlan'

/** One property line: `text` when it stands on a line of its own as `Key: text`; a list joins with commas. */
export interface Line {
  readonly key: string
  readonly value: string | number | readonly string[]
}

export interface ExplainNode {
  /** 'Hash Left Join', 'Seq Scan on t x': the text form's title. */
  title: string
  /** JSON's leading properties, "Node Type" first. */
  readonly json: [key: string, value: string | boolean][]
  /** Further JSON properties after the type's own (Relation Name …). */
  readonly target: [key: string, value: string][]
  relationship: Relationship | undefined
  /** 'InitPlan 1 (returns $0)', 'CTE x'. */
  subplanName: string | undefined
  estimate: Plan['estimate']
  /** The plans it stands for, outermost first: their counters are its own. */
  readonly plans: object[]
  readonly lines: Line[]
  output: readonly string[]
  readonly children: ExplainNode[]
}

/** One position of a row. */
export interface Entry {
  readonly text: (prefix: boolean) => string
  /** A column's name: stands without parentheses wherever it is used. */
  readonly bare: boolean
  readonly node: ExplainNode
}
export type Slots = ReadonlyMap<number, Entry>
export interface Built {
  readonly node: ExplainNode
  readonly entries: readonly Entry[]
}

/** Attaches what belongs to a whole query level to its top node. */
export interface QueryLevel {
  readonly initPlans: ExplainNode[]
}

/** `operand`: inside an operator, where conversions that nobody wrote are shown. */
export type Print = (e: Expression, prefix: boolean, operand?: boolean) => string

export function newNode(
  plan: Plan,
  title: string,
  json: [string, string | boolean][] = [['Node Type', title]],
): ExplainNode {
  return {
    title,
    json,
    target: [],
    relationship: undefined,
    subplanName: undefined,
    estimate: plan.estimate,
    plans: [plan],
    lines: [],
    output: [],
    children: [],
  }
}

export function addChild(parent: ExplainNode, built: Built, relationship: Relationship): Built {
  built.node.relationship = relationship
  parent.children.push(built.node)
  return built
}

export function columnEntry(node: ExplainNode, alias: string, name: string): Entry {
  const quoted = quoteIdentifier(name)
  return { text: (prefix) => (prefix ? `${alias}.${quoted}` : quoted), bare: true, node }
}

/** What a target gives: a column handed on stays what it is. */
export function entryOf(target: Expression, print: Print, below: readonly Entry[], node: ExplainNode): Entry {
  const e = withoutCollate(target)
  if (e.kind === 'column') return below[e.index] ?? { text: () => '?', bare: true, node }
  print(e, false)
  // What an enclosing row gives stands as it stood there.
  return { text: (prefix) => print(e, prefix), bare: e.kind === 'outer', node }
}

/** PostgreSQL's plans have no COLLATE around a value: a sort key names its collation itself. */
export const withoutCollate = (e: Expression): Expression =>
  e.kind === 'relabel' && isCollate(e) ? withoutCollate(e.arg) : e

export const allOf = (conditions: readonly string[]): string =>
  conditions.length === 1 ? conditions[0]! : `(${conditions.join(' AND ')})`
