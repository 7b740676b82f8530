/** A command that reads at a replica has it catch up first, and says so where it cannot. */
import pg from 'pg'

/** A replica gets all that was committed until now. False: it reaches no primary, or has no room; it may still be the last copy that there is. */
export async function hasCaughtUp(client: pg.ClientBase): Promise<boolean> {
  try {
    await client.query('set local statement_timeout = 0; set local alopex.max_staleness = 0; select 1')
    return true
  } catch (error) {
    if (error instanceof pg.DatabaseError && /^(?:57P03|53|58)/.test(error.code ?? '') && error.severity !== 'FATAL')
      return false
    throw error
  }
}

export const BEHIND = 'this replica could not catch up with its primary'
