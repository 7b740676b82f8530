/**
 * What EXPLAIN shows of a plan, as PostgreSQL shows its own (manual, 14.1): a tree of named nodes with lines (explain-node.ts),
 * made here and in explain-scans.ts, and written as text or JSON by explain-format.ts.
 *
 * Operators that PostgreSQL has no node for are folded into the one below:
 *
 *     project      → the node below, with other output columns
 *     filter       → the node below, with a Filter line
 *     with         → its body, with CTE subplans
 *
 * Rows have no names while a plan runs; here every position of a row is an Entry that knows how it was made, so that a
 * condition over `column 3` reads `(o.price > 10)`.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { type NameScope, quoteIdentifier } from '../../catalog/names.ts'
import { direction, functionName, printExpression } from '../../catalog/print/deparse-expression.ts'
import { printQuery } from '../../catalog/print/deparse-query.ts'
import { Printer } from '../../catalog/print/printer.ts'
import type { Expression } from '../../plan/expression.ts'
import { onlyFillsSlots } from '../../plan/inputs.ts'
import type { Plan, PlannedStatement, PlanSortKey, SubplanExpression } from '../../plan/plan.ts'
import type { Query } from '../../plan/query.ts'
import { mapChildren } from '../../plan/walk.ts'
import { passNode } from '../../types/deadline.ts'
import {
  addChild,
  allOf,
  type Built,
  columnEntry,
  type Entry,
  type ExplainNode,
  type ExplainOptions,
  entryOf,
  newNode,
  type Print,
  type QueryLevel,
  type Slots,
  withoutCollate,
} from './explain-node.ts'
import { Scans } from './explain-scans.ts'

/** The nodes of a planned statement. `query` as it was bound decides whether columns are qualified, as in PostgreSQL. */
export function explainTree(
  scope: NameScope,
  planned: PlannedStatement,
  query: Query,
  options: ExplainOptions,
): ExplainNode {
  const builder = new Builder(scope, options, countRelations(scope.catalog, query) > 1, cteColumns(query))
  return builder.level(planned.plan, new Map())
}

/** Relations of a query and of all inside it, joins too (PostgreSQL's range table). */
function countRelations(catalog: Catalog, tree: unknown): number {
  if (typeof tree !== 'object' || tree === null) return 0
  passNode()
  let count = 0
  if (!Array.isArray(tree)) {
    if (Object.getPrototypeOf(tree) !== Object.prototype) return 0
    const node = tree as { relations?: unknown; command?: unknown; kind?: unknown; oid?: Oid; only?: boolean }
    if (node.kind === 'table' && node.only === false) count += catalog.children(node.oid!).length
    if (node.command !== undefined && Array.isArray(node.relations)) count += node.relations.length
    if (node.kind === 'join') count++
  }
  for (const value of Object.values(tree)) count += countRelations(catalog, value)
  return count
}

/** Columns of every WITH query inside, by its name. */
function cteColumns(query: Query): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>()
  const visit = (tree: unknown): void => {
    if (typeof tree !== 'object' || tree === null) return
    if (!Array.isArray(tree)) {
      if (Object.getPrototypeOf(tree) !== Object.prototype) return
      const { ctes, relations } = tree as Partial<Query>
      if (Array.isArray(ctes) && Array.isArray(relations))
        for (const cte of ctes as Query['ctes'])
          found.set(
            cte.name,
            cte.columns.map((column) => column.name),
          )
    }
    for (const value of Object.values(tree)) visit(value)
  }
  visit(query)
  return found
}

/** Subqueries in the expressions of this node itself. */
export function subplansOf(plan: Plan): readonly SubplanExpression[] {
  const found: SubplanExpression[] = []
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return
    if (Array.isArray(value)) {
      for (const each of value) visit(each)
      return
    }
    if (Object.getPrototypeOf(value) !== Object.prototype || isPlan(value)) return
    if ((value as { kind?: unknown }).kind === 'subplan') found.push(value as SubplanExpression)
    for (const each of Object.values(value)) visit(each)
  }
  for (const value of Object.values(plan)) visit(value)
  return found
}
const isPlan = (value: object): boolean => 'estimate' in value && 'columns' in value

const JOINS = {
  inner: '',
  left: ' Left',
  right: ' Right',
  full: ' Full',
  semi: ' Semi',
  anti: ' Anti',
  'right-semi': ' Right Semi',
  'right-anti': ' Right Anti',
} as const

const OPERATIONS = { insert: 'Insert', update: 'Update', delete: 'Delete', merge: 'Merge' } as const

class Builder {
  readonly #scope: NameScope
  readonly #verbose: boolean
  readonly #survivors: ExplainOptions['survivors']
  readonly #prefix: boolean
  readonly #outputPrefix: boolean
  readonly #scans: Scans
  /** Subqueries and CTEs so far. */
  #subplans = 0
  /** What an InitPlan's result is called, $0…. */
  readonly #parameters = new Map<Plan, number>()
  readonly #names = new Map<SubplanExpression, string>()

  constructor(
    scope: NameScope,
    options: ExplainOptions,
    several: boolean,
    columns: ReadonlyMap<string, readonly string[]>,
  ) {
    this.#scope = scope
    this.#verbose = options.verbose
    this.#survivors = options.survivors
    this.#prefix = several || options.verbose
    this.#outputPrefix = several
    this.#scans = new Scans(scope, options, several, columns, (...at) => this.#printing(...at))
  }
  get #catalog(): Catalog {
    return this.#scope.catalog
  }

  level(plan: Plan, slots: Slots): ExplainNode {
    const level: QueryLevel = { initPlans: [] }
    const { node } = this.#build(plan, slots, level)
    node.children.unshift(...level.initPlans)
    return node
  }

  #build(plan: Plan, slots: Slots, level: QueryLevel): Built {
    const built = this.#make(plan, slots, level)
    if (built.node.plans[0] !== plan) built.node.plans.unshift(plan)
    built.node.estimate =
      plan.kind === 'insert' || plan.kind === 'update' || plan.kind === 'delete' || plan.kind === 'merge'
        ? { ...plan.estimate, ...(plan.columns.length === 0 ? { rows: 0, width: 0 } : {}) }
        : plan.estimate
    built.node.output = built.entries.map((entry) => entry.text(this.#outputPrefix))
    return built
  }

  #once(plan: Extract<Plan, { kind: 'filter' }>, slots: Slots, level: QueryLevel): Built {
    const node = newNode(plan, 'Result')
    node.lines.push({
      key: 'One-Time Filter',
      value: this.#printing([], slots, node, level)(plan.predicate, this.#prefix),
    })
    return { node, entries: addChild(node, this.#build(plan.input, slots, level), 'Outer').entries }
  }

  #make(plan: Plan, slots: Slots, level: QueryLevel): Built {
    switch (plan.kind) {
      case 'project':
      case 'filter': {
        if (plan.kind === 'filter' && plan.isOnce === true) return this.#once(plan, slots, level)
        const below = this.#build(plan.input, slots, level)
        const { node } = below
        const print = this.#printing(below.entries, slots, node, level)
        if (plan.kind === 'project')
          return { node, entries: plan.targets.map((e) => entryOf(e, print, below.entries, node)) }
        addFilter(
          node,
          plan,
          print(plan.predicate, SCANS.has(node.json[0]![1] as string) ? this.#verbose : this.#prefix),
        )
        return below
      }
      case 'with': {
        this.#subplans += plan.ctes.length
        const body = this.#build(plan.body, slots, level)
        const ctes = plan.ctes.map((cte) => {
          const node = this.level(cte.plan, slots)
          node.relationship = 'InitPlan'
          node.subplanName = `CTE ${quoteIdentifier(cte.name)}`
          return node
        })
        level.initPlans.unshift(...ctes)
        return body
      }
      case 'seq-scan':
      case 'virtual-scan':
      case 'index-scan':
      case 'bitmap-scan':
      case 'nearest-scan':
      case 'vector-scan':
      case 'values':
      case 'function-scan':
      case 'transition-scan':
      case 'cte-scan':
        return this.#scans.build(plan, slots, level)
      case 'sample': {
        // One sample is taken of a whole family, and shown at each of its tables.
        const { input } = plan
        if (input.kind === 'append')
          return this.#make({ ...input, inputs: input.inputs.map((each) => ({ ...plan, input: each })) }, slots, level)
        if (input.kind === 'project')
          return this.#make({ ...input, input: { ...plan, input: input.input } }, slots, level)
        if (input.kind !== 'seq-scan' && input.kind !== 'virtual-scan') return this.#make(input, slots, level)
        return this.#scans.sample(plan, input, slots, level)
      }
      case 'result': {
        const node = newNode(plan, 'Result')
        const print = this.#printing([], slots, node, level)
        if (plan.filter !== undefined)
          node.lines.push({ key: 'One-Time Filter', value: print(plan.filter, this.#prefix) })
        return { node, entries: plan.targets.map((e) => entryOf(e, print, [], node)) }
      }
      case 'project-set': {
        const node = newNode(plan, 'ProjectSet')
        const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
        const print = this.#printing(below.entries, slots, node, level)
        return { node, entries: plan.targets.map((e) => entryOf(e, print, below.entries, node)) }
      }
      case 'nested-loop':
      case 'hash-join':
      case 'merge-join':
        return this.#join(plan, slots, level)
      case 'sort': {
        const node = newNode(plan, plan.presorted > 0 ? 'Incremental Sort' : 'Sort')
        const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
        const keys = this.#sortKeys(plan.keys, below.entries, slots, node, level)
        node.lines.push({ key: 'Sort Key', value: keys })
        if (plan.presorted > 0) node.lines.push({ key: 'Presorted Key', value: keys.slice(0, plan.presorted) })
        return { node, entries: below.entries }
      }
      case 'group-top': {
        const node = newNode(plan, 'Top of Groups')
        const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
        const print = this.#printing(below.entries, slots, node, level)
        if (plan.group.length > 0)
          node.lines.push({ key: 'Group Key', value: plan.group.map((e) => print(e, this.#prefix)) })
        if (plan.keys.length > 0)
          node.lines.push({ key: 'Sort Key', value: this.#sortKeys(plan.keys, below.entries, slots, node, level) })
        node.lines.push({ key: 'Rows per Group', value: `${plan.count}${plan.ties ? ' with ties' : ''}` })
        return { node, entries: below.entries }
      }
      case 'limit':
      case 'unique':
      case 'materialize':
      case 'lock-rows': {
        const node = newNode(plan, TITLES[plan.kind])
        const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
        if (plan.kind === 'limit') this.#seen([plan.limit, plan.offset], slots, node, level)
        const locked = plan.kind === 'lock-rows' ? new Set(plan.locks.map((lock) => lock.key)) : undefined
        return { node, entries: locked === undefined ? below.entries : below.entries.filter((_, i) => !locked.has(i)) }
      }
      case 'aggregate':
        return this.#aggregate(plan, slots, level)
      case 'gather':
        return this.#gather(plan, slots, level)
      case 'gathered':
        throw new TypeError('gathered rows are shown with their Gather')
      case 'window': {
        const node = newNode(plan, 'WindowAgg')
        const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
        const print = this.#printing(below.entries, slots, node, level)
        const calls = plan.calls.map((call): Entry => {
          const text = (prefix: boolean): string => {
            const args = call.star ? '*' : call.args.map((arg) => print(arg, prefix)).join(', ')
            const filter = call.filter === undefined ? '' : ` FILTER (WHERE ${print(call.filter, prefix)})`
            return `${functionName(
              this.#printer(() => false),
              call.function,
            )}(${args})${filter} OVER (?)`
          }
          text(false)
          return { text, bare: false, node }
        })
        return { node, entries: [...below.entries, ...calls] }
      }
      case 'append': {
        const node = newNode(plan, plan.keys === undefined ? 'Append' : 'Merge Append')
        const { pruning } = plan
        const read = pruning && this.#survivors?.(pruning)
        const inputs = read === undefined ? plan.inputs : plan.inputs.filter((_, i) => read.has(pruning!.members[i]!))
        const removed = plan.inputs.length - inputs.length
        if (removed > 0) node.lines.push({ key: 'Subplans Removed', value: removed })
        const members = inputs.map((input) => addChild(node, this.#build(input, slots, level), 'Member'))
        const entries = (members[0] ?? this.#build(plan.inputs[0]!, slots, level)).entries.map((entry, i) => {
          const name = plan.family?.columns[i]
          return name ? columnEntry(node, quoteIdentifier(plan.family!.alias), name) : entry
        })
        if (plan.keys !== undefined)
          node.lines.unshift({ key: 'Sort Key', value: this.#sortKeys(plan.keys, entries, slots, node, level) })
        return { node, entries }
      }
      case 'set-op': {
        const command = `${plan.op === 'intersect' ? 'Intersect' : 'Except'}${plan.all ? ' All' : ''}`
        const node = newNode(plan, `HashSetOp ${command}`, [
          ['Node Type', 'SetOp'],
          ['Strategy', 'Hashed'],
        ])
        node.target.push(['Command', command])
        const left = addChild(node, this.#build(plan.left, slots, level), 'Outer')
        addChild(node, this.#build(plan.right, slots, level), 'Inner')
        return { node, entries: left.entries }
      }
      case 'recursive-union': {
        const node = newNode(plan, 'Recursive Union')
        const base = addChild(node, this.#build(plan.base, slots, level), 'Outer')
        addChild(node, this.#build(plan.step, slots, level), 'Inner')
        return { node, entries: base.entries }
      }
      case 'insert':
      case 'update':
      case 'delete':
      case 'merge':
        return this.#modify(plan, slots, level)
    }
  }

  // -- joins, aggregates, changes

  #join(
    plan: Extract<Plan, { kind: 'nested-loop' | 'hash-join' | 'merge-join' }>,
    slots: Slots,
    level: QueryLevel,
  ): Built {
    const type = plan.kind === 'nested-loop' ? 'Nested Loop' : plan.kind === 'hash-join' ? 'Hash Join' : 'Merge Join'
    const words = JOINS[plan.join]
    const title =
      plan.kind === 'nested-loop'
        ? `Nested Loop${words === '' ? '' : `${words} Join`}`
        : `${type.slice(0, -5)}${words} Join`
    if (plan.kind === 'nested-loop' && onlyFillsSlots(plan)) {
      const none = newNode(plan.outer, 'Result')
      const print = this.#printing([], slots, none, level)
      const built = this.#build(
        plan.inner,
        new Map([
          ...slots,
          ...plan.params.map((param) => [param.slot, entryOf(param.expression, print, [], none)] as const),
        ]),
        level,
      )
      built.node.children.push(...none.children)
      return built
    }
    const node = newNode(plan, title, [['Node Type', type]])
    node.target.push(['Join Type', words.trim() || 'Inner'])
    const outerSlots = new Map(slots)
    if (plan.kind === 'hash-join' && plan.range !== undefined) {
      outerSlots.set(plan.range.least, { text: () => 'least key', bare: true, node })
      outerSlots.set(plan.range.greatest, { text: () => 'greatest key', bare: true, node })
    }
    const outer = addChild(node, this.#build(plan.outer, outerSlots, level), 'Outer')
    let innerSlots = slots
    if (plan.kind === 'nested-loop' && plan.params.length > 0) {
      const print = this.#printing(outer.entries, slots, node, level)
      innerSlots = new Map([
        ...slots,
        ...plan.params.map((param) => [param.slot, entryOf(param.expression, print, outer.entries, node)] as const),
      ])
    }
    const inner = this.#build(plan.inner, innerSlots, level)
    if (plan.kind === 'hash-join') {
      const hash = newNode(
        { ...plan.inner, estimate: { ...plan.inner.estimate, startupCost: plan.inner.estimate.totalCost } },
        'Hash',
      )
      hash.plans.splice(0, 1, plan.inner)
      hash.output = inner.node.output
      addChild(hash, inner, 'Outer')
      addChild(node, { node: hash, entries: inner.entries }, 'Inner')
    } else addChild(node, inner, 'Inner')
    const both = [...outer.entries, ...inner.entries]
    if (plan.kind !== 'nested-loop') {
      const [left, right] = [
        this.#printing(outer.entries, slots, node, level),
        this.#printing(inner.entries, slots, node, level),
      ]
      const conditions = plan.outerKeys.map(
        (key, i) => `(${left(key, this.#prefix, true)} = ${right(plan.innerKeys[i]!, this.#prefix, true)})`,
      )
      node.lines.push({ key: plan.kind === 'hash-join' ? 'Hash Cond' : 'Merge Cond', value: allOf(conditions) })
    }
    if (plan.on !== undefined)
      node.lines.push({ key: 'Join Filter', value: this.#printing(both, slots, node, level)(plan.on, this.#prefix) })
    if (plan.join === 'right-semi' || plan.join === 'right-anti') return { node, entries: inner.entries }
    return { node, entries: plan.join === 'semi' || plan.join === 'anti' ? outer.entries : both }
  }

  #gather(plan: Extract<Plan, { kind: 'gather' }>, slots: Slots, level: QueryLevel): Built {
    const { split, input } = plan
    for (const { table } of split?.scans ?? []) this.#scans.split.set(table, 'spans')
    for (const { table } of split?.aligned?.scans ?? []) this.#scans.split.set(table, 'all')
    const below = this.#build(input, slots, level)
    this.#scans.split.clear()
    const node = newNode(split?.gathered ?? plan, split?.piece.kind === 'sort' ? 'Gather Merge' : 'Gather')
    if (plan.workers > 0) node.lines.push({ key: 'Workers Planned', value: plan.workers })
    if (split === undefined) node.lines.push({ key: 'Single Copy', value: 'true' })
    node.output = below.node.output
    addChild(node, below, 'Outer')
    const on = (top: ExplainNode): Built => ({ node: top, entries: below.entries.map((e) => ({ ...e, node: top })) })
    if (split?.merge.kind !== 'project') return on(node)
    const mode = (name: string): ExplainNode['json'] =>
      below.node.json.map(([key, value]) => [key, key === 'Partial Mode' ? name : value])
    const final = newNode(plan, `Finalize ${below.node.title}`, mode('Finalize'))
    final.lines.push(...below.node.lines)
    below.node.title = `Partial ${below.node.title}`
    below.node.json.splice(0, below.node.json.length, ...mode('Partial'))
    addChild(final, on(node), 'Outer')
    return on(final)
  }

  #aggregate(plan: Extract<Plan, { kind: 'aggregate' }>, slots: Slots, level: QueryLevel): Built {
    const title =
      plan.strategy === 'plain'
        ? 'Aggregate'
        : plan.strategy === 'hash'
          ? 'HashAggregate'
          : plan.aggregates.length === 0 && plan.sets === undefined
            ? 'Group'
            : 'GroupAggregate'
    const strategy = plan.strategy === 'plain' ? 'Plain' : plan.strategy === 'hash' ? 'Hashed' : 'Sorted'
    const node = newNode(
      plan,
      title,
      title === 'Group'
        ? [['Node Type', 'Group']]
        : [
            ['Node Type', 'Aggregate'],
            ['Strategy', strategy],
            ['Partial Mode', 'Simple'],
          ],
    )
    const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
    const print = this.#printing(below.entries, slots, node, level)
    // What the input computes is shown as it is: its keys are the input's columns.
    const keyTexts = plan.keys.map((key) =>
      key.kind === 'column' ? below.entries[key.index]!.text(this.#prefix) : print(key, this.#prefix),
    )
    if (plan.sets === undefined) {
      if (keyTexts.length > 0) node.lines.push({ key: 'Group Key', value: keyTexts })
    } else {
      for (const set of plan.sets) {
        const key = set.length > 0 && plan.strategy === 'hash' ? 'Hash Key' : 'Group Key'
        node.lines.push({ key, value: set.length === 0 ? '()' : set.map((at) => keyTexts[at]!) })
      }
    }
    const keys = [...plan.keys, ...(plan.carried ?? [])].map((key) => entryOf(key, print, below.entries, node))
    const aggregates = plan.aggregates.map((call) =>
      entryOf({ ...call, kind: 'aggregate' }, print, below.entries, node),
    )
    const groupings = plan.groupings.map(
      (refs): Entry => ({ text: () => `GROUPING(${refs.map((at) => keyTexts[at]).join(', ')})`, bare: false, node }),
    )
    return { node, entries: [...keys, ...aggregates, ...groupings] }
  }

  #modify(plan: Extract<Plan, { kind: keyof typeof OPERATIONS }>, slots: Slots, level: QueryLevel): Built {
    const operation = OPERATIONS[plan.kind]
    const node = newNode(plan, operation, [
      ['Node Type', 'ModifyTable'],
      ['Operation', operation],
    ])
    const row = this.#catalog.relation(plan.table)
    this.#scans.nameWritten(node, row, plan.alias, plan.kind !== 'insert')
    const live = (row?.columns ?? []).filter((column) => !column.dropped)
    const alias = quoteIdentifier(plan.alias)
    const own = live.map((column) => columnEntry(node, alias, column.name))
    if (plan.kind === 'insert' && plan.conflict.kind !== 'none') {
      node.lines.push({ key: 'Conflict Resolution', value: plan.conflict.kind === 'nothing' ? 'NOTHING' : 'UPDATE' })
      if (plan.conflict.indexes.length > 0)
        node.lines.push({
          key: 'Conflict Arbiter Indexes',
          value: plan.conflict.indexes.map((index) => quoteIdentifier(this.#catalog.relation(index)?.name ?? '?')),
        })
      if (plan.conflict.kind === 'update') {
        const excluded = live.map((column) => columnEntry(node, 'excluded', column.name))
        const print = this.#printing([...own, ...excluded], slots, node, level)
        for (const { value } of plan.conflict.assignments) print(value, true)
        if (plan.conflict.where !== undefined)
          node.lines.push({ key: 'Conflict Filter', value: print(plan.conflict.where, true) })
      }
    }
    const below = addChild(node, this.#build(plan.input, slots, level), 'Outer')
    if (plan.kind === 'update') {
      const print = this.#printing(below.entries, slots, below.node, level)
      for (const { value } of plan.assignments) print(value, this.#prefix)
    }
    const shown =
      plan.kind === 'insert'
        ? own
        : plan.kind === 'update'
          ? [...own, ...below.entries.slice(live.length)]
          : below.entries
    if (plan.kind === 'merge') return { node, entries: [] }
    const print = this.#printing(shown, slots, node, level)
    return { node, entries: (plan.returning ?? []).map((e) => entryOf(e, print, shown, node)) }
  }

  #sortKeys(
    keys: readonly PlanSortKey[],
    entries: readonly Entry[],
    slots: Slots,
    node: ExplainNode,
    level: QueryLevel,
  ): string[] {
    const print = this.#printing(entries, slots, node, level)
    return keys.map((key) => {
      const e = withoutCollate(key.expression)
      const text = print(e, this.#prefix)
      const wraps = e.kind !== 'column' && e.kind !== 'const' && e.kind !== 'outer'
      const collation = key.collation === undefined ? undefined : this.#catalog.collation(key.collation)
      const collate =
        collation === undefined ||
        collation.name === 'default' ||
        collation.oid === this.#catalog.typeRow(e.type)?.collation
          ? ''
          : ` COLLATE ${quoteIdentifier(collation.name)}`
      return `${wraps ? `(${text})` : text}${collate}${direction(key)}`
    })
  }

  // -- expressions

  #seen(expressions: readonly (Expression | undefined)[], slots: Slots, node: ExplainNode, level: QueryLevel): void {
    const print = this.#printing([], slots, node, level)
    for (const e of expressions) if (e !== undefined) print(e, this.#prefix)
  }

  #printer(planned: (p: Printer, e: Expression) => boolean): Printer {
    return new Printer(this.#scope, { pretty: false, indent: false, planned }, [], printQuery)
  }

  /** Prints expressions over a row of `entries` at `node`; subplans in them become the node's (or the level's) children. */
  #printing(entries: readonly Entry[], slots: Slots, node: ExplainNode, level: QueryLevel): Print {
    return (e, prefix, operand = false) => {
      const used: { readonly text: string; readonly bare: boolean }[] = []
      const add = (text: string, bare: boolean, e: Expression): Expression => {
        used.push({ text, bare })
        return bare
          ? { kind: 'var', level: 0, relation: used.length - 1, column: 1, type: e.type, typmod: e.typmod }
          : { kind: 'column', index: used.length - 1, type: e.type, typmod: e.typmod }
      }
      const visit = (each: Expression): Expression => {
        if (each.kind === 'column') {
          const entry = entries[each.index]
          return entry === undefined
            ? add('?', true, each)
            : add(entry.text(prefix), entry.bare || entry.node === node, each)
        }
        if (each.kind === 'outer') {
          const entry = slots.get(each.slot)
          return entry === undefined ? add('?', true, each) : add(entry.text(true), entry.bare, each)
        }
        if (each.kind === 'subplan') return add(this.#subplan(each, entries, slots, node, level), true, each)
        return mapChildren(each, visit)
      }
      const p = this.#printer((printer, each) => {
        if (each.kind === 'var' || each.kind === 'column') {
          const { text, bare } = used[each.kind === 'var' ? each.relation : each.index]!
          printer.text += bare ? text : `(${text})`
          return true
        }
        return false
      })
      printExpression(p, visit(e), operand)
      return p.text
    }
  }

  /** '$0' of an InitPlan, '(SubPlan 1)', '(hashed SubPlan 1)'; makes its node once. */
  #subplan(
    e: SubplanExpression,
    entries: readonly Entry[],
    slots: Slots,
    node: ExplainNode,
    level: QueryLevel,
  ): string {
    const once = e.params.length === 0
    if (once && (e.link.kind === 'scalar' || e.link.kind === 'exists' || e.link.kind === 'array')) {
      let parameter = this.#parameters.get(e.plan)
      if (parameter === undefined) {
        const made = this.level(e.plan, slots)
        parameter = this.#parameters.size
        this.#parameters.set(e.plan, parameter)
        made.relationship = 'InitPlan'
        made.subplanName = `InitPlan ${++this.#subplans} (returns $${parameter})`
        level.initPlans.push(made)
      }
      return `$${parameter}`
    }
    let name = this.#names.get(e)
    if (name === undefined) {
      const print = this.#printing(entries, slots, node, level)
      const inner = new Map([
        ...slots,
        ...e.params.map((param) => [param.slot, entryOf(param.expression, print, entries, node)] as const),
      ])
      const made = this.level(e.plan, inner)
      name = `SubPlan ${++this.#subplans}`
      this.#names.set(e, name)
      made.relationship = 'SubPlan'
      made.subplanName = name
      node.children.push(made)
      if (e.link.kind === 'any' || e.link.kind === 'all') for (const left of e.link.left) print(left, this.#prefix)
    }
    if (e.isRemembered) return `(memoized ${name})`
    return once && e.link.kind === 'any' && e.link.opName === '=' ? `(hashed ${name})` : `(${name})`
  }
}

const SCANS = new Set([
  'Foreign Scan',
  'Seq Scan',
  'Tid Scan',
  'Sample Scan',
  'Index Scan',
  'Bitmap Heap Scan',
  'Function Scan',
  'Values Scan',
  'CTE Scan',
  'WorkTable Scan',
])
const TITLES = { limit: 'Limit', unique: 'Unique', materialize: 'Materialize', 'lock-rows': 'LockRows' } as const

/** A node has one line for all its filters. */
function addFilter(
  { lines }: Built['node'],
  { input, predicate }: Extract<Plan, { kind: 'filter' }>,
  text: string,
): void {
  const at = lines.findIndex(({ key }) => key === 'Filter')
  const parts = (e: Expression | undefined, printed: string) => (e?.kind === 'and' ? printed.slice(1, -1) : printed)
  const before = input.kind === 'filter' ? input.predicate : 'filter' in input ? input.filter : undefined
  if (at < 0) lines.push({ key: 'Filter', value: text })
  else lines[at] = { key: 'Filter', value: `(${parts(before, `${lines[at]!.value}`)} AND ${parts(predicate, text)})` }
}
