/** CALL inside a body: what INOUT and OUT parameters give goes into the variables that stand in their places. */

import type { CallStmt, Node } from '@pgsql/types'
import { bindProcedureCall } from '../../binder/binder.ts'
import type { FunctionRow } from '../../catalog/catalog.ts'
import { originOf } from '../../catalog/types/carried.ts'
import { compileEnv } from '../../executor/executor.ts'
import { evaluate } from '../../executor/expression/evaluate.ts'
import { callsRoutine } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { RecordValue } from '../../types/value.ts'
import { assignValue, type Target } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import { beforeCalls, executionOf } from './expressions.ts'
import type { Frame, Task } from './machine.ts'
import { renew, treeOf } from './queries.ts'
import { isAsBefore } from './scope.ts'
import { contextIn, inQuery } from './texts.ts'
import type { Fragment } from './tree.ts'

export function compileCall(c: Compiler, { line, query }: StatementOf<'sql'>): void {
  c.place(line, 'at CALL')
  c.callsProcedures = true
  const { scope } = c
  let bound: ReturnType<typeof boundCall> | undefined
  c.emit((next) => (frame) => {
    renew(frame)
    try {
      if (bound?.generation !== frame.generation || !isAsBefore(bound.watched, frame.values))
        bound = boundCall(frame, c, scope, query)
      const { row, args, env, hasCalls, targets } = bound
      const x = { ...executionOf(frame.session), parameters: frame.values }
      if (hasCalls) beforeCalls(frame)
      const values = args.map((arg) => evaluate(arg, [], x, env))
      return call(frame, row, values, targets, next)
    } catch (error) {
      throw inQuery(error, query)
    }
  })
}

function boundCall(frame: Frame, c: Compiler, scope: Compiler['scope'], query: Fragment) {
  const { catalog } = frame.session
  const node = callOf(query)
  const { b, variables } = contextIn(frame, c, scope, query.text)
  const { row, args } = bindProcedureCall(b, node.funccall!)
  return {
    row,
    args,
    env: compileEnv(catalog, 'once'),
    hasCalls: callsRoutine(args, catalog) !== undefined,
    targets: placesOf(row, node).map((place) => targetOf(c, scope, place, row.name)),
    generation: frame.generation,
    watched: variables.watched,
  }
}

function callOf(query: Fragment): CallStmt {
  const node = treeOf(query)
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
  const origin = result instanceof RecordValue ? originOf(frame.session.catalog, result.types) : undefined
  renew(frame)
  if (!(result instanceof RecordValue)) return next
  const out = frame.taken(origin, result.values)
  targets.forEach((target, i) => assignValue(frame, target, out[i]!, result.types[i]!))
  return next
}
