/**
 * Calls of functions and procedures in PL/pgSQL. Compiled bodies are kept, a session's own.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { parameterTypesOf } from '../../binder/binder.ts'
import { SYSTEM_COLUMNS, VERSION_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { Catalog, FunctionRow } from '../../catalog/catalog.ts'
import { columnInfo } from '../../catalog/descriptors/stored-query.ts'
import { carriedBack, carriedRow } from '../../catalog/types/carried.ts'
import type { Pause } from '../../executor/operator.ts'
import type { Backend } from '../../session/backend.ts'
import { bindContext } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import type { CallInfo } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { typesOf, typmodAt } from '../../types/record/declared-fields.ts'
import type { Occasion, TriggerEvent } from '../../types/trigger.ts'
import { ArrayValue, RecordValue, type Row, type Value } from '../../types/value.ts'
import { inside } from '../context.ts'
import { KeptRoutines } from '../kept-routines.ts'
import { argumentsUnder, Result, resultFrom, taken } from '../passing.ts'
import { isPausing, scopeOf } from '../rights.ts'
import { columnsOfValue, converted, rowOf } from './assign.ts'
import { generationOf } from './generation.ts'
import { Call, Frame, run } from './machine.ts'
import {
  type Compiled,
  compileEventTrigger,
  compileFunction,
  compileTrigger,
  EVENT_TRIGGER,
  newFrame,
  runBody,
  type Signature,
} from './plpgsql.ts'
import { attributesOf, withNamedType } from './scope.ts'

interface Found<T> {
  readonly row: FunctionRow
  readonly version: number
  readonly compiled: T
}
const functions = new KeptRoutines<Compiled>()

/** The body for these types. */
function compiledFor(session: Backend, row: FunctionRow, signature: Signature): Compiled {
  const key = `${row.oid} ${signature.returnType} ${signature.allTypes.join()} ${signature.collation}`
  return functions.get(session, row, key, () => compileFunction(session, row, signature))
}

/** What was found for a place that calls a function: it holds while the catalog does. */
const sites = new WeakMap<CallInfo, Found<Compiled>>()
function compiledAt(session: Backend, row: FunctionRow, call: CallInfo): Compiled {
  const known = sites.get(call)
  const { version } = generationOf(session)
  if (known !== undefined && known.row === row && known.version === version) return known.compiled
  if (row.returnType === OID.trigger || row.returnType === EVENT_TRIGGER) {
    const context = `compilation of PL/pgSQL function "${row.name}" near line 1`
    throw sqlError('0A000', 'trigger functions can only be called as triggers', { context })
  }
  const allTypes = parameterTypesOf(bindContext(session, '', [], true), row, call.argTypes)
  const compiled = compiledFor(session, row, {
    argTypes: call.argTypes,
    returnType: returnTypeOf(row, call),
    allTypes,
    collation: call.collation,
  })
  sites.set(call, { row, version, compiled })
  return compiled
}

/** A `record` parameter takes on the named type of its argument, as a `record` variable does. */
function frameFor(session: Backend, row: FunctionRow, call: CallInfo, given: readonly Value[]): Frame {
  const args = call.madeUnder === undefined ? given : argumentsUnder(session.catalog, call, given)
  const typed = row.argTypes.includes(OID.record)
    ? args.map((arg, i) => (arg instanceof RecordValue ? withNamedType(session.catalog, arg, call.argTypes[i]!) : arg))
    : args
  return newFrame(session, compiledAt(session, row, call), typed, row.volatility === 'v', false)
}

/** The value of a function that returns no set. */
export class PlpgsqlValue extends Call<Value | Result> {
  readonly #session: Backend
  readonly #row: FunctionRow
  readonly #call: CallInfo
  readonly #args: readonly Value[]
  constructor(session: Backend, row: FunctionRow, call: CallInfo, args: readonly Value[]) {
    super()
    this.#session = session
    this.#row = row
    this.#call = call
    this.#args = args
  }

  protected frame(): Frame {
    return frameFor(this.#session, this.#row, this.#call, this.#args)
  }

  protected result(frame: Frame): Value | Result {
    const call = this.#call
    const value = call.columns === undefined ? frame.result : checkedFor(frame, call, this.#row)(frame.result)
    return call.madeUnder === undefined ? value : new Result(frame.generation.catalog, value)
  }
}

/** The function's values, and what it waits for. */
export function* runPlpgsqlFunction(
  session: Backend,
  row: FunctionRow,
  call: CallInfo,
  args: readonly Value[],
): Generator<Value | Pause, void, undefined> {
  if (!row.returnsSet) {
    yield taken(call, yield* new PlpgsqlValue(session, row, call, args))
    return
  }
  const frame = frameFor(session, row, call, args)
  yield* run(frame)
  const fits = checkedFor(frame, call, row)
  const { rows, rowsUnder = [] } = frame
  if (rows === undefined) return
  try {
    let [count, at] = [0, 0]
    for (const batch of rows.batches())
      for (const [value] of batch) {
        while (rowsUnder[at + 1]?.first === count) at++
        count++
        yield resultFrom(rowsUnder[at]!.catalog, call, fits(value!))
      }
  } finally {
    rows.close()
  }
}

const POLYMORPHIC: ReadonlySet<number> = new Set([2283, 2277, 2776, 3500, 3831, 4537, 5077, 5078, 5079, 5080, 4538])
const returnTypeOf = ({ returnType }: FunctionRow, call: CallInfo): Oid =>
  POLYMORPHIC.has(returnType) ? call.returnType : returnType

/** A column definition list says what the rows of a function that returns record are. */
function checkedFor(
  frame: Frame,
  { columns, context }: CallInfo,
  { returnType }: FunctionRow,
): (value: Value) => Value {
  if (columns === undefined || returnType !== OID.record) return (value) => value
  const { session, code } = frame
  const hasModifiers = columns.some(({ typmod }) => typmod !== -1)
  const name = (type: Oid): string => context.names?.typeName(type) ?? String(type)
  const refuse = (detail: string) =>
    sqlError('42804', 'returned record type does not match expected record type', { detail })
  const caller = {
    context: `PL/pgSQL function ${code.signature} while casting return value to function's return type`,
  }
  const check = (value: Value): Value => {
    if (!(value instanceof RecordValue)) return value
    const { types } = value
    if (types.length !== columns.length)
      throw refuse(
        `Number of returned columns (${types.length}) does not match expected column count (${columns.length}).`,
      )
    columns.forEach(({ type }, i) => {
      if (types[i] !== type)
        throw refuse(`Returned type ${name(types[i]!)} does not match expected type ${name(type)} in column ${i + 1}.`)
    })
    if (!hasModifiers) return value
    // PostgreSQL refuses a field that was not declared with the column's length or scale.
    const values = columns.map((column, i) =>
      converted(frame, value.values[i]!, column.type, typmodAt(types, i), column),
    )
    return new RecordValue(values, typesOf(columns), value.names)
  }
  return (value) => inside(session, caller, () => check(value))
}

// ── Triggers ───────────────────────────────────────────────────────────────────────────────────────────────────

/** A trigger function made ready for one trigger and operation. */
interface ReadyTrigger {
  readonly compiled: Compiled
  readonly old: number
  readonly new: number
  readonly system: readonly number[]
  /** What a call's variables begin with, the TG_ ones filled in. */
  readonly values: readonly Value[]
  readonly types: readonly Oid[]
  readonly names: readonly string[]
  readonly transitions: Frame['transitions']
}
const triggers = new KeptRoutines<ReadyTrigger>()
const occasions = new WeakMap<Backend, WeakMap<Occasion, Found<ReadyTrigger>>>()

function readyTrigger(session: Backend, row: FunctionRow, event: TriggerEvent): ReadyTrigger {
  let all = occasions.get(session)
  if (all === undefined) occasions.set(session, (all = new WeakMap()))
  const known = all.get(event.on)
  const { version } = generationOf(session)
  if (known !== undefined && known.version === version && known.row === row) return known.compiled
  const key = JSON.stringify([event.on, ...event.transitions.keys()])
  const compiled = triggers.get(session, row, key, () => newTrigger(session, row, event))
  all.set(event.on, { row, version, compiled })
  return compiled
}

function newTrigger(session: Backend, row: FunctionRow, { on, transitions }: TriggerEvent): ReadyTrigger {
  const table = session.catalog.relation(on.table)!
  const { compiled, variables } = compileTrigger(session, row, table.rowType)
  const columns = table.columns.filter((column) => !column.dropped)
  const { values } = newFrame(session, compiled, [], true, false)
  const { args } = on
  const given: Readonly<Record<string, Value>> = {
    tg_name: on.trigger,
    tg_when: on.timing === 'instead' ? 'INSTEAD OF' : on.timing.toUpperCase(),
    tg_level: on.level.toUpperCase(),
    tg_op: on.operation.toUpperCase(),
    tg_relid: table.oid,
    tg_relname: table.name,
    tg_table_name: table.name,
    tg_table_schema: session.catalog.namespace(table.namespace)?.name ?? null,
    tg_nargs: args.length,
    tg_argv: args.length === 0 ? null : new ArrayValue(args, [args.length], [0]),
  }
  for (const [name, { slot }] of variables.given) values[slot] = given[name]!
  const infos = columns.map((column) => columnInfo(column))
  return {
    compiled,
    old: variables.old.slot,
    new: variables.new.slot,
    system: variables.system.map(({ slot }) => slot),
    values,
    types: typesOf(columns),
    names: columns.map((column) => column.name),
    transitions: transitions.size === 0 ? undefined : new Map([...transitions.keys()].map((name) => [name, infos])),
  }
}

/** The row that a trigger function returns; undefined for NULL. Its variables never change a row that is given: they copy it. */
export class PlpgsqlTrigger extends Call<Row | undefined> {
  readonly #session: Backend
  readonly #row: FunctionRow
  readonly #event: TriggerEvent
  #types: readonly Oid[] = []
  constructor(session: Backend, row: FunctionRow, event: TriggerEvent) {
    super()
    this.#session = session
    this.#row = row
    this.#event = event
  }

  protected frame(): Frame {
    const session = this.#session
    const event = this.#event
    const ready = readyTrigger(session, this.#row, event)
    const { types, names } = ready
    this.#types = types
    const values = ready.values.slice()
    const generation = generationOf(session)
    const origin = event.madeUnder && { catalog: event.madeUnder as Catalog, types }
    if (event.old !== undefined)
      values[ready.old] = new RecordValue(carriedRow(origin, generation.catalog, event.old, undefined), types, names)
    if (event.new !== undefined)
      values[ready.new] = new RecordValue(carriedRow(origin, generation.catalog, event.new, undefined), types, names)
    if (ready.system.length > 0) {
      const all = [systemValues(event, 'old'), systemValues(event, 'new')].flat()
      for (const [i, slot] of ready.system.entries()) values[slot] = all[i]!
    }
    const frame = new Frame(session, ready.compiled.code, values, generation, IN_A_STATEMENT)
    frame.transitions = ready.transitions
    return frame
  }

  protected result(frame: Frame): Row | undefined {
    const row = this.#returned(frame)
    const { madeUnder, on } = this.#event
    if (row === undefined || madeUnder === undefined || on.timing === 'after') return row
    const origin = { catalog: frame.generation.catalog, types: this.#types }
    return carriedRow(origin, madeUnder as Catalog, row, undefined, carriedBack)
  }

  #returned(frame: Frame): Row | undefined {
    const { result, code } = frame
    if (!(result instanceof RecordValue)) return undefined
    const { level, timing } = this.#event.on
    if (level !== 'row' || timing === 'after' || result.types === this.#types) return result.values
    const { catalog } = this.#session
    return inside(this.#session, { context: `PL/pgSQL function ${code.signature} during function exit` }, () => {
      this.#checkStructure(result.types)
      // A row does not know its values' lengths and scales: they are brought to those of the columns.
      const fields = attributesOf(catalog, catalog.relation(this.#event.on.table)!.rowType)!
      return rowOf(frame, fields, result.values, columnsOfValue(result)).values
    })
  }

  /** The row is stored as it is: a value of another type would get past its column's type and domain. */
  #checkStructure(types: readonly Oid[]): void {
    const wanted = this.#types
    const refuse = (detail: string) =>
      sqlError('42804', 'returned row structure does not match the structure of the triggering table', { detail })
    if (types.length !== wanted.length)
      throw refuse(
        `Number of returned columns (${types.length}) does not match expected column count (${wanted.length}).`,
      )
    const name = (type: Oid): string => this.#session.context.names.typeName(type) ?? String(type)
    const i = wanted.findIndex((type, place) => type !== types[place])
    if (i >= 0)
      throw refuse(
        `Returned type ${name(types[i]!)} does not match expected type ${name(wanted[i]!)} in column ${i + 1}.`,
      )
  }
}
/** A row that is not written yet has zeros. */
const systemValues = (event: TriggerEvent, row: 'old' | 'new'): Value[] =>
  event[row] === undefined
    ? SYSTEM_COLUMNS.map(() => null)
    : [...(event.versions?.[row] ?? VERSION_COLUMNS.map(() => 0)), event.on.table]
const IN_A_STATEMENT = { isVolatile: true, isTop: false } as const

const eventTriggers = new KeptRoutines<ReturnType<typeof compileEventTrigger>>()

/** `event`, `tag`: TG_EVENT and TG_TAG. */
export function* plpgsqlEventTrigger(
  session: Backend,
  row: FunctionRow,
  event: string,
  tag: string,
): Generator<Pause, void, undefined> {
  const made = eventTriggers.get(session, row, String(row.oid), () => compileEventTrigger(session, row))
  const frame = newFrame(session, made.compiled, [], true, false)
  frame.values[made.event.slot] = event
  frame.values[made.tag.slot] = tag
  yield* run(frame)
}

/** Yields what it waits for; gives the values of OUT and INOUT parameters. */
export function* runPlpgsqlProcedure(
  session: Backend,
  row: FunctionRow,
  args: readonly Value[],
  isTop: boolean,
): Generator<Pause, Value, undefined> {
  const allTypes = row.allArgTypes ?? row.argTypes
  // What belongs to one transaction cannot outlive it.
  const isFree = isTop && !row.securityDefiner && (row.config?.length ?? 0) === 0
  // Its first step compiles it: the types of its variables are found by its own search path and rights.
  function* body(): Generator<Pause, Frame, undefined> {
    const compiled = compiledFor(session, row, { argTypes: row.argTypes, returnType: row.returnType, allTypes })
    return yield* runBody(session, compiled, args, { isVolatile: true, isTop: isFree })
  }
  const steps = body()
  const scope = scopeOf(session, row)
  const next = (): IteratorResult<Pause, Frame> => steps.next()
  try {
    for (;;) {
      const { value, done } = scope(next, isPausing)
      if (done) return value.result === '' ? null : value.result
      yield value
    }
  } finally {
    steps.return(undefined as never)
  }
}
