/**
 * CREATE AGGREGATE: a state, the function that takes it from row to row, and the one that makes the result of it. What must fit
 * what is checked here, as PostgreSQL's AggregateCreate does; how such an aggregate runs is in executor/aggregate/defined.ts.
 * https://www.postgresql.org/docs/15/sql-createaggregate.html
 */
import type { DefElem, DefineStmt, Node } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import {
  findBinaryOperator,
  findFunction,
  isPolymorphic,
  namesOf,
  operatorMissing,
  resolvePolymorphic,
  typeName,
} from '../../binder/binder.ts'
import type { AggregateDefinition, FunctionRow, Transitions } from '../../catalog/catalog.ts'
import { LANGUAGE } from '../../catalog/languages.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { elementsOf, integerOf, nameNodes, textOf, truthOf, typeOf } from '../attributes.ts'
import { binder, creationNamespace, type Ddl, qualifiedName, requireOwner, roleOf, warning } from '../context.ts'
import { declaredParameters } from './routines.ts'

const ATTRIBUTES = new Set(
  `sfunc finalfunc combinefunc serialfunc deserialfunc msfunc minvfunc mfinalfunc finalfunc_extra mfinalfunc_extra
   finalfunc_modify mfinalfunc_modify sortop basetype hypothetical stype sspace mstype msspace initcond minitcond parallel`.split(
    /\s+/,
  ),
)
/** Names of before PostgreSQL 7.3. */
const OLD_NAMES: Readonly<Record<string, string>> = { sfunc1: 'sfunc', stype1: 'stype', initcond1: 'initcond' }

type Given = ReadonlyMap<string, DefElem>

function attributesOf(ddl: Ddl, node: DefineStmt): Given {
  const given = new Map<string, DefElem>()
  for (const element of elementsOf(node.definition)) {
    const name = OLD_NAMES[element.defname!] ?? element.defname!
    if (ATTRIBUTES.has(name)) given.set(name, element)
    else warning(ddl, '42601', `aggregate attribute "${element.defname}" not recognized`)
  }
  return given
}

export function createAggregate(ddl: Ddl, node: DefineStmt): void {
  const { editor } = ddl
  const { schema, name } = qualifiedName(node.defnames ?? [])
  const namespace = creationNamespace(ddl, schema)
  const given = attributesOf(ddl, node)
  for (const each of ['stype', 'sfunc'])
    if (!given.has(each)) throw sqlError('42P13', `aggregate ${each} must be specified`)
  checkMoving(given)
  const inputs = argumentsOf(ddl, node, given)
  const { argTypes, directArgs } = inputs
  const isOrdered = directArgs >= 0
  const kind = given.has('hypothetical') && truthOf(given.get('hypothetical')!) ? 'h' : isOrdered ? 'o' : 'n'
  if (kind === 'h' && !isOrdered) throw sqlError('42P13', 'only ordered-set aggregates can be hypothetical')
  const shape: Shape = {
    argTypes,
    variadic: inputs.variadic,
    directArgs: isOrdered ? directArgs : 0,
    stepArgs: !isOrdered ? argTypes : directArgs < argTypes.length ? argTypes.slice(directArgs) : argTypes.slice(-1),
    isOrdered,
  }
  if (shape.isOrdered && shape.variadic !== 0 && shape.variadic !== OID.any && directArgs === argTypes.length)
    throw sqlError('0A000', 'a variadic ordered-set aggregate must use VARIADIC type ANY')
  const plain = transitionsOf(ddl, given, shape, PLAIN)
  const moving = given.has('mstype') ? transitionsOf(ddl, given, shape, MOVING) : undefined
  if (moving !== undefined && moving.result !== plain.result)
    throw sqlError(
      '42P13',
      `moving-aggregate implementation returns type ${shown(ddl, moving.result)}, but plain implementation returns type ${shown(ddl, plain.result)}`,
    )
  const { stateType } = plain.transitions
  const combine = supportFunction(ddl, given, 'combinefunc', [stateType, stateType], stateType, 'combine')
  if (combine?.strict === true && stateType === OID.internal)
    throw sqlError(
      '42P13',
      `combine function with transition type ${shown(ddl, stateType)} must not be declared STRICT`,
    )
  checkSerialization(ddl, given, stateType)
  const serialize = supportFunction(ddl, given, 'serialfunc', [OID.internal], OID.bytea, 'serialization')
  const deserialize = supportFunction(
    ddl,
    given,
    'deserialfunc',
    [OID.bytea, OID.internal],
    OID.internal,
    'deserialization',
  )
  const definition: AggregateDefinition = {
    ...plain.transitions,
    kind,
    directArgs: shape.directArgs,
    ...(given.has('sortop') ? { sortOperator: sortOperatorOf(ddl, given.get('sortop')!, argTypes) } : {}),
    ...(combine === undefined ? {} : { combine: combine.oid }),
    ...(serialize === undefined ? {} : { serialize: serialize.oid }),
    ...(deserialize === undefined ? {} : { deserialize: deserialize.oid }),
    ...(moving === undefined
      ? {}
      : { moving: { ...moving.transitions, inverse: inverseOf(ddl, given, shape, moving) } }),
  }
  const existing = editor
    .functionsByName(name)
    .find((row) => row.namespace === namespace.oid && String(row.argTypes) === String(argTypes))
  if (existing !== undefined) checkReplace(ddl, node, existing, definition, plain.result)
  const { directArgs: _, ...parameters } = inputs
  editor.put('function', {
    oid: existing?.oid ?? editor.nextOid(),
    name,
    namespace: namespace.oid,
    owner: existing?.owner ?? roleOf(ddl),
    ...(existing?.acl === undefined ? {} : { acl: existing.acl }),
    ...parameters,
    language: LANGUAGE.internal,
    kind: 'a',
    strict: false,
    returnsSet: false,
    volatility: 'i',
    parallel: parallelOf(given),
    cost: 1,
    rows: 0,
    returnType: plain.result,
    securityDefiner: false,
    leakproof: false,
    source: 'aggregate_dummy',
    aggregate: definition,
  })
}

const shown = (ddl: Ddl, type: Oid): string => typeName(binder(ddl), type)

// ── What it takes ──────────────────────────────────────────────────────────────────────────────────────────────

type Inputs = Pick<FunctionRow, 'argTypes' | 'allArgTypes' | 'argModes' | 'argNames' | 'variadic' | 'argDefaults'> & {
  /** -1: an ordinary aggregate. */ readonly directArgs: number
}

function argumentsOf(ddl: Ddl, node: DefineStmt, given: Given): Inputs {
  const base = given.get('basetype')
  if (node.oldstyle === true) {
    if (base === undefined) throw sqlError('42P13', 'aggregate input type must be specified')
    const argTypes = textOf(base).toLowerCase() === 'any' ? [] : [typeOf(ddl, base)]
    return { argTypes, variadic: oid(0), argDefaults: 0, directArgs: -1 }
  }
  if (base !== undefined) throw sqlError('42P13', 'basetype is redundant with aggregate input type specification')
  const [list, direct] = node.args ?? []
  const nodes: readonly Node[] = list !== undefined && 'List' in list ? (list.List.items ?? []) : []
  const { outs: _, ...parameters } = declaredParameters(ddl, nodes, 'aggregate', 'internal')
  return {
    ...parameters,
    directArgs: direct !== undefined && 'Integer' in direct ? (direct.Integer.ival ?? 0) : -1,
  }
}

function parallelOf(given: Given): string {
  const element = given.get('parallel')
  if (element === undefined) return 'u'
  const value = textOf(element)
  if (!['safe', 'restricted', 'unsafe'].includes(value))
    throw sqlError('42601', 'parameter "parallel" must be SAFE, RESTRICTED, or UNSAFE')
  return value.charAt(0)
}

function sortOperatorOf(ddl: Ddl, element: DefElem, argTypes: readonly Oid[]): Oid {
  const [type] = argTypes
  if (argTypes.length !== 1 || type === undefined)
    throw sqlError('42P13', 'sort operator can only be specified for single-argument aggregates')
  const { schema, name } = qualifiedName(nameNodes(element))
  const b = binder(ddl)
  const row = findBinaryOperator(b, { schema, name }, type, type)
  if (row === undefined) throw operatorMissing(b, { schema, name }, type, type)
  return row.oid
}

function checkReplace(
  ddl: Ddl,
  node: DefineStmt,
  existing: FunctionRow,
  { kind, directArgs }: AggregateDefinition,
  result: Oid,
): void {
  const { name } = existing
  if (node.replace !== true) throw sqlError('42723', `function "${name}" already exists with same argument types`)
  requireOwner(ddl, existing.owner, 'function', name)
  if (existing.kind !== 'a') {
    const word = { f: 'a function', p: 'a procedure', w: 'a window function' }[existing.kind]
    throw sqlError('42809', 'cannot change routine kind', { detail: `"${name}" is ${word}.` })
  }
  const signature = `${name}(${existing.argTypes.map((type) => shown(ddl, type)).join(',')})`
  if (existing.returnType !== result)
    throw sqlError('42P13', 'cannot change return type of existing function', {
      hint: `Use DROP AGGREGATE ${signature} first.`,
    })
  const before = existing.aggregate!
  if (before.kind !== kind)
    throw sqlError('42809', 'cannot change routine kind', {
      detail: `"${name}" is ${{ n: 'an ordinary aggregate function', o: 'an ordered-set aggregate', h: 'a hypothetical-set aggregate' }[before.kind]}.`,
    })
  if (before.directArgs !== directArgs)
    throw sqlError('42P13', 'cannot change number of direct arguments of an aggregate function')
}

// ── States ─────────────────────────────────────────────────────────────────────────────────────────────────────

interface Shape {
  readonly argTypes: readonly Oid[]
  readonly variadic: Oid
  readonly directArgs: number
  /** What a row gives to the transition function, after the state. */
  readonly stepArgs: readonly Oid[]
  readonly isOrdered: boolean
}

/** What the attributes of a plain aggregate are called, and those of a moving one. */
interface Names {
  readonly type: string
  readonly step: string
  readonly final: string
  readonly extra: string
  readonly modify: string
  readonly initial: string
  readonly space: string
}
const PLAIN: Names = {
  type: 'stype',
  step: 'sfunc',
  final: 'finalfunc',
  extra: 'finalfunc_extra',
  modify: 'finalfunc_modify',
  initial: 'initcond',
  space: 'sspace',
}
const MOVING: Names = {
  type: 'mstype',
  step: 'msfunc',
  final: 'mfinalfunc',
  extra: 'mfinalfunc_extra',
  modify: 'mfinalfunc_modify',
  initial: 'minitcond',
  space: 'msspace',
}

interface Made {
  readonly transitions: Transitions
  readonly step: FunctionRow
  readonly result: Oid
}

function transitionsOf(ddl: Ddl, given: Given, shape: Shape, names: Names): Made {
  const stateType = typeOf(ddl, given.get(names.type)!)
  const type = ddl.editor.typeRow(stateType)!
  const isSuperuser = ddl.editor.role(roleOf(ddl))?.superuser === true
  if (type.kind === 'p' && !isPolymorphic(stateType) && !(stateType === OID.internal && isSuperuser))
    throw sqlError('42P13', `aggregate transition data type cannot be ${shown(ddl, stateType)}`)
  checkDetermined(ddl, stateType, shape.argTypes, 'cannot determine transition data type')
  const initial = given.has(names.initial) ? textOf(given.get(names.initial)!) : undefined
  if (initial !== undefined && type.kind !== 'p') ddl.editor.type(stateType).input(initial, -1, ddl.session.context)
  const step = lookUp(ddl, given.get(names.step)!, [stateType, ...shape.stepArgs], shape.variadic)
  if (step.result !== stateType)
    throw sqlError(
      '42804',
      `return type of transition function ${textOf(given.get(names.step)!)} is not ${shown(ddl, stateType)}`,
    )
  const [first] = shape.stepArgs
  if (
    step.row.strict &&
    initial === undefined &&
    (first === undefined || !ddl.editor.binaryCoercible(first, stateType))
  )
    throw sqlError(
      '42P13',
      'must not omit initial value when transition function is strict and transition type is not compatible with input type',
    )
  const takesArguments = given.has(names.extra) && truthOf(given.get(names.extra)!)
  const final = given.get(names.final)
  const extra = takesArguments ? shape.argTypes : shape.argTypes.slice(0, shape.directArgs)
  const last = final && lookUp(ddl, final, [stateType, ...extra], takesArguments ? shape.variadic : oid(0))
  if (last?.row.strict === true && takesArguments)
    throw sqlError('42P13', 'final function with extra arguments must not be declared STRICT')
  const result = last?.result ?? stateType
  checkDetermined(ddl, result, shape.argTypes, 'cannot determine result data type')
  if (result === OID.internal)
    throw sqlError('42P13', 'unsafe use of pseudo-type "internal"', {
      detail: 'A function returning "internal" must have at least one "internal" argument.',
    })
  const stateBytes = given.has(names.space) ? integerOf(given.get(names.space)!) : 0
  return {
    step: step.row,
    result,
    transitions: {
      step: step.row.oid,
      stateType,
      ...(initial === undefined ? {} : { initial }),
      ...(last === undefined ? {} : { final: last.row.oid }),
      ...(takesArguments ? { finalTakesArguments: true } : {}),
      finalModifies: modifiesOf(given.get(names.modify), shape.isOrdered),
      ...(stateBytes === 0 ? {} : { stateBytes }),
    },
  }
}

const MODIFY: Readonly<Record<string, Transitions['finalModifies']>> = {
  read_only: 'r',
  shareable: 's',
  read_write: 'w',
}
function modifiesOf(element: DefElem | undefined, isOrdered: boolean): Transitions['finalModifies'] {
  if (element === undefined) return isOrdered ? 'w' : 'r'
  const found = MODIFY[textOf(element)]
  if (found === undefined)
    throw sqlError('42601', `parameter "${element.defname}" must be READ_ONLY, SHAREABLE, or READ_WRITE`)
  return found
}

/** A polymorphic type has to follow from those of the arguments. */
function checkDetermined(ddl: Ddl, type: Oid, argTypes: readonly Oid[], message: string): void {
  if (!isPolymorphic(type)) return
  const isCompatible = shown(ddl, type).startsWith('anycompatible')
  const family = (each: Oid) => isPolymorphic(each) && shown(ddl, each).startsWith('anycompatible') === isCompatible
  if (argTypes.some(family)) return
  const of = isCompatible
    ? 'anycompatible, anycompatiblearray, anycompatiblenonarray, anycompatiblerange, or anycompatiblemultirange'
    : 'anyelement, anyarray, anynonarray, anyenum, anyrange, or anymultirange'
  throw sqlError('42P13', message, {
    detail: `A result of type ${shown(ddl, type)} requires at least one input of type ${of}.`,
  })
}

// ── Its functions ──────────────────────────────────────────────────────────────────────────────────────────────

/** The function of that name for these arguments, and what it returns for them. Throws 42883, 42804, 42501. */
function lookUp(
  ddl: Ddl,
  element: DefElem,
  types: readonly Oid[],
  variadic: Oid,
): { readonly row: FunctionRow; readonly result: Oid } {
  const b = binder(ddl)
  const names = nameNodes(element)
  const { schema, name } = qualifiedName(names)
  const signature = `${namesOf([...names]).join('.')}(${types.map((type) => typeName(b, type)).join(', ')})`
  const match = findFunction(b, schema, name, types, [], true)
  if (match.kind !== 'found' || match.row.kind !== 'f') throw sqlError('42883', `function ${signature} does not exist`)
  const { row } = match
  if (row.returnsSet) throw sqlError('42804', `function ${signature} returns a set`)
  if (variadic === OID.any && row.variadic !== OID.any)
    throw sqlError('42804', `function ${signature} must accept VARIADIC ANY to be used in this aggregate`)
  const declared = types.map((_, i) => row.argTypes[i] ?? OID.any)
  const settled = settle(ddl, types, declared, row.returnType)
  if (types.some((type, i) => !ddl.editor.binaryCoercible(type, settled.args[i]!)))
    throw sqlError('42804', `function ${signature} requires run-time type coercion`)
  const object = securable(ddl.editor, 'function', row.oid)
  if (object !== undefined && !allows(ddl.editor, roleOf(ddl), object, 'X'))
    throw sqlError('42501', `permission denied for function ${row.name}`)
  return { row, result: settled.result }
}

/** Polymorphic types made those of the arguments, which may be polymorphic themselves. */
function settle(
  ddl: Ddl,
  types: readonly Oid[],
  declared: readonly Oid[],
  result: Oid,
): { readonly args: readonly Oid[]; readonly result: Oid } {
  if (!declared.some(isPolymorphic)) return { args: declared, result }
  if (!types.some(isPolymorphic))
    return resolvePolymorphic(binder(ddl), types, declared, result) ?? { args: declared, result }
  const at = declared.indexOf(result)
  return { args: declared, result: at < 0 ? result : types[at]! }
}

function supportFunction(
  ddl: Ddl,
  given: Given,
  attribute: string,
  types: readonly Oid[],
  wanted: Oid,
  word: string,
): FunctionRow | undefined {
  const element = given.get(attribute)
  if (element === undefined) return undefined
  const { row, result } = lookUp(ddl, element, types, oid(0))
  if (result !== wanted)
    throw sqlError('42804', `return type of ${word} function ${textOf(element)} is not ${shown(ddl, wanted)}`)
  return row
}

function inverseOf(ddl: Ddl, given: Given, shape: Shape, { transitions, step }: Made): Oid {
  const element = given.get('minvfunc')!
  const { stateType } = transitions
  const { row, result } = lookUp(ddl, element, [stateType, ...shape.stepArgs], shape.variadic)
  if (result !== stateType)
    throw sqlError(
      '42804',
      `return type of inverse transition function ${textOf(element)} is not ${shown(ddl, stateType)}`,
    )
  if (row.strict !== step.strict)
    throw sqlError('42P13', "strictness of aggregate's forward and inverse transition functions must match")
  return row.oid
}

function checkMoving(given: Given): void {
  if (given.has('mstype')) {
    for (const each of ['msfunc', 'minvfunc'])
      if (!given.has(each)) throw sqlError('42P13', `aggregate ${each} must be specified when mstype is specified`)
    return
  }
  for (const each of ['msfunc', 'minvfunc', 'mfinalfunc', 'msspace', 'minitcond'])
    if (given.has(each)) throw sqlError('42P13', `aggregate ${each} must not be specified without mstype`)
}

function checkSerialization(ddl: Ddl, given: Given, stateType: Oid): void {
  const both = [given.has('serialfunc'), given.has('deserialfunc')]
  if (both.includes(true) && stateType !== OID.internal)
    throw sqlError(
      '42P13',
      `serialization functions may be specified only when the aggregate transition data type is ${shown(ddl, OID.internal)}`,
    )
  if (both[0] !== both[1])
    throw sqlError('42P13', 'must specify both or neither of serialization and deserialization functions')
}
