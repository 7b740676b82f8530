/** The leaves of EXPLAIN's tree: what is read, under which name, through which index, and by which conditions. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { systemColumn } from '../../catalog/builtin/system-columns.ts'
import type { Catalog, RelationRow } from '../../catalog/catalog.ts'
import { type NameScope, quoteIdentifier } from '../../catalog/names.ts'
import { cursorName, printExpression } from '../../catalog/print/deparse-expression.ts'
import { printQuery } from '../../catalog/print/deparse-query.ts'
import { Printer } from '../../catalog/print/printer.ts'
import type { Expression } from '../../plan/expression.ts'
import type { BitmapSource, IndexBounds, Plan, RangeBound, RowSource } from '../../plan/plan.ts'
import { conjunction, conjuncts } from '../conditions.ts'
import {
  addChild,
  allOf,
  type Built,
  columnEntry,
  type Entry,
  type ExplainNode,
  type ExplainOptions,
  newNode,
  type Print,
  type QueryLevel,
  type Slots,
  type VectorScan,
} from './explain-node.ts'

type ScanPlan = Extract<
  Plan,
  {
    kind:
      | 'seq-scan'
      | 'virtual-scan'
      | 'index-scan'
      | 'bitmap-scan'
      | 'nearest-scan'
      | 'vector-scan'
      | 'values'
      | 'function-scan'
      | 'transition-scan'
      | 'cte-scan'
  }
>

type AskedIndex = Extract<BitmapSource, { index: Oid }>

/** Prints expressions over a row of `entries` at `node`. */
type Printing = (entries: readonly Entry[], slots: Slots, node: ExplainNode, level: QueryLevel) => Print

/** Those of one statement. */
export class Scans {
  readonly #scope: NameScope
  readonly #catalog: Catalog
  readonly #verbose: boolean
  readonly #outputPrefix: boolean
  readonly #cteColumns: ReadonlyMap<string, readonly string[]>
  readonly #searchEffort: ExplainOptions['searchEffort']
  readonly #printing: Printing
  /** The table that an UPDATE or DELETE changes. */
  #changed: string | undefined
  /** Names that scans have; the second of a name is name_1. */
  readonly #aliases = new Set<string>()
  /** Below a Gather: the tables that are read in pieces, and which of their reads are. */
  readonly split: Map<Oid, 'spans' | 'all'> = new Map<Oid, 'spans' | 'all'>()

  /** `several`: the statement has more than one relation. */
  constructor(
    scope: NameScope,
    options: ExplainOptions,
    several: boolean,
    cteColumns: ReadonlyMap<string, readonly string[]>,
    printing: Printing,
  ) {
    this.#scope = scope
    this.#catalog = scope.catalog
    this.#verbose = options.verbose
    this.#outputPrefix = several
    this.#cteColumns = cteColumns
    this.#searchEffort = options.searchEffort
    this.#printing = printing
  }

  build(plan: ScanPlan, slots: Slots, level: QueryLevel): Built {
    switch (plan.kind) {
      case 'seq-scan':
        if (plan.currentOf === undefined) return this.#scan(plan, 'Seq Scan', slots, level)
        return this.#scan(plan, 'Tid Scan', slots, level, (node) => {
          node.lines.push({ key: 'TID Cond', value: `CURRENT OF ${cursorName(plan.currentOf!)}` })
        })
      case 'virtual-scan':
        return this.#scan(plan, this.#catalog.relation(plan.table)?.foreign ? 'Foreign Scan' : 'Seq Scan', slots, level)
      case 'index-scan':
        return this.#indexScan(plan, slots, level)
      case 'bitmap-scan':
        return this.#bitmapScan(plan, slots, level)
      case 'nearest-scan': {
        const index = this.#catalog.relation(plan.index)?.name ?? '?'
        return this.#scan(plan, `Index Scan using ${quoteIdentifier(index)}`, slots, level, (node, entries) => {
          node.target.unshift(['Scan Direction', 'Forward'], ['Index Name', index])
          node.lines.push({
            key: 'Order By',
            value: this.#printing(entries, slots, node, level)(plan.distance, this.#verbose),
          })
        })
      }
      case 'vector-scan':
        return this.#vectorScan(plan, slots, level)
      case 'values': {
        const node = newNode(plan, 'Values Scan')
        const alias = this.#alias('*VALUES*')
        node.title += ` on ${quoteIdentifier('*VALUES*')}${alias === '*VALUES*' ? '' : ` ${quoteIdentifier(alias)}`}`
        node.target.push(['Alias', alias])
        const print = this.#printing([], slots, node, level)
        for (const row of plan.rows) for (const e of row) print(e, false)
        return {
          node,
          entries: plan.columns.map((column, i) =>
            columnEntry(node, quoteIdentifier(alias), column.name || `column${i + 1}`),
          ),
        }
      }
      case 'function-scan':
        return this.#functionScan(plan, slots, level)
      case 'transition-scan': {
        const node = newNode(plan, 'Named Tuplestore Scan')
        const [name, alias] = [quoteIdentifier(plan.name), quoteIdentifier(this.#alias(plan.alias))]
        node.title += ` on ${name}${alias === name ? '' : ` ${alias}`}`
        node.target.push(['Tuplestore Name', plan.name], ['Alias', plan.alias])
        return { node, entries: plan.columns.map((column) => columnEntry(node, alias, column.name)) }
      }
      case 'cte-scan': {
        const type = plan.work ? 'WorkTable Scan' : 'CTE Scan'
        const node = newNode(plan, type)
        const [name, alias] = [quoteIdentifier(plan.name), quoteIdentifier(this.#alias(plan.alias))]
        node.title = `${type} on ${name}${alias === name ? '' : ` ${alias}`}`
        node.target.push(['CTE Name', plan.name], ['Alias', plan.alias])
        const names = this.#cteColumns.get(plan.name) ?? []
        return { node, entries: plan.columns.map((column, i) => columnEntry(node, alias, names[i] ?? column.name)) }
      }
    }
  }

  sample(plan: Extract<Plan, { kind: 'sample' }>, input: Plan & RowSource, slots: Slots, level: QueryLevel): Built {
    return this.#scan(input, 'Sample Scan', slots, level, (node, entries) => {
      const print = this.#printing(entries, slots, node, level)
      node.target.push(['Sampling Method', plan.method])
      const seed = plan.seed === undefined ? '' : ` REPEATABLE (${print(plan.seed, this.#verbose)})`
      node.lines.push({ key: 'Sampling', value: `${plan.method} (${print(plan.percent, this.#verbose)})${seed}` })
    })
  }

  /** Names the table that a node writes. `isScanned`: a scan below finds its rows. */
  nameWritten(node: ExplainNode, row: RelationRow | undefined, alias: string, isScanned: boolean): void {
    this.#aliases.add(alias)
    if (isScanned) this.#changed = alias
    this.#target(node, row, alias)
  }

  #alias(name: string): string {
    let alias = name
    for (let i = 1; this.#aliases.has(alias); i++) alias = `${name}_${i}`
    this.#aliases.add(alias)
    return alias
  }

  #relationTitle(row: RelationRow | undefined, alias: string): string {
    const name = quoteIdentifier(row?.name ?? '?')
    const schema =
      this.#verbose && row !== undefined
        ? `${quoteIdentifier(this.#catalog.namespace(row.namespace)?.name ?? '?')}.`
        : ''
    return ` on ${schema}${name}${alias === row?.name ? '' : ` ${quoteIdentifier(alias)}`}`
  }
  #target(node: ExplainNode, row: RelationRow | undefined, alias: string): void {
    node.title += this.#relationTitle(row, alias)
    node.target.push(['Relation Name', row?.name ?? '?'])
    if (this.#verbose && row !== undefined)
      node.target.push(['Schema', this.#catalog.namespace(row.namespace)?.name ?? '?'])
    node.target.push(['Alias', alias])
  }

  #scan(
    plan: Plan & RowSource,
    title: string,
    slots: Slots,
    level: QueryLevel,
    /** Answers what the filter is over, if it is not the entries. */
    conditions?: (
      node: ExplainNode,
      entries: readonly Entry[],
      column: (attribute: number) => Entry,
    ) => readonly Entry[] | undefined,
  ): Built {
    const node = newNode(plan, title, [['Node Type', title.replace(/ Backward| using .*$/g, '')]])
    const split = this.split.get(plan.table)
    if (split === 'all' || (split === 'spans' && !(plan.kind === 'index-scan' && plan.unique)))
      node.title = `Parallel ${title}`
    const row = this.#catalog.relation(plan.table)
    // What is updated or deleted from is scanned under its own name.
    const isTarget = this.#changed === plan.alias && plan.withKey
    const name = isTarget ? plan.alias : this.#alias(plan.alias)
    this.#target(node, row, name)
    const alias = quoteIdentifier(name)
    const column = (number: number): Entry =>
      columnEntry(node, alias, number < 0 ? systemColumn(number).name : (row?.columns[number - 1]?.name ?? '?'))
    const entries = plan.wanted.map(column)
    if (plan.withKey) entries.push(columnEntry(node, alias, 'ctid'))
    const filtered = conditions?.(node, entries, column) ?? entries
    if (plan.filter !== undefined) {
      const print = this.#printing(filtered, slots, node, level)
      node.lines.push({ key: 'Filter', value: print(plan.filter, this.#verbose) })
    }
    return { node, entries }
  }

  #indexScan(plan: Extract<Plan, { kind: 'index-scan' }>, slots: Slots, level: QueryLevel): Built {
    const index = this.#catalog.relation(plan.index)
    const title = `Index Scan${plan.reverse ? ' Backward' : ''} using ${quoteIdentifier(index?.name ?? '?')}`
    return this.#scan(plan, title, slots, level, (node) => {
      node.target.unshift(['Scan Direction', plan.reverse ? 'Backward' : 'Forward'], ['Index Name', index?.name ?? '?'])
      const conditions = this.#indexConditions(plan, plan.bounds, index, this.#printing([], slots, node, level))
      if (conditions.length > 0) node.lines.push({ key: 'Index Cond', value: allOf(conditions) })
    })
  }

  #bitmapScan(plan: Extract<Plan, { kind: 'bitmap-scan' }>, slots: Slots, level: QueryLevel): Built {
    const conditions = conjuncts(plan.filter)
    const rest = { ...plan, filter: conjunction(conditions.slice(plan.rechecked)) }
    return this.#scan(rest, 'Bitmap Heap Scan', slots, level, (node, entries) => {
      const print = this.#printing(entries, slots, node, level)
      const shown = (e: Expression): string => print(e, this.#verbose)
      if (plan.rechecked > 0)
        node.lines.push({ key: 'Recheck Cond', value: allOf(conditions.slice(0, plan.rechecked).map(shown)) })
      const outside = this.#printing([], slots, node, level)
      const asked = (source: AskedIndex): string[] =>
        source.kind === 'index'
          ? source.questions.map(({ condition }) => shown(condition))
          : this.#indexConditions(plan, source.bounds, this.#catalog.relation(source.index), outside)
      addChild(node, { node: this.#bitmapSource(plan, plan.source, asked), entries: [] }, 'Outer')
      return entries
    })
  }

  #bitmapSource(plan: Plan, source: BitmapSource, asked: (source: AskedIndex) => string[]): ExplainNode {
    if ('index' in source) {
      const name = this.#catalog.relation(source.index)?.name ?? '?'
      const node = newNode(plan, 'Bitmap Index Scan')
      node.plans.splice(0, 1, source)
      node.title = `Bitmap Index Scan on ${quoteIdentifier(name)}`
      node.target.push(['Index Name', name])
      node.lines.push({ key: 'Index Cond', value: allOf(asked(source)) })
      return node
    }
    const node = newNode(plan, source.kind === 'and' ? 'BitmapAnd' : 'BitmapOr')
    node.plans.splice(0, 1, source)
    for (const each of source.sources)
      addChild(node, { node: this.#bitmapSource(plan, each, asked), entries: [] }, 'Member')
    return node
  }

  /** As pgvector shows it, and then how the search goes. */
  #vectorScan(plan: Extract<Plan, { kind: 'vector-scan' }>, slots: Slots, level: QueryLevel): Built {
    const index = this.#catalog.relation(plan.index)?.name ?? '?'
    let measuring: readonly Entry[] = []
    const built = this.#scan(
      plan,
      `Index Scan using ${quoteIdentifier(index)}`,
      slots,
      level,
      (node, entries, column) => {
        node.target.unshift(['Scan Direction', 'Forward'], ['Index Name', index])
        const measured = plan.measured.map((each) => column(each.attribute))
        measuring = [...entries.slice(0, plan.wanted.length), ...measured]
        const print = this.#printing(measuring, slots, node, level)
        node.lines.push({ key: 'Order By', value: print(plan.distance, this.#verbose) })
        return measuring
      },
    )
    const { node, entries } = built
    const print = this.#printing(measuring, slots, node, level)
    const columns = entries.slice(0, plan.wanted.length)
    const text = print(plan.distance, this.#outputPrefix)
    const all = [...columns, { text: () => text, bare: false, node }, ...entries.slice(plan.wanted.length)]
    if (plan.within !== undefined) {
      const within = this.#printing(all, slots, node, level)(plan.within, this.#verbose)
      const filter = node.lines.findIndex((line) => line.key === 'Filter')
      if (filter < 0) node.lines.push({ key: 'Filter', value: within })
      else node.lines[filter] = { key: 'Filter', value: `(${node.lines[filter]!.value} AND ${within})` }
    }
    const effort = this.#searchEffort?.(plan)
    const other = plan.gather && this.#catalog.relation(plan.gather.index)?.name
    node.lines.push({ key: 'Vector Search', value: searchText(plan, effort, other) })
    return { node, entries: all }
  }

  #indexConditions(plan: RowSource, bounds: IndexBounds, index: RelationRow | undefined, print: Print): string[] {
    const table = this.#catalog.relation(plan.table)
    const keyText = (at: number): string => {
      const key = index?.index?.keys[at]
      if (key === undefined) return '?'
      const prefix = this.#verbose ? `${quoteIdentifier(plan.alias)}.` : ''
      if (key.expression === undefined) return prefix + quoteIdentifier(table?.columns[key.column - 1]?.name ?? '?')
      const p = new Printer(
        this.#scope,
        { pretty: false, indent: false },
        table === undefined ? [] : [{ kind: 'table', row: table }],
        printQuery,
      )
      printExpression(p, key.expression, false)
      return p.text
    }
    const value = (e: Expression): string => print(e, this.#verbose, true)
    const conditions = bounds.equal.map((each, i) => {
      const key = keyText(i)
      if (each.kind === 'null') return `(${key} IS NULL)`
      return each.kind === 'any' ? `(${key} = ANY (${value(each.array)}))` : `(${key} = ${value(each.expression)})`
    })
    const next = keyText(bounds.equal.length)
    const end = ({ expression, inclusive, further = [] }: RangeBound, sign: string): string => {
      const row = (items: readonly string[]): string => (items.length > 1 ? `ROW(${items.join(', ')})` : items[0]!)
      const values = [expression, ...further]
      return `(${row(values.map((_, i) => keyText(bounds.equal.length + i)))} ${sign}${inclusive ? '=' : ''} ${row(values.map(value))})`
    }
    if (bounds.lower !== undefined) conditions.push(end(bounds.lower, '>'))
    if (bounds.upper !== undefined) conditions.push(end(bounds.upper, '<'))
    if (bounds.notNull && bounds.lower === undefined && bounds.upper === undefined)
      conditions.push(`(${next} IS NOT NULL)`)
    return conditions
  }

  #functionScan(plan: Extract<Plan, { kind: 'function-scan' }>, slots: Slots, level: QueryLevel): Built {
    const node = newNode(plan, 'Function Scan')
    const only = plan.calls.length === 1 ? plan.calls[0]!.call : undefined
    const row = only?.kind === 'call' ? this.#catalog.function(only.function) : undefined
    const alias = quoteIdentifier(this.#alias(plan.alias))
    if (row !== undefined) {
      const schema = this.#verbose ? `${quoteIdentifier(this.#catalog.namespace(row.namespace)?.name ?? '?')}.` : ''
      node.title += ` on ${schema}${quoteIdentifier(row.name)}${alias === quoteIdentifier(row.name) ? '' : ` ${alias}`}`
      node.target.push(['Function Name', row.name])
      if (this.#verbose) node.target.push(['Schema', this.#catalog.namespace(row.namespace)?.name ?? '?'])
    } else node.title += ` on ${alias}`
    node.target.push(['Alias', plan.alias])
    const print = this.#printing([], slots, node, level)
    const calls = plan.calls.map((each) => print(each.call, this.#verbose))
    if (this.#verbose) node.lines.push({ key: 'Function Call', value: calls.join(', ') })
    const names = plan.calls.flatMap((each) => each.columns.map((column) => column.name))
    if (plan.ordinality) names.push('ordinality')
    return {
      node,
      entries: plan.columns.map((column, i) => columnEntry(node, alias, column.name || (names[i] ?? `column${i + 1}`))),
    }
  }
}

const percent = (share: number): string => `${Number((share * 100).toPrecision(2))}%`

/** The way that was chosen, how far it goes, and why it was chosen. */
function searchText(plan: VectorScan, effort: string | undefined, other: string | undefined): string {
  const { filter, share, entries, gather } = plan
  // Where the graph is not walked, the effort says so.
  const walk = effort?.startsWith('effort') === false ? [] : [filter === undefined ? 'graph' : 'graph, widening']
  const parts =
    gather !== undefined
      ? [`gather through ${other}`, `about ${Math.round(entries * share)} of ${Math.round(entries)} rows match`]
      : filter === undefined
        ? [...walk, effort, 'no filter']
        : [...walk, effort, `about ${percent(share)} of ${Math.round(entries)} rows match`]
  return parts.filter((part) => part !== undefined).join(', ')
}
