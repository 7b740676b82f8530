/** Procedures, whatever they are written in: run by CALL. */

import type { FunctionRow } from '../catalog/catalog.ts'
import { LANGUAGE } from '../catalog/languages.ts'
import type { Pause } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { RecordValue, type Value } from '../types/value.ts'
import { keepCallers } from './context.ts'
import { runPlpgsqlProcedure } from './plpgsql/functions.ts'
import { ownWork, refuseToWait } from './plpgsql/queries.ts'
import { checkExecute, keepingScope } from './rights.ts'
import { runSqlProcedure } from './sql-language.ts'

/** Yields what it waits for; gives the values of OUT and INOUT parameters. `isTop`: it may end the transaction. */
export function* runProcedure(
  session: Backend,
  row: FunctionRow,
  args: readonly Value[],
  isTop: boolean,
): Generator<Pause, Value, undefined> {
  checkExecute(session, row)
  if (row.language === LANGUAGE.plpgsql) return yield* runPlpgsqlProcedure(session, row, args, isTop)
  if (session.mustAnswer) yield* refuseToWait()
  const leave = keepCallers(session, isTop)
  try {
    const out = yield* ownWork(
      session,
      Promise.resolve(keepingScope(session, () => runSqlProcedure(session, row, args))),
    )
    if (out === undefined) return null
    const types = (row.allArgTypes ?? []).filter((_, i) => 'ob'.includes(row.argModes![i]!))
    return new RecordValue(out, types)
  } finally {
    leave()
  }
}
