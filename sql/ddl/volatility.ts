/**
 * How stable an expression's answer is: what an index, a generated column and ADD COLUMN … DEFAULT have to know. A function
 * in SQL that is one plain expression counts as what it says, not as what it was declared, as PostgreSQL's planner
 * writes such a function out before it looks (clauses.c, inline_function).
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { bind, bindRoutineResult } from '../binder/binder.ts'
import type { FunctionRow, TypeRow } from '../catalog/catalog.ts'
import { allows, securable } from '../catalog/privileges/privileges.ts'
import type { Call, Expression } from '../plan/expression.ts'
import { EMPTY_QUERY, type Query } from '../plan/query.ts'
import { some } from '../plan/walk.ts'
import { LANGUAGE } from '../routines/languages.ts'
import { routineContext, statementsOf } from '../routines/sql-language.ts'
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

function callVolatility(ddl: Ddl, e: Call, within: readonly Oid[]): Volatility {
  const row = ddl.editor.function(e.function)
  const arg = row?.body === undefined ? undefined : e.args[BY_TEXT_OF[row.source] ?? -1]
  if (arg !== undefined) return ioVolatility(ddl, arg.type, OID.text)
  if (row === undefined || row.volatility === 'i') return row?.volatility ?? 'v'
  const written = writtenOut(ddl, row, e, within)
  if (written === undefined) return row.volatility
  const inside = worst(ddl, written, [...within, row.oid])
  return row.volatility === 's' && inside === 'v' ? row.volatility : inside
}

/** The expression that a function in SQL stands for; undefined for one that has to be called. */
function writtenOut(ddl: Ddl, row: FunctionRow, call: Call, within: readonly Oid[]): Expression | undefined {
  if (row.oid < 16384 || row.language !== LANGUAGE.sql || row.body === undefined) return undefined
  if (row.kind !== 'f' || within.includes(row.oid)) return undefined
  if (row.securityDefiner || row.returnsSet || row.returnType === OID.record || row.config !== undefined)
    return undefined
  const { session } = ddl
  const right = securable(ddl.editor, 'function', row.oid)
  if (right === undefined || !allows(ddl.editor, session.userOid, right, 'X')) return undefined
  const { nodes, source } = statementsOf(session, ddl.editor, row)
  if (nodes.length !== 1 || !('SelectStmt' in nodes[0]!)) return undefined
  const types = row.argTypes.map((type, i) => (ddl.editor.typeRow(type)?.kind === 'p' ? call.args[i]!.type : type))
  const b = routineContext(session, row, source, types)
  const query = bind(b, nodes[0])
  if (!isPlain(query)) return undefined
  bindRoutineResult(b, row, types, call.type, query)
  const e = query.targets[0]!.expression
  if (some(e, (node) => node.kind === 'subquery' || node.kind === 'aggregate' || node.kind === 'window'))
    return undefined
  return row.strict && !isStrict(ddl, e, row.argTypes.length) ? undefined : e
}

/** SELECT e, and nothing else. */
const isPlain = (query: Query): boolean =>
  query.targets.length === 1 &&
  !query.hasSetReturning &&
  (Object.keys(EMPTY_QUERY) as (keyof Query)[]).every(
    (key) => key === 'targets' || JSON.stringify(query[key]) === JSON.stringify(EMPTY_QUERY[key]),
  )

/** NULL whenever one of the parameters is. */
function isStrict(ddl: Ddl, e: Expression, parameters: number): boolean {
  const used = new Set<number>()
  const hasOther = some(e, (node) => {
    if (node.kind === 'param') used.add(node.index)
    if (node.kind === 'call') return ddl.editor.function(node.function)?.strict !== true
    return !['const', 'param', 'relabel', 'coerce-io', 'array-coerce', 'field', 'not'].includes(node.kind)
  })
  return !hasOther && used.size === parameters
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
  return STABLE_TEXT.has(base(from)) || STABLE_TEXT.has(base(to)) ? 's' : 'i'
}
