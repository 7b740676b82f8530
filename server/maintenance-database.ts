/**
 * Matters of the whole server need a session too, and a session needs a database. That is `postgres`, which may have been dropped:
 * then it is `template1`, as for PostgreSQL's own tools.
 */

export const MAINTENANCE_DATABASE = 'postgres'
const FALLBACK = 'template1'

/** `work` begins by connecting to the database that it is given. One that somebody has `named` is never replaced by another. */
export async function inMaintenanceDatabase<T>(work: (database: string) => T | Promise<T>, named?: string): Promise<T> {
  try {
    return await work(named ?? MAINTENANCE_DATABASE)
  } catch (error) {
    if (named !== undefined || !isMissing(error)) throw error
    try {
      return await work(FALLBACK)
    } catch (second) {
      throw isMissing(second) ? error : second
    }
  }
}

/** An error that wraps another has that one, or its code, as its cause. */
const isMissing = (error: unknown): boolean =>
  Error.isError(error) ? isMissing((error as { code?: string }).code) || isMissing(error.cause) : error === '3D000'
