/**
 * PREPARE, EXECUTE, DEALLOCATE (PostgreSQL 15 manual, SQL commands). Statements share their names with those that the
 * protocol's Parse makes, so each can run the other's.
 */
import type { ExecuteStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import {
  type BindContext,
  bindConstantExpression,
  canCoerce,
  coerceTo,
  resolveTypeName,
  typeName,
} from '../../binder/binder.ts'
import { compileEnv } from '../../executor/executor.ts'
import { evaluate } from '../../executor/expression/evaluate.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { Field } from '../session.ts'
import { bindContext, inputModifier, makeStatement, prepareQuery, type Statement } from '../statement.ts'
import { define, utilityFor } from '../utility.ts'

export function registerPrepare(): void {
  define('PrepareStmt', async (session, node, _call, statement) => {
    const name = node.name!
    if (session.prepared.has(name)) throw sqlError('42P05', `prepared statement "${name}" already exists`)
    const b = bindContext(session, statement.source, [], true)
    const types = (node.argtypes ?? []).map((each) => {
      const resolved = 'TypeName' in each ? resolveTypeName(b, each.TypeName) : undefined
      return resolved?.type ?? OID.text
    })
    const inner = makeStatement(node.query!, statement.text, statement.source, types)
    if (session.transaction.inBlock) await lockTables(session, inner)
    const { fields } = prepareQuery(session, inner, true)
    session.extended.keepPrepared(name, inner, fields, true, statement.text)
    session.undoAtRestart(() => session.prepared.delete(name))
    session.mayHoldStatements = true
    return 'PREPARE'
  })

  define(
    'ExecuteStmt',
    (session, node, call, statement) => {
      const inner = preparedStatement(session, node.name!)
      if (!inner.isQuery) return session.runner.runStatement(inner, [], call.sink, call.simple)
      const prepared = session.extended.preparedQuery(node.name!)
      const parameters = executeParameters(session, node, prepared.parameterTypes, statement, call.parameters)
      return session.runner.runQuery(inner, prepared, parameters, call.sink, call.simple)
    },
    (session, node) => executeFields(session, node),
  )

  define('DeallocateStmt', (session, node) => {
    if (node.name === undefined || node.name === '') {
      for (const name of [...session.prepared.keys()]) if (name !== '') deallocate(session, name)
      return 'DEALLOCATE ALL'
    }
    deallocate(session, node.name)
    return 'DEALLOCATE'
  })
}

function deallocate(session: Backend, name: string): void {
  const known = session.prepared.get(name)
  if (known === undefined) throw unknownStatement(name)
  session.prepared.delete(name)
  session.undoAtRestart(() => session.prepared.set(name, known))
}

/** In a transaction block PREPARE takes the snapshot, and keeps its tables locked as running the statement would. */
async function lockTables(session: Backend, statement: Statement): Promise<void> {
  const { transaction, waits } = session
  const txn = transaction.beforeWaiting()
  for (const { target, mode } of prepareQuery(session, statement, true).planned.locks) {
    const granted = txn.lockTarget(target, mode, 'wait')
    if (granted instanceof Promise) await waits.interruptible(granted, 'Lock')
  }
  transaction.refreshCatalog()
}

const unknownStatement = (name: string) => sqlError('26000', `prepared statement "${name}" does not exist`)

export function preparedStatement(session: Backend, name: string): Statement {
  return session.extended.preparedStatement(name)
}

function executeFields(session: Backend, node: ExecuteStmt): readonly Field[] | undefined {
  const inner = preparedStatement(session, node.name!)
  if (inner.isQuery) return session.extended.preparedQuery(node.name!).fields
  return utilityFor(inner.tag)?.fields?.(session, inner)
}

/** The values of EXECUTE's list, converted as on assignment. `outer`: of the EXECUTE itself, for $n in the list. */
export function executeParameters(
  session: Backend,
  node: ExecuteStmt,
  types: readonly Oid[],
  statement: Statement,
  outer: readonly Value[],
): Value[] {
  // As in PostgreSQL, a statement without parameters does not look at what it is given.
  const params = types.length === 0 ? [] : (node.params ?? [])
  if (params.length !== types.length) {
    throw sqlError('42601', `wrong number of parameters for prepared statement "${node.name}"`, {
      detail: `Expected ${types.length} parameters but got ${params.length}.`,
    })
  }
  countRun(session, node.name!)
  if (params.length === 0) return []
  const b: BindContext = bindContext(session, statement.source, statement.givenTypes, outer.length === 0)
  const txn = session.transaction.ensure()
  // A stable function in the list does not read at the snapshot of the statement before.
  if (txn.hasBegun) txn.beginStatement()
  const x = session.runner.newExecution(txn, 0, outer)
  const env = compileEnv(session.catalog, 'once')
  const units = preparedStatement(session, node.name!).prepared?.parameterUnits
  return params.map((param, i) => {
    const type = types[i]!
    const e = bindConstantExpression(b, param, 'execute')
    if (e.type !== OID.unknown && !canCoerce(b, [e.type], [type], 'assignment')) {
      throw sqlError(
        '42804',
        `parameter $${i + 1} of type ${typeName(b, e.type)} cannot be coerced to the expected type ${typeName(b, type)}`,
        {
          hint: 'You will need to rewrite or cast the expression.',
        },
      )
    }
    const text = type === OID.interval && 'A_Const' in param ? param.A_Const.sval?.sval : undefined
    const modifier = text === undefined ? -1 : inputModifier(units, i + 1, text)
    return evaluate(coerceTo(b, e, type, modifier, 'assignment', 'implicit'), [], x, env)
  })
}

function countRun(session: Backend, name: string): void {
  const named = session.prepared.get(name)
  if (named === undefined) throw unknownStatement(name)
  named.runs++
  session.undoAtRestart(() => named.runs--)
}
