/** A COMMIT that fails may have taken effect all the same: its answer may be all that was lost. */
import pg from 'pg'

/** The session has ended, or the server does not know the outcome itself. */
const DOUBTFUL_STATES = /^(08...|57P0.|40003)$/

/** False where the server has refused the COMMIT, or it was never sent. */
export function mayHaveCommitted(error: unknown): boolean {
  if (!(error instanceof pg.DatabaseError)) return !(error as Error).message.endsWith('is not queryable')
  return DOUBTFUL_STATES.test(error.code ?? '') || error.severity === 'FATAL' || error.severity === 'PANIC'
}
