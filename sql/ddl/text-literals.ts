/**
 * Literals of a kept text (kept-texts.ts) that sessions would read in different ways, and how to write them so that all read the same.
 * They hold a date, a time or the name of something in a schema, at any depth. Other literals stay as they were written.
 *
 *     '[01/02/2024,)'::daterange    →    '[2024-02-01,)'::daterange
 *     to_tsvector('mine', body)     →    to_tsvector('public.mine', body)
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { nameLookup } from '../catalog/lookup.ts'
import { SqlError } from '../types/error.ts'
import { REGISTERED_NAME_TYPES } from '../types/misc/registered-names.ts'
import { OID, PG_CATALOG } from '../types/oids.ts'
import type { TypeContext } from '../types/type.ts'
import { ArrayValue, MultirangeValue, RangeValue, RecordValue, type Value } from '../types/value.ts'
import type { Ddl } from './context.ts'
import { type Edit, literalEdit, type Placed } from './text-edits.ts'

export interface Literal {
  readonly type: Oid
  readonly value: Value
}

const MOMENTS = new Set<Oid>([OID.date, OID.time, OID.timetz, OID.timestamp, OID.timestamptz])
const NAMES = new Set(REGISTERED_NAME_TYPES.map(({ oid }) => oid))

/** What is printed in this context is read the same under any settings and search path. */
export function plainContext({ session }: Ddl, catalog: Catalog): TypeContext {
  const { settings, transactionTimestamp } = session.context
  return {
    settings: { ...settings, dateStyle: 'ISO', intervalStyle: 'postgres', extraFloatDigits: 1, arrayNulls: true },
    transactionTimestamp,
    names: nameLookup({ catalog, searchPath: [PG_CATALOG] }),
    type: (each) => catalog.type(each),
    checkDomain() {},
  }
}

/** Whether another session may read it otherwise than this one has. */
export function dependsOnSession(ddl: Ddl, literal: Literal): boolean {
  // Where array_nulls is off, a bare NULL is a word.
  const mayHoldWord = !ddl.session.context.settings.arrayNulls && typeof literal.value === 'object'
  const isWord = (value: Value): boolean => mayHoldWord && typeof value === 'string' && /^null$/i.test(value)
  return (
    partsOf(ddl.editor, literal).some(({ type, value }) => MOMENTS.has(type) || isWord(value)) ||
    namesIn(ddl, ddl.editor, literal).includes('.')
  )
}

/** The reg* values in it as `catalog` calls them, with their schemas but for pg_catalog. */
export function namesIn(ddl: Ddl, catalog: Catalog, literal: Literal): string {
  return partsOf(catalog, literal)
    .filter(({ type }) => NAMES.has(type))
    .map(({ type, value }) => catalog.type(type).output(value, plainContext(ddl, catalog)))
    .join()
}

/** No edit where the printed value cannot be read back: a regproc that was given by its number may have namesakes. */
export function plainEdit(ddl: Ddl, text: string, { at, type, value }: Placed<Literal>): Edit[] {
  const context = plainContext(ddl, ddl.editor)
  const printed = context.type(type).output(value, context)
  try {
    context.type(type).input(printed, -1, context)
  } catch (error) {
    if (error instanceof SqlError) return []
    throw error
  }
  return literalEdit(text, at, printed)
}

/** The single values inside arrays, rows and ranges, without NULLs. */
function partsOf(catalog: Catalog, { type: given, value }: Literal): Literal[] {
  if (value === null) return []
  const type = catalog.baseType(given)
  const row = catalog.typeRow(type)
  const all = (values: readonly Value[], typeOf: (i: number) => Oid): Literal[] =>
    values.flatMap((each, i) => partsOf(catalog, { type: typeOf(i), value: each }))
  if (value instanceof ArrayValue && row !== undefined) return all(value.elements, () => row.element)
  if (value instanceof RecordValue) return all(value.values, (i) => value.types[i]!)
  if (value instanceof RangeValue && row?.range !== undefined)
    return all([value.lower, value.upper], () => row.range!.subtype)
  if (value instanceof MultirangeValue && row?.rangeType !== undefined) return all(value.ranges, () => row.rangeType!)
  return [{ type, value }]
}
