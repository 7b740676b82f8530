/**
 * One foreign key as statements need it, worked out once for a version of the catalog: where its columns lie in the rows of both
 * tables, which indexes find parents and children, when their values are equal, and what an action makes of a child.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { KeySpace } from '../../access/keys.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog, ConstraintRow, ForeignKeyAction, RelationRow } from '../../catalog/catalog.ts'
import { Derived } from '../../catalog/derived.ts'
import { boundsTaken, columnsIn, indexLine, isReferencedPart } from '../../catalog/partitions/partitions.ts'
import { carriedRow, type Origin, originOf } from '../../catalog/types/carried.ts'
import { hasByteEquality, keyHasEquality, referencedCollations } from '../../catalog/types/collations.ts'
import { domainDefault } from '../../catalog/types/domains.ts'
import type { Expression } from '../../plan/expression.ts'
import { createByteWriter } from '../../types/bytes.ts'
import { signChange } from '../../types/number/oid-casts.ts'
import { OID } from '../../types/oids.ts'
import { isSameKey, type Row, type Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import { bindNullSafe, type Callable, callSite } from '../expression/functions.ts'
import type { Execution, MutableRow } from '../operator.ts'
import { mayStop } from '../plan-walk.ts'
import { type TableWriter, tableWriter } from './modify-table.ts'

/** A table that holds parents, where their key's columns are in its rows, and its unique index over them. */
export interface ParentPlace {
  readonly writer: TableWriter
  readonly positions: readonly number[]
  readonly path: IndexPath
}

export interface IndexPath {
  readonly relation: RelationRow
  readonly clustered: boolean
  readonly space: KeySpace
  /** For each key column used: which column of the foreign key. */
  readonly order: readonly number[]
}

export class ForeignKey {
  readonly constraint: ConstraintRow
  readonly childTable: RelationRow
  readonly child: TableWriter
  readonly parentTable: RelationRow
  readonly childPositions: readonly number[]
  readonly parentPositions: readonly number[]
  readonly childTypes: readonly Oid[]
  readonly parentTypes: readonly Oid[]
  readonly match: 'simple' | 'full'
  readonly onUpdate: ForeignKeyAction
  readonly onDelete: ForeignKeyAction
  /** Both sides' values are the same in memory when they are equal. */
  readonly sameTypes: boolean
  /** What keys are equal by; 0: the type has none. */
  readonly #collations: readonly Oid[]
  readonly #origin: Origin | undefined
  readonly env: CompileEnv
  /** Of the catalog that it was made with. */
  readonly version: number
  readonly #parentPlaces = new Map<RelationRow, ParentPlace>()
  #childParts: readonly ForeignKey[] | undefined
  #actsWithFunctions: boolean | undefined
  #childPath: IndexPath | null | undefined

  constructor(childTable: RelationRow, constraint: ConstraintRow, env: CompileEnv) {
    const { catalog } = env
    const { foreignKey } = constraint
    invariant(foreignKey !== undefined, `${constraint.name} is no foreign key`)
    const parentTable = catalog.relation(foreignKey.table)
    invariant(parentTable !== undefined, `relation ${foreignKey.table}`)
    this.env = env
    this.version = catalog.version
    this.constraint = constraint
    this.childTable = childTable
    this.parentTable = parentTable
    this.match = foreignKey.match
    this.onUpdate = foreignKey.onUpdate
    this.onDelete = foreignKey.onDelete
    this.child = tableWriter(childTable, env)
    const parent = tableWriter(parentTable, env)
    this.childPositions = constraint.columns.map((column) => this.child.position[column]!)
    this.parentPositions = foreignKey.columns.map((column) => parent.position[column]!)
    this.childTypes = constraint.columns.map((column) => baseType(catalog, childTable.columns[column - 1]!.type))
    this.parentTypes = foreignKey.columns.map((column) => baseType(catalog, parentTable.columns[column - 1]!.type))
    this.#collations = referencedCollations(catalog, constraint)
    this.#origin = originOf(catalog, this.parentTypes)
    this.sameTypes = this.childTypes.every((type, i) => alike(type, this.parentTypes[i]!))
  }

  /** A key that was read under an earlier catalog, with its labels and fields as they are now. */
  relabelled(earlier: ForeignKey, values: Row): Row {
    return earlier === this ? values : carriedRow(earlier.#origin, this.env.catalog, values, undefined)
  }

  /** The foreign key as the tables have it that hold the children: itself, or each partition's own, in the order of their bounds. */
  get childParts(): readonly ForeignKey[] {
    this.#childParts ??= this.childTable.partitioning === undefined ? [this] : this.#partsIn(this.childTable)
    return this.#childParts
  }
  /** Whether a user's function may run in the midst of an action: a BEFORE trigger, or one in a condition or a check. */
  get actsWithFunctions(): boolean {
    const calls = (e: Expression | undefined): boolean => e !== undefined && mayStop(e, this.env.catalog)
    this.#actsWithFunctions ??= [this, ...this.childParts].some(
      ({ childTable: { triggers = [], constraints } }) =>
        triggers.some(({ timing, when }) => timing === 'before' || calls(when)) ||
        (this.onDelete !== 'cascade' && constraints.some(({ check }) => calls(check))),
    )
    return this.#actsWithFunctions
  }
  #partsIn(table: RelationRow): ForeignKey[] {
    const { catalog } = this.env
    let whole = this.constraint
    // One of the parts for partitions that are referred to: children know only the whole.
    while (isReferencedPart(table, whole)) whole = table.constraints.find((each) => each.oid === whole.parent)!
    const below = (at: RelationRow, { oid }: ConstraintRow): ForeignKey[] =>
      boundsTaken(catalog, at).all.flatMap((child) => {
        const own = child.constraints.find((each) => each.parent === oid)
        if (own === undefined) return []
        return child.partitioning === undefined ? [foreignKeyOf(child, own, this.env)] : below(child, own)
      })
    return below(table, whole)
  }

  /** Where parents lie in the referenced table, or in a partition of it. */
  parentIn(table: RelationRow): ParentPlace {
    let place = this.#parentPlaces.get(table)
    if (place === undefined) this.#parentPlaces.set(table, (place = this.#makePlace(table)))
    return place
  }
  #makePlace(table: RelationRow): ParentPlace {
    const inTable = columnsIn(this.parentTable, table)
    const columns = this.constraint.foreignKey!.columns.map((column) => inTable[column]!)
    const parent = tableWriter(table, this.env)
    const { index } = this.constraint
    const isIt = (relation: RelationRow) =>
      index !== undefined
        ? indexLine(this.env.catalog, relation.oid).includes(index)
        : relation.index!.unique &&
          relation.index!.predicate === undefined &&
          relation.index!.keys.length === columns.length &&
          relation.index!.keys.every((key) => columns.includes(key.column))
    const candidates = [
      ...(parent.primary === undefined
        ? []
        : [{ relation: parent.primary.relation, space: parent.primary.space, clustered: true }]),
      ...parent.indexes.map((index) => ({ relation: index.relation, space: index.space, clustered: false })),
    ]
    const found = candidates.find(({ relation }) => isIt(relation))
    invariant(found !== undefined, `no unique index for ${this.constraint.name}`)
    return {
      writer: parent,
      positions: columns.map((column) => parent.position[column]!),
      path: { ...found, order: found.relation.index!.keys.map((key) => columns.indexOf(key.column)) },
    }
  }

  /** The index that finds children best; undefined: all rows must be looked at. */
  get childPath(): IndexPath | undefined {
    if (this.#childPath !== undefined) return this.#childPath ?? undefined
    const { child, constraint } = this
    const candidates = [
      ...(child.primary === undefined
        ? []
        : [{ relation: child.primary.relation, space: child.primary.space, clustered: true }]),
      ...child.indexes.map((index) => ({ relation: index.relation, space: index.space, clustered: false })),
    ]
    let best: IndexPath | null = null
    for (const { relation, space, clustered } of candidates) {
      const index = relation.index!
      if (
        !index.valid ||
        !['btree', 'hash'].includes(index.method) ||
        !holdsForChildren(index.predicate, constraint.columns)
      )
        continue
      const order: number[] = []
      for (const key of index.keys) {
        const at = key.column === 0 ? -1 : constraint.columns.indexOf(key.column)
        if (at < 0 || !alike(this.childTypes[at]!, this.parentTypes[at]!)) break
        if (!keyHasEquality(this.env.catalog, key, this.#collations[at] || undefined)) break
        if (key.folded === true && key.foldVersion === undefined && this.#foldsAnew(this.parentTable)) break
        order.push(at)
      }
      if (this.#valuesIn(order) > this.#valuesIn(best?.order ?? [])) best = { relation, space, clustered, order }
    }
    this.#childPath = best
    return best ?? undefined
  }

  /** Such a parent takes children under spellings that an older index keeps apart. */
  #foldsAnew(table: RelationRow): boolean {
    if (table.partitioning !== undefined)
      return this.env.catalog.children(table.oid).some((part) => this.#foldsAnew(part))
    return this.parentIn(table).path.relation.index!.keys.some(({ foldVersion }) => foldVersion !== undefined)
  }

  /** How many values these of the child's columns have together, about; more with each further one. */
  #valuesIn(order: readonly number[]): number {
    const statistics = this.env.catalog.statistics(this.childTable.oid)
    const primary = this.child.primary?.relation.index?.keys ?? []
    return order.reduce((product, at) => {
      const number = this.constraint.columns[at]
      const distinct = statistics?.columns.find(({ column }) => column === number)?.distinct
      // What a longer primary key begins with is likely a tenant.
      const guess = primary.length > 1 && primary[0]!.column === number ? 10 : 200
      return product * Math.max(2, !distinct ? guess : distinct > 0 ? distinct : -distinct * statistics!.rows)
    }, 1)
  }

  #isLoose(catalog: Catalog): boolean {
    return this.#collations.some((collation) => !hasByteEquality(catalog, collation || undefined))
  }

  /** Whether a hash table of parents' values finds their children's. */
  get isHashable(): boolean {
    const { catalog } = this.env
    const isPlain = (type: Oid): boolean => type < FIRST_USER_OID && catalog.type(type).hashKey !== undefined
    return this.sameTypes && !this.#isLoose(catalog) && this.childTypes.every(isPlain)
  }

  /** Whether each child value equals its parent value. */
  equals(x: Execution): (parent: Row, child: Row) => boolean {
    const isLoose = this.#isLoose(x.catalog)
    if (this.sameTypes && !isLoose) {
      const keys = this.childTypes.map((type) => x.catalog.type(type).hashKey)
      return (parent, child) => {
        for (let i = 0; i < keys.length; i++) {
          const [a, b] = [parent[i]!, child[i]!]
          if (a === null || b === null || (a !== b && (keys[i] === undefined || !isSameKey(keys[i]!(a), keys[i]!(b)))))
            return false
        }
        return true
      }
    }
    const tests = this.constraint.foreignKey!.operators.map((oid, i): Callable => {
      const fn = x.catalog.operator(oid)?.function ?? oid
      const declared = x.catalog.function(fn)?.argTypes ?? []
      // numeric = numeric serves a key of integers too: its operand is converted.
      const operand = (type: Oid, at: number) => {
        const cast = declared[at] === undefined ? undefined : castOf(x, type, declared[at])
        return { type: cast === undefined ? type : declared[at]!, typmod: -1, convert: cast ?? same }
      }
      const [left, right] = [operand(this.parentTypes[i]!, 0), operand(this.childTypes[i]!, 1)]
      const collation = this.#collations[i]!
      const sides = [left, right].map(({ type }, index) =>
        isLoose && collation !== 0 ? { kind: 'column', index, type, typmod: -1, collation } : { type, typmod: -1 },
      )
      const call = bindNullSafe(callSite(x.catalog, fn, sides, OID.bool), x.context)
      return (a, b) => call(left.convert(a!), right.convert(b!))
    })
    return (parent, child) => tests.every((test, i) => test(parent[i]!, child[i]!) === true)
  }

  /** Child values as the parent's columns have them; undefined: there is no way but to compare. */
  toParent(x: Execution): ((values: Row) => Row) | undefined {
    if (this.sameTypes) return (values) => values
    const casts = this.childTypes.map((from, i) => castOf(x, from, this.parentTypes[i]!))
    if (!casts.every((cast) => cast !== undefined)) return undefined
    return (values) => values.map((value, i) => casts[i]!(value))
  }

  /** The columns that an action assigns to; `parent`: its new key, undefined when its row went. */
  changedColumns(action: ForeignKeyAction, parent: Row | undefined): readonly number[] {
    const only = parent === undefined ? this.constraint.foreignKey!.onDeleteColumns : []
    return action === 'cascade' || only.length === 0 ? this.constraint.columns : only
  }

  /** The action as PostgreSQL's statement for it, which the CONTEXT of errors names. */
  statement(action: ForeignKeyAction, parent: Row | undefined): string {
    const { catalog } = this.env
    const quoted = (name: string) => `"${name.replaceAll('"', '""')}"`
    const nameOf = (column: number) => quoted(this.childTable.columns[column - 1]!.name)
    const table = `${quoted(catalog.namespace(this.childTable.namespace)!.name)}.${quoted(this.childTable.name)}`
    let parameters = 0
    const value = () => (action === 'cascade' ? `$${++parameters}` : action === 'set-null' ? 'NULL' : 'DEFAULT')
    const changes = this.changedColumns(action, parent).map((column) => `${nameOf(column)} = ${value()}`)
    const isDelete = action === 'cascade' && parent === undefined
    if (isDelete) parameters = 0
    const tests = this.constraint.columns.map((column) => `$${++parameters} OPERATOR(pg_catalog.=) ${nameOf(column)}`)
    const named = this.childTable.partitioning === undefined ? `ONLY ${table}` : table
    const head = isDelete ? `DELETE FROM ${named}` : `UPDATE ${named} SET ${changes.join(', ')}`
    return `SQL statement "${head} WHERE ${tests.join(' AND ')}"`
  }

  /** A child row after its parent's key changed to `parent` (undefined: the row went). Defaults are `whole`'s, not a partition's. */
  changed(x: Execution, action: ForeignKeyAction, child: Row, parent: Row | undefined, whole: ForeignKey): MutableRow {
    const next = child.slice()
    const changing = this.changedColumns(action, parent)
    this.constraint.columns.forEach((column, i) => {
      if (!changing.includes(column)) return
      const at = this.childPositions[i]!
      const row = this.childTable.columns[column - 1]!
      if (action === 'cascade') next[at] = converted(x, this.parentTypes[i]!, row.type, row.typmod, parent![i]!)
      else next[at] = action === 'set-default' ? whole.#defaultOf(x, i) : null
      if (next[at] === null) x.catalog.type(row.type).checkNull?.(x.context)
    })
    return next
  }

  #defaultOf(x: Execution, place: number): Value {
    const column = this.childTable.columns[this.constraint.columns[place]! - 1]!
    const value = column.default ?? domainDefault(this.env.catalog, column.type)
    return value === undefined ? null : compileValue(value, { ...this.env, mode: 'once' }).bind(x)([])
  }
}

const foreignKeys = new Derived<ConstraintRow, ForeignKey>()
export function foreignKeyOf(child: RelationRow, constraint: ConstraintRow, env: CompileEnv): ForeignKey {
  const known = foreignKeys.under(env.catalog)
  let fk = known.get(constraint)
  if (fk === undefined) known.set(constraint, (fk = new ForeignKey(child, constraint, env)))
  return fk
}

function baseType(catalog: Catalog, type: Oid): Oid {
  const row = catalog.typeRow(type)
  return row?.kind === 'd' ? baseType(catalog, row.baseType) : type
}

const INTEGERS = new Set<Oid>([OID.int2, OID.int4, OID.int8])
const TEXTS = new Set<Oid>([OID.text, OID.varchar, OID.name])
/** Equal values of the two types are one value in memory, with one key but for its width. */
const alike = (a: Oid, b: Oid): boolean =>
  a === b || (INTEGERS.has(a) && INTEGERS.has(b)) || (TEXTS.has(a) && TEXTS.has(b))

const same = (value: Value): Value => value

function castOf(x: Execution, from: Oid, to: Oid): ((value: Value) => Value) | undefined {
  if (alike(from, to)) return same
  const change = signChange(from, to)
  if (change !== undefined) return change
  const cast = x.catalog.cast(from, to)
  if (cast === undefined) return undefined
  if (cast.method === 'b') return same
  if (cast.method === 'i' || cast.function === 0) return undefined
  return bindNullSafe(callSite(x.catalog, cast.function, [{ type: from, typmod: -1 }], to), x.context)
}

/** An assignment from a parent's column to a child's. */
function converted(x: Execution, from: Oid, to: Oid, typmod: number, value: Value): Value {
  if (value === null || (from === to && typmod === -1)) return value
  const base = baseType(x.catalog, to)
  const cast = x.catalog.cast(from, base)
  const through =
    signChange(from, base) ??
    (from !== base && cast?.method === 'f'
      ? bindNullSafe(callSite(x.catalog, cast.function, [{ type: from, typmod: -1 }], base), x.context)
      : undefined)
  const result = through === undefined ? value : through(value)
  if (result === null || (through !== undefined && typmod === -1 && to === base)) return result
  const [given, wanted] = [x.catalog.type(through === undefined ? from : base), x.catalog.type(to)]
  if (given.oid !== base || !isPrintedBySettings(x.catalog, base))
    return wanted.input(given.output(result, x.context), typmod, x.context)
  const bytes = createByteWriter(32)
  given.send(result, bytes, x.context)
  return wanted.receive(bytes.buffer, 0, bytes.length, typmod, x.context)
}

/** Dates, times, ranges and floats: such a text may be read as another value. */
const isPrintedBySettings = (catalog: Catalog, type: Oid): boolean =>
  'DTR'.includes(catalog.typeRow(type)!.category) || type === OID.float4 || type === OID.float8

export const pick = (row: Row, positions: readonly number[]): Row => positions.map((at) => row[at]!)

/** Whether an index's predicate leaves out only rows that refer to nothing: `WHERE parent_id IS NOT NULL`. */
function holdsForChildren(e: Expression | undefined, columns: readonly number[]): boolean {
  if (e === undefined) return true
  if (e.kind === 'and') return e.args.every((part) => holdsForChildren(part, columns))
  return e.kind === 'is-null' && e.negated && !e.argIsRow && e.arg.kind === 'var' && columns.includes(e.arg.column)
}
