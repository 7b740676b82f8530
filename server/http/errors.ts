/** Every error is `{"error": {"code": SQLSTATE, "message": …}}`, and its SQLSTATE says the status. */
import { SqlError } from '../../sql/types/error.ts'

/** By code, else by its class; else 400. */
const STATUS: Readonly<Record<string, number>> = {
  '08P01': 400,
  '08007': 502,
  '08': 503,
  '0A': 501,
  '23503': 409,
  '23505': 409,
  '23P01': 409,
  '25006': 403,
  '28P01': 401,
  '28': 403,
  '3D': 404,
  '40': 409,
  '42501': 403,
  '53': 503,
  '54': 413,
  '55': 409,
  '57014': 504,
  '57': 503,
  '58': 500,
  AX001: 412,
  AX002: 503,
  AX003: 504,
  XX: 500,
}

/** For what HTTP has a better status than the SQLSTATE's. */
export class HttpError extends SqlError {
  readonly status: number

  constructor(status: number, code: string, message: string, hint?: string) {
    super(code, message, { hint })
    this.status = status
  }
}

export const statusOf = (error: SqlError): number =>
  error instanceof HttpError ? error.status : (STATUS[error.code] ?? STATUS[error.code.slice(0, 2)] ?? 400)

/** Not Basic: a browser would ask for a password, and then send it by itself. */
export const headersOf = (status: number): Readonly<Record<string, string>> =>
  status === 401 ? { 'www-authenticate': 'Bearer' } : status === 503 ? { 'retry-after': '1' } : {}

/** `more`: where in the request it was. */
export function errorJson({ code, message, fields }: SqlError, more: object = {}): string {
  const { detail, hint, position, schema, table, column, constraint } = fields
  return JSON.stringify({
    error: { code, message, detail, hint, position, schema, table, column, constraint, ...more },
  })
}
