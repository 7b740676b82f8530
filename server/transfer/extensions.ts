/**
 * An extension's tables are carried like any others, with all their rows. No catalog says which of them its scripts made and which
 * were added later, so the target finds out by creating the extension first:
 *
 *     the scripts made it    it is emptied, since the source has the scripts' rows too, and gets only the definitions that it lacks
 *     they did not           it is made from the source's definition, and added to the extension
 *
 * pg_dump takes only the rows that `extcondition` selects. That would lose changes to the others, and the two sides could not be compared.
 */
import type pg from 'pg'
import { ConfigError } from '../config/config.ts'
import { literal, quoted } from './formats.ts'
import { runAll } from './run-all.ts'
import { type Extension, NOT_OF_EXTENSION } from './schema.ts'

export interface Prepared {
  /** What is left to run of the source's statements. */
  remaining(statements: readonly string[]): readonly string[]
  /** To run after all of them. */
  readonly closing: readonly string[]
  /** To run after the rows: for the materialized views that scripts have filled. */
  readonly refreshes: readonly string[]
  readonly warnings: readonly string[]
}

const NAME = `format('%I.%I', nspname, c.relname)`
/** Those of the relations named in $1 that belong to an extension. */
const MEMBERS = `(SELECT c.oid, ${NAME} AS name, relkind, relispopulated, extname
  FROM pg_depend JOIN pg_extension x ON x.oid = refobjid JOIN pg_class c ON c.oid = objid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE classid = 'pg_class'::regclass AND deptype = 'e' AND ${NAME} = ANY ($1)) m`

interface Member {
  readonly name: string
  readonly relkind: string
  readonly relispopulated: boolean
  readonly extname: string
}

/**
 * What would act on the rows as they arrive, or give a partition that is attached its indexes twice. The source's statements make
 * it again, at the usual time.
 */
const HINDRANCES = `SELECT extname, name, format('DROP TRIGGER %I ON %s', tgname, name) AS removal, format(' TRIGGER %I ', tgname) AS mention, 0 AS turn
    FROM ${MEMBERS} JOIN pg_trigger ON tgrelid = m.oid WHERE NOT tgisinternal AND tgparentid = 0
  UNION ALL SELECT extname, name, format('ALTER TABLE %s DROP CONSTRAINT %I', name, conname), format(' ADD CONSTRAINT %I ', conname), (contype <> 'f')::int
    FROM ${MEMBERS} JOIN pg_constraint ON conrelid = m.oid WHERE conparentid = 0 AND coninhcount = 0
      AND (contype IN ('f', 'c') OR (relkind = 'p' AND contype IN ('p', 'u')))
  UNION ALL SELECT extname, name, format('DROP INDEX %s', i.oid::regclass), format(' INDEX %I ', relname), 1
    FROM ${MEMBERS} JOIN pg_index ON indrelid = m.oid JOIN pg_class i ON i.oid = indexrelid WHERE i.relkind = 'I' AND NOT relispartition
      AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = i.oid AND contype <> 'f')
  ORDER BY turn`

/** How the statements begin that would make something a second time. */
const HEADS = `SELECT format('CREATE %s %s ', kind, name) FROM ${MEMBERS}, unnest('{TABLE,UNLOGGED TABLE,SEQUENCE,MATERIALIZED VIEW}'::text[]) kind
  UNION ALL SELECT format('ALTER TABLE %s%s ADD CONSTRAINT %I ', scope, name, conname)
    FROM ${MEMBERS} JOIN pg_constraint ON conrelid = m.oid, unnest(ARRAY['', 'ONLY ']) scope
  UNION ALL SELECT substring(pg_get_indexdef(indexrelid) FROM '^.*? USING ') FROM ${MEMBERS} JOIN pg_index ON indrelid = m.oid
  UNION ALL SELECT format(form, inhparent::regclass, name)
    FROM ${MEMBERS} JOIN pg_inherits ON inhrelid = m.oid, unnest(ARRAY['ALTER TABLE %s ATTACH PARTITION %s ', 'ALTER TABLE %2$s INHERIT %1$s ']) form
  UNION ALL SELECT format('CREATE STATISTICS %s.%I ', stxnamespace::regnamespace, stxname) FROM ${MEMBERS} JOIN pg_statistic_ext ON stxrelid = m.oid
  UNION ALL SELECT format('CREATE POLICY %I ON %s ', polname, name) FROM ${MEMBERS} JOIN pg_policy ON polrelid = m.oid`

const VIEW_TRIGGERS = `SELECT substring(pg_get_triggerdef(g.oid) FROM '^.*? FOR EACH ') FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid
  WHERE relkind = 'v' AND NOT ${NOT_OF_EXTENSION('pg_class', 'c.oid')}`

const EVENT_TRIGGERS = `SELECT evtname AS name, CASE evtenabled WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' ELSE '' END AS mode
  FROM pg_event_trigger g JOIN pg_depend ON classid = 'pg_event_trigger'::regclass AND objid = g.oid AND deptype = 'e'
    JOIN pg_extension x ON x.oid = refobjid WHERE evtenabled <> 'D' AND extname <> ALL ($1)`

const KINDS: Readonly<Record<string, string>> = { S: 'SEQUENCE', m: 'MATERIALIZED VIEW' }

/** In the target's open transaction, with an empty search path. `statements`: all of the source's. */
export async function prepareExtensions(
  client: pg.ClientBase,
  extensions: readonly Extension[],
  statements: readonly string[],
): Promise<Prepared> {
  if (extensions.length === 0) return { remaining: (all) => all, closing: [], refreshes: [], warnings: [] }
  const earlier = await versionsIn(client)
  const waiting = await createExtensions(client, extensions, statements)
  const versions = await versionsIn(client)
  // They would take the copy for the user's work, and may log it in the very tables that are being filled.
  const watchers = (await client.query<{ name: string; mode: string }>(EVENT_TRIGGERS, [[...earlier.keys()]])).rows
  for (const { name } of watchers) await client.query(`ALTER EVENT TRIGGER ${quoted(name)} DISABLE`)

  const names = extensions.flatMap(({ relations }) => relations.map(({ identity }) => identity))
  const members = (await client.query<Member>(`SELECT * FROM ${MEMBERS} ORDER BY oid`, [names])).rows
  const tables = members.filter(({ relkind }) => relkind === 'r')
  const warnings = extensions.flatMap((each) => otherVersion(each, versions.get(each.name), tables) ?? [])
  const hindrances = await client.query<Record<'extname' | 'name' | 'removal' | 'mention', string>>(HINDRANCES, [names])
  for (const { extname, name, removal, mention } of hindrances.rows)
    if (!earlier.has(extname) || statements.some((text) => text.includes(mention) && text.includes(` ${name} `)))
      await client.query(removal)
  for (const table of tables) await empty(client, table, earlier.has(table.extname))

  const heads = [...(await column(client, HEADS, [names])), ...(await column(client, VIEW_TRIGGERS))]
  return {
    remaining: (all) =>
      all.filter((text) => !heads.some((head) => `${text} `.startsWith(head))).map((text) => waiting.get(text) ?? text),
    closing: [
      ...(await additions(client, extensions)),
      ...watchers.map(({ name, mode }) => `ALTER EVENT TRIGGER ${quoted(name)} ENABLE ${mode}`),
    ],
    refreshes: members
      .filter(({ relkind, relispopulated }) => relkind === 'm' && relispopulated)
      .map(({ name }) => `REFRESH MATERIALIZED VIEW ${name}`),
    warnings,
  }
}

const column = async (client: pg.ClientBase, text: string, values: unknown[] = []): Promise<string[]> =>
  (await client.query<[string]>({ text, values, rowMode: 'array' })).rows.flat()

async function versionsIn(client: pg.ClientBase): Promise<ReadonlyMap<string, string>> {
  const text = 'SELECT extname, extversion FROM pg_extension'
  return new Map((await client.query<[string, string]>({ text, rowMode: 'array' })).rows)
}

/** Where a script needs something of the user's first, gives the statement to run later in place of the source's. */
async function createExtensions(
  client: pg.ClientBase,
  extensions: readonly Extension[],
  statements: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const ofScripts = extensions.flatMap(({ schemas }) => schemas.map((name) => `CREATE SCHEMA IF NOT EXISTS ${name}`))
  await runAll(
    client,
    statements.filter((text) => text.startsWith('CREATE SCHEMA ') && !ofScripts.includes(text)),
  )
  const waiting = new Map<string, string>()
  for (const { name, version } of extensions) {
    const heads = [name, quoted(name)].map((spelled) => `CREATE EXTENSION IF NOT EXISTS ${spelled} `)
    const plain = statements.find((text) => heads.some((head) => text.startsWith(head)))
    if (plain === undefined) continue
    const [left] = await runAll(client, [`${plain} VERSION ${literal(version)}`], () => true).catch(
      (error: unknown) => {
        // There is no such version here, or it needs a library.
        if (!['22023', '0A000'].includes((error as pg.DatabaseError).code ?? '')) throw error
        return runAll(client, [plain], () => true)
      },
    )
    if (left !== undefined) waiting.set(plain, left)
  }
  return waiting
}

/** Throws where rows of one version would go into the tables of another, without the update scripts between them. */
function otherVersion(
  { name, version }: Extension,
  here: string | undefined,
  tables: readonly Member[],
): string | undefined {
  if (here === undefined || here === version) return undefined
  const text = `the extension ${name} has version ${version} at the source and ${here} at the target`
  if (tables.some(({ extname }) => extname === name))
    throw new ConfigError(`${text}: its tables need the same on both. Install that version, or update the source's`)
  return text
}

async function empty(client: pg.ClientBase, { name, extname }: Member, wasThere: boolean): Promise<void> {
  if ((await client.query(`SELECT FROM ONLY ${name} LIMIT 1`)).rowCount === 0) return
  if (wasThere)
    throw new ConfigError(`${name} already has rows at the target: empty it, or drop the extension ${extname} there`)
  await client.query(`TRUNCATE ONLY ${name}`)
}

/** For the members that no script has made. Only an extension's owner can add them; otherwise they stay ordinary. */
async function additions(client: pg.ClientBase, extensions: readonly Extension[]): Promise<readonly string[]> {
  const owned = await column(client, "SELECT extname FROM pg_extension WHERE pg_has_role(extowner, 'USAGE')")
  const present = new Set(
    await column(client, `SELECT ${NAME} FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace`),
  )
  const statements: string[] = []
  for (const { name, relations } of extensions.filter((each) => owned.includes(each.name)))
    for (const { identity, kind } of relations.filter((each) => !present.has(each.identity))) {
      const parts = await column(client, 'SELECT unnest(parse_ident($1))', [identity])
      statements.push(`ALTER EXTENSION ${quoted(name)} ADD ${KINDS[kind] ?? 'TABLE'} ${parts.map(quoted).join('.')}`)
    }
  return statements
}
