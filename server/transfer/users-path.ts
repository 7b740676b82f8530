/** An import's own statements run with an empty search_path. The triggers and checks of a table that is there expect the usual one. */
import type pg from 'pg'

/** For one statement whose own names cannot be taken for a user's. After an error the transaction is lost, and the setting with it. */
export async function underUsersPath<T>(client: pg.ClientBase, work: () => Promise<T>): Promise<T> {
  const [before] = (await client.query<{ search_path: string }>('SHOW search_path')).rows
  await client.query('SET LOCAL search_path TO DEFAULT')
  const result = await work()
  await client.query("SELECT pg_catalog.set_config('search_path', $1, true)", [before!.search_path])
  return result
}
