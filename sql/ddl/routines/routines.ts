/**
 * CREATE, ALTER FUNCTION and PROCEDURE in language SQL, and CALL (PostgreSQL 15 manual, "CREATE FUNCTION"). A body is a text that is
 * read when it is called, or, written after the standard (RETURN e, BEGIN ATOMIC … END), the text of these words; either is checked
 * when the function is made, unless check_function_bodies is off.
 */

import type {
  AlterFunctionStmt,
  CreateFunctionStmt,
  DefElem,
  FuncCall,
  FunctionParameter,
  Node,
  VariableSetStmt,
} from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import {
  type BindContext,
  bind,
  bindConstantExpression,
  bindProcedureCall,
  bindRoutineResult,
  canCoerce,
  coerceTo,
  resolveTypeName,
  typeName,
} from '../../binder/binder.ts'
import { bodyStatements, standardBody } from '../../binder/routine-body.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { LANGUAGE } from '../../catalog/languages.ts'
import { isPrintable } from '../../catalog/print/routine-text.ts'
import { mayUseSchema, requireLanguage, schemaDenied } from '../../catalog/privileges/privileges.ts'
import { compileEnv } from '../../executor/executor.ts'
import { evaluate } from '../../executor/expression/evaluate.ts'
import { tagOf } from '../../parser/parser.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { checkPlpgsql } from '../../routines/plpgsql/check.ts'
import { compiling } from '../../routines/plpgsql/plpgsql.ts'
import { commandOf } from '../../routines/plpgsql/queries.ts'
import { runProcedure } from '../../routines/procedures.ts'
import { scopeOf } from '../../routines/rights.ts'
import { routineContext } from '../../routines/sql-language.ts'
import type { Backend } from '../../session/backend.ts'
import { mayEndTransaction } from '../../session/control.ts'
import { selectInto } from '../../session/select-into.ts'
import type { Field } from '../../session/session.ts'
import { bindContext, fieldOf, isQueryNode, routineNamesOf, type Statement } from '../../session/statement.ts'
import { define } from '../../session/utility.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { tokensOf } from '../../types/text/tokens.js'
import { RecordValue } from '../../types/value.ts'
import {
  binder,
  bindLocked,
  type Ddl,
  defineDdl,
  qualifiedName,
  requireOwner,
  requireRight,
  roleOf,
  stringNode,
} from '../context.ts'
import { keptBody } from '../kept-texts.ts'
import { changeSettings } from '../privileges/roles.ts'
import { objectNamespace } from '../tables/temporary.ts'
import { followDefaults } from './argument-defaults.ts'
import { isNative, nativeBody } from './native-functions.ts'
import { requireRoutine } from './routine-names.ts'

const FIRST_USER_OID = 16384

type Fields = { -readonly [K in keyof FunctionRow]?: FunctionRow[K] | undefined }

export function registerRoutines(): void {
  defineDdl(
    'CreateFunctionStmt',
    (node) => (node.is_procedure === true ? 'CREATE PROCEDURE' : 'CREATE FUNCTION'),
    createRoutine,
  )
  defineDdl('AlterFunctionStmt', 'ALTER FUNCTION', alterRoutine)
  define(
    'CallStmt',
    async (session, node, call, statement) => {
      const { row, args } = boundCall(session, node.funccall!, statement)
      session.transaction.ensure().beginStatement()
      const x = session.runner.newExecution(session.transaction.ensure(), 0, call.parameters)
      const env = compileEnv(session.catalog, 'once')
      const values = args.map((arg) => evaluate(arg, [], x, env))
      const isTop = mayEndTransaction(session, call)
      const result = await session.waits.drive(runProcedure(session, row, values, isTop))
      const out = result instanceof RecordValue ? result.values : undefined
      const fields = outFields(session, row)
      if (fields !== undefined) {
        if (call.simple) call.sink.fields(fields, [])
        call.sink.row([...(out ?? fields.map(() => null))])
      }
      return 'CALL'
    },
    (session, node, statement) => outFields(session, boundCall(session, node.funccall!, statement).row),
  )
}

// ── CREATE ─────────────────────────────────────────────────────────────────────────────────────────────────────

async function createRoutine(ddl: Ddl, node: CreateFunctionStmt): Promise<string> {
  const { editor, session } = ddl
  const isProcedure = node.is_procedure === true
  const tag = isProcedure ? 'CREATE PROCEDURE' : 'CREATE FUNCTION'
  const { schema, name } = qualifiedName(node.funcname ?? [])
  const options = (node.options ?? []).flatMap((each) => ('DefElem' in each ? [each.DefElem] : []))
  const language = languageOf(options, node.sql_body !== undefined)
  checkLanguage(language)
  requireLanguage(ddl.editor, ddl.session.userOid, language)
  const namespace = await objectNamespace(ddl, schema)
  const parameters = parametersOf(ddl, node, isProcedure, language)
  for (const type of [...(parameters.allArgTypes ?? parameters.argTypes), parameters.returnType])
    requireRight(ddl, 'type', type, 'U')
  const fields: Fields = {}
  optionsOf(ddl, fields, options, isProcedure)
  const native = isNative(language) ? nativeBody(ddl, language, name, asItems(options)) : undefined
  const body = native === undefined ? bodyOf(ddl, node, options, language, parameters.argTypes) : ''
  const existing = editor
    .functionsByName(name)
    .find(
      (row) =>
        row.namespace === namespace.oid &&
        row.argTypes.length === parameters.argTypes.length &&
        row.argTypes.every((type, i) => type === parameters.argTypes[i]),
    )
  if (existing !== undefined) checkReplace(ddl, node, existing, parameters, isProcedure)
  const volatility = fields.volatility ?? 'v'
  const row: FunctionRow = {
    oid: existing?.oid ?? editor.nextOid(),
    name,
    namespace: namespace.oid,
    owner: existing?.owner ?? roleOf(ddl),
    language: LANGUAGE[language],
    kind: isProcedure ? 'p' : 'f',
    strict: fields.strict ?? false,
    volatility,
    parallel: fields.parallel ?? 'u',
    cost: fields.cost ?? (native === undefined ? 100 : 1),
    rows: parameters.returnsSet ? (fields.rows ?? 1000) : 0,
    securityDefiner: fields.securityDefiner ?? false,
    leakproof: fields.leakproof ?? false,
    ...(native ?? { source: '', body }),
    ...(fields.config === undefined ? {} : { config: fields.config }),
    ...(existing?.acl === undefined ? {} : { acl: existing.acl }),
    ...parameters,
  }
  if (fields.rows !== undefined && !row.returnsSet)
    throw sqlError('22023', 'ROWS is not applicable when function does not return a set')
  if (existing !== undefined) await followDefaults(ddl, existing, row)
  if (native !== undefined) {
    editor.put('function', row)
    return tag
  }
  if (session.settings.bool('check_function_bodies') || node.sql_body !== undefined) {
    editor.put('function', row)
    if (language === 'plpgsql') {
      compiling(name, body, ddl.statement.source, () =>
        checking(ddl, row, () => checkPlpgsql(session, row, ddl.statement.source)),
      )
      return tag
    }
    // Every statement of the body is bound in a context of its own; what they name is gathered.
    const [queries] = await bindLocked(ddl, ({ relationsUsed }) => {
      const check = () => checkBody(ddl, row, node, relationsUsed)
      return node.sql_body === undefined ? checking(ddl, row, check) : check()
    })
    if (node.sql_body !== undefined) {
      // A body is kept as its queries, and would be without anything else.
      const utility = standardBody(node.sql_body).find((each) => !isQueryNode(selectInto(each)))
      if (utility !== undefined)
        throw sqlError('0A000', `${commandOf(tagOf(utility))} is not yet supported in unquoted SQL function body`)
      editor.put('function', {
        ...row,
        ...(queries.every(isPrintable) ? { statements: queries } : keptBody(ddl, row)),
      })
    }
  } else editor.put('function', row)
  return tag
}

/**
 * PostgreSQL checks a body under its function's SET clauses. One that is sound under the session's settings passes too: what it
 * names may come to be on its own search path before it is called.
 */
function checking<T>({ session }: Ddl, row: FunctionRow, check: () => T): T {
  try {
    return check()
  } catch (error) {
    if (!(error instanceof SqlError) || row.config === undefined) throw error
    return scopeOf(session, row)(check)
  }
}

function languageOf(options: readonly DefElem[], standard: boolean): string {
  const given = options.find((option) => option.defname === 'language')
  if (given !== undefined) return stringNode(given.arg)!.toLowerCase()
  if (standard) return 'sql'
  throw sqlError('42P13', 'no language specified')
}
function checkLanguage(language: string): asserts language is keyof typeof LANGUAGE {
  if (Object.hasOwn(LANGUAGE, language)) return
  throw sqlError('42704', `language "${language}" does not exist`, {
    hint: 'Use CREATE EXTENSION to load the language into the database.',
  })
}

type Parameters = Pick<
  FunctionRow,
  | 'argTypes'
  | 'allArgTypes'
  | 'argModes'
  | 'argNames'
  | 'variadic'
  | 'defaults'
  | 'argDefaults'
  | 'returnType'
  | 'returnsSet'
>

const MODES: Readonly<Record<NonNullable<FunctionParameter['mode']>, string>> = {
  FUNC_PARAM_IN: 'i',
  FUNC_PARAM_DEFAULT: 'i',
  FUNC_PARAM_OUT: 'o',
  FUNC_PARAM_INOUT: 'b',
  FUNC_PARAM_VARIADIC: 'v',
  FUNC_PARAM_TABLE: 't',
}
const ARGUMENTS_MAX = 100
const POLYMORPHIC: ReadonlySet<number> = new Set([2283, 2277, 2776, 3500, 3831, 4537, 5077, 5078, 5079, 5080, 4538])

function parametersOf(
  ddl: Ddl,
  node: CreateFunctionStmt,
  isProcedure: boolean,
  language: keyof typeof LANGUAGE,
): Parameters {
  const { outs, ...parameters } = declaredParameters(
    ddl,
    node.parameters ?? [],
    isProcedure ? 'procedure' : 'function',
    language,
  )
  return { ...parameters, ...returnOf(ddl, node, outs, isProcedure, language) }
}

/** The parameters of a function, procedure or aggregate, and the types of what comes out through them. */
export function declaredParameters(
  ddl: Ddl,
  nodes: readonly Node[],
  routine: 'function' | 'procedure' | 'aggregate',
  language: keyof typeof LANGUAGE,
): Omit<Parameters, 'returnType' | 'returnsSet'> & { readonly outs: readonly Oid[] } {
  const b = binder(ddl)
  const given = nodes.flatMap((each) => ('FunctionParameter' in each ? [each.FunctionParameter] : []))
  const all: { readonly type: Oid; readonly mode: string; readonly name: string }[] = []
  const defaults: Expression[] = []
  let variadic = oid(0)
  for (const each of given) {
    const { type, setOf } = resolveTypeName(b, each.argType!)
    const mode = MODES[each.mode ?? 'FUNC_PARAM_IN']
    const isInput = 'ibv'.includes(mode)
    if (setOf) throw sqlError('42P13', `${routine}s cannot accept set arguments`)
    const row = ddl.editor.typeRow(type)!
    if (routine === 'aggregate' && !isInput) throw sqlError('0A000', 'aggregates cannot have output arguments')
    if (
      routine !== 'aggregate' &&
      !isNative(language) &&
      row.kind === 'p' &&
      !POLYMORPHIC.has(type) &&
      type !== OID.record
    )
      throw language === 'sql'
        ? sqlError('42P13', `SQL functions cannot have arguments of type ${typeName(b, type)}`)
        : sqlError('0A000', `PL/pgSQL functions cannot accept type ${typeName(b, type)}`)
    const name = each.name ?? ''
    const clash = all.some(
      (other) =>
        name !== '' &&
        other.name === name &&
        ('ibv'.includes(other.mode) === isInput || (language === 'plpgsql' && mode === 't')),
    )
    if (clash) throw sqlError('42P13', `parameter name "${name}" used more than once`)
    if (isInput && variadic !== 0) throw sqlError('42P13', 'VARIADIC parameter must be the last input parameter')
    if (mode === 'v') {
      const elements: Readonly<Record<number, Oid>> = { 2277: oid(2283), 5078: oid(5077), [OID.any]: OID.any }
      variadic = elements[type] ?? (row.isArray ? row.element : oid(0))
      if (variadic === 0) throw sqlError('42P13', 'VARIADIC parameter must be an array')
    }
    if (each.defexpr !== undefined) {
      if (!isInput) throw sqlError('42P13', 'only input parameters can have default values')
      const e = bindConstantExpression(b, each.defexpr)
      if (e.type !== OID.unknown && !canCoerce(b, [e.type], [type], 'assignment'))
        throw sqlError(
          '42804',
          `argument of DEFAULT must be type ${typeName(b, type)}, not type ${typeName(b, e.type)}`,
        )
      defaults.push(POLYMORPHIC.has(type) ? e : coerceTo(b, e, type, -1, 'assignment', 'implicit'))
    } else if (isInput && defaults.length > 0)
      throw sqlError('42P13', 'input parameters after one with a default value must also have defaults')
    all.push({ type, mode, name })
  }
  const inputs = all.filter(({ mode }) => 'ibv'.includes(mode))
  if (inputs.length > ARGUMENTS_MAX)
    throw sqlError('54023', `${routine}s cannot have more than ${ARGUMENTS_MAX} arguments`)
  const outs = all.filter(({ mode }) => 'obt'.includes(mode))
  const plain = all.every(({ mode }) => mode === 'i')
  return {
    argTypes: inputs.map(({ type }) => type),
    ...(plain ? {} : { allArgTypes: all.map(({ type }) => type), argModes: all.map(({ mode }) => mode) }),
    ...(all.some(({ name }) => name !== '') ? { argNames: all.map(({ name }) => name) } : {}),
    variadic,
    ...(defaults.length > 0 ? { defaults } : {}),
    argDefaults: defaults.length,
    outs: outs.map(({ type }) => type),
  }
}

function returnOf(
  ddl: Ddl,
  node: CreateFunctionStmt,
  outs: readonly Oid[],
  isProcedure: boolean,
  language: keyof typeof LANGUAGE,
): { readonly returnType: Oid; readonly returnsSet: boolean } {
  const implied = outs.length === 0 ? undefined : outs.length === 1 && !isProcedure ? outs[0]! : OID.record
  if (node.returnType === undefined) {
    if (isProcedure) return { returnType: implied ?? OID.void, returnsSet: false }
    if (implied === undefined) throw sqlError('42P13', 'function result type must be specified')
    return { returnType: implied, returnsSet: false }
  }
  const b = binder(ddl)
  const { type, setOf } = resolveTypeName(b, node.returnType)
  // RETURNS TABLE (a t) is RETURNS SETOF t.
  const isTable = (node.parameters ?? []).some(
    (each) => 'FunctionParameter' in each && each.FunctionParameter.mode === 'FUNC_PARAM_TABLE',
  )
  if (isTable) return { returnType: implied!, returnsSet: true }
  if (implied !== undefined && type !== implied)
    throw sqlError('42P13', `function result type must be ${typeName(b, implied)} because of OUT parameters`)
  const row = ddl.editor.typeRow(type)
  if (row?.kind === 'p' && !isNative(language) && !POLYMORPHIC.has(type) && type !== OID.record && type !== OID.void) {
    if (language === 'sql') throw sqlError('42P13', `SQL functions cannot return type ${typeName(b, type)}`)
    if (type !== OID.trigger && row.name !== 'event_trigger')
      throw sqlError('0A000', `PL/pgSQL functions cannot return type ${typeName(b, type)}`)
  }
  return { returnType: type, returnsSet: setOf }
}

/** What both CREATE and ALTER take. */
function optionsOf(ddl: Ddl, fields: Fields, options: readonly DefElem[], isProcedure: boolean): void {
  const seen = new Set<string>()
  for (const { defname, arg } of options) {
    if (defname === 'as' || defname === 'language') continue
    if (defname !== 'set' && seen.has(defname!)) throw sqlError('42601', 'conflicting or redundant options')
    seen.add(defname!)
    if (isProcedure && !['security', 'set', 'transform'].includes(defname!))
      throw sqlError('42P13', 'invalid attribute in procedure definition')
    switch (defname) {
      case 'volatility':
        fields.volatility = stringNode(arg)!.charAt(0) as FunctionRow['volatility']
        break
      case 'strict':
        fields.strict = isTrue(arg)
        break
      case 'security':
        fields.securityDefiner = isTrue(arg)
        break
      case 'leakproof':
        fields.leakproof = isTrue(arg)
        if (fields.leakproof && !ddl.session.isSuperuser)
          throw sqlError('42501', 'only superuser can define a leakproof function')
        break
      case 'parallel': {
        const value = stringNode(arg)!
        if (!['safe', 'restricted', 'unsafe'].includes(value))
          throw sqlError('42601', 'parameter "parallel" must be SAFE, RESTRICTED, or UNSAFE')
        fields.parallel = value.charAt(0)
        break
      }
      case 'cost':
        fields.cost = numberOf(arg)
        if (fields.cost <= 0) throw sqlError('22023', 'COST must be positive')
        break
      case 'rows':
        fields.rows = numberOf(arg)
        if (fields.rows <= 0) throw sqlError('22023', 'ROWS must be positive')
        break
      case 'set':
        if (arg !== undefined && 'VariableSetStmt' in arg)
          fields.config = configOf(ddl, fields.config, arg.VariableSetStmt)
        break
      case 'window':
        throw sqlError('42P13', 'SQL functions cannot be window functions')
      default:
        throw notSupported(`the function option ${defname?.toUpperCase()}`)
    }
  }
}
const isTrue = (arg: Node | undefined): boolean => arg !== undefined && 'Boolean' in arg && arg.Boolean.boolval === true
const numberOf = (arg: Node | undefined): number =>
  arg === undefined ? 0 : 'Integer' in arg ? (arg.Integer.ival ?? 0) : 'Float' in arg ? Number(arg.Float.fval) : 0

function configOf(ddl: Ddl, before: readonly string[] | undefined, node: VariableSetStmt): string[] | undefined {
  const settings = changeSettings(ddl, before ?? [], node, !ddl.session.settings.bool('check_function_bodies'))
  return settings.length === 0 ? undefined : settings
}

/** AS 'text', or AS 'file', 'name'. */
function asItems(options: readonly DefElem[]): string[] {
  const as = options.find((option) => option.defname === 'as')?.arg
  return as !== undefined && 'List' in as ? (as.List.items ?? []).map((item) => stringNode(item) ?? '') : []
}

/** The body's text; after the standard, the words of the statement from RETURN or BEGIN ATOMIC on. */
function bodyOf(
  ddl: Ddl,
  node: CreateFunctionStmt,
  options: readonly DefElem[],
  language: string,
  argTypes: readonly Oid[],
): string {
  const as = options.find((option) => option.defname === 'as')?.arg
  if (node.sql_body === undefined) {
    if (as === undefined) throw sqlError('42P13', 'no function body specified')
    const parts = asItems(options)
    if (parts.length > 1) throw sqlError('42P13', `only one AS item needed for language "${language}"`)
    return parts[0] ?? ''
  }
  if (as !== undefined) throw sqlError('42P13', 'duplicate function body specified')
  if (argTypes.some((type) => POLYMORPHIC.has(type)))
    throw sqlError('42P13', 'SQL function with unquoted function body cannot have polymorphic arguments')
  const isReturn = 'ReturnStmt' in node.sql_body
  const { text, source } = ddl.statement
  const from = source.indexOf(text)
  const place = firstLocation(node.sql_body)
  const head = place === undefined ? text : text.slice(0, Buffer.from(source).toString('utf8', 0, place).length - from)
  const last = [...tokensOf(head)].findLast(
    (token) => token.kind === 'word' && token.text.toLowerCase() === (isReturn ? 'return' : 'atomic'),
  )
  if (last === undefined) throw notSupported('this function body')
  const rest = text.slice(last.at + last.text.length).trim()
  return isReturn ? `RETURN ${rest}` : `BEGIN ATOMIC ${rest}`
}
function firstLocation(tree: unknown): number | undefined {
  if (typeof tree !== 'object' || tree === null) return undefined
  let first: number | undefined
  for (const [key, value] of Object.entries(tree)) {
    const here = key === 'location' && typeof value === 'number' && value > 0 ? value : firstLocation(value)
    if (here !== undefined && (first === undefined || here < first)) first = here
  }
  return first
}

/** CREATE OR REPLACE keeps what callers rely on. */
function checkReplace(
  ddl: Ddl,
  node: CreateFunctionStmt,
  existing: FunctionRow,
  made: Parameters,
  isProcedure: boolean,
): void {
  const b = binder(ddl)
  const signature = `${existing.name}(${existing.argTypes.map((type) => typeName(b, type)).join(',')})`
  const word = existing.kind === 'p' ? 'procedure' : existing.kind === 'a' ? 'aggregate' : 'function'
  if (node.replace !== true)
    throw sqlError('42723', `function "${existing.name}" already exists with same argument types`)
  requireOwner(ddl, existing.owner, word, existing.name)
  if (existing.oid < FIRST_USER_OID)
    throw sqlError('42501', `permission denied: "${existing.name}" is a system function`)
  if (existing.kind !== (isProcedure ? 'p' : 'f'))
    throw sqlError('42809', 'cannot change routine kind', {
      detail: `"${existing.name}" is ${word === 'aggregate' ? 'an aggregate function' : `a ${word}`}.`,
    })
  const hint = { hint: `Use DROP ${word.toUpperCase()} ${signature} first.` }
  if (existing.returnType !== made.returnType || existing.returnsSet !== made.returnsSet)
    throw sqlError(
      '42P13',
      `cannot change ${isProcedure ? 'whether a procedure has output parameters' : 'return type of existing function'}`,
      hint,
    )
  const outs = (row: Pick<FunctionRow, 'allArgTypes' | 'argModes' | 'argNames'>): string =>
    (row.argModes ?? [])
      .flatMap((mode, i) => ('obt'.includes(mode) ? [`${row.argNames?.[i] ?? ''} ${row.allArgTypes![i]}`] : []))
      .join(',')
  if (made.returnType === OID.record && outs(existing) !== outs(made))
    throw sqlError('42P13', 'cannot change return type of existing function', {
      detail: 'Row type defined by OUT parameters is different.',
      ...hint,
    })
  const names = (row: Pick<FunctionRow, 'argModes' | 'argNames'>) =>
    (row.argNames ?? []).filter((_, i) => 'ibv'.includes(row.argModes?.[i] ?? 'i'))
  const before = names(existing)
  const after = names(made)
  before.forEach((name, i) => {
    if (name !== '' && name !== after[i])
      throw sqlError('42P13', `cannot change name of input parameter "${name}"`, hint)
  })
  if (existing.argDefaults > made.argDefaults)
    throw sqlError('42P13', 'cannot remove parameter defaults from existing function', hint)
}

/** Binds the statements as a call would, where the types are known; gives what it has bound. */
function checkBody(ddl: Ddl, row: FunctionRow, node: CreateFunctionStmt, used: Set<Oid>): Query[] {
  const { session } = ddl
  const polymorphic = [...row.argTypes, row.returnType].some((type) => POLYMORPHIC.has(type))
  const isChecked = session.settings.bool('check_function_bodies')
  try {
    const { nodes, source } =
      node.sql_body === undefined
        ? bodyStatements(session.strings.ofBody(row))
        : { nodes: standardBody(node.sql_body), source: ddl.statement.source }
    let final: Query | undefined
    const queries: Query[] = []
    const excused: SqlError[] = []
    nodes.forEach((each, i) => {
      if (polymorphic || !isQueryNode(selectInto(each))) return
      const context = routineContext(session, row, source, row.argTypes)
      const query = bindDefined(
        { ...context, routine: { ...context.routine!, isKept: false } },
        each,
        isChecked,
        excused,
      )
      for (const relation of context.relationsUsed) used.add(relation)
      queries.push(query)
      if (i === nodes.length - 1) final = query
    })
    // Such a body is kept as it is bound now, so it cannot wait for what it lacks.
    if (excused.length > 0 && node.sql_body !== undefined && queries.every(isPrintable)) throw excused[0]
    if (!polymorphic && isChecked)
      bindRoutineResult(routineContext(session, row, source, row.argTypes), row, row.argTypes, row.returnType, final)
    return queries
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const { position } = error.fields
    const inBody = node.sql_body === undefined
    const at = inBody ? ddl.statement.source.indexOf(row.body!) : 0
    error.fields = {
      ...error.fields,
      position: position === undefined ? undefined : at < 0 ? undefined : position + at,
      ...(inBody && error.code === '42P13' ? { context: `SQL function "${row.name}"` } : {}),
    }
    throw error
  }
}

/** A dump has functions before the keys of ON CONFLICT and of a hybrid search, and before the triggers and rules that let a view be changed. */
function bindDefined(b: BindContext, node: Node, isChecked: boolean, excused: SqlError[]): Query {
  try {
    return bind(b, node)
  } catch (error) {
    const mayCome = error instanceof SqlError && (error.code === '42P10' || (!isChecked && error.code === '55000'))
    if (!mayCome) throw error
    excused.push(error)
    return bind({ ...b, mentions: [] }, node)
  }
}

// ── ALTER ──────────────────────────────────────────────────────────────────────────────────────────────────────

function alterRoutine(ddl: Ddl, node: AlterFunctionStmt): string {
  const type = node.objtype as 'OBJECT_FUNCTION' | 'OBJECT_PROCEDURE' | 'OBJECT_ROUTINE'
  const row = requireRoutine(ddl, type, node.func!)
  requireOwner(ddl, row.owner, row.kind === 'p' ? 'procedure' : 'function', row.name)
  const { config, ...rest } = row
  const fields: Fields = { ...(config === undefined ? {} : { config }) }
  optionsOf(
    ddl,
    fields,
    (node.actions ?? []).flatMap((each) => ('DefElem' in each ? [each.DefElem] : [])),
    row.kind === 'p',
  )
  if (fields.rows !== undefined && !row.returnsSet)
    throw sqlError('22023', 'ROWS is not applicable when function does not return a set')
  if (row.oid < FIRST_USER_OID) checkBuiltin(row, { ...row, ...fields })
  const { config: settings, ...others } = fields
  ddl.editor.put('function', {
    ...rest,
    ...others,
    ...(settings === undefined ? {} : { config: settings }),
  } as FunctionRow)
  return `ALTER ${type.replace('OBJECT_', '')}`
}

/** What is promised of a built-in function may change, as for an index on `unaccent`. How it runs may not. */
function checkBuiltin(row: FunctionRow, altered: Fields): void {
  const isKept = (['strict', 'securityDefiner', 'config'] as const).every((field) => row[field] === altered[field])
  const staysVolatile = row.volatility !== 'v' || altered.volatility === 'v'
  if (!isKept || !staysVolatile || (altered.parallel !== row.parallel && row.parallel !== 's'))
    throw notSupported('this change of a built-in function')
}

// ── CALL ───────────────────────────────────────────────────────────────────────────────────────────────────────

function boundCall(session: Backend, node: FuncCall, statement: Statement) {
  const b = { ...bindContext(session, statement.source, statement.givenTypes, false), ...routineNamesOf(statement) }
  const bound = bindProcedureCall(b, node)
  const { namespace } = bound.row
  if (!mayUseSchema(session.catalog, session.userOid, namespace))
    throw sqlError('42501', schemaDenied(session.catalog, namespace))
  return bound
}
function outFields(session: Backend, row: FunctionRow): readonly Field[] | undefined {
  const places = (row.argModes ?? []).flatMap((mode, i) => (mode === 'o' || mode === 'b' ? [i] : []))
  const fields = places.map((at, i) =>
    fieldOf(session.catalog, { name: row.argNames?.[at] || `column${i + 1}`, type: row.allArgTypes![at]!, typmod: -1 }),
  )
  return fields.length === 0 ? undefined : fields
}
