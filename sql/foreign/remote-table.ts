/** A foreign table as its server knows it: its names there, and values and conditions as text. */
import type { Oid } from '../../storage/keys/brand.ts'
import { systemColumn } from '../catalog/builtin/system-columns.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { optionMap } from '../catalog/descriptors/foreign.ts'
import type { Execution } from '../executor/operator.ts'
import type { Expression } from '../plan/expression.ts'
import { OID } from '../types/oids.ts'
import { DEFAULT_SETTINGS } from '../types/settings.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import type { TypeContext } from '../types/type.ts'
import type { Value } from '../types/value.ts'

/** Always in quotes: the other server may have more keywords. */
export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** Types that compare alike on every server. */
const ORDERED: ReadonlySet<Oid> = new Set([
  OID.bool,
  OID.int2,
  OID.int4,
  OID.int8,
  OID.numeric,
  OID.date,
  OID.timestamp,
  OID.timestamptz,
  OID.uuid,
])
const TEXTS: ReadonlySet<Oid> = new Set([OID.text, OID.varchar])
const COMPARISONS: ReadonlySet<string> = new Set(['=', '<>', '<', '<=', '>', '>='])
const PG_CATALOG = 11

export class RemoteTable {
  readonly name: string
  /** The table's, over its server's. */
  readonly options: ReadonlyMap<string, string>
  readonly #table: RelationRow
  readonly #x: Execution
  readonly #context: TypeContext

  constructor(table: RelationRow, x: Execution) {
    const { server, options } = table.foreign!
    this.options = optionMap([...x.catalog.own('foreign-server', server)!.options, ...options])
    const schema = this.options.get('schema_name') ?? x.catalog.namespace(table.namespace)!.name
    this.name = `${quoted(schema)}.${quoted(this.options.get('table_name') ?? table.name)}`
    this.#table = table
    this.#x = x
    const { context } = x
    this.#context = {
      settings: DEFAULT_SETTINGS,
      transactionTimestamp: context.transactionTimestamp,
      type: (type) => context.type(type),
      checkDomain: (domain, value) => context.checkDomain?.(domain, value),
      ...(context.names && { names: context.names }),
    }
  }

  column(attribute: number): string {
    const column = this.#table.columns[attribute - 1]
    if (column !== undefined) return quoted(optionMap(column.foreignOptions).get('column_name') ?? column.name)
    const { name } = systemColumn(attribute)
    return name === 'tableoid' ? String(this.#table.oid) : name
  }

  read(attribute: number, text: string | null): Value {
    const { type, typmod } = this.#table.columns[attribute - 1] ?? systemColumn(attribute)
    return text === null ? null : this.#context.type(type).input(text, typmod, this.#context)
  }

  literal(type: Oid, value: Value): string {
    return value === null ? 'NULL' : quoteLiteral(this.#context.type(type).output(value, this.#context))
  }

  /** Holds for at least the rows that `e` holds for; `e` itself is still checked here. `wanted`: the attributes of its columns. */
  condition(e: Expression | undefined, wanted: readonly number[]): string {
    const columnOf = (arg: Expression): string | undefined => {
      if (arg.collation !== undefined && this.#x.catalog.collation(arg.collation)?.isDeterministic === false)
        return undefined
      if (arg.kind === 'relabel' && TEXTS.has(arg.arg.type)) return columnOf(arg.arg)
      return arg.kind === 'column' ? this.column(wanted[arg.index]!) : undefined
    }
    switch (e?.kind) {
      case 'and':
      case 'or':
        return `(${e.args.map((arg) => this.condition(arg, wanted)).join(` ${e.kind} `)})`
      case 'call':
      case 'any-array': {
        const args = e.kind === 'call' ? e.args : [e.left, e.right]
        const operator = portableOperator(this.#x.catalog, e.operator)
        const [left, right] = operator === undefined ? [] : args.map((arg) => columnOf(arg) ?? this.#known(arg))
        if (left === undefined || right === undefined) return 'true'
        return `${left} ${operator} ${e.kind === 'call' ? right : `${e.all ? 'ALL' : 'ANY'} (${right})`}`
      }
      default:
        return 'true'
    }
  }

  /** A value that is the same for all rows of a scan. Texts go without their type: the column may be an enum there. */
  #known(e: Expression): string | undefined {
    const { parameters, outer } = this.#x
    const value =
      e.kind === 'const'
        ? e.value
        : e.kind === 'param'
          ? parameters[e.index - 1]
          : e.kind === 'outer'
            ? outer[e.slot]
            : undefined
    if (value === undefined || this.#x.catalog.collation(e.collation ?? (0 as Oid))?.isDeterministic === false)
      return undefined
    const { name, elementOid } = this.#context.type(e.type)
    return this.literal(e.type, value) + (ORDERED.has(elementOid || e.type) ? `::${name}` : '')
  }
}

/** Its name, if its result depends on no collation and no time zone. */
function portableOperator(catalog: Catalog, operator: Oid | undefined): string | undefined {
  const row = operator === undefined ? undefined : catalog.operator(operator)
  if (row?.namespace !== PG_CATALOG || catalog.function(row.function)?.volatility !== 'i') return undefined
  const isPortable = [row.left, row.right].every((type) => ORDERED.has(type) || (TEXTS.has(type) && row.name === '='))
  return isPortable && COMPARISONS.has(row.name) ? row.name : undefined
}
