/**
 * Subscriptions to publications of PostgreSQL. The statements look at the publisher, make or drop the slot there, and keep a row
 * (catalog/descriptors/subscription-schema.ts); the server sees the row, and does the rest (server/transfer/changes/subscriptions.ts).
 */
import type { AlterSubscriptionStmt, CreateSubscriptionStmt, DefElem, DropSubscriptionStmt, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import {
  type FollowedTable,
  findFollowed,
  SUBSCRIPTION_DEFINITIONS,
  SUBSCRIPTION_SCHEMA,
  SUBSCRIPTION_TABLE,
  SUBSCRIPTIONS,
  TARGETS,
  UNCOPIED,
} from '../../catalog/descriptors/subscription-schema.ts'
import { quoteQualified } from '../../catalog/names.ts'
import { defaultAcl } from '../../catalog/privileges/acl.ts'
import { connectionOptions } from '../../foreign/connection-string.ts'
import { type Link, openLink } from '../../foreign/remote.ts'
import { parseQuery } from '../../parser/parser.ts'
import { silentSink } from '../../routines/silent-sink.ts'
import { preventInBlock } from '../../session/control.ts'
import { checkCommit } from '../../session/nodes/commit-gate.ts'
import { makeStatement } from '../../session/statement.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import type { Row } from '../../types/value.ts'
import { truthOf } from '../attributes.ts'
import { type Ddl, defineDdl, lockName } from '../context.ts'
import { textOf } from '../tables/options.ts'

/** PostgreSQL's options that are taken only as they are by default. */
const FIXED: Readonly<Record<string, boolean>> = {
  create_slot: true,
  binary: false,
  streaming: false,
  two_phase: false,
  disable_on_error: false,
}
/** Making a slot waits for the publisher's open transactions. */
const PATIENCE = "SET statement_timeout = '60s'"
const DROP_ATTEMPTS_MAX = 5

export function registerSubscriptions(): void {
  defineDdl('CreateSubscriptionStmt', 'CREATE SUBSCRIPTION', create)
  defineDdl('AlterSubscriptionStmt', 'ALTER SUBSCRIPTION', alter)
  defineDdl('DropSubscriptionStmt', 'DROP SUBSCRIPTION', drop)
}

async function create(ddl: Ddl, node: CreateSubscriptionStmt): Promise<string> {
  const [name, connection] = [node.subname!, node.conninfo ?? '']
  const { isEnabled = true, copies = true, slot = name, connects = true } = optionsOf(node.options)
  if (!connects) return await restore(ddl, node, slot)
  preventInBlock(ddl.session, ddl.call, 'CREATE SUBSCRIPTION ... WITH (create_slot = true)')
  if (!ddl.session.isSuperuser) throw sqlError('42501', 'must be superuser to create subscriptions')
  if (slot === null) throw notSupported('a new subscription without a slot')
  if ((await find(ddl, name)) !== undefined) throw sqlError('42710', `subscription "${name}" already exists`)
  if (ddl.editor.namespaceByName(SUBSCRIPTION_SCHEMA) === undefined) await makeTable(ddl)
  await addTargets(ddl)
  const publications = node.publication!.map(textOf)
  await atPublisher(connection, async (link) => {
    const tables = await publishedTables(ddl, link, publications)
    const texts = [name, `${isEnabled}`, connection, JSON.stringify(publications), slot, JSON.stringify(tables)]
    await run(ddl, `INSERT INTO ${SUBSCRIPTIONS} VALUES (${texts.map(quoteLiteral).join(', ')})`)
    await update(ddl, name, `targets = ${targetsOf(tables)}`)
    requireCommit(ddl)
    const made = await link.query(
      `SELECT lsn FROM pg_create_logical_replication_slot(${quoteLiteral(slot)}, 'pgoutput')`,
    )
    if (!copies) await update(ddl, name, `position = ${quoteLiteral(made.rows[0]![0]!)}`)
  })
  notice(ddl, `created replication slot "${slot}" on publisher`)
  return 'CREATE SUBSCRIPTION'
}

/** What pg_dump writes for a subscription, after the row that has all about it. As in PostgreSQL, it then waits to be enabled. */
async function restore(ddl: Ddl, node: CreateSubscriptionStmt, slot: string | null): Promise<string> {
  const [name, connection] = [node.subname!, node.conninfo ?? '']
  connectionOptions(connection)
  if (!ddl.session.isSuperuser) throw sqlError('42501', 'must be superuser to create subscriptions')
  const found = await find(ddl, name)
  if (found === undefined) {
    // A dump of definitions has no rows.
    if (ddl.editor.namespaceByName(SUBSCRIPTION_SCHEMA) === undefined) await makeTable(ddl)
    const texts = [name, 'false', connection, JSON.stringify(node.publication!.map(textOf))].map(quoteLiteral)
    await run(
      ddl,
      `INSERT INTO ${SUBSCRIPTIONS} VALUES (${texts.join(', ')}, ${slot === null ? 'NULL' : quoteLiteral(slot)}, 'null')`,
    )
  } else if (found.connection === connection) {
    await addTargets(ddl)
    await update(ddl, name, 'enabled = false, targets = NULL')
  } else throw sqlError('42710', `subscription "${name}" already exists`)
  return 'CREATE SUBSCRIPTION'
}

/** All of a database's belong to the owner of their table: pg_dump names that one. */
export async function keepSubscriptionOwner(ddl: Ddl, name: string, owner: Oid): Promise<void> {
  if ((await find(ddl, name)) === undefined) throw missing(name)
  const { editor } = ddl
  if (editor.relationByName(editor.namespaceByName(SUBSCRIPTION_SCHEMA)!.oid, SUBSCRIPTION_TABLE)!.owner !== owner)
    throw notSupported('giving a subscription another owner')
}

/** Without default privileges: it has passwords, and a trigger on it would run as a superuser. */
async function makeTable(ddl: Ddl): Promise<void> {
  await run(ddl, SUBSCRIPTION_DEFINITIONS)
  const { editor } = ddl
  const schema = editor.namespaceByName(SUBSCRIPTION_SCHEMA)!
  const table = editor.relationByName(schema.oid, SUBSCRIPTION_TABLE)!
  editor.put('namespace', { ...schema, acl: defaultAcl('namespace', schema.owner) })
  editor.put('relation', { ...table, acl: defaultAcl('relation', table.owner) })
}

/** To the table of an earlier release. */
async function addTargets(ddl: Ddl): Promise<void> {
  const { editor } = ddl
  const { columns } = editor.relationByName(editor.namespaceByName(SUBSCRIPTION_SCHEMA)!.oid, SUBSCRIPTION_TABLE)!
  if (!columns.some(({ name }) => name === 'targets')) await run(ddl, `ALTER TABLE ${SUBSCRIPTIONS} ADD ${TARGETS}`)
}

const targetsOf = (tables: readonly FollowedTable[]): string =>
  `ARRAY[${tables.map(([schema, name]) => quoteLiteral(quoteQualified(schema, name))).join(', ')}]::regclass[]::oid[]`

interface Options {
  isEnabled?: boolean
  copies?: boolean
  connects?: boolean
  /** null: NONE. */
  slot?: string | null
}

function optionsOf(nodes: readonly Node[] = []): Options {
  const options: Options = {}
  for (const element of nodes.map((node) => (node as { DefElem: DefElem }).DefElem)) {
    const name = element.defname!
    if (name === 'enabled')
      options.isEnabled = element.arg && 'Boolean' in element.arg ? textOf(element.arg) === 'true' : truthOf(element)
    else if (name === 'copy_data') options.copies = truthOf(element)
    else if (name === 'connect') options.connects = truthOf(element)
    else if (name === 'slot_name') options.slot = textOf(element.arg) === 'none' ? null : textOf(element.arg)
    else if (name === 'synchronous_commit') checkDurability(element)
    else if (!Object.hasOwn(FIXED, name)) throw sqlError('42601', `unrecognized subscription parameter: "${name}"`)
    else if (truthOf(element) !== FIXED[name]) throw notSupported(`a subscription with ${name} = ${!FIXED[name]}`)
  }
  return options
}

/** Every commit is durable, which is no less than these ask for. */
function checkDurability(element: DefElem): void {
  const level = textOf(element.arg).toLowerCase()
  if (level === 'remote_write' || level === 'remote_apply')
    throw notSupported(`a subscription with synchronous_commit = ${level}`)
  if (level !== 'local') truthOf(element)
}

/** Each is a table here too. */
async function publishedTables(
  ddl: Ddl,
  link: Link,
  publications: readonly string[],
): Promise<readonly FollowedTable[]> {
  const list = publications.map(quoteLiteral).join(', ')
  const { rows: kinds } = await link.query("SELECT to_regproc('pg_catalog.alopex_node_list') IS NOT NULL")
  if (kinds[0]![0] === 't')
    throw notSupported('a subscription to an Alopex server', { hint: 'alopex-cluster migrate --live follows one.' })
  const { rows: known } = await link.query(`SELECT pubname FROM pg_publication WHERE pubname IN (${list})`)
  const unknown = publications.find((name) => !known.some(([there]) => there === name))
  if (unknown !== undefined) throw sqlError('42704', `publication "${unknown}" does not exist on the publisher`)
  const { rows } = await link.query(`SELECT DISTINCT schemaname, tablename, relkind = 'r' AND rowfilter IS NULL
      AND coalesce(cardinality(attnames), 0) = (SELECT count(*) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped), c.oid
    FROM pg_publication_tables JOIN pg_class c ON c.oid = format('%I.%I', schemaname, tablename)::regclass WHERE pubname IN (${list})`)
  return rows.map(([schema, name, isWhole, oid]) => {
    const namespace = ddl.editor.namespaceByName(schema!)
    const table = namespace && ddl.editor.relationByName(namespace.oid, name!)
    const full = quoteQualified(schema!, name!)
    if (table === undefined) throw sqlError('42P01', `relation "${schema}.${name}" does not exist`)
    if (isWhole !== 't')
      throw notSupported(`subscribing to ${full} by a row filter, a column list or a partition's root`)
    if (table.kind !== 'r' && table.partitioning === undefined)
      throw notSupported(`a subscription into ${full}, which has no rows of its own,`)
    return [schema!, name!, Number(oid)]
  })
}

async function alter(ddl: Ddl, node: AlterSubscriptionStmt): Promise<string> {
  const { kind, conninfo = '', options } = node
  const name = node.subname!
  const found = await find(ddl, name)
  if (found === undefined) throw missing(name)
  if (kind === 'ALTER_SUBSCRIPTION_REFRESH' || node.publication !== undefined) {
    await refresh(ddl, node, found)
    return 'ALTER SUBSCRIPTION'
  }
  const { isEnabled, slot, ...others } = optionsOf(options)
  const drops = slot === null && isEnabled === undefined && Object.keys(others).length === 0
  if (kind === 'ALTER_SUBSCRIPTION_ENABLED') {
    if (isEnabled && found.slot === null)
      throw sqlError('55000', 'cannot enable subscription that does not have a slot name')
    // It would pass over all changes, and the publisher would forget them.
    if (isEnabled && found.isUnconnected)
      throw notSupported('enabling a subscription that was made with connect = false', {
        hint: 'Drop it, and create it anew.',
      })
    await update(ddl, name, isEnabled ? 'enabled = true, last_error = NULL' : 'enabled = false')
  } else if (kind === 'ALTER_SUBSCRIPTION_CONNECTION') {
    connectionOptions(conninfo)
    await update(ddl, name, `connection = ${quoteLiteral(conninfo)}`)
  } else if (kind === 'ALTER_SUBSCRIPTION_OPTIONS' && drops) {
    if (found.isEnabled) throw sqlError('55000', 'cannot set slot_name = NONE for enabled subscription')
    await update(ddl, name, 'slot = NULL')
  } else throw notSupported('ALTER SUBSCRIPTION ... SKIP, or SET of anything but slot_name = NONE,')
  return 'ALTER SUBSCRIPTION'
}

/** REFRESH, SET, ADD and DROP PUBLICATION. */
async function refresh(ddl: Ddl, node: AlterSubscriptionStmt, found: Found): Promise<void> {
  const name = node.subname!
  const isPlain = node.kind === 'ALTER_SUBSCRIPTION_REFRESH'
  const options = new Map([['copy_data', true]])
  if (!isPlain) options.set('refresh', true)
  for (const element of (node.options ?? []).map((option) => (option as { DefElem: DefElem }).DefElem)) {
    if (!options.has(element.defname!))
      throw sqlError('42601', `unrecognized subscription parameter: "${element.defname}"`)
    options.set(element.defname!, truthOf(element))
  }
  const publications = publicationsAfter(node, found.publications)
  const changes = [`publications = ${quoteLiteral(JSON.stringify(publications))}`]
  if (options.get('refresh') !== false) {
    const what = isPlain ? 'ALTER SUBSCRIPTION ... REFRESH' : 'ALTER SUBSCRIPTION with refresh'
    if (!found.isEnabled) throw sqlError('55000', `${what} is not allowed for disabled subscriptions`)
    preventInBlock(ddl.session, ddl.call, what)
    const published = await atPublisher(found.connection, (link) => publishedTables(ddl, link, publications))
    const tables = await refreshed(ddl, name, published, options.get('copy_data')!)
    changes.push(`tables = ${quoteLiteral(JSON.stringify(tables))}`, `targets = ${targetsOf(tables)}`)
  }
  await update(ddl, name, changes.join(', '))
}

/** What is followed already goes on as it is. A table that has been made anew here is copied like one that is published anew. */
async function refreshed(
  ddl: Ddl,
  name: string,
  published: readonly FollowedTable[],
  copies: boolean,
): Promise<readonly FollowedTable[]> {
  await addTargets(ddl)
  // The subscriber commits no rows meanwhile.
  const own = `FROM ${SUBSCRIPTIONS} WHERE name = ${quoteLiteral(name)}`
  const [[noted, oids]] = (await run(
    ddl,
    `SELECT tables::text, coalesce(to_json(targets::int8[]), '[]')::text ${own} FOR UPDATE`,
  )) as [[string, string]]
  const [followed, targets] = [JSON.parse(noted) as FollowedTable[], JSON.parse(oids) as Oid[]]
  const tables: FollowedTable[] = []
  for (const [schema, table, oid] of published) {
    const here = ddl.editor.relationByName(ddl.editor.namespaceByName(schema)!.oid, table)?.oid
    // Without targets, only the publisher's oid tells a table from an earlier one of its name.
    const same = followed.find(([, , each], i) => (targets.length > 0 ? targets[i] === here : each === oid))
    const known = same ?? findFollowed(followed, { schema, name: table, oid })
    const isReplaced = known !== same
    const full = quoteQualified(schema, table)
    if (isReplaced && copies && (await run(ddl, `SELECT FROM ${full} LIMIT 1`)).length > 0)
      throw sqlError('55000', `table ${full} has been made anew, and has rows that its copy may bring again`, {
        hint: 'TRUNCATE it first, or say WITH (copy_data = false).',
      })
    const since = copies && (known === undefined || isReplaced) ? UNCOPIED : known === undefined ? '0/0' : known[3]
    tables.push(since === undefined ? [schema, table, oid] : [schema, table, oid, since])
  }
  return tables
}

function publicationsAfter(
  { kind, subname, publication }: AlterSubscriptionStmt,
  before: readonly string[],
): readonly string[] {
  if (publication === undefined) return before
  const named = publication.map(textOf)
  const twice = named.find((each, i) => named.indexOf(each) !== i)
  if (twice !== undefined) throw sqlError('42710', `publication name "${twice}" used more than once`)
  if (kind === 'ALTER_SUBSCRIPTION_SET_PUBLICATION') return named
  if (kind === 'ALTER_SUBSCRIPTION_ADD_PUBLICATION') {
    const known = named.find((each) => before.includes(each))
    if (known !== undefined) throw sqlError('42710', `publication "${known}" is already in subscription "${subname}"`)
    return [...before, ...named]
  }
  const unknown = named.find((each) => !before.includes(each))
  if (unknown !== undefined) throw sqlError('42P17', `publication "${unknown}" is not in subscription "${subname}"`)
  const left = before.filter((each) => !named.includes(each))
  if (left.length === 0) throw sqlError('42P17', 'cannot drop all the publications from a subscription')
  return left
}

async function drop(ddl: Ddl, { subname, missing_ok: mayLack }: DropSubscriptionStmt): Promise<string> {
  const name = subname!
  const found = await find(ddl, name)
  if (found === undefined) {
    if (mayLack !== true) throw missing(name)
    notice(ddl, `subscription "${name}" does not exist, skipping`)
    return 'DROP SUBSCRIPTION'
  }
  const { slot, connection } = found
  if (slot !== null) preventInBlock(ddl.session, ddl.call, 'DROP SUBSCRIPTION')
  // Before the row: a subscriber that waits for that would keep the table from being dropped.
  await run(ddl, `LOCK TABLE ${SUBSCRIPTIONS}; DELETE FROM ${SUBSCRIPTIONS} WHERE name = ${quoteLiteral(name)}`)
  if ((await run(ddl, `SELECT FROM ${SUBSCRIPTIONS}`)).length === 0)
    await run(ddl, `DROP TABLE ${SUBSCRIPTIONS}; DROP SCHEMA ${SUBSCRIPTION_SCHEMA}`)
  if (slot === null) return 'DROP SUBSCRIPTION'
  requireCommit(ddl)
  const hint =
    'Use ALTER SUBSCRIPTION ... DISABLE, and ALTER SUBSCRIPTION ... SET (slot_name = NONE), to leave the slot there.'
  if (await atPublisher(connection, (link) => dropSlot(link, slot), hint))
    notice(ddl, `dropped replication slot "${slot}" on publisher`)
  return 'DROP SUBSCRIPTION'
}

/** What is done at the publisher cannot be rolled back, so a commit that would be refused is refused before. */
function requireCommit({ session: { server, transaction } }: Ddl): void {
  if (server.steering !== undefined) checkCommit(server.steering, transaction)
}

/** False: there was none. A subscriber that is just starting may take the slot after its reader has been looked for. */
async function dropSlot(link: Link, slot: string): Promise<boolean> {
  const own = `FROM pg_replication_slots WHERE slot_name = ${quoteLiteral(slot)} AND database = current_database()`
  const text = `SELECT pg_terminate_backend(active_pid, 10000) ${own}; SELECT pg_drop_replication_slot(slot_name) ${own}`
  for (let attempt = 1; ; attempt++) {
    try {
      return (await link.query(text)).rows.length > 0
    } catch (error) {
      const isTaken = error instanceof SqlError && error.code === '55006'
      if (!isTaken || attempt === DROP_ATTEMPTS_MAX) throw error
    }
  }
}

const missing = (name: string): SqlError => sqlError('42704', `subscription "${name}" does not exist`)
const notice = ({ session }: Ddl, message: string): void =>
  session.notice({ severity: 'NOTICE', code: '00000', message, fields: {} })

interface Found {
  readonly isEnabled: boolean
  readonly connection: string
  readonly slot: string | null
  readonly publications: readonly string[]
  /** It has never asked the publisher for its tables. */
  readonly isUnconnected: boolean
}

/** No other statement about a subscription runs until the transaction ends. */
async function find(ddl: Ddl, name: string): Promise<Found | undefined> {
  await lockName(ddl, 'namespace', { name: SUBSCRIPTION_SCHEMA })
  const schema = ddl.editor.namespaceByName(SUBSCRIPTION_SCHEMA)
  if (schema === undefined) return undefined
  if (!ddl.session.isSuperuser) throw sqlError('42501', `must be owner of subscription ${name}`)
  // Its owner could have a superuser run anything.
  if (ddl.editor.role(schema.owner)?.superuser !== true)
    throw sqlError('42501', `the schema "${SUBSCRIPTION_SCHEMA}" does not belong to a superuser`)
  const [row] = await run(
    ddl,
    `SELECT enabled, connection, slot, tables::text = 'null', publications::text FROM ${SUBSCRIPTIONS} WHERE name = ${quoteLiteral(name)}`,
  )
  return (
    row && {
      isEnabled: row[0] as boolean,
      connection: row[1] as string,
      slot: row[2] as string | null,
      isUnconnected: row[3] as boolean,
      publications: JSON.parse(row[4] as string) as string[],
    }
  )
}

/** Whoever applies changes finds another revision, and commits none any more. */
const update = (ddl: Ddl, name: string, change: string): Promise<unknown> =>
  run(ddl, `UPDATE ${SUBSCRIPTIONS} SET ${change}, revision = DEFAULT WHERE name = ${quoteLiteral(name)}`)

async function run({ session }: Ddl, source: string): Promise<readonly Row[]> {
  const rows: Row[] = []
  const sink = { ...silentSink(session, 'a subscription'), row: (values: Row) => void rows.push([...values]) }
  const leave = session.settings.enter(new Map([['search_path', 'pg_catalog, pg_temp']]))
  try {
    for (const { node, text } of await parseQuery(source))
      await session.runner.runInside(makeStatement(node, text, source, []), [], sink)
  } finally {
    leave(true)
  }
  return rows
}

async function atPublisher<T>(connection: string, work: (link: Link) => Promise<T>, hint?: string): Promise<T> {
  const given = new Map([['connect_timeout', '30'], ['user', 'postgres'], ...connectionOptions(connection)])
  const link = openLink('publisher', given, false)
  try {
    await link.query(`${PATIENCE}; SET search_path = pg_catalog`).catch((error: unknown) => {
      const why = (error instanceof SqlError && error.fields.detail) || (error as Error).message
      throw sqlError('08006', `could not connect to the publisher: ${why}`, { hint })
    })
    return await work(link)
  } finally {
    link.close()
  }
}
