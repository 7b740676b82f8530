/** The one error class of SQL: what a statement ends with, as PostgreSQL's ErrorResponse has it. */
export type SqlState = string

export interface ErrorFields {
  readonly detail?: string | undefined
  readonly hint?: string | undefined
  /** Character position in the statement, from 1. */
  readonly position?: number | undefined
  /** A query that the client has not sent, in which the error is, and where in it. */
  readonly internalQuery?: string | undefined
  readonly internalPosition?: number | undefined
  readonly context?: string | undefined
  readonly schema?: string | undefined
  readonly table?: string | undefined
  readonly column?: string | undefined
  readonly dataType?: string | undefined
  readonly constraint?: string | undefined
  readonly severity?: 'ERROR' | 'FATAL' | 'PANIC'
}

export class SqlError extends Error {
  override readonly name = 'SqlError'
  readonly code: SqlState
  /** Mutable so that an outer layer can add what only it knows (a position, a constraint's table). */
  fields: ErrorFields
  constructor(code: SqlState, message: string, fields: ErrorFields = {}) {
    super(message)
    this.code = code
    this.fields = fields
  }
}

export const sqlError = (code: SqlState, message: string, fields?: ErrorFields): SqlError =>
  new SqlError(code, message, fields)

/** 0A000: what PostgreSQL has and this server does not yet. Names the feature, never ignores it. */
export const notSupported = (feature: string, fields?: ErrorFields): SqlError =>
  new SqlError('0A000', `${feature} is not supported`, fields)

/** A NOTICE, WARNING, INFO, LOG or DEBUG that goes to the client beside the results. */
export interface Notice {
  readonly severity: 'NOTICE' | 'WARNING' | 'INFO' | 'LOG' | 'DEBUG'
  readonly code: SqlState
  readonly message: string
  readonly fields: ErrorFields
}

/** A value's binary form ends too early. */
export const insufficientData = (): SqlError => sqlError('08P01', 'insufficient data left in message')

/** Ends a listener whose notifications would fill the memory that all sessions share. */
export const tooFarBehind = (): SqlError =>
  sqlError('54000', 'terminating connection because too many notifications are waiting for it', {
    severity: 'FATAL',
    hint: 'A session that listens has to end its transactions and read from its connection.',
  })
