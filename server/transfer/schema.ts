/**
 * A database's tables, and what belongs to them, as the statements that make them again: of any server that has PostgreSQL's
 * catalogs. Names are whole, so the statements mean the same whatever the search path is.
 *
 *     before the rows   schemas, types, sequences, functions, tables
 *     after them        partitions, keys, checks, indexes, foreign keys, where sequences are, views, triggers, comments
 */
import type pg from 'pg'

export interface Table {
  readonly schema: string
  readonly name: string
  /** Those that rows are read into: not the generated ones. */
  readonly columns: readonly string[]
  /** Columns written in SQL's text form, because the format cannot hold one of their values. */
  readonly textColumns?: readonly string[]
  /** The row count of a table without columns, which is all there is to restore. */
  readonly emptyRows?: number
}
/** What a file or folder carries beside the rows. */
export interface Schema {
  readonly tables: readonly Table[]
  readonly before: readonly string[]
  readonly after: readonly string[]
}

/** Whose objects are everybody's. */
export const OWN = `NOT LIKE 'pg\\_%' AND nspname <> 'information_schema'`
const NAME = `format('%I.%I', nspname, relname)`
/** Where one table is asked for ($1), its own things alone. */
const ASKED = `($1::oid[] IS NULL OR c.oid = ANY ($1))`
const FROM_TABLES = `FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace`
const TABLES = `${FROM_TABLES} WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND nspname ${OWN} AND ${ASKED}`

const COLUMN = `format('%I %s', attname, format_type(atttypid, atttypmod))
  || CASE WHEN attcollation NOT IN (0, typcollation) THEN
       (SELECT format(' COLLATE %I.%I', nspname, collname) FROM pg_collation k JOIN pg_namespace m ON m.oid = collnamespace WHERE k.oid = attcollation)
     ELSE '' END
  || CASE WHEN attgenerated = 's' THEN format(' GENERATED ALWAYS AS (%s) STORED', pg_get_expr(adbin, adrelid))
       WHEN attidentity <> '' THEN (
         SELECT format(' GENERATED %s AS IDENTITY (SEQUENCE NAME %I.%I START %s INCREMENT %s MINVALUE %s MAXVALUE %s CACHE %s%s)',
           CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END, m.nspname, s.relname, seqstart, seqincrement, seqmin, seqmax, seqcache,
           CASE WHEN seqcycle THEN ' CYCLE' ELSE '' END)
         FROM pg_depend d JOIN pg_class s ON s.oid = d.objid JOIN pg_namespace m ON m.oid = s.relnamespace JOIN pg_sequence ON seqrelid = s.oid
         WHERE d.classid = 'pg_class'::regclass AND d.refobjid = attrelid AND d.refobjsubid = attnum AND d.deptype = 'i')
       WHEN adbin IS NOT NULL THEN ' DEFAULT ' || pg_get_expr(adbin, adrelid)
       ELSE '' END
  || CASE WHEN attnotnull THEN ' NOT NULL' ELSE '' END`

/** Types of the columns that are asked for, and the element types of their arrays. */
const TYPE_ASKED = `($1::oid[] IS NULL OR EXISTS (
  SELECT FROM pg_attribute JOIN pg_type u ON u.oid = atttypid WHERE attrelid = ANY ($1) AND NOT attisdropped AND t.oid IN (u.oid, u.typelem)))`
const TYPE_NAME = `format('%I.%I', nspname, typname)`
const FROM_TYPES = `FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE nspname ${OWN} AND ${TYPE_ASKED}`
export const NOT_OF_EXTENSION = (catalog: string, oid: string): string =>
  `NOT EXISTS (SELECT FROM pg_depend e WHERE e.classid = '${catalog}'::regclass AND e.objid = ${oid} AND e.deptype = 'e')`

const SEQUENCES = `pg_sequence JOIN pg_class s ON s.oid = seqrelid JOIN pg_namespace n ON n.oid = s.relnamespace
  LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid AND d.refclassid = 'pg_class'::regclass AND d.deptype IN ('a', 'i')
  WHERE nspname ${OWN} AND s.relpersistence <> 't' AND ($1::oid[] IS NULL OR d.refobjid = ANY ($1))`

/** Each gives one column of statements, in an order that works. */
const BEFORE = [
  `SELECT format('CREATE SCHEMA IF NOT EXISTS %I', nspname) FROM pg_namespace n WHERE nspname ${OWN} AND nspname <> 'public'
     AND ($1::oid[] IS NULL OR EXISTS (SELECT FROM pg_class c WHERE relnamespace = n.oid AND ${ASKED})) ORDER BY oid`,
  `SELECT format('CREATE EXTENSION IF NOT EXISTS %I', extname) || CASE WHEN $1::oid[] IS NULL THEN format(' SCHEMA %I', nspname) ELSE '' END
     FROM pg_extension x JOIN pg_namespace n ON n.oid = extnamespace WHERE extname <> 'plpgsql' ORDER BY x.oid`,
  `SELECT format('CREATE TYPE %s AS ENUM (%s)', ${TYPE_NAME}, (SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid))
     ${FROM_TYPES} AND typtype = 'e' ORDER BY t.oid`,
  `SELECT format('CREATE TYPE %s AS (%s)', ${TYPE_NAME}, (
       SELECT string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped))
     ${FROM_TYPES} AND typtype = 'c' AND (SELECT relkind = 'c' FROM pg_class c WHERE c.oid = typrelid) ORDER BY t.oid`,
  `SELECT format('CREATE DOMAIN %s AS %s', ${TYPE_NAME}, format_type(typbasetype, typtypmod)) || coalesce(' DEFAULT ' || typdefault, '')
       || CASE WHEN typnotnull THEN ' NOT NULL' ELSE '' END
       || coalesce((SELECT string_agg(format(' CONSTRAINT %I %s', conname, pg_get_constraintdef(k.oid)), '' ORDER BY conname) FROM pg_constraint k WHERE contypid = t.oid AND convalidated), '')
     ${FROM_TYPES} AND typtype = 'd' ORDER BY t.oid`,
  `SELECT format('CREATE SEQUENCE %I.%I AS %s START %s INCREMENT %s MINVALUE %s MAXVALUE %s CACHE %s%s', nspname, s.relname, format_type(seqtypid, NULL),
       seqstart, seqincrement, seqmin, seqmax, seqcache, CASE WHEN seqcycle THEN ' CYCLE' ELSE '' END)
     FROM ${SEQUENCES} AND d.deptype IS DISTINCT FROM 'i' ORDER BY s.oid`,
  `SELECT pg_get_functiondef(p.oid) FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
     WHERE nspname ${OWN} AND $1::oid[] IS NULL AND prokind IN ('f', 'p') AND ${NOT_OF_EXTENSION('pg_proc', 'p.oid')} ORDER BY p.oid`,
  `SELECT format('CREATE %sTABLE %s (%s)', CASE relpersistence WHEN 'u' THEN 'UNLOGGED ' ELSE '' END, ${NAME}, (
       SELECT string_agg(${COLUMN}, ', ' ORDER BY attnum) FROM pg_attribute a JOIN pg_type y ON y.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
       WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)) || coalesce(' PARTITION BY ' || pg_get_partkeydef(c.oid), '')
     ${TABLES} ORDER BY c.oid`,
]

const CONSTRAINTS = `SELECT format('ALTER TABLE %s ADD CONSTRAINT %I %s', ${NAME}, conname, pg_get_constraintdef(k.oid))
  FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname ${OWN} AND relpersistence <> 't' AND conparentid = 0 AND conislocal AND ${ASKED}`

const AFTER = [
  `SELECT format(CASE WHEN relispartition THEN 'ALTER TABLE %s ATTACH PARTITION %s %s' ELSE 'ALTER TABLE %2$s INHERIT %1$s' END, p.name, ${NAME}, pg_get_expr(relpartbound, c.oid))
     ${FROM_TABLES} JOIN pg_inherits ON inhrelid = c.oid JOIN (SELECT c.oid, ${NAME} AS name ${FROM_TABLES}) p ON p.oid = inhparent
     WHERE relkind IN ('r', 'p') AND nspname ${OWN} AND $1::oid[] IS NULL ORDER BY c.oid, inhseqno`,
  `${CONSTRAINTS} AND contype IN ('p', 'u', 'x', 'c') ORDER BY contype = 'c', k.oid`,
  `SELECT format('ALTER DOMAIN %s ADD CONSTRAINT %I %s', ${TYPE_NAME}, conname, pg_get_constraintdef(k.oid))
     FROM pg_constraint k JOIN (SELECT t.oid, nspname, typname ${FROM_TYPES}) d ON d.oid = contypid WHERE NOT convalidated ORDER BY k.oid`,
  // Without ONLY, an index of a partitioned table makes those of its partitions.
  `SELECT replace(pg_get_indexdef(indexrelid), ' ON ONLY ' || ${NAME}, ' ON ' || ${NAME})
     FROM pg_index i JOIN pg_class c ON c.oid = indrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND relkind IN ('r', 'p') AND relpersistence <> 't' AND ${ASKED}
       AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid AND contype IN ('p', 'u', 'x'))
       AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = indexrelid) ORDER BY indexrelid`,
  `${CONSTRAINTS} AND contype = 'f' AND ($1::oid[] IS NULL OR confrelid = ANY ($1)) ORDER BY k.oid`,
  `SELECT format('ALTER SEQUENCE %I.%I OWNED BY %s.%I', n.nspname, s.relname, (SELECT ${NAME} ${FROM_TABLES} WHERE c.oid = d.refobjid), attname)
     FROM pg_attribute, ${SEQUENCES} AND d.deptype = 'a' AND attrelid = d.refobjid AND attnum = d.refobjsubid ORDER BY s.oid`,
  `SELECT format('CREATE VIEW %s AS %s', ${NAME}, pg_get_viewdef(c.oid)) ${FROM_TABLES} WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL
     AND relpersistence <> 't' AND ${NOT_OF_EXTENSION('pg_class', 'c.oid')} ORDER BY c.oid`,
  `SELECT format('ALTER VIEW %s SET (%s)', ${NAME}, array_to_string(reloptions, ', ')) ${FROM_TABLES} WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL
     AND reloptions IS NOT NULL AND relpersistence <> 't' AND ${NOT_OF_EXTENSION('pg_class', 'c.oid')} ORDER BY c.oid`,
  `SELECT format('ALTER VIEW %s ALTER %I SET DEFAULT %s', ${NAME}, attname, pg_get_expr(adbin, adrelid))
     ${FROM_TABLES} JOIN pg_attrdef ON adrelid = c.oid JOIN pg_attribute ON attrelid = c.oid AND attnum = adnum
     WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL AND relpersistence <> 't' ORDER BY c.oid, attnum`,
  `SELECT format('CREATE MATERIALIZED VIEW %s AS %s', ${NAME}, pg_get_viewdef(c.oid)) ${FROM_TABLES} WHERE relkind = 'm' AND nspname ${OWN} AND $1::oid[] IS NULL ORDER BY c.oid`,
  `SELECT pg_get_indexdef(indexrelid) FROM pg_index i JOIN pg_class c ON c.oid = indrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND relkind = 'm' AND $1::oid[] IS NULL ORDER BY indexrelid`,
  `SELECT pg_get_triggerdef(g.oid) FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND NOT tgisinternal AND tgparentid = 0 AND $1::oid[] IS NULL ORDER BY g.oid`,
  `SELECT format('COMMENT ON %s IS %L', CASE
         WHEN objsubid > 0 THEN format('COLUMN %s.%I', ${NAME}, (SELECT attname FROM pg_attribute WHERE attrelid = c.oid AND attnum = objsubid))
         ELSE format('%s %s', CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'S' THEN 'SEQUENCE' WHEN 'i' THEN 'INDEX' WHEN 'I' THEN 'INDEX' WHEN 'c' THEN 'TYPE' ELSE 'TABLE' END, ${NAME}) END,
       description)
     FROM pg_description JOIN pg_class c ON c.oid = objoid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE classoid = 'pg_class'::regclass AND nspname ${OWN} AND ${ASKED} ORDER BY c.oid, objsubid`,
]

/** The values that sequences have come to: functions, not the catalog, know them. */
const POSITIONS = `SELECT format('SELECT setval(%L, %s)', format('%I.%I', p.schemaname, p.sequencename), p.last_value)
  FROM pg_sequences p, ${SEQUENCES} AND p.schemaname = n.nspname AND p.sequencename = s.relname AND p.last_value IS NOT NULL ORDER BY s.oid`

/** Those that have given no value since they were set, which pg_sequences does not show: a query for each. */
const UNUSED_POSITIONS = `SELECT format($$SELECT format('SELECT setval(%%L, %%s, false)', %1$L, last_value) FROM %1$s WHERE NOT is_called AND last_value <> %2$L$$,
    format('%I.%I', p.schemaname, p.sequencename), seqstart)
  FROM pg_sequences p, ${SEQUENCES} AND p.schemaname = n.nspname AND p.sequencename = s.relname AND p.last_value IS NULL
    AND has_table_privilege(s.oid, 'SELECT') ORDER BY s.oid`

/** A partitioned table's come before its partitions'. */
export const TRIGGER_STATES = `SELECT format('ALTER TABLE %s %s TRIGGER %I', ${NAME},
    CASE tgenabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, tgname)
  FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname ${OWN} AND NOT tgisinternal AND relpersistence <> 't' AND $1::oid[] IS NULL
    AND tgenabled <> coalesce((SELECT above.tgenabled FROM pg_trigger above WHERE above.oid = g.tgparentid), 'O') ORDER BY tgparentid <> 0, g.oid`

const ROWS = `SELECT c.oid, nspname AS schema, relname AS name, ARRAY(
    SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum) AS columns
  ${TABLES} AND relkind = 'r' ORDER BY c.oid`

export interface Found extends Table {
  readonly oid: number
}

/** The tables that have rows of their own. */
export async function tablesOf(client: pg.ClientBase): Promise<Found[]> {
  return (await client.query<Found>(ROWS, [null])).rows
}

/** Of these tables with what is theirs, or of the whole database. `isFinal`: no more rows will come, so sequences and triggers are set as they are. */
export async function schemaOf(
  client: pg.ClientBase,
  tables: readonly Found[],
  isWhole: boolean,
  isFinal = true,
): Promise<Schema> {
  const asked = isWhole ? null : tables.map(({ oid }) => oid)
  const statements = async (queries: readonly string[]): Promise<string[]> => {
    const found: string[] = []
    for (const text of queries) {
      const { rows } = await client.query<string[]>({ text, values: [asked], rowMode: 'array' })
      found.push(...rows.flat())
    }
    return found
  }
  const before = await statements(BEFORE)
  const after = await statements(isFinal ? [...AFTER, POSITIONS, TRIGGER_STATES] : AFTER)
  for (const text of isFinal ? await statements([UNUSED_POSITIONS]) : [])
    after.push(...(await client.query<string[]>({ text, rowMode: 'array' })).rows.flat())
  return { tables: tables.map(({ oid: _, ...table }) => table), before, after }
}
