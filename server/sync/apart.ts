/**
 * What the consistency "ap" does to a database's sequences, and how it is taken back: when the peers are one again, and in a copy of
 * one of them. alopex_sync.apart has a row for each table that syncs only for now, and one for each sequence as it was.
 *
 *     1 2 3 4 5 6 7 CYCLE        the first of two peers: 1 3 5 7 1 …        the second: 2 4 6 2 …
 *
 * A copy has rows of all peers, and the positions of one. So it may count by the old step only behind those rows.
 */
import { SYNC_TRIGGER } from '../../sql/catalog/descriptors/sync-schema.ts'
import { quoteLiteral } from '../../sql/types/text/quote.ts'

/** In a transaction. */
export type Query = <Row extends object>(text: string, values?: unknown[]) => Promise<readonly Row[]>

/** As it was before, with its `last` value then. */
interface Sequence extends Readonly<Record<'name' | 'step' | 'last' | 'start' | 'least' | 'most', string>> {
  readonly cycles: boolean
  /** It has the step that a peer has given it. */
  readonly isDealt: boolean
}

/** In alopex_sync.node: no program's client has this database. */
export const HOME = 'cluster'
const INT8_MAX = 2n ** 63n - 1n
export const USERS_RELATIONS = `pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.oid >= 16384 AND relpersistence <> 't' AND nspname <> 'alopex_sync'`
/** `dealt` is missing before a peer has dealt, and where one of an earlier release has. */
const SEQUENCES = `SELECT name, step::text, last::text, seqcycle AS cycles, (seqincrement = stride) IS TRUE AS "isDealt",
    coalesce(start, seqstart)::text AS start, coalesce(low, seqmin)::text AS least, coalesce(high, seqmax)::text AS most
  FROM alopex_sync.apart a, jsonb_to_record(coalesce(nullif(to_jsonb(a) -> 'dealt', 'null'), '{}')) AS (stride int8, start int8, low int8, high int8),
    pg_sequence, ${USERS_RELATIONS} AND seqrelid = c.oid AND name = format('%I.%I', nspname, relname) AND step IS NOT NULL ORDER BY c.oid`
/** The columns of numbers that own a sequence, or name it in their or their domains' defaults. Those of one that cycles do not tell where it stands. */
const FILLED_COLUMNS = `SELECT format('%s %I.%I', CASE relkind WHEN 'r' THEN 'ONLY' END, nspname, relname) AS relation,
    quote_ident(attname) AS name, seqmin::text AS least, seqmax::text AS most
  FROM (SELECT refobjid, refobjsubid FROM pg_depend
      WHERE classid = 'pg_class'::regclass AND objid = $1::regclass AND refclassid = 'pg_class'::regclass
    UNION SELECT adrelid, adnum FROM pg_depend JOIN pg_attrdef d ON d.oid = objid
      WHERE classid = 'pg_attrdef'::regclass AND refobjid = $1::regclass
    UNION SELECT attrelid, attnum FROM pg_depend JOIN pg_attribute ON atttypid = objid
      WHERE classid = 'pg_type'::regclass AND refobjid = $1::regclass AND NOT atthasdef AND NOT attisdropped) AS filled (relid, place),
    pg_sequence, pg_attribute, pg_type y, ${USERS_RELATIONS} AND relkind IN ('r', 'p')
    AND c.oid = relid AND attrelid = relid AND attnum = place AND seqrelid = $1::regclass AND NOT seqcycle
    AND y.oid = atttypid AND ARRAY[y.oid, typbasetype]::regtype[] && '{int2,int4,int8,numeric}'`

/** The tables that sync, each with its name among peers: that stays when it is renamed, and in a dump. */
const SYNCING = `(SELECT c.oid, format('%I.%I', nspname, relname) AS name,
    convert_from(substr(tgargs, 1, position(decode('00', 'hex') IN tgargs) - 1), 'UTF8') AS known_as
  FROM pg_trigger, ${USERS_RELATIONS} AND tgrelid = c.oid AND tgname = '${SYNC_TRIGGER}') syncing`

/** Only a superuser's table is believed. */
export async function hasTrustedColumn(query: Query, schema: string, table: string, column: string): Promise<boolean> {
  const text = `SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
    WHERE nspname = $1 AND relname = $2 AND attname = $3 AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
      AND (SELECT bool_and(rolsuper) FROM pg_roles WHERE oid IN (relowner, nspowner))`
  return (await query(text, [schema, table, column])).length > 0
}

const isOfPeer = (query: Query): Promise<boolean> => hasTrustedColumn(query, 'alopex_sync', 'apart', 'dealt')

/** Of a table that has just begun to sync. */
export const noteTable = (query: Query, name: string): Promise<void> => noteTables(query, 'oid = $1::regclass', name)

/** Clients go on while tables begin to sync. Those that an earlier release has noted are known by their names alone. */
export async function followRenames(query: Query): Promise<void> {
  await query('ALTER TABLE alopex_sync.apart ADD IF NOT EXISTS known_as text')
  const moved = await query<{ known: string }>(`DELETE FROM alopex_sync.apart
    WHERE known_as IS NOT NULL AND (name, known_as) NOT IN (SELECT name, known_as FROM ${SYNCING}) RETURNING known_as AS known`)
  for (const { known } of moved) await noteTables(query, 'known_as = $1', known)
}

/** The name may have been a sequence's. */
async function noteTables(query: Query, condition: string, value: string): Promise<void> {
  const text = `INSERT INTO alopex_sync.apart (name, known_as) SELECT name, known_as FROM ${SYNCING} WHERE ${condition}
    ON CONFLICT (name) DO UPDATE SET known_as = excluded.known_as, step = NULL, last = NULL`
  await query(text, [value])
}

/** The peer at `place` gets every `peers`-th value. */
export async function dealSequences(query: Query, peers: bigint, place: bigint): Promise<void> {
  await query('ALTER TABLE alopex_sync.apart ADD IF NOT EXISTS dealt jsonb')
  for (const { name, cycles, start, last, least, most, ...sequence } of await query<Sequence>(SEQUENCES)) {
    const step = fitting(BigInt(sequence.step), INT8_MAX / peers)
    const [first, stride] = [BigInt(last) + step * (place + 1n), step * peers]
    const options = [`INCREMENT BY ${stride}`]
    // A cycle begins again at its bound, so each peer needs one of its own.
    const bound = BigInt(step > 0n ? least : most)
    const again = bound + step * (((first - bound) / step) % peers)
    const isShifted = cycles && again > BigInt(least) && again < BigInt(most)
    if (isShifted) options.push(`${step > 0n ? 'MINVALUE' : 'MAXVALUE'} ${again} START ${again}`)
    const next = first >= BigInt(least) && first <= BigInt(most) ? first : isShifted ? again : undefined
    if (next !== undefined) options.push(`RESTART WITH ${next}`)
    await query(`ALTER SEQUENCE ${name} ${options.join(' ')}`)
    // Beyond its end a peer gets nothing more of it.
    if (next === undefined) await query('SELECT setval($1, $2)', [name, last])
    const dealt = JSON.stringify({ stride: `${stride}`, start, low: least, high: most })
    await query('UPDATE alopex_sync.apart SET dealt = $2::text::jsonb WHERE name = $1', [name, dealt])
  }
}

/** An increment is a bigint, whatever the sequence's type. Where the peers' would not be one, they take shorter steps. */
const fitting = (step: bigint, most: bigint): bigint => (step > most ? most : step < -most ? -most : step)

/** `given`: the last values of all peers. `hasLostPeers`: but for those that were removed. */
export async function reuniteSequences(
  query: Query,
  given: (name: string) => readonly bigint[],
  hasLostPeers: boolean,
): Promise<void> {
  for (const sequence of await query<Sequence>(SEQUENCES)) {
    const inRows = hasLostPeers ? await furthestInRows(query, sequence) : undefined
    await undeal(query, goingOn(sequence, [...given(sequence.name), ...(inRows ?? [])]))
  }
}

/** How a sequence goes on as one. */
export interface Undealt {
  readonly name: string
  readonly step: string
  readonly alter: string
  readonly setval: string
}

/** Those of these sequences that get their old steps in a copy of this database. None unless it is a peer's. */
export async function undealt(query: Query, names: readonly string[]): Promise<readonly Undealt[]> {
  if (names.length === 0 || !(await isOfPeer(query))) return []
  const found: (Undealt | undefined)[] = []
  for (const sequence of await query<Sequence>(SEQUENCES))
    if (sequence.isDealt && names.includes(sequence.name)) found.push(await behindRows(query, sequence))
  return found.filter((each) => each !== undefined)
}

/** Makes the copy of a peer's database an ordinary one, and leaves any other alone. Gives what a person has to know. */
export async function leavePeers(query: Query): Promise<readonly string[]> {
  if (!(await isOfPeer(query))) return []
  const notes: string[] = []
  for (const sequence of (await query<Sequence>(SEQUENCES)).filter(({ isDealt }) => isDealt)) {
    const known = await behindRows(query, sequence)
    if (known !== undefined) await undeal(query, known)
    else
      notes.push(
        `${sequence.name} goes on skipping the values of other "ap" nodes: setval it behind theirs, then ${asBefore(sequence)}`,
      )
  }
  // Dead letters are rows that no table has yet, and a program may have given it new peers.
  const needed = await query(
    'SELECT FROM alopex_sync.node WHERE home <> $1 OR EXISTS (SELECT FROM alopex_sync.unapplied)',
    [HOME],
  )
  if (needed.length === 0) await endSync(query)
  else
    notes.push('the tables that began to sync for the consistency "ap" still do: there are dead letters, or new peers')
  return notes
}

export async function endSync(query: Query): Promise<void> {
  await followRenames(query)
  const text = 'SELECT name FROM alopex_sync.apart WHERE step IS NULL AND to_regclass(name) IS NOT NULL'
  for (const { name } of await query<{ name: string }>(text)) await query(`ALTER TABLE ${name} RESET (alopex.sync)`)
  await query('DROP TABLE alopex_sync.apart')
  // Histories that nobody keeps up would bring back rows that are deleted from now on.
  await query(
    'TRUNCATE alopex_sync.rows, alopex_sync.outbox, alopex_sync.tables, alopex_sync.peers, alopex_sync.unapplied',
  )
  await query('UPDATE alopex_sync.node SET id = NULL, writer = NULL, home = NULL')
}

async function undeal(query: Query, { alter, setval }: Undealt): Promise<void> {
  await query(alter)
  await query(setval)
}

/** undefined where rows do not tell how far the others were: its wider step keeps it from their values. */
async function behindRows(query: Query, sequence: Sequence): Promise<Undealt | undefined> {
  const inRows = await furthestInRows(query, sequence)
  if (inRows === undefined) return undefined
  const [own] = await query<{ last: string }>(`SELECT last_value::text AS last FROM ${sequence.name}`)
  return goingOn(sequence, [BigInt(own!.last), ...inRows])
}

const asBefore = ({ name, step, cycles, start, least, most }: Sequence): string =>
  `ALTER SEQUENCE ${name} INCREMENT BY ${step}${cycles ? ` MINVALUE ${least} MAXVALUE ${most} START ${start}` : ''}`

/** Behind the furthest of the values that were `used`; in a cycle, counted from where the peers parted. */
function goingOn(sequence: Sequence, used: readonly bigint[]): Undealt {
  const { name, step, last, cycles, least, most } = sequence
  const distance = (value: bigint): bigint => {
    const ahead = BigInt(step) > 0n ? value - BigInt(last) : BigInt(last) - value
    return cycles && ahead < 0n ? ahead + BigInt(most) - BigInt(least) + 1n : ahead
  }
  const furthest = used.reduce((a, b) => (distance(b) > distance(a) ? b : a))
  return { name, step, alter: asBefore(sequence), setval: `SELECT setval(${quoteLiteral(name)}, ${furthest})` }
}

/**
 * A peer that is not there cannot say how far it had come in a sequence, but its rows do. A value at the sequence's very end is taken
 * for a marker that somebody has inserted: going on from there would leave no numbers. undefined: no column tells.
 */
async function furthestInRows(query: Query, sequence: Sequence): Promise<readonly bigint[] | undefined> {
  const values: bigint[] = []
  const columns = await query<Record<'relation' | 'name' | 'least' | 'most', string>>(FILLED_COLUMNS, [sequence.name])
  for (const { relation, name, least, most } of columns) {
    const [row] = await query<{ value: string | null }>(
      `SELECT trunc(${Number(sequence.step) > 0 ? 'max' : 'min'}(${name})::numeric)::text AS value FROM ${relation}
        WHERE ${name} > ${least} AND ${name} < ${most}`,
    )
    if (row!.value !== null) values.push(BigInt(row!.value))
  }
  return columns.length === 0 ? undefined : values
}
