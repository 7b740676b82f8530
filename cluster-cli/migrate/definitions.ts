/**
 * What a database is beside its rows, as the statements that make it again: all that an export has (server/transfer/schema.ts), and
 * whose things are, who may use them, and policies. Read twice, the two readings also tell whether somebody has run DDL.
 */

import { isDeepStrictEqual } from 'node:util'
import type pg from 'pg'
import { OWN_SCHEMA, RELATIONS, readTables, type Table, USERS } from '../../server/transfer/changes/tables.ts'
import { literal, nameOf } from '../../server/transfer/formats.ts'
import { runAll } from '../../server/transfer/run-all.ts'
import {
  type Extension,
  IS_USERS_ROUTINE,
  NOT_OF_EXTENSION,
  schemaOf,
  TRIGGER_STATES,
} from '../../server/transfer/schema.ts'
import { IS_SUPPORT, POLICY_SUPPORTS, SUPPORT_OWNERS } from '../../server/transfer/supports.ts'
import { SUBSCRIPTION_SCHEMA } from '../../sql/catalog/descriptors/subscription-schema.ts'
import { column } from './connections.ts'

export interface Definitions {
  /** The oid of the one whose changes are followed. Earlier releases have noted none. */
  readonly database?: number
  /** Those that have rows of their own. */
  readonly tables: readonly Table[]
  readonly statements: readonly string[]
  /** By table, the number of its last column: one that is dropped and added again reads the same. Earlier releases noted none. */
  readonly lastColumns?: Readonly<Record<number, number>>
  /** Earlier releases noted none. */
  readonly extensions?: readonly Extension[]
}

const NAME = `format('%I.%I', nspname, relname)`
export const ROUTINES = `pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE ${USERS} AND ${IS_USERS_ROUTINE}`
export const TYPES = `pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE ${USERS} AND ${NOT_OF_EXTENSION('pg_type', 't.oid')}`

/** What has an owner and rights. An owned sequence changes its owner with its table. */
export const OBJECTS = `(
  SELECT 1 AS turn, n.oid, 'SCHEMA' AS kind, quote_ident(nspname) AS name, nspowner AS owner, nspacl AS acl, true AS "isFree"
    FROM pg_namespace n WHERE ${USERS}
  UNION ALL SELECT 2, t.oid, 'TYPE', format('%I.%I', nspname, typname), typowner, typacl, true FROM ${TYPES}
    AND (typtype IN ('e', 'd') OR ${IS_SUPPORT.range('t.oid')} OR (SELECT relkind = 'c' FROM pg_class WHERE oid = typrelid))
  UNION ALL SELECT 3, c.oid, CASE relkind WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, ${NAME}, relowner, relacl,
      relkind <> 'S' OR NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype IN ('a', 'i'))
    FROM ${RELATIONS} AND relkind IN ('r', 'p', 'v', 'm', 'S')
  UNION ALL SELECT 4, p.oid, 'ROUTINE', p.oid::regprocedure::text, proowner, proacl, true FROM ${ROUTINES}
    AND (prokind IN ('f', 'p') OR ${IS_SUPPORT.aggregate('p.oid')})) o`
const roleName = (oid: string): string =>
  `CASE ${oid} WHEN 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(${oid})) END`
const GRANTEE = `${roleName('grantee')} || CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END`

const RIGHTS = [
  ...POLICY_SUPPORTS,
  ...SUPPORT_OWNERS,
  `SELECT format('ALTER %s %s OWNER TO %I', kind, name, pg_get_userbyid(owner)) FROM ${OBJECTS}
     WHERE "isFree" AND (kind, name, pg_get_userbyid(owner)) <> ('SCHEMA', 'public', 'pg_database_owner') ORDER BY turn, oid`,
  `SELECT format('ALTER STATISTICS %s.%I OWNER TO %I', stxnamespace::regnamespace, stxname, pg_get_userbyid(stxowner))
     FROM pg_statistic_ext x, ${RELATIONS} AND stxrelid = c.oid AND relkind <> 'f' ORDER BY x.oid`,
  `SELECT format('REVOKE %s ON %s %s FROM %I', usual.privilege_type, kind, name, pg_get_userbyid(owner))
     FROM ${OBJECTS}, aclexplode(acldefault(CASE kind WHEN 'SCHEMA' THEN 'n' WHEN 'TYPE' THEN 'T' WHEN 'SEQUENCE' THEN 's' WHEN 'TABLE' THEN 'r' ELSE 'f' END::"char", owner)) usual
     WHERE acl IS NOT NULL AND usual.grantee = owner
       AND NOT EXISTS (SELECT FROM aclexplode(acl) kept WHERE kept.grantee = owner AND kept.privilege_type = usual.privilege_type) ORDER BY turn, oid, 1`,
  `SELECT format('REVOKE ALL ON %s %s FROM PUBLIC', kind, name) FROM ${OBJECTS}
     WHERE CASE WHEN (kind, name) = ('SCHEMA', 'public') THEN coalesce(acl::text, '') !~ '[{,]=U' ELSE acl IS NOT NULL END ORDER BY turn, oid`,
  `SELECT format('GRANT %s ON %s %s TO %s', privilege_type, kind, name, ${GRANTEE}) FROM ${OBJECTS}, aclexplode(acl)
     WHERE grantee <> owner AND (kind, name, grantee, privilege_type) <> ('SCHEMA', 'public', 0, 'USAGE') ORDER BY turn, oid, 1`,
  `SELECT format('GRANT %s (%I) ON %s TO %s', privilege_type, attname, ${NAME}, ${GRANTEE})
     FROM pg_attribute, aclexplode(attacl), ${RELATIONS} AND relkind <> 'f' AND attrelid = c.oid AND NOT attisdropped ORDER BY 1`,
  `SELECT format('ALTER TABLE %s ENABLE ROW LEVEL SECURITY', ${NAME}) FROM ${RELATIONS} AND relrowsecurity ORDER BY c.oid`,
  `SELECT format('ALTER TABLE %s FORCE ROW LEVEL SECURITY', ${NAME}) FROM ${RELATIONS} AND relforcerowsecurity ORDER BY c.oid`,
  `SELECT format('CREATE POLICY %I ON %s AS %s FOR %s TO %s', polname, ${NAME}, CASE WHEN polpermissive THEN 'PERMISSIVE' ELSE 'RESTRICTIVE' END,
       CASE polcmd WHEN 'r' THEN 'SELECT' WHEN 'a' THEN 'INSERT' WHEN 'w' THEN 'UPDATE' WHEN 'd' THEN 'DELETE' ELSE 'ALL' END,
       (SELECT string_agg(${roleName('whom')}, ', ') FROM unnest(polroles) whom))
       || coalesce(' USING (' || pg_get_expr(polqual, polrelid) || ')', '') || coalesce(' WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')', '')
     FROM pg_policy y, ${RELATIONS} AND polrelid = c.oid ORDER BY y.oid`,
  `SELECT format('COMMENT ON POLICY %I ON %s IS %L', polname, ${NAME}, description) FROM pg_policy y, pg_description, ${RELATIONS}
     AND polrelid = c.oid AND objoid = y.oid AND classoid = 'pg_policy'::regclass ORDER BY y.oid`,
]

export async function readDefinitions(client: pg.ClientBase): Promise<Definitions> {
  const { before, after, extensions = [] } = await schemaOf(client, [], true, false)
  const statements = [...before, ...after].filter((text) => !isOwn(text)).map(unfilled)
  for (const text of RIGHTS) statements.push(...(await column(client, text)))
  const text =
    'SELECT attrelid, max(attnum) FROM pg_attribute WHERE attrelid >= 16384 AND NOT attisdropped GROUP BY attrelid'
  const { rows } = await client.query<[number, number]>({ text, rowMode: 'array' })
  return { tables: await readTables(client), statements, extensions, lastColumns: Object.fromEntries(rows) }
}

/** Its query may fail while the tables are empty. `refreshViews` fills it. */
const unfilled = (statement: string): string =>
  statement.startsWith('CREATE MATERIALIZED VIEW ')
    ? statement.replace(/(;| WITH NO DATA)?$/, ' WITH NO DATA')
    : statement

/** Rows that are older than such a check may break it: it is added after the last one has come, and so are comments on constraints. */
export const isForTheEnd = (statement: string): boolean =>
  /^ALTER (TABLE|DOMAIN) .* CHECK \(.* NOT VALID$|^COMMENT ON CONSTRAINT /s.test(statement)

const isOwn = (statement: string): boolean =>
  new RegExp(`\\b(${OWN_SCHEMA}|${SUBSCRIPTION_SCHEMA})(\\.|$)`).test(statement)

/** For people: the first thing that is not as it was. undefined: there is none. */
export function difference(then: Definitions, now: Definitions): string | undefined {
  const lacking = (all: readonly string[], others: readonly string[]): string | undefined => {
    const known = new Set(others)
    return all.find((text) => !known.has(text))?.replaceAll(/\s+/g, ' ')
  }
  // Earlier releases noted none of these. One that is new comes with whatever uses it.
  const isNoted = (text: string): boolean => !/^(CREATE|ALTER) (COLLATION|TEXT SEARCH) /.test(text)
  const added = lacking(
    then.statements.every(isNoted) ? now.statements.filter(isNoted) : now.statements,
    then.statements,
  )
  if (added !== undefined) return `it now has ${added.slice(0, 300)}`
  const gone = lacking(then.statements, now.statements)
  if (gone !== undefined) return `it no longer has ${gone.slice(0, 300)}`
  const altered = then.extensions?.find((each) => !now.extensions?.some((other) => isDeepStrictEqual(each, other)))
  if (altered !== undefined) return `the extension ${altered.name} has another version, or other members`
  const known = new Set(then.tables.map((table) => JSON.stringify(table)))
  const other = now.tables.find((table) => !known.has(JSON.stringify(table)))
  if (other !== undefined) return `the table ${nameOf(other)} was made anew, or has another replica identity`
  const renewed = then.lastColumns && now.tables.find(({ oid }) => then.lastColumns![oid] !== now.lastColumns![oid])
  return renewed && `a column of ${nameOf(renewed)} was made anew`
}

export async function isEmpty(client: pg.ClientBase): Promise<boolean> {
  const text = `SELECT FROM ${RELATIONS} AND relkind NOT IN ('i', 'I', 'c') AND ${NOT_OF_EXTENSION('pg_class', 'c.oid')}
    UNION ALL SELECT FROM ${ROUTINES} UNION ALL SELECT FROM ${TYPES}
      AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_type'::regclass AND objid = t.oid AND deptype = 'i') LIMIT 1`
  return (await client.query(text)).rowCount === 0
}

/** Who may connect to the source's database `name`, and do what there: for one that is called `newName`. */
export function databaseRights(client: pg.ClientBase, name: string, newName: string): Promise<string[]> {
  const text = `SELECT format('REVOKE ALL ON DATABASE %I FROM PUBLIC', $2::text), 1 AS turn
      FROM pg_database WHERE datname = $1 AND datacl IS NOT NULL
    UNION ALL SELECT format('GRANT %s ON DATABASE %I TO %s', privilege_type, $2::text, ${GRANTEE}), 2
      FROM pg_database, aclexplode(datacl) WHERE datname = $1 AND grantee <> datdba ORDER BY turn`
  return column(client, text, [name, newName])
}

/** Of the session's database: what each role may do there. A superuser may do all anyway. */
export function rightsOnDatabase(client: pg.ClientBase): Promise<string[]> {
  const text = `SELECT DISTINCT format('%s %s', ${GRANTEE}, privilege_type) COLLATE "C"
    FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba)))
    WHERE datname = current_database() AND grantee NOT IN (SELECT oid FROM pg_roles WHERE rolsuper) ORDER BY 1`
  return column(client, text)
}

/** Partitioned ones too. */
export const tableNames = (client: pg.ClientBase): Promise<string[]> =>
  column(client, `SELECT ${NAME} FROM ${RELATIONS} AND relkind IN ('r', 'p') ORDER BY c.oid`)

/** Those that are in one of `schemaNames`, or own one. */
export const extensionNames = (client: pg.ClientBase): Promise<string[]> =>
  column(
    client,
    `SELECT quote_ident(extname) FROM pg_extension x JOIN pg_namespace n ON n.oid = extnamespace
    WHERE ${USERS} OR x.oid IN (SELECT refobjid FROM pg_depend WHERE classid = 'pg_namespace'::regclass AND deptype = 'e')`,
  )

export const schemaNames = (client: pg.ClientBase): Promise<string[]> =>
  column(client, `SELECT quote_ident(nspname) FROM pg_namespace WHERE ${USERS}`)

/** The materialized ones that have rows. */
const filledViews = (client: pg.ClientBase): Promise<string[]> =>
  column(client, `SELECT ${NAME} FROM ${RELATIONS} AND relkind = 'm' AND relispopulated ORDER BY c.oid`)

/** By name, what changes when a view is refreshed to other rows. */
export async function viewMarks(client: pg.ClientBase): Promise<Map<string, string>> {
  const marks = new Map<string, string>()
  for (const name of await filledViews(client))
    marks.set(
      name,
      (
        await column(
          client,
          `SELECT concat(count(*), ' ', sum(hashtextextended(ROW(v.*)::text COLLATE "C", 0))) FROM ${name} v`,
        )
      )[0]!,
    )
  return marks
}

/** In the target's open transaction. */
export async function refreshViews(
  source: pg.ClientBase,
  target: pg.ClientBase,
  names?: readonly string[],
): Promise<void> {
  await runAll(
    target,
    (names ?? (await filledViews(source))).map((name) => `REFRESH MATERIALIZED VIEW ${name}`),
  )
}

/** What is done after the last row, in the target's open transaction: sequences, checks, and triggers that would have fired twice. */
export async function finish(source: pg.ClientBase, target: pg.ClientBase, { statements }: Definitions): Promise<void> {
  await copySequences(source, target)
  const triggers = (await column(source, TRIGGER_STATES, [null])).filter((text) => !isOwn(text))
  await runAll(target, [...statements.filter(isForTheEnd), ...triggers])
}

/** Writes stand still meanwhile: three round trips, however many there are. */
async function copySequences(source: pg.ClientBase, target: pg.ClientBase): Promise<void> {
  const names = await column(source, `SELECT ${NAME} FROM ${RELATIONS} AND relkind = 'S'`)
  if (names.length === 0) return
  const reading = names.map((name) => `SELECT ${literal(name)} AS name, last_value::text, is_called FROM ${name}`)
  const states = [await source.query(reading.join(';'))].flat().flatMap(({ rows }) => rows)
  await target.query(
    'SELECT setval(name::regclass, last_value, is_called) FROM json_to_recordset($1) AS s (name text, last_value int8, is_called bool)',
    [JSON.stringify(states)],
  )
}
