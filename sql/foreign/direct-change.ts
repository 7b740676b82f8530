/**
 * An UPDATE or DELETE as one statement for the other server. A view there has no ctid to find its rows again by, so this is the only way
 * to change it. As in PostgreSQL, the statement may read no other table, and use only built-in, immutable functions.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Execution } from '../executor/operator.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import { OID, PG_CATALOG } from '../types/oids.ts'
import { quoted, type RemoteTable } from './remote-table.ts'

/** Undefined: some part of it has to be computed here. */
type Text = string | undefined

/** `width`: of the table's rows, which is all that comes back for RETURNING. */
export function directChange(
  plan: Extract<Plan, { kind: 'update' | 'delete' }>,
  width: number,
  there: RemoteTable,
  x: Execution,
): Text {
  const { input, returning = [] } = plan
  const scan = input.kind === 'project' ? input.input : input
  if (scan.kind !== 'virtual-scan' || scan.table !== plan.table) return undefined
  if (returning.some((e) => some(e, (part) => part.kind === 'column' && part.index >= width))) return undefined
  const overScan = writer(
    scan.wanted.map((attribute) => (attribute > 0 ? there.column(attribute) : undefined)),
    there,
    x,
  )
  const where = scan.filter === undefined ? 'true' : overScan(scan.filter)
  if (plan.kind === 'delete') return whole`DELETE FROM ${there.name} WHERE ${where}`
  const overInput =
    input.kind === 'project'
      ? writer(
          input.targets.map((e) => overScan(e)),
          there,
          x,
        )
      : overScan
  const set = plan.assignments.map(({ column, value }) => whole`${there.column(column)} = ${overInput(value, true)}`)
  return whole`UPDATE ${there.name} SET ${joined(set, ', ')} WHERE ${where}`
}

const whole = (raw: TemplateStringsArray, ...parts: Text[]): Text =>
  parts.includes(undefined) ? undefined : String.raw({ raw }, ...parts)

const joined = (parts: readonly Text[], by: string): Text => (parts.includes(undefined) ? undefined : parts.join(by))

function writer(columns: readonly Text[], there: RemoteTable, { catalog, parameters }: Execution) {
  const nameOf = (row: { readonly name: string; readonly namespace: Oid } | undefined): Text =>
    row?.namespace === PG_CATALOG ? quoted(row.name) : undefined
  const functionName = (fn: Oid): Text =>
    catalog.function(fn)?.volatility === 'i' ? nameOf(catalog.function(fn)) : undefined
  const operatorName = (operator: Oid): Text => {
    const row = catalog.operator(operator)
    return row && nameOf(row) && functionName(row.function) && row.name
  }

  /** `isBare`: a value goes without its type, and takes the one that it meets there. */
  return function write(e: Expression, isBare = false): Text {
    if (e.collation !== undefined) return undefined
    switch (e.kind) {
      case 'column':
        return columns[e.index]
      case 'const':
      case 'param': {
        const literal = there.literal(e.type, e.kind === 'const' ? e.value : parameters[e.index - 1]!)
        return isBare ? literal : whole`${literal}::${nameOf(catalog.typeRow(e.type))}`
      }
      case 'relabel':
        return whole`${write(e.arg)}::${nameOf(catalog.typeRow(e.type))}`
      case 'and':
      case 'or':
        return whole`(${joined(
          e.args.map((arg) => write(arg)),
          ` ${e.kind} `,
        )})`
      case 'not':
        return whole`(NOT ${write(e.arg)})`
      case 'is-null':
        return whole`(${write(e.arg)} IS ${e.negated ? 'NOT NULL' : 'NULL'})`
      case 'distinct':
        return operatorName(e.operator) && whole`(${write(e.left)} IS DISTINCT FROM ${write(e.right)})`
      case 'any-array':
        return whole`(${write(e.left)} ${operatorName(e.operator)} ${e.all ? 'ALL' : 'ANY'} (${write(e.right)}))`
      case 'array':
        return whole`ARRAY[${joined(
          e.elements.map((each) => write(each)),
          ', ',
        )}]::${nameOf(catalog.typeRow(e.type))}`
      case 'call': {
        if (e.variadic) return undefined
        if (e.operator === undefined)
          return whole`${functionName(e.function)}(${joined(
            e.args.map((arg) => write(arg)),
            ', ',
          )})`
        const name = operatorName(e.operator)
        // A column of texts may be an enum there.
        const args = e.args.map((arg) => write(arg, (name === '=' || name === '<>') && arg.type === OID.text))
        return args.length === 1 ? whole`(${name} ${args[0]})` : whole`(${args[0]} ${name} ${args[1]})`
      }
      default:
        return undefined
    }
  }
}
