/**
 * PARTITION BY and FOR VALUES: what a partitioned table shares its rows out by, and which of them a partition takes. Bounds
 * are values, computed when the partition is made; none may overlap another's.
 */
import type { Node, PartitionBoundSpec, PartitionElem, PartitionSpec } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import {
  bindTableExpression,
  canCoerce,
  coerceTo,
  errorAt,
  findCollation,
  namesOf,
  settle,
  typeName,
} from '../../binder/binder.ts'
import type { PartitionBound, Partitioning, PartitionKey, RangeEnd, RelationRow } from '../../catalog/catalog.ts'
import { boundsTaken, compareEnds, type Partitions } from '../../catalog/partitions/partitions.ts'
import { partitionKeyTexts } from '../../catalog/print/partition-text.ts'
import { compileEnv } from '../../executor/executor.ts'
import { evaluate } from '../../executor/expression/evaluate.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { some } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { binder, type Ddl, schemaNamed } from '../context.ts'
import { findColumn } from '../indexes/index-make.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { isImmutable } from '../volatility.ts'

const STRATEGIES = {
  PARTITION_STRATEGY_RANGE: 'range',
  PARTITION_STRATEGY_LIST: 'list',
  PARTITION_STRATEGY_HASH: 'hash',
} as const
const KEYS_MAX = 32

export function partitioningOf(ddl: Ddl, table: RelationRow, spec: PartitionSpec): Partitioning {
  const strategy = STRATEGIES[spec.strategy!]
  const elements = (spec.partParams ?? []).flatMap((node) => ('PartitionElem' in node ? [node.PartitionElem] : []))
  if (strategy === 'list' && elements.length > 1)
    throw sqlError('42P17', 'cannot use "list" partition strategy with more than one column')
  if (elements.length > KEYS_MAX) throw sqlError('54011', `cannot partition using more than ${KEYS_MAX} columns`)
  return { strategy, keys: elements.map((element) => keyOf(ddl, table, element, strategy)) }
}

function keyOf(ddl: Ddl, table: RelationRow, element: PartitionElem, strategy: Partitioning['strategy']): PartitionKey {
  const b = binder(ddl)
  const source = element.name === undefined || element.name === '' ? fromExpression(ddl, table, element) : undefined
  const column = source === undefined ? findKeyColumn(ddl, table, element) : source.column
  const expression = source?.expression
  const type = column?.type ?? expression!.type
  let collation = column?.collation ?? collationOf(expression!) ?? ddl.editor.typeRow(type)?.collation ?? oid(0)
  if (element.collation !== undefined && element.collation.length > 0) {
    if ((ddl.editor.typeRow(type)?.collation ?? 0) === 0)
      throw sqlError('42804', `collations are not supported by type ${typeName(b, type)}`)
    collation = findCollation(b, namesOf(element.collation), element.location)
  }
  const method = strategy === 'hash' ? 'hash' : 'btree'
  return {
    column: column?.number ?? 0,
    ...(column === undefined ? { expression: expression! } : {}),
    type,
    typmod: column?.typmod ?? expression!.typmod,
    opclass: classOf(ddl, type, element.opclass, method),
    collation,
  }
}

function classOf(ddl: Ddl, type: Oid, names: readonly Node[] | undefined, method: 'hash' | 'btree'): Oid {
  const b = binder(ddl)
  if (names !== undefined && names.length > 0) {
    const parts = namesOf(names)
    const schema = parts.length > 1 ? schemaNamed(ddl, parts.at(-2)!) : undefined
    const found = ddl.editor.opclassByName(method, schema, parts.at(-1)!)
    if (found === undefined)
      throw sqlError('42704', `operator class "${parts.join('.')}" does not exist for access method "${method}"`)
    if (!ddl.editor.binaryCoercible(type, found.inputType))
      throw sqlError('42804', `operator class "${parts.join('.')}" does not accept data type ${typeName(b, type)}`)
    return found.oid
  }
  const found = ddl.editor.defaultOpclass(method, type)
  if (found === undefined)
    throw sqlError(
      '42704',
      `data type ${typeName(b, type)} has no default operator class for access method "${method}"`,
      {
        hint: `You must specify a ${method} operator class or define a default ${method} operator class for the data type.`,
      },
    )
  return found.oid
}

const SYSTEM_COLUMNS = new Set(['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'])

function findKeyColumn(ddl: Ddl, table: RelationRow, { name, location }: PartitionElem) {
  const b = binder(ddl)
  const column = findColumn(table, name!)
  if (column === undefined) {
    if (SYSTEM_COLUMNS.has(name!))
      throw errorAt(b, '42P17', `cannot use system column "${name}" in partition key`, location)
    throw errorAt(b, '42703', `column "${name}" named in partition key does not exist`, location)
  }
  if (column.generated !== undefined)
    throw errorAt(b, '42P17', 'cannot use generated column in partition key', location, {
      detail: `Column "${name}" is a generated column.`,
    })
  return column
}

function fromExpression(ddl: Ddl, table: RelationRow, element: PartitionElem) {
  const b = binder(ddl)
  const e = settle(b, bindTableExpression(b, table, element.expr!, 'partition key'))
  requireUsageIn(ddl, e)
  const refuse = (message: string) => errorAt(b, '42P17', message, element.location)
  const bare = e.kind === 'var' && e.column > 0 ? table.columns[e.column - 1] : undefined
  some(e, (node) => {
    if (node.kind !== 'var') return false
    if (node.column < 0) throw refuse('partition key expressions cannot contain system column references')
    const read = node.column === 0 ? table.columns : [table.columns[node.column - 1]!]
    const generated = read.find((column) => !column.dropped && column.generated !== undefined)
    if (generated !== undefined)
      throw errorAt(b, '42P17', 'cannot use generated column in partition key', element.location, {
        detail: `Column "${generated.name}" is a generated column.`,
      })
    return false
  })
  if (bare !== undefined) return { column: bare, expression: undefined }
  if (ddl.editor.typeRow(e.type)?.kind === 'p')
    throw sqlError('42P16', `partition key column 1 has pseudo-type ${typeName(b, e.type)}`)
  if (!isImmutable(ddl, e)) throw sqlError('42P17', 'functions in partition key expression must be marked IMMUTABLE')
  if (!some(e, (node) => node.kind === 'var'))
    throw sqlError('42P17', 'cannot use constant expression as partition key')
  return { column: undefined, expression: e }
}

// ── FOR VALUES ─────────────────────────────────────────────────────────────────────────────────────────────────

/** `parent` is partitioned. Throws 42P17 for a bound of another kind, an empty range, or one that another partition has. */
export function boundOf(ddl: Ddl, name: string, parent: RelationRow, spec: PartitionBoundSpec): PartitionBound {
  const b = binder(ddl)
  const { strategy } = parent.partitioning!
  const others = boundsTaken(ddl.editor, parent)
  if (spec.is_default === true) {
    if (strategy === 'hash') throw sqlError('42P16', 'a hash-partitioned table may not have a default partition')
    const { fallback } = others
    if (fallback !== undefined)
      throw errorAt(
        b,
        '42P17',
        `partition "${name}" conflicts with existing default partition "${fallback.name}"`,
        spec.location,
      )
    return { kind: 'default' }
  }
  if (spec.strategy !== strategy[0])
    throw errorAt(b, '42P16', `invalid bound specification for a ${strategy} partition`, spec.location)
  if (strategy === 'hash') return hashBound(ddl, name, others, spec)
  return strategy === 'list' ? listBound(ddl, name, others, spec) : rangeBound(ddl, name, others, spec)
}

const overlap = (ddl: Ddl, name: string, other: RelationRow, location: number | undefined) =>
  errorAt(binder(ddl), '42P17', `partition "${name}" would overlap partition "${other.name}"`, location)

function hashBound(ddl: Ddl, name: string, others: Partitions, spec: PartitionBoundSpec): PartitionBound {
  const modulus = spec.modulus ?? 0
  const remainder = spec.remainder ?? 0
  if (modulus <= 0) throw sqlError('42P17', 'modulus for hash partition must be an integer value greater than zero')
  if (remainder < 0)
    throw sqlError('42P17', 'remainder for hash partition must be an integer value greater than or equal to zero')
  if (remainder >= modulus) throw sqlError('42P17', 'remainder for hash partition must be less than modulus')
  // It is compared with its neighbours in the order of moduli: all others divide each other already.
  const boundsOf = (other: RelationRow) => other.bound as Extract<PartitionBound, { kind: 'hash' }>
  const isBefore = (other: RelationRow) =>
    boundsOf(other).modulus < modulus || (boundsOf(other).modulus === modulus && boundsOf(other).remainder <= remainder)
  const after = others.all.findIndex((other) => !isBefore(other))
  const at = after < 0 ? others.all.length : after
  for (const other of [others.all[at - 1], others.all[at]]) {
    if (other === undefined) continue
    const theirs = boundsOf(other)
    const [large, small] = [Math.max(modulus, theirs.modulus), Math.min(modulus, theirs.modulus)]
    if (large % small !== 0)
      throw errorAt(
        binder(ddl),
        '42P17',
        'every hash partition modulus must be a factor of the next larger modulus',
        spec.location,
        {
          detail:
            theirs.modulus > modulus
              ? `The new modulus ${modulus} is not a factor of ${theirs.modulus}, the modulus of existing partition "${other.name}".`
              : `The new modulus ${modulus} is not divisible by ${theirs.modulus}, the modulus of existing partition "${other.name}".`,
        },
      )
  }
  for (const other of others.all) {
    const theirs = boundsOf(other)
    const small = Math.min(modulus, theirs.modulus)
    if (remainder % small === theirs.remainder % small) throw overlap(ddl, name, other, spec.location)
  }
  return { kind: 'hash', modulus, remainder }
}

function listBound(ddl: Ddl, name: string, others: Partitions, spec: PartitionBoundSpec): PartitionBound {
  const [order] = others.orders
  const values: Value[] = []
  for (const node of spec.listdatums ?? []) {
    const value = boundValue(ddl, others, 0, node)
    if (values.some((each) => (each === null || value === null ? each === value : order!(each, value) === 0))) continue
    values.push(value)
    const taken = others.find([value], undefined)
    if (taken !== undefined && taken !== others.fallback) throw overlap(ddl, name, taken, locationOf(node))
  }
  return { kind: 'list', values }
}

function rangeBound(ddl: Ddl, name: string, others: Partitions, spec: PartitionBoundSpec): PartitionBound {
  const b = binder(ddl)
  const from = endsOf(ddl, others, spec.lowerdatums ?? [], 'FROM', spec.location)
  const to = endsOf(ddl, others, spec.upperdatums ?? [], 'TO', spec.location)
  const { orders, partitioning } = others
  if (compareEnds(orders, from, to) >= 0) {
    const shown = (ends: readonly RangeEnd[]) => partitionKeyTexts(ddl.editor, partitioning, ends)
    throw errorAt(
      b,
      '42P17',
      `empty range bound specified for partition "${name}"`,
      locationOf(spec.lowerdatums?.[0]),
      {
        detail: `Specified lower bound ${shown(from)} is greater than or equal to upper bound ${shown(to)}.`,
      },
    )
  }
  for (const other of others.all) {
    if (other.bound?.kind !== 'range') continue
    if (compareEnds(orders, from, other.bound.to) < 0 && compareEnds(orders, other.bound.from, to) < 0)
      throw overlap(
        ddl,
        name,
        other,
        locationOf(compareEnds(orders, from, other.bound.from) < 0 ? spec.upperdatums?.[0] : spec.lowerdatums?.[0]),
      )
  }
  return { kind: 'range', from, to }
}

function endsOf(
  ddl: Ddl,
  others: Partitions,
  nodes: readonly Node[],
  side: 'FROM' | 'TO',
  location: number | undefined,
): RangeEnd[] {
  const b = binder(ddl)
  if (nodes.length !== others.partitioning.keys.length)
    throw errorAt(b, '42P16', `${side} must specify exactly one value per partitioning column`, location)
  const ends = nodes.map((node, i): RangeEnd => {
    const infinite = infinityOf(node)
    if (infinite !== undefined) return infinite
    const value = boundValue(ddl, others, i, node)
    if (value === null) throw sqlError('42P17', 'cannot specify NULL in range bound')
    return { value }
  })
  ends.forEach((end, i) => {
    const before = ends[i - 1]
    if (typeof before === 'string' && before !== end)
      throw errorAt(
        b,
        '42804',
        `every bound following ${before === 'min' ? 'MINVALUE' : 'MAXVALUE'} must also be ${before === 'min' ? 'MINVALUE' : 'MAXVALUE'}`,
        locationOf(nodes[i]),
      )
  })
  return ends
}

/** The grammar has MINVALUE and MAXVALUE as names of columns. */
function infinityOf(node: Node): 'min' | 'max' | undefined {
  if (!('ColumnRef' in node)) return undefined
  const names = namesOf(node.ColumnRef.fields)
  return names.length !== 1 ? undefined : names[0] === 'minvalue' ? 'min' : names[0] === 'maxvalue' ? 'max' : undefined
}

function locationOf(node: Node | undefined): number | undefined {
  const [inside] = node === undefined ? [] : Object.values(node)
  return (inside as { location?: number } | undefined)?.location
}

/** One value of a bound, as the key's type has it. */
function boundValue(ddl: Ddl, { table, partitioning }: Partitions, at: number, node: Node): Value {
  const b = binder(ddl)
  const key = partitioning.keys[at]!
  if (firstColumn(node) !== undefined)
    throw errorAt(b, '0A000', 'cannot use column reference in partition bound expression', firstColumn(node))
  const given = bindTableExpression(b, undefined, node, 'partition bound')
  if (given.type !== OID.unknown && given.type !== key.type && !canCoerce(b, [given.type], [key.type], 'assignment'))
    throw errorAt(
      b,
      '42804',
      `specified value cannot be cast to type ${typeName(b, key.type)} for column "${partitionColumn(table, key)}"`,
      locationOf(node),
    )
  const e: Expression = coerceTo(b, given, key.type, key.typmod, 'assignment', 'implicit')
  const { session } = ddl
  const x = session.runner.newExecution(session.transaction.ensure(), 0, [])
  return evaluate(e, [], x, compileEnv(ddl.editor, 'once'))
}

const partitionColumn = (table: RelationRow, key: PartitionKey): string =>
  key.column === 0 ? 'expression' : table.columns[key.column - 1]!.name

function firstColumn(node: unknown): number | undefined {
  if (typeof node !== 'object' || node === null) return undefined
  if ('ColumnRef' in node) return (node as { ColumnRef: { location?: number } }).ColumnRef.location ?? 0
  if ('SubLink' in node) return undefined
  for (const each of Object.values(node)) {
    const found = firstColumn(each)
    if (found !== undefined) return found
  }
  return undefined
}
