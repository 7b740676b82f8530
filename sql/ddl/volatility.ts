/**
 * How stable an expression's answer is: what an index, a generated column and ADD COLUMN … DEFAULT have to know. A function
 * in SQL that is one plain expression counts as what it says, not as what it was declared, as PostgreSQL's planner
 * writes such a function out before it looks (clauses.c, inline_function).
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { expressionOf, mayBeWrittenOut } from '../binder/rewrite/written-out.ts'
import type { FunctionRow, TypeRow } from '../catalog/catalog.ts'
import { allows, securable } from '../catalog/privileges/privileges.ts'
import type { Call, Expression } from '../plan/expression.ts'
import { some } from '../plan/walk.ts'
import { bodyBinder } from '../session/statement.ts'
import { OID } from '../types/oids.ts'
import type { Ddl } from './context.ts'

type Volatility = 'i' | 's' | 'v'

/** Every function in it gives the same answer for the same arguments for ever. */
export const isImmutable = (ddl: Ddl, e: Expression): boolean => worst(ddl, e, []) === 'i'
export const isVolatile = (ddl: Ddl, e: Expression): boolean => worst(ddl, e, []) === 'v'

/** `within`: the functions whose bodies are being read. */
function worst(ddl: Ddl, e: Expression, within: readonly Oid[]): Volatility {
  let found: Volatility = 'i'
  some(e, (node) => {
    let here: Volatility = 'i'
    if (node.kind === 'sql-value') here = 's'
    else if (node.kind === 'call') here = callVolatility(ddl, node, within)
    else if (node.kind === 'coerce-io') here = ioVolatility(ddl, node.arg.type, node.type)
    if (here === 'v' || (here === 's' && found === 'i')) found = here
    return found === 'v'
  })
  return found
}

/** Functions that turn this argument into text: as stable as that is, once they are written out. */
const BY_TEXT_OF: Readonly<Record<string, number>> = {
  'anytextcat(anynonarray,text)': 0,
  'textanycat(text,anynonarray)': 1,
  'quote_literal(anyelement)': 0,
  'quote_nullable(anyelement)': 0,
}

function spelledArgument(ddl: Ddl, e: Call): Expression | undefined {
  const row = ddl.editor.function(e.function)
  return row?.body === undefined ? undefined : e.args[BY_TEXT_OF[row.source] ?? -1]
}

function callVolatility(ddl: Ddl, e: Call, within: readonly Oid[]): Volatility {
  const row = ddl.editor.function(e.function)
  const arg = spelledArgument(ddl, e)
  if (arg !== undefined) return ioVolatility(ddl, arg.type, OID.text)
  if (row === undefined || row.volatility === 'i') return row?.volatility ?? 'v'
  const written = writtenOut(ddl, row, e, within)
  if (written === undefined) return row.volatility
  const inside = worst(ddl, written, [...within, row.oid])
  return row.volatility === 's' && inside === 'v' ? row.volatility : inside
}

/** The expression that a function in SQL stands for; undefined for one that has to be called. */
function writtenOut(ddl: Ddl, row: FunctionRow, call: Call, within: readonly Oid[]): Expression | undefined {
  if (!mayBeWrittenOut(row) || within.includes(row.oid)) return undefined
  const { session, editor } = ddl
  const right = securable(editor, 'function', row.oid)
  if (right === undefined || !allows(editor, session.userOid, right, 'X')) return undefined
  return expressionOf({ ...bodyBinder(session), catalog: editor }, row, call)?.body
}

/** Text forms of these depend on settings. */
const STABLE_TEXT: ReadonlySet<Oid> = new Set([
  OID.date,
  OID.timestamp,
  OID.timestamptz,
  OID.timetz,
  OID.time,
  OID.interval,
  OID.regclass,
  OID.regtype,
  OID.regproc,
])
const ioVolatility = (ddl: Ddl, from: Oid, to: Oid): 'i' | 's' => {
  const base = (type: Oid): Oid => {
    const row: TypeRow | undefined = ddl.editor.typeRow(type)
    return row?.isArray ? row.element : type
  }
  // A time of day is read by the settings, but always written alike.
  const isTime = from === OID.time || from === OID.timetz
  return (!isTime && STABLE_TEXT.has(base(from))) || STABLE_TEXT.has(base(to)) ? 's' : 'i'
}

/** The types whose text it reads or writes. */
export function spelledIn(ddl: Ddl, e: Expression): Oid[] {
  const types: Oid[] = []
  some(e, (node) => {
    const arg = node.kind === 'coerce-io' ? node.arg : node.kind === 'call' ? spelledArgument(ddl, node) : undefined
    if (arg !== undefined) types.push(arg.type, node.type)
    return false
  })
  return types
}

/** Dates inside other values, and comparisons that are no plain calls. `isImmutable` lets them pass, as schemas here may have them. */
export function readsSettings(ddl: Ddl, e: Expression): boolean {
  const { editor } = ddl
  const hasDates = (type: Oid | undefined): boolean => {
    const row = type && editor.typeRow(editor.baseType(type))
    if (!row) return false
    const fields = row.kind === 'c' ? editor.relation(row.relation)!.columns.map((column) => column.type) : []
    const parts = [row.element, row.range?.subtype, row.rangeType, ...fields]
    return ioVolatility(ddl, row.oid, OID.text) === 's' || parts.some(hasDates)
  }
  const isStable = (oid: Oid): boolean => editor.function(oid)?.volatility === 's'
  const compares = (node: Expression): boolean =>
    node.kind === 'row-compare'
      ? node.functions.some(isStable)
      : node.kind !== 'call' && 'operator' in node && isStable(node.function)
  return spelledIn(ddl, e).some(hasDates) || some(e, compares)
}
