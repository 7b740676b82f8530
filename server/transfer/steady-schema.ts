/**
 * Alopex's catalogs show the present, and a schema takes many queries. A table that an export does not hold, because it was made after
 * the export began, may come or go between two of them: the schema would have its key without it. So it is read until it is the same twice.
 */
import type pg from 'pg'
import { isMissing } from './run-all.ts'
import type { Schema } from './schema.ts'

const READINGS_MAX = 10

/** In an open transaction. Where definitions never come to rest, gives the last reading and calls `onUnsteady`. */
export async function steadySchema(
  client: pg.ClientBase,
  read: () => Promise<Schema>,
  onUnsteady: () => void,
): Promise<Schema> {
  let last: Schema | undefined
  let failure: unknown
  for (let reading = 0; reading < READINGS_MAX; reading++) {
    await client.query('SAVEPOINT alopex_schema')
    try {
      const schema = await read()
      await client.query('RELEASE alopex_schema')
      if (last !== undefined && definitionsOf(schema) === definitionsOf(last)) return schema
      last = schema
    } catch (error) {
      if (!isMissing(error)) throw error
      failure = error
      await client.query('ROLLBACK TO alopex_schema; RELEASE alopex_schema')
    }
  }
  if (last === undefined) throw failure
  onUnsteady()
  return last
}

/** Sequences go on counting. */
const definitionsOf = ({ before, after }: Schema): string =>
  [...before, ...after].join('\n').replaceAll(/^(SELECT setval\(.*), -?\d+(?:, false)?\)$/gm, '$1')
