/** An error or notice of a session as node-postgres gives it, whose fields programs look at. */
import { DatabaseError } from 'pg-protocol'
import { type Notice, SqlError } from '../../sql/types/error.ts'
import { errorSource } from '../pgwire/error-sources.ts'

export function reported(from: unknown, severity: string): Error {
  // What is no SqlError is a fault of ours: it keeps its stack.
  if (Error.isError(from) && !(from instanceof SqlError)) return Object.assign(from, { code: 'XX000', severity })
  const { message, code, fields } = from as SqlError | Notice
  const error = new DatabaseError(
    message,
    message.length,
    severity === 'ERROR' || severity === 'FATAL' ? 'error' : 'notice',
  )
  const { context, position, internalPosition, severity: own, ...rest } = fields
  return Object.assign(error, {
    severity: own ?? severity,
    code,
    ...rest,
    where: context,
    position: position?.toString(),
    internalPosition: internalPosition?.toString(),
    ...sourceOf(code, message, position !== undefined),
  })
}

function sourceOf(code: string, message: string, hasPosition: boolean): object {
  const { file, line, routine } = errorSource(code, message, hasPosition) ?? {}
  return { file, line, routine }
}
