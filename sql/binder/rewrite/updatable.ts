/**
 * INSERT, UPDATE and DELETE through views that show one table's rows as they are (rewriteHandler.c's automatically
 * updatable views): the change is bound against the view, then moved to what the view reads, one view at a time.
 *
 *     view v = select id, upper(s) as u from t where id > 0
 *     update v set id = 5 where u = 'X'    →    update t set id = 5 where id > 0 and upper(s) = 'X'
 */

import { oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { firingRules, replacesAll } from '../../catalog/descriptors/rules.ts'
import { domainDefault } from '../../catalog/types/domains.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Modify, OnConflict, Query, Relation, Target } from '../../plan/query.ts'
import { baseOf, notOverTable, notUpdatable } from '../../plan/updatable.ts'
import { replaceVars } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { BindContext } from '../context.ts'
import { guarded } from './guards.ts'
import {
  isBarrier,
  readThrough,
  relationOf,
  unfenced,
  viewRole,
  wantInside,
  withOwnersPolicies,
} from './view-options.ts'

const visible = (query: Query): readonly Target[] => query.targets.filter((target) => !target.junk)

/** The base relation's column that a view's column is; a text says why it is none. */
export function baseColumn(query: Query, column: number): number | string {
  const base = baseOf(query)
  const e = visible(query)[column - 1]?.expression
  if (e?.kind !== 'var' || e.level !== 0 || e.relation !== base?.at) {
    return 'View columns that are not columns of their base relation are not updatable.'
  }
  if (e.column < 0) return 'View columns that refer to system columns are not updatable.'
  return e.column === 0 ? 'View columns that return whole-row references are not updatable.' : e.column
}

/**
 * A view's row with what its base columns know and its own do not: defaults, identity, generation. For binding a change
 * against it.
 */
export function withBaseColumns(
  b: BindContext,
  row: RelationRow,
  query: Query,
  command: Query['command'],
): RelationRow {
  if (b.mentions !== undefined || hasInstead(row, command) || isReplaced(b, row, command)) return row
  const base = baseOf(query)
  const below = base && b.catalog.relation(relationOf(base.relation)!)
  if (base === undefined || below === undefined) return row
  const source = base.relation.kind === 'subquery' ? withBaseColumns(b, below, base.relation.query, command) : below
  const columns = row.columns.map((column) => {
    const at = baseColumn(query, column.number)
    const known = typeof at === 'number' ? source.columns[at - 1] : undefined
    if (known === undefined) return column
    const ofType = known.generated === undefined ? domainDefault(b.catalog, column.type) : undefined
    const value = column.default ?? ofType ?? known.default
    return {
      ...column,
      ...(value === undefined ? {} : { default: value }),
      ...(known.generated === undefined ? {} : { generated: known.generated }),
      ...(known.identity === undefined ? {} : { identity: known.identity }),
    }
  })
  return { ...row, columns }
}

/** A domain's default counts as the view's own, and so comes before the table's. Not where the column cannot take it, or shows one twice. */
export function typeDefaultIn(b: BindContext, { view }: RelationRow, column: ColumnRow): Expression | undefined {
  const value = domainDefault(b.catalog, column.type)
  if (value === undefined || column.generated !== undefined || view === undefined || !('query' in view))
    return undefined
  const places = visible(view.query).map((_, i) => baseColumn(view.query, i + 1))
  const own = places[column.number - 1]
  return typeof own === 'number' && places.indexOf(own) === places.lastIndexOf(own) ? value : undefined
}

const CANNOT = {
  insert: { verb: 'insert into', gerund: 'inserting into', event: 'INSERT' },
  update: { verb: 'update', gerund: 'updating', event: 'UPDATE' },
  delete: { verb: 'delete from', gerund: 'deleting from', event: 'DELETE' },
} as const

/** Whether INSTEAD OF triggers make the change, whatever the view is. */
export const hasInstead = (view: RelationRow, command: Query['command']): boolean =>
  view.triggers?.some(
    ({ timing, operations }) => timing === 'instead' && operations.some((operation) => operation === command),
  ) === true

export const rulesOf = (b: BindContext, row: RelationRow, command: Query['command']): readonly RuleRow[] =>
  firingRules(row, command, b.typeContext.settings)

/** Whether a rule does something else in place of every such change. */
export const isReplaced = (b: BindContext, view: RelationRow, command: Query['command']): boolean =>
  rulesOf(b, view, command).some(replacesAll)

/** The change moved to the table under the view it names; as it is when it names a table, or a view with triggers or rules of its own. */
export function throughViews(b: BindContext, query: Query): Query {
  if (b.mentions !== undefined) return query
  let current = query
  let cascaded = false
  let isGuarded = false
  // What is wanted of the view named is wanted of everything below it; its columns are known here only.
  const named = query.relations[query.modify!.relation]!
  const letters = (named.kind === 'subquery' && b.accesses.get(named.viewOid!)) || ''
  if (named.kind === 'subquery') {
    b.accesses.delete(named.viewOid!)
    b.viewAccesses.push({ role: b.owner, author: b.routine?.author, relation: named.viewOid!, letters, query })
  }
  for (;;) {
    const target = current.relations[current.modify!.relation]!
    if (target.kind !== 'subquery') return current
    const view = b.catalog.relation(target.viewOid!)!
    if (isReplaced(b, view, current.command)) return current
    if (current.command === 'insert') current = withDefaults(current, view)
    if (hasInstead(view, current.command)) {
      const relations = current.relations.map((each) =>
        each === target ? { ...target, query: readThrough(b, view, target.query) } : each,
      )
      return { ...current, relations }
    }
    const option = checkOption(view)
    const checked = cascaded || option !== undefined
    cascaded ||= option === 'cascaded'
    isGuarded ||= isBarrier(view)
    refuseUnchangeable(b, view, unfenced(view, target.query), current.command)
    current = throughView(current, current.modify!, target, view, { checked, isGuarded })
    wantBelow(b, view, target.query, letters, current)
  }
}

function refuseUnchangeable(b: BindContext, view: RelationRow, source: Query, command: Query['command']): void {
  const change = command as keyof typeof CANNOT
  const why = notUpdatable(source) ?? notOverTable(b.catalog, source) ?? noUpdatableColumn(source, change)
  const { verb, gerund, event } = CANNOT[change]
  if (why !== undefined) {
    throw sqlError('55000', `cannot ${verb} view "${view.name}"`, {
      detail: why,
      hint: `To enable ${gerund} the view, provide an INSTEAD OF ${event} trigger or an unconditional ON ${event} DO INSTEAD rule.`,
    })
  }
  const base = b.catalog.relation(relationOf(baseOf(source)!.relation)!)!
  if (base.virtual && base.kind !== 'v')
    throw sqlError('42501', `permission denied: "${base.name}" is a system catalog`)
}

/** An INSERT takes the defaults of each view that it passes, for the columns that have no value yet. */
function withDefaults(query: Query, view: RelationRow): Query {
  const targets = [...query.targets]
  const insertColumns = [...query.modify!.insertColumns]
  for (const { name, number, default: expression } of view.columns) {
    if (expression === undefined || insertColumns.includes(number)) continue
    targets.push({ name, expression, junk: false, tableOid: oid(0), columnNumber: 0 })
    insertColumns.push(number)
  }
  return { ...query, targets, modify: { ...query.modify!, insertColumns } }
}

/**
 * The same privileges on what a view is made of, of the columns that the change comes to; to read, of all that the view
 * shows (rewriteTargetView). `moved`: the change as it stands below the view.
 */
function wantBelow(b: BindContext, view: RelationRow, source: Query, letters: string, moved: Query): void {
  const { relation: base } = baseOf(source)!
  const relation = relationOf(base)!
  const wanted = { role: viewRole(view), author: view.owner, relation }
  b.viewAccesses.push({ ...wanted, letters: letters.replace('r', ''), query: moved })
  if (letters.includes('r')) b.viewAccesses.push({ ...wanted, letters: 'r', query: source })
  wantInside(b, view, source, base)
}

const checkOption = (view: RelationRow): 'local' | 'cascaded' | undefined => {
  const set = view.options?.find((option) => option.startsWith('check_option='))?.slice('check_option='.length)
  return set === 'local' || set === 'cascaded' ? set : undefined
}

function throughView(
  query: Query,
  modify: Modify,
  target: Relation & { readonly kind: 'subquery' },
  view: RelationRow,
  { checked, isGuarded }: { readonly checked: boolean; readonly isGuarded: boolean },
): Query {
  const source = withOwnersPolicies(view, unfenced(view, target.query))
  const command = query.command as keyof typeof CANNOT
  const column = (at: number, insert: boolean): number => {
    const found = baseColumn(source, at)
    if (typeof found === 'number') return found
    const what = `cannot ${insert ? 'insert into' : 'update'} column "${view.columns[at - 1]!.name}" of view "${view.name}"`
    throw sqlError('0A000', what, { detail: found })
  }
  const base = baseOf(source)!
  const columns = visible(source)
  const excluded = modify.onConflict?.kind === 'update' ? modify.onConflict.excluded : -1
  const standing = (e: Expression, at: number): Expression =>
    replaceVars(e, (relation, each, original) =>
      relation === base.at ? { ...original, relation: at, column: each, level: 0 } : undefined,
    )
  const moved = (relation: number, at: number): Expression | undefined => {
    if (relation !== modify.relation && relation !== excluded) return undefined
    if (at > 0) return standing(columns[at - 1]!.expression, relation)
    if (at < 0) return undefined
    const fields = columns.map((each) => standing(each.expression, relation))
    return { kind: 'row', fields, names: columns.map((each) => each.name), type: view.rowType, typmod: -1 }
  }
  const condition = source.where && standing(source.where, modify.relation)
  const { relations, modify: _, ...rest } = query
  const body = replaceVars(rest, moved)
  const conflict = modify.onConflict
  const change: Modify = {
    ...replaceVars({ ...modify, onConflict: undefined }, moved),
    insertColumns: modify.insertColumns.map((each) => column(each, true)),
    assignments: replaceVars(modify.assignments, moved).map((each) => ({
      ...each,
      column: column(each.column, false),
    })),
    onConflict: conflict && movedConflict({ ...replaceVars(conflict, moved), named: [] }, column),
    ...(conflict?.kind === 'update' &&
      condition !== undefined && {
        policies: [
          { of: 'conflicting', policy: undefined, view: view.name, condition },
          ...replaceVars(modify.policies ?? [], moved),
        ],
      }),
    checks: [
      ...replaceVars(modify.checks ?? [], moved),
      ...(checked && condition !== undefined && command !== 'delete' ? [{ view: view.name, condition }] : []),
    ],
  }
  for (const numbers of [change.insertColumns, change.assignments.map((each) => each.column)]) {
    const twice = numbers.find((number, i) => numbers.indexOf(number) !== i)
    if (twice !== undefined)
      throw sqlError('42601', `multiple assignments to same column "${base.relation.columns[twice - 1]!.name}"`)
  }
  const own = { alias: target.alias, aliased: true }
  return {
    ...body,
    relations: relations.map((relation, i): Relation => {
      if (i === modify.relation) return { ...base.relation, ...own }
      if (i === excluded) return { ...relation, columns: base.relation.columns }
      return replaceVars(relation, moved)
    }),
    from: isGuarded && condition ? body.from.map((item) => guarded(item, modify.relation, condition)) : body.from,
    where: command === 'insert' || isGuarded ? body.where : both(condition, body.where),
    modify: change,
  }
}

const both = (x: Expression | undefined, y: Expression | undefined): Expression | undefined =>
  x === undefined ? y : y === undefined ? x : { kind: 'and', args: [x, y], type: OID.bool, typmod: -1 }

const movedConflict = (conflict: OnConflict, column: (at: number, insert: boolean) => number): OnConflict =>
  conflict.kind === 'nothing'
    ? conflict
    : {
        ...conflict,
        assignments: conflict.assignments.map((each) => ({ ...each, column: column(each.column, false) })),
      }

function noUpdatableColumn(query: Query, command: 'insert' | 'update' | 'delete'): string | undefined {
  if (command === 'delete' || visible(query).some((_, i) => typeof baseColumn(query, i + 1) === 'number'))
    return undefined
  return 'Views that have no updatable columns are not automatically updatable.'
}

/** Expressions over a view (relation 0) as expressions over the table under it, for ON CONFLICT's target. */
export function overBase(
  b: BindContext,
  row: RelationRow,
  query: Query,
  list: readonly Expression[],
): { readonly row: RelationRow; readonly list: readonly Expression[] } {
  const base = baseOf(query)
  if (base === undefined) return { row, list }
  const columns = visible(query)
  const moved = replaceVars(list, (relation, at) =>
    relation === 0 && at > 0
      ? replaceVars(columns[at - 1]!.expression, (each, column, original) =>
          each === base.at ? { ...original, relation: 0, column } : undefined,
        )
      : undefined,
  )
  const { relation } = base
  if (relation.kind === 'table') return { row: b.catalog.relation(relation.oid)!, list: moved }
  return relation.kind === 'subquery'
    ? overBase(b, b.catalog.relation(relation.viewOid!)!, relation.query, moved)
    : { row, list }
}
