/** From a collation's oid to the collator that compares by it. */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { C_COLLATION, CONFLICT, collationOf, DEFAULT_COLLATION } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { encodeArray } from '../../types/array/array.ts'
import { compareArrays } from '../../types/array/order.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { compareRecords, equalRecords } from '../../types/record/composite.ts'
import { trimBlanks } from '../../types/text/chars.ts'
import { type Collator, collatorFor, isByteOrder } from '../../types/text/collator.ts'
import type { Type } from '../../types/type.ts'
import type { ArrayValue, RecordValue } from '../../types/value.ts'
import type { Catalog, ColumnRow, ConstraintRow, IndexKey, RelationRow } from '../catalog.ts'
import { classEquality } from './operator-classes.ts'

const POSIX = 951

/** Whether equal strings are those of equal bytes: so for all collations but nondeterministic ones. */
export const hasByteEquality = (catalog: Catalog, collation: Oid | undefined): boolean =>
  collation === undefined || collation === CONFLICT || (catalog.collation(collation)?.isDeterministic ?? true)

/** Of a function's result: its domain's own collation, which counts only where no argument brings one. */
export function resultCollation(
  catalog: Catalog,
  { args, type }: { readonly args: readonly Expression[]; readonly type: Oid },
): { readonly collation?: Oid } {
  const collation = type < FIRST_USER_OID ? undefined : catalog.typeRow(type)?.collation
  if (!collation || collation === DEFAULT_COLLATION) return {}
  return args.some((arg) => catalog.typeRow(arg.type)?.collation) ? {} : { collation }
}

/** A key as queries have it. Earlier releases stored none of `resultCollation`; further inside it could change the values. */
export function withResultCollation(catalog: Catalog, e: Expression): Expression {
  if (e.kind === 'relabel') return { ...e, arg: withResultCollation(catalog, e.arg) }
  return e.kind === 'call' && e.type >= FIRST_USER_OID ? { ...e, ...resultCollation(catalog, e) } : e
}

/** Whether a named row type, or an array of one, has a field with a nondeterministic collation at any depth. */
export function hasLooseFields(catalog: Catalog, type: Oid): boolean {
  if (type < FIRST_USER_OID) return false
  const row = catalog.typeRow(baseOf(catalog, type))
  if (row === undefined) return false
  if (row.kind !== 'c') return hasLooseFields(catalog, row.element)
  return fieldsOfType(catalog, type).some(
    (field) => !hasByteEquality(catalog, field.collation) || hasLooseFields(catalog, field.type),
  )
}

/** The same of an operand, which a comparison takes as any record. */
export const isLooseRow = (catalog: Catalog, e: Expression): boolean => hasLooseFields(catalog, namedRow(e).type)
export const namedRow = (e: Expression): Expression => (e.kind === 'relabel' && isAnonymous(e.type) ? e.arg : e)

/** Rows are hashed by their own type's collations, which a row of another type does not have. */
export const hashAlike = (catalog: Catalog, a: Expression, b: Expression): boolean =>
  namedRow(a).type === namedRow(b).type || !(isLooseRow(catalog, a) || isLooseRow(catalog, b))

/** Rows, and arrays of them, whose values alone know their fields. */
export const isAnonymous = (type: Oid): boolean => type === OID.record || type === RECORD_ARRAY
const RECORD_ARRAY = 2287

export function fieldsOfType(catalog: Catalog, type: Oid): readonly ColumnRow[] {
  const row = catalog.typeRow(baseOf(catalog, type))
  return (row && catalog.relation(row.relation))?.columns.filter((column) => !column.dropped) ?? []
}

/**
 * A type with the order that a collation gives it: text, its domains and arrays, and rows by their columns'. The very type
 * where that is the order of its keys too, so that an index has it. `collation` undefined: the database's own.
 */
export function collatedType(catalog: Catalog, type: Oid, collation: Oid | undefined): Type {
  const plain = catalog.type(type)
  const base = baseOf(catalog, type)
  if (TEXTS.has(base)) {
    const collator = collatorOf(catalog, base === OID.name ? (collation ?? C_COLLATION) : collation)
    if (collator === undefined) return plain
    const { compare } = collator
    const order = base === OID.bpchar ? (a: string, b: string) => compare(trimBlanks(a), trimBlanks(b)) : compare
    const { hashKey, ...rest } = plain
    const hashing = collator.isDeterministic && hashKey !== undefined ? { hashKey } : {}
    return { ...rest, ...hashing, compare: order as NonNullable<Type['compare']> }
  }
  if (plain.elementOid !== 0) {
    const element = collatedType(catalog, plain.elementOid, collation)
    const { compare } = element
    if (compare === undefined || element === catalog.type(plain.elementOid)) return plain
    return { ...plain, compare: (a, b) => compareArrays(a as ArrayValue, b as ArrayValue, compare) }
  }
  if (base === OID.record) return { ...plain, compare: recordOrder(catalog) as NonNullable<Type['compare']> }
  const row = catalog.typeRow(base)
  if (row?.kind !== 'c') return plain
  const columns = fieldsOfType(catalog, base)
  const types = columns.map((column) => collatedType(catalog, column.type, column.collation || undefined))
  if (types.every((each, i) => each === catalog.type(columns[i]!.type))) return plain
  const { hashKey: _, ...unhashed } = plain
  return {
    ...(hasLooseFields(catalog, base) ? unhashed : plain),
    compare: (a, b) => compareRecords(a as RecordValue, b as RecordValue, catalog, types),
  }
}

/** Rows without a named type are ordered by the collations that they carry. */
export function recordOrder(
  catalog: Catalog,
  plain: Pick<Catalog, 'type'> = catalog,
): (a: RecordValue, b: RecordValue) => number {
  const lookup =
    catalog.defaultLocale === undefined ? plain : { type: (each: Oid) => collatedType(catalog, each, undefined) }
  let known: readonly Oid[] | undefined
  let types: readonly Type[] | undefined
  return (a, b) => {
    const { collations, types: oids } = a.collations === undefined ? b : a
    if (collations !== known) {
      types = collations?.map((collation, i) => collatedType(catalog, oids[i]!, collation))
      known = collations
    }
    return compareRecords(a, b, lookup, types)
  }
}

/** Equality of rows, by the collations of `named` if one side has that type, else by those that they carry. */
export function recordEquality(
  catalog: Catalog,
  plain: Pick<Catalog, 'type'>,
  named: Oid | undefined,
): (a: RecordValue, b: RecordValue) => boolean {
  const declared = named && fieldsOfType(catalog, named).map(({ collation }) => collation)
  let known: readonly Oid[] | undefined
  let types: readonly Type[] | undefined
  return (a, b) => {
    const collations = declared ?? a.collations ?? b.collations
    if (collations !== known) {
      types = collations && a.types.map((type, i) => equatedType(catalog, type, collations[i] || undefined))
      known = collations
    }
    return equalRecords(a, b, plain, types)
  }
}

/** A type whose `compare` is only asked for 0: fields need no order for that. */
export function equatedType(catalog: Catalog, type: Oid, collation: Oid | undefined): Type {
  const plain = catalog.type(type)
  if (!isAnonymous(type) && !hasLooseFields(catalog, type))
    return hasByteEquality(catalog, collation) ? plain : collatedType(catalog, type, collation)
  if (plain.elementOid !== 0) {
    const { compare } = equatedType(catalog, plain.elementOid, collation)
    return { ...plain, compare: (a, b) => compareArrays(a as ArrayValue, b as ArrayValue, compare!) }
  }
  const equals = recordEquality(catalog, catalog, type === OID.record ? undefined : type)
  return { ...plain, compare: (a, b) => (equals(a as RecordValue, b as RecordValue) ? 0 : 1) }
}

/** Whether a type's order under a collation is that of its keys' bytes. */
export const hasKeyOrder = (catalog: Catalog, type: Oid, collation: Oid | undefined): boolean =>
  collation !== CONFLICT &&
  (type === OID.record
    ? catalog.defaultLocale === undefined
    : collatedType(catalog, type, collation) === catalog.type(type))

/** The type of an index's key as its entries have it. */
export function keyType(catalog: Catalog, { type, collation, folded, foldVersion }: IndexKey): Type {
  if (folded !== true) return catalog.type(type)
  const { decodeKey: _, ...plain } = catalog.type(type)
  const { fold } = collatorOf(catalog, collation)!
  const text = foldedType(catalog, type)
  const bare = text === OID.bpchar ? trimBlanks : (s: string) => s
  const encodeKey: Type['encodeKey'] = (value, to) => to.text(fold(bare(value as string), foldVersion ?? 1))
  if (text === baseOf(catalog, type)) return { ...plain, encodeKey }
  return { ...plain, encodeKey: (value, to) => encodeArray(value as ArrayValue, encodeKey, to) }
}

/** What is folded in a key of this type: the value itself, or an array's elements. */
export function foldedType(catalog: Catalog, type: Oid): Oid {
  const row = catalog.typeRow(baseOf(catalog, type))!
  return row.isArray ? baseOf(catalog, row.element) : row.oid
}

/** Whether the entries of a key are alike just where its values are equal by its operator class and a collation. */
export const keyHasEquality = (catalog: Catalog, key: IndexKey, collation: Oid | undefined): boolean =>
  classEquality(catalog, key) === 'same' &&
  (key.folded === true ? key.collation === collation : hasByteEquality(catalog, collation))

/** What a foreign key compares by: the referenced columns' collations, but C where their unique index tells equal strings apart. */
export function referencedCollations(catalog: Catalog, { foreignKey, index }: ConstraintRow): Oid[] {
  const { columns } = catalog.relation(foreignKey!.table)!
  const keys = index === undefined ? undefined : catalog.relation(index)?.index?.keys
  return foreignKey!.columns.map((number) => {
    const { collation } = columns[number - 1]!
    const isFolded = keys?.some((key) => key.column === number && key.folded === true) === true
    return isFolded || hasByteEquality(catalog, collation || undefined) ? collation : C_COLLATION
  })
}

/** Undefined for what is no text, and where its own order holds under the collation. */
export function orderOfText(catalog: Catalog, type: Oid, collation: Oid | undefined): Collator | undefined {
  const base = baseOf(catalog, type)
  if (!TEXTS.has(base)) return undefined
  return collatorOf(catalog, base === OID.name ? (collation ?? C_COLLATION) : collation)
}
const TEXTS: ReadonlySet<Oid> = new Set([OID.text, OID.varchar, OID.bpchar, OID.name])

function baseOf(catalog: Catalog, type: Oid): Oid {
  if (type < FIRST_USER_OID) return type
  let row = catalog.typeRow(type)
  while (row?.kind === 'd') row = catalog.typeRow(row.baseType)
  return row?.oid ?? type
}
const FIRST_USER_OID = 16384

/** Undefined where strings go by their bytes. `collation` undefined: the database's own. */
export function collatorOf(catalog: Catalog, collation: Oid | undefined): Collator | undefined {
  if (collation === C_COLLATION || collation === POSIX) return undefined
  if (collation === undefined || collation === DEFAULT_COLLATION) {
    const locale = catalog.defaultLocale
    return locale === undefined ? undefined : collatorFor(locale)
  }
  if (collation === CONFLICT)
    throw sqlError('42P22', 'could not determine which collation to use for string comparison', {
      hint: 'Use the COLLATE clause to set the collation explicitly.',
    })
  const row = catalog.collation(collation)
  if (row === undefined) throw sqlError('XX000', `cache lookup failed for collation ${collation}`)
  const { provider, locale, isDeterministic = true } = row
  if (provider !== 'i' && isByteOrder(locale ?? row.name)) return undefined
  const isReadAsBefore = !isDeterministic && row.isReadAsByIcu !== true
  return collatorFor({
    provider: provider === 'i' ? 'i' : 'c',
    name: locale ?? row.name,
    isDeterministic,
    isReadAsBefore,
  })
}

/** The collation of an index on this column or expression when none is written. */
export function naturalCollation(
  catalog: Catalog,
  table: RelationRow,
  key: Pick<IndexKey, 'column' | 'expression' | 'type'>,
): Oid {
  if (key.expression === undefined) return table.columns[key.column - 1]!.collation
  const collation = catalog.typeRow(key.type)?.collation ?? oid(0)
  return collation === 0 ? collation : (collationOf(key.expression) ?? collation)
}

/** text_pattern_ops and bpchar_pattern_ops, with the families whose indexes have the same entries. */
export const BYTE_FAMILIES: ReadonlyMap<number, number> = new Map([
  [2095, 1994],
  [2097, 426],
])
