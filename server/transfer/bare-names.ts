/**
 * A table that is named without its schema. Commands have always taken public's, and scripts rely on that, so the user's search_path
 * decides only where rows are appended and public has no such table. Wherever it means another table than is taken, a warning says so.
 */
import type pg from 'pg'
import { isBare, type Named, tableCalled } from './table-names.ts'
import { underUsersPath } from './users-path.ts'

export interface Target {
  readonly table: Named
  readonly warnings: readonly string[]
}

/** The table that an import's rows go into, by what the user said. */
export async function targetCalled(client: pg.ClientBase, said: string, isAppending: boolean): Promise<Target> {
  const table = tableCalled(said)
  return isBare(said) ? await bareTarget(client, table.name, isAppending) : { table, warnings: [] }
}

/** The same for a name that is taken as it is, such as a file's. */
export async function bareTarget(client: pg.ClientBase, name: string, isAppending: boolean): Promise<Target> {
  const { meant, isInPublic } = await lookUp(client, name)
  const table = { schema: isAppending && !isInPublic && meant?.isTable === true ? meant.schema : 'public', name }
  return { table, warnings: warningsAbout(table, meant) }
}

/** For a table that was found by its bare name in another way. */
export async function pathWarnings(client: pg.ClientBase, taken: Named): Promise<readonly string[]> {
  return warningsAbout(taken, (await lookUp(client, taken.name)).meant)
}

interface Relation {
  readonly schema: string
  readonly isTable: boolean
}

/** The system's catalogs are never meant: no rows may go into them. */
const RELATIONS = `SELECT nspname AS schema, relkind IN ('r', 'p', 'f') AS "isTable"
  FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relname = $1::name AND relkind IN ('r', 'p', 'f', 'v', 'm') AND nspname !~ '^pg_' AND nspname <> 'information_schema'`

async function lookUp(
  client: pg.ClientBase,
  name: string,
): Promise<{ readonly meant: Relation | undefined; readonly isInPublic: boolean }> {
  const { rows } = await client.query<Relation>(RELATIONS, [name])
  const path = await underUsersPath(client, () =>
    client.query<{ schema: string }>('SELECT pg_catalog.unnest(pg_catalog.current_schemas(false)) AS schema'),
  )
  const [meant] = path.rows.flatMap(({ schema }) => rows.filter((row) => row.schema === schema))
  return { meant, isInPublic: rows.some(({ schema }) => schema === 'public') }
}

const warningsAbout = ({ schema, name }: Named, meant: Relation | undefined): string[] =>
  meant === undefined || meant.schema === schema
    ? []
    : [
        `${schema}.${name} is taken, though your search_path means ${meant.schema}.${name}: give --table with the schema`,
      ]
