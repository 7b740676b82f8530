/**
 * The door of PL/pgSQL: functions, procedures and blocks of DO.
 *
 *     text ─ parse.ts ─► tree ─ compile.ts ─► instructions ─ machine.ts ─► a value, or rows
 *
 * A body is compiled once a session and choice of argument types; its expressions and queries when they are first needed
 * (expressions.ts, queries.ts). sql/routines/README.md says how a call is made.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { namesSystemColumns, SYSTEM_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { quoteQualified } from '../../catalog/names.ts'
import { mayBeAltered } from '../../catalog/types/carried.ts'
import type { Pause } from '../../executor/operator.ts'
import type { Backend } from '../../session/backend.ts'
import { SqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { compileBlock, compileFall } from './compile.ts'
import { Compiler, type Returns } from './compiler.ts'
import { generationOf } from './generation.ts'
import { type Code, Frame, run } from './machine.ts'
import { parseBody } from './parse.ts'
import { Scope, systemField, type Variable } from './scope.ts'
import type { Body } from './tree.ts'

/** A body ready to be called. */
export interface Compiled {
  readonly code: Code
  /** Where the arguments go. */
  readonly inputs: readonly Variable[]
  /** Values that a call begins with. */
  readonly initial: readonly Value[]
  readonly endsTransactions: boolean
  readonly shadowing: Compiler['shadowing']
}

/** How one call is made: the types of its arguments and of what it returns, where they are polymorphic. */
export interface Signature {
  readonly argTypes: readonly Oid[]
  readonly returnType: Oid
  /** All parameters' types, OUT ones too, in order. */
  readonly allTypes: readonly Oid[]
  readonly collation?: Oid | undefined
}

const bodies = new WeakMap<FunctionRow, Body>()
/** A function is compiled for each session and choice of types; its text is read once. */
export function bodyOf(session: Backend, row: FunctionRow): Body {
  const text = session.strings.ofBody(row)
  if (text !== row.body) return parseBody(text)
  let body = bodies.get(row)
  if (body === undefined) bodies.set(row, (body = parseBody(text)))
  return body
}

export function compileFunction(session: Backend, row: FunctionRow, signature: Signature): Compiled {
  const body = bodyOf(session, row)
  const scope = new Scope(undefined, row.name)
  const c = new Compiler(session, row, body, returnsOf(session, row, signature, []), scope)
  c.collation = signature.collation
  const modes = row.argModes ?? row.argTypes.map(() => 'i')
  const inputs: Variable[] = []
  const outs: Variable[] = []
  modes.forEach((mode, i) => {
    const variable = c.variable(row.argNames?.[i] || `$${i + 1}`, signature.allTypes[i]!)
    scope.add(`$${i + 1}`, variable)
    const name = row.argNames?.[i]
    if (name) scope.add(name, variable)
    if ('ibv'.includes(mode)) inputs.push(variable)
    if ('obt'.includes(mode)) outs.push({ ...variable, name: name || '' })
  })
  c.returns = returnsOf(session, row, signature, outs)
  // The only way to name the type that a polymorphic result has in this call.
  if (
    outs.length === 0 &&
    session.catalog.typeRow(row.returnType)?.name.startsWith('any') &&
    row.returnType < FIRST_USER_OID
  )
    scope.add('$0', c.variable('$0', signature.returnType))
  return finish(c, body.block, inputs, signatureOf(session, row))
}

/** Where a trigger function's own variables are. */
export interface TriggerVariables {
  readonly old: Variable
  readonly new: Variable
  readonly given: ReadonlyMap<string, Variable>
  /** The SYSTEM_COLUMNS of OLD, then those of NEW; none where the body names none. */
  readonly system: readonly Variable[]
}

/** `rowType`: of the table whose rows OLD and NEW are; record while that is not known. */
export function compileTrigger(
  session: Backend,
  row: FunctionRow,
  rowType: Oid,
): { readonly compiled: Compiled; readonly variables: TriggerVariables } {
  const body = bodyOf(session, row)
  const returns: Returns = { type: OID.trigger, isSet: false, outs: [], kind: 'trigger', isProcedure: false }
  const scope = new Scope(undefined, row.name)
  const c = new Compiler(session, row, body, returns, scope)
  const variable = (name: string, type: Oid): Variable => {
    const made = c.variable(name, type)
    scope.add(name, made)
    return made
  }
  const rows = { old: variable('old', rowType), new: variable('new', rowType) }
  const given = new Map(TRIGGER_VARIABLES.map(([name, type]) => [name, variable(name, type)]))
  const system = (namesSystemColumns(row) ? [rows.old, rows.new] : []).flatMap((of) =>
    SYSTEM_COLUMNS.map(({ name, type }) => variable(systemField(of, name), type)),
  )
  const compiled = finish(c, body.block, [], signatureOf(session, row))
  return { compiled, variables: { ...rows, given, system } }
}

/** An event trigger's function returns nothing. */
export function compileEventTrigger(
  session: Backend,
  row: FunctionRow,
): { readonly compiled: Compiled; readonly event: Variable; readonly tag: Variable } {
  const body = bodyOf(session, row)
  const returns: Returns = { type: OID.void, isSet: false, outs: [], kind: 'void', isProcedure: false }
  const scope = new Scope(undefined, row.name)
  const c = new Compiler(session, row, body, returns, scope)
  const [event, tag] = [c.variable('tg_event', OID.text), c.variable('tg_tag', OID.text)]
  scope.add('tg_event', event)
  scope.add('tg_tag', tag)
  return { compiled: finish(c, body.block, [], signatureOf(session, row)), event, tag }
}
export const EVENT_TRIGGER = 3838

const TRIGGER_VARIABLES: readonly (readonly [string, Oid])[] = [
  ['tg_name', OID.name],
  ['tg_when', OID.text],
  ['tg_level', OID.text],
  ['tg_op', OID.text],
  ['tg_relid', OID.oid],
  ['tg_relname', OID.name],
  ['tg_table_name', OID.name],
  ['tg_table_schema', OID.name],
  ['tg_nargs', OID.int4],
  ['tg_argv', OID.textArray],
]

export function compileInline(session: Backend, source: string): Compiled {
  const body = parseBody(session.strings.ofRoutine(source))
  const returns: Returns = { type: OID.void, isSet: false, outs: [], kind: 'void', isProcedure: false }
  const c = new Compiler(session, undefined, body, returns, new Scope(undefined, 'inline_code_block'))
  return finish(c, body.block, [], 'inline_code_block')
}

function finish(
  c: Compiler,
  block: ReturnType<typeof parseBody>['block'],
  inputs: readonly Variable[],
  signature: string,
): Compiled {
  c.found = c.variable('found', OID.bool)
  c.scope.add('found', c.found)
  compileBlock(c, block)
  compileFall(c)
  const { instructions, places, rowLoops, variables, found, endsTransactions, shadowing } = c
  return {
    code: {
      instructions,
      places,
      rowLoops,
      ofUsersTypes: variables.filter(({ type }) => mayBeAltered(type)),
      signature,
    },
    inputs,
    initial: Array.from(c.variables, (_, slot) => (slot === found.slot ? false : null)),
    endsTransactions,
    shadowing,
  }
}

/** f(integer, text), as errors show it. */
function signatureOf(session: Backend, row: FunctionRow): string {
  const { names } = session.context
  const types = row.argTypes.map((type) => names.typeName(type) ?? String(type))
  const isVisible = session.searchPath.includes(row.namespace)
  const schema = isVisible ? undefined : session.catalog.namespace(row.namespace)?.name
  return `${quoteQualified(schema, row.name)}(${types.join(',')})`
}

function returnsOf(
  session: Backend,
  row: FunctionRow,
  { returnType: type }: Signature,
  outs: readonly Variable[],
): Returns {
  const isProcedure = row.kind === 'p'
  const common = { type, isSet: row.returnsSet, outs, isProcedure }
  if (type === OID.trigger) return { ...common, kind: 'trigger' }
  if (type === OID.void || (isProcedure && outs.length === 0)) return { ...common, kind: 'void' }
  if (type === OID.record) return { ...common, kind: 'record' }
  let base = session.catalog.typeRow(type)
  while (base?.kind === 'd') base = session.catalog.typeRow(base.baseType)
  return { ...common, kind: base?.kind === 'c' ? 'row' : 'value' }
}

/**
 * An error in a body while it is compiled: its position becomes one in the statement that the client has sent, where the body
 * stands there as it is; else the function is named.
 */
export function compiling<T>(name: string, body: string, source: string, work: () => T): T {
  try {
    return work()
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const { position, context } = error.fields
    const at = source.indexOf(body)
    const whole = position === undefined || at < 0 ? undefined : position + [...source.slice(0, at)].length
    const near = context?.startsWith('near line') ? ` ${context}` : ''
    const where = `compilation of PL/pgSQL function "${name}"${near}`
    error.fields = { ...error.fields, position: whole, context: whole === undefined ? where : undefined }
    throw error
  }
}

/** Runs a body; what it gives is in the frame at the end. */
export function* runBody(
  session: Backend,
  compiled: Compiled,
  args: readonly Value[],
  options: { readonly isVolatile: boolean; readonly isTop: boolean },
): Generator<Pause, Frame, undefined> {
  const frame = newFrame(session, compiled, args, options.isVolatile, options.isTop)
  yield* run(frame)
  return frame
}

export function newFrame(
  session: Backend,
  { code, inputs, initial }: Compiled,
  args: readonly Value[],
  isVolatile: boolean,
  isTop: boolean,
): Frame {
  const values = initial.slice()
  for (let i = 0; i < inputs.length; i++) values[inputs[i]!.slot] = args[i] ?? null
  return new Frame(session, code, values, generationOf(session), { isVolatile, isTop })
}
