/** Runs definitions whose order is only roughly right, in an open transaction. */
import type pg from 'pg'
import { runOne } from './from-files.ts'

/**
 * What is not there yet may come with a later statement: undefined functions, tables, types, schemas, keys that a view groups by or
 * that ON CONFLICT needs, and the rows of a materialized view.
 */
const MISSING = new Set(['42883', '42P01', '42704', '3F000', '42803', '42P10', '55000'])
export const isMissing = (error: unknown): boolean => MISSING.has((error as pg.DatabaseError).code ?? '')

/** In their order; those that lack something wait for the others. Gives those that still lack something, if they `canWait` longer. */
export async function runAll(
  client: pg.ClientBase,
  statements: readonly string[],
  canWait = (_statement: string): boolean => false,
): Promise<readonly string[]> {
  for (let rest = statements; rest.length > 0;) {
    const later: string[] = []
    let failure: unknown
    for (const statement of rest) {
      await client.query('SAVEPOINT alopex_import')
      try {
        await runOne(client, statement)
        await client.query('RELEASE alopex_import')
      } catch (error) {
        await client.query('ROLLBACK TO alopex_import')
        if (!isMissing(error)) throw error
        failure ??= error
        later.push(statement)
      }
    }
    if (later.length === rest.length) {
      if (later.every(canWait)) return later
      throw failure
    }
    rest = later
  }
  return []
}
