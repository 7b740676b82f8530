/** CALL inside a body: what INOUT and OUT parameters give goes into the variables that stand in their places. */

import type { CallStmt, Node } from '@pgsql/types'
import { bindProcedureCall } from '../../binder/binder.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { compileEnv } from '../../executor/executor.ts'
import { evaluate } from '../../executor/expression/evaluate.ts'
import { callsRoutine } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { RecordValue } from '../../types/value.ts'
import { assignValue, type Target } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import { beforeCalls, executionOf } from './expressions.ts'
import type { Frame, Task } from './machine.ts'
import { onlyStatement, renew } from './queries.ts'
import { contextIn, inQuery } from './texts.ts'
import type { Fragment } from './tree.ts'

export function compileCall(c: Compiler, { line, query }: StatementOf<'sql'>): void {
  c.place(line, 'at CALL')
  c.callsProcedures = true
  const { scope } = c
  c.emit((next) => (frame) => {
    renew(frame)
    const node = callOf(query)
    const { b } = contextIn(frame, c, scope, query.text)
    try {
      const { row, args } = bindProcedureCall(b, node.funccall!)
      const x = { ...executionOf(frame.session), parameters: frame.values }
      const env = compileEnv(frame.session.catalog, 'once')
      if (callsRoutine(args, frame.session.catalog) !== undefined) beforeCalls(frame)
      const values = args.map((arg) => evaluate(arg, [], x, env))
      const places = placesOf(row, node)
      const targets = places.map((place) => targetOf(c, scope, place, row.name))
      return call(frame, row, values, targets, next)
    } catch (error) {
      throw inQuery(error, query)
    }
  })
}

function callOf({ text }: Fragment): CallStmt {
  const node = onlyStatement(text)
  if (!('CallStmt' in node)) throw sqlError('42601', 'syntax error at or near "CALL"')
  return node.CallStmt
}

/** What stands in the places of OUT and INOUT parameters. */
function placesOf({ argModes = [], argNames }: FunctionRow, node: CallStmt): (Node | undefined)[] {
  const args = node.funccall?.args ?? []
  const argument = (i: number) =>
    args.find((arg, at) => ('NamedArgExpr' in arg ? arg.NamedArgExpr.name === argNames?.[i] : at === i))
  return argModes.flatMap((mode, i) => (mode === 'o' || mode === 'b' ? [argument(i)] : []))
}

function targetOf(c: Compiler, scope: Compiler['scope'], node: Node | undefined, procedure: string): Target {
  const given = node !== undefined && 'NamedArgExpr' in node ? node.NamedArgExpr.arg! : node
  const fields = given !== undefined && 'ColumnRef' in given ? (given.ColumnRef.fields ?? []) : []
  const path = fields.flatMap((field) => ('String' in field ? [field.String.sval ?? ''] : []))
  if (given !== undefined && 'ParamRef' in given) path.push(`$${given.ParamRef.number}`)
  const found = path.length === 0 ? undefined : scope.find(path)
  if (found === undefined || found.variable.constant)
    throw sqlError(
      '42601',
      `procedure parameter of "${procedure}" is an output parameter but corresponding argument is not writable`,
    )
  return { variable: c.variables[found.variable.slot]!, field: found.rest[0] }
}

function* call(
  frame: Frame,
  row: ReturnType<typeof bindProcedureCall>['row'],
  values: readonly (typeof frame.values)[number][],
  targets: readonly Target[],
  next: number,
): Task {
  const result = yield* frame.session.server.routines.callProcedure(frame.session, row, values, frame.isTop)
  renew(frame)
  if (result instanceof RecordValue)
    targets.forEach((target, i) => assignValue(frame, target, result.values[i]!, result.types[i]!))
  return next
}
