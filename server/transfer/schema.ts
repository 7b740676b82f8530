/**
 * A database's tables, and what belongs to them, as the statements that make them again: of any server that has PostgreSQL's
 * catalogs. Names are whole, so the statements mean the same whatever the search path is.
 *
 *     before the rows   schemas, types, sequences, functions, tables
 *     after them        partitions, keys, checks, indexes, foreign keys, where sequences are, views, triggers, options, comments
 */
import type pg from 'pg'
import { type Undealt, undealt } from '../sync/apart.ts'
import { SUPPORTS } from './supports.ts'

export interface Table {
  readonly schema: string
  readonly name: string
  /** Those that rows are read into: not the generated ones. */
  readonly columns: readonly string[]
  /** Columns written in SQL's text form, because the format cannot hold one of their values. */
  readonly textColumns?: readonly string[]
  /** The row count of a table without columns, which is all there is to restore. */
  readonly emptyRows?: number
  /** It was asked for by name, and is exported as an ordinary table with the rows of all its partitions. */
  readonly isPartitioned?: true
}
/** What a file or folder carries beside the rows. */
export interface Schema {
  readonly tables: readonly Table[]
  readonly before: readonly string[]
  readonly after: readonly string[]
  /** Earlier releases wrote none. */
  readonly extensions?: readonly Extension[]
  /** Of tables that go without the rest of their database (needs.ts). */
  readonly needs?: readonly Need[]
}
/** Something that tables use but do not own. It has no statements where it cannot come along. */
export interface Need {
  /** Its kind and whole name: `function public.twice(integer)`. */
  readonly name: string
  readonly before: readonly string[]
  readonly after: readonly string[]
  /** A table uses it, and not just another need. */
  readonly isDirect: boolean
  /** The names of its own needs. */
  readonly uses: readonly string[]
}
/** Its members are listed only for a whole database, by their names as SQL spells them. */
export interface Extension {
  readonly name: string
  readonly version: string
  readonly schemas: readonly string[]
  /** Those with contents. `kind`: as pg_class.relkind. */
  readonly relations: readonly { readonly identity: string; readonly kind: string }[]
}

/** Whose objects are everybody's. */
export const OWN = `NOT LIKE 'pg\\_%' AND nspname <> 'information_schema'`
const NAME = `format('%I.%I', nspname, relname)`
/** Where one table is asked for ($1), its own things alone. */
const ASKED = `($1::oid[] IS NULL OR c.oid = ANY ($1))`
const FROM_TABLES = `FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace`
const TABLES = `${FROM_TABLES} WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND nspname ${OWN} AND ${ASKED}`

/** Where it is not the one that the type brings. */
const collate = (own: string, ofType: string): string => `coalesce((SELECT format(' COLLATE %I.%I', m.nspname, collname)
  FROM pg_collation k JOIN pg_namespace m ON m.oid = collnamespace WHERE k.oid = ${own} AND k.oid <> ${ofType}), '')`
const FIELD = `format('%I %s', attname, format_type(atttypid, atttypmod)) || ${collate('attcollation', 'y.typcollation')}`

const COLUMN = `${FIELD}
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

const OWN_COLUMNS = `pg_attribute a WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped`
const PARENTS_COLUMNS = `pg_inherits h JOIN pg_attribute b ON b.attrelid = h.inhparent WHERE h.inhrelid = c.oid AND b.attname = a.attname`
const defaultOf = (column: string): string =>
  `(SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = ${column}.attrelid AND adnum = ${column}.attnum)`
/**
 * Only INHERITS makes columns that a table does not declare itself. It also puts the parents' columns first, with their defaults. A
 * table `c` that is not like that any more is made with all its columns, and joins its parents afterwards.
 */
export const IS_MADE_AS_HEIR = `(c.relkind = 'r' AND NOT c.relispartition AND EXISTS (SELECT FROM ${OWN_COLUMNS} AND NOT a.attislocal)
  AND NOT EXISTS (SELECT FROM pg_inherits h JOIN pg_class f ON f.oid = h.inhparent WHERE h.inhrelid = c.oid AND f.relkind <> 'r')
  AND ARRAY(SELECT a.attnum FROM ${OWN_COLUMNS} ORDER BY 1)
    = ARRAY(SELECT a.attnum FROM ${OWN_COLUMNS} ORDER BY (SELECT min(h.inhseqno * 10000 + b.attnum) FROM ${PARENTS_COLUMNS}), 1)
  AND NOT EXISTS (SELECT FROM ${OWN_COLUMNS} AND EXISTS (SELECT FROM ${PARENTS_COLUMNS}
    AND (a.attidentity <> '' OR (a.attislocal AND a.attgenerated <> '') OR a.attgenerated <> b.attgenerated OR a.attnotnull <> b.attnotnull
      OR ${defaultOf('a')} IS DISTINCT FROM ${defaultOf('b')}))))`
const IS_HEIR = `($1::oid[] IS NULL AND ${IS_MADE_AS_HEIR})`
const INHERITS = `(SELECT format(' INHERITS (%s)', string_agg(format('%I.%I', m.nspname, f.relname), ', ' ORDER BY inhseqno))
  FROM pg_inherits JOIN pg_class f ON f.oid = inhparent JOIN pg_namespace m ON m.oid = f.relnamespace WHERE inhrelid = c.oid)`

/** Types that are asked for, those of the tables' columns, and the element types of their arrays. */
const TYPE_ASKED = `($1::oid[] IS NULL OR t.oid = ANY ($1) OR t.oid IN (
  SELECT unnest(ARRAY[u.oid, u.typelem]) FROM pg_attribute JOIN pg_type u ON u.oid = atttypid WHERE attrelid = ANY ($1) AND NOT attisdropped))`
const TYPE_NAME = `format('%I.%I', nspname, typname)`
export const NOT_OF_EXTENSION = (catalog: string, oid: string): string =>
  `NOT EXISTS (SELECT FROM pg_depend e WHERE e.classid = '${catalog}'::regclass AND e.objid = ${oid} AND e.deptype = 'e')`
const HAS_CONTENTS = `c.relkind IN ('r', 'p', 'm', 'S')`
/** Of an extension's relations `c`, only those with contents (extensions.ts). */
export const IS_CARRIED = `(${HAS_CONTENTS} OR ${NOT_OF_EXTENSION('pg_class', 'c.oid')})`
const FROM_TYPES = `FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace WHERE nspname ${OWN} AND ${TYPE_ASKED} AND ${NOT_OF_EXTENSION('pg_type', 't.oid')}`
/** Not those that an extension or a range type brings. */
export const IS_USERS_ROUTINE = `NOT EXISTS (SELECT FROM pg_depend e WHERE e.classid = 'pg_proc'::regclass AND e.objid = p.oid AND e.deptype IN ('e', 'i'))`
const FROM_ROUTINES = `FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
  WHERE nspname ${OWN} AND ($1::oid[] IS NULL OR p.oid = ANY ($1)) AND prokind IN ('f', 'p') AND ${IS_USERS_ROUTINE}`

const SEQUENCES = `pg_sequence JOIN pg_class s ON s.oid = seqrelid JOIN pg_namespace n ON n.oid = s.relnamespace
  LEFT JOIN pg_depend d ON d.classid = 'pg_class'::regclass AND d.objid = s.oid AND d.refclassid = 'pg_class'::regclass AND d.deptype IN ('a', 'i')
  WHERE nspname ${OWN} AND s.relpersistence <> 't' AND ($1::oid[] IS NULL OR d.refobjid = ANY ($1) OR s.oid = ANY ($1))`

const CREATE_SCHEMAS = `SELECT format('CREATE SCHEMA IF NOT EXISTS %I', nspname) FROM pg_namespace n WHERE nspname ${OWN} AND nspname <> 'public'
     AND ($1::oid[] IS NULL OR n.oid = ANY ($1) OR n.oid IN (SELECT relnamespace FROM pg_class c WHERE ${ASKED} UNION ALL SELECT extnamespace FROM pg_extension)) ORDER BY oid`
const CREATE_TYPES = [
  `SELECT format('CREATE TYPE %s AS ENUM (%s)', ${TYPE_NAME}, (SELECT string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid))
     ${FROM_TYPES} AND typtype = 'e' ORDER BY t.oid`,
  ...SUPPORTS,
  `SELECT format('CREATE TYPE %s AS (%s)', ${TYPE_NAME}, (
       SELECT string_agg(${FIELD}, ', ' ORDER BY attnum) FROM pg_attribute JOIN pg_type y ON y.oid = atttypid WHERE attrelid = t.typrelid AND attnum > 0 AND NOT attisdropped))
     ${FROM_TYPES} AND typtype = 'c' AND (SELECT relkind = 'c' FROM pg_class c WHERE c.oid = typrelid) ORDER BY t.oid`,
  `SELECT format('CREATE DOMAIN %s AS %s', ${TYPE_NAME}, format_type(typbasetype, typtypmod))
       || ${collate('t.typcollation', '(SELECT y.typcollation FROM pg_type y WHERE y.oid = t.typbasetype)')}
       || coalesce(' DEFAULT ' || coalesce(pg_get_expr(typdefaultbin, 0), typdefault), '')
       || CASE WHEN typnotnull THEN ' NOT NULL' ELSE '' END
       || coalesce((SELECT string_agg(format(' CONSTRAINT %I %s', conname, pg_get_constraintdef(k.oid)), '' ORDER BY conname) FROM pg_constraint k WHERE contypid = t.oid AND convalidated), '')
     ${FROM_TYPES} AND typtype = 'd' ORDER BY t.oid`,
]
const CREATE_SEQUENCES = `SELECT d.refobjid, format('CREATE SEQUENCE %I.%I AS %s START %s INCREMENT %s MINVALUE %s MAXVALUE %s CACHE %s%s', nspname, s.relname, format_type(seqtypid, NULL),
       seqstart, seqincrement, seqmin, seqmax, seqcache, CASE WHEN seqcycle THEN ' CYCLE' ELSE '' END)
     FROM ${SEQUENCES} AND d.deptype IS DISTINCT FROM 'i' ORDER BY s.oid`
const CREATE_ROUTINES = `SELECT pg_get_functiondef(p.oid) ${FROM_ROUTINES} ORDER BY p.oid`

/** Each gives statements in its last column, in an order that works. Where most tables have some, a column before it says whose they are. */
const BEFORE = [
  CREATE_SCHEMAS,
  `SELECT format('CREATE EXTENSION IF NOT EXISTS %I SCHEMA %I', extname, nspname)
     FROM pg_extension x JOIN pg_namespace n ON n.oid = extnamespace WHERE extname <> 'plpgsql' AND ($1::oid[] IS NULL OR cardinality($1) > 0) ORDER BY x.oid`,
  ...CREATE_TYPES,
  CREATE_SEQUENCES,
  CREATE_ROUTINES,
  `SELECT c.oid, format('CREATE %sTABLE %s (%s)', CASE relpersistence WHEN 'u' THEN 'UNLOGGED ' ELSE '' END, ${NAME}, (
       SELECT string_agg(${COLUMN}, ', ' ORDER BY attnum) FROM pg_attribute a JOIN pg_type y ON y.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
       WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND (attislocal OR NOT ${IS_HEIR})))
     || CASE WHEN ${IS_HEIR} THEN ${INHERITS} ELSE '' END
     || CASE WHEN $1::oid[] IS NULL THEN coalesce(' PARTITION BY ' || pg_get_partkeydef(c.oid), '') ELSE '' END
     ${TABLES} ORDER BY c.oid`,
]

const options = (list: string): string =>
  `(SELECT string_agg(format('%I = %L', option_name, option_value), ', ') FROM pg_options_to_table(${list}))`

/** A key's definition is printed without its index's options, which stand before DEFERRABLE. */
const CONSTRAINT = `coalesce((SELECT regexp_replace(pg_get_constraintdef(k.oid), '( DEFERRABLE)?( INITIALLY DEFERRED)?$', ' WITH (' || ${options('reloptions')} || ')\\&')
  FROM pg_class x WHERE x.oid = conindid AND contype IN ('p', 'u')), pg_get_constraintdef(k.oid))`
/** Each partition gets its own keys and indexes, under their own names, and they are attached afterwards. */
const CONSTRAINTS = `SELECT CASE WHEN contype <> 'f' OR confrelid = c.oid THEN c.oid END, format('ALTER TABLE %s%s ADD CONSTRAINT %I %s', CASE WHEN relkind = 'p' AND contype IN ('p', 'u') THEN 'ONLY ' END, ${NAME}, conname, ${CONSTRAINT})
  FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname ${OWN} AND relkind IN ('r', 'p') AND relpersistence <> 't' AND ${ASKED}`

const IS_CARRIED_FOREIGN_KEY = `conparentid = 0 AND ($1::oid[] IS NULL OR confrelid = ANY ($1))`
const FROM_HEIRS = `${FROM_TABLES} JOIN pg_inherits ON inhrelid = c.oid JOIN (SELECT c.oid, ${NAME} AS name ${FROM_TABLES}) p ON p.oid = inhparent
  WHERE nspname ${OWN} AND $1::oid[] IS NULL`

/** What a failed CREATE INDEX CONCURRENTLY has left: the rows may not fit it. Like a dump, an export leaves these out. */
export const INVALID_INDEXES = `pg_index v JOIN pg_class w ON w.oid = v.indexrelid
  WHERE NOT v.indisvalid AND w.relkind = 'i' AND w.relpersistence <> 't' AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = w.oid)`
const notInvalid = (oid: string): string => `${oid} NOT IN (SELECT w.oid FROM ${INVALID_INDEXES})`

const AFTER = [
  `SELECT format(CASE WHEN relispartition THEN 'ALTER TABLE %s ATTACH PARTITION %s %s' ELSE 'ALTER TABLE %2$s INHERIT %1$s' END, p.name, ${NAME}, pg_get_expr(relpartbound, c.oid))
     ${FROM_HEIRS} AND relkind IN ('r', 'p') AND NOT ${IS_HEIR} ORDER BY c.oid, inhseqno`,
  `${CONSTRAINTS} AND (contype IN ('p', 'u', 'x') OR (contype = 'c' AND (conislocal OR $1::oid[] IS NOT NULL))) ORDER BY contype = 'c', k.oid`,
  `SELECT format('ALTER DOMAIN %s ADD CONSTRAINT %I %s', ${TYPE_NAME}, conname, pg_get_constraintdef(k.oid))
     FROM pg_constraint k JOIN (SELECT t.oid, nspname, typname ${FROM_TYPES}) d ON d.oid = contypid WHERE NOT convalidated ORDER BY k.oid`,
  `SELECT c.oid, pg_get_indexdef(indexrelid) FROM pg_index i JOIN pg_class c ON c.oid = indrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND relkind IN ('r', 'p') AND relpersistence <> 't' AND ${ASKED}
       AND NOT EXISTS (SELECT FROM pg_constraint WHERE conindid = indexrelid AND contype IN ('p', 'u', 'x')) AND ${notInvalid('i.indexrelid')} ORDER BY indexrelid`,
  `SELECT format('ALTER INDEX %s ATTACH PARTITION %s', p.name, ${NAME}) ${FROM_HEIRS} AND relkind IN ('i', 'I') AND ${notInvalid('c.oid')} ORDER BY c.oid`,
  `${CONSTRAINTS} AND contype = 'f' AND ${IS_CARRIED_FOREIGN_KEY} ORDER BY k.oid`,
  `SELECT d.refobjid, format('ALTER SEQUENCE %I.%I OWNED BY %s.%I', n.nspname, s.relname, (SELECT ${NAME} ${FROM_TABLES} WHERE c.oid = d.refobjid), attname)
     FROM pg_attribute, ${SEQUENCES} AND d.deptype = 'a' AND attrelid = d.refobjid AND attnum = d.refobjsubid ORDER BY s.oid`,
  `SELECT format('CREATE VIEW %s AS %s', ${NAME}, pg_get_viewdef(c.oid)) ${FROM_TABLES} WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL
     AND relpersistence <> 't' AND ${NOT_OF_EXTENSION('pg_class', 'c.oid')} ORDER BY c.oid`,
  `SELECT format('ALTER VIEW %s SET (%s)', ${NAME}, array_to_string(reloptions, ', ')) ${FROM_TABLES} WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL
     AND reloptions IS NOT NULL AND relpersistence <> 't' AND ${NOT_OF_EXTENSION('pg_class', 'c.oid')} ORDER BY c.oid`,
  `SELECT format('ALTER VIEW %s ALTER %I SET DEFAULT %s', ${NAME}, attname, pg_get_expr(adbin, adrelid))
     ${FROM_TABLES} JOIN pg_attrdef ON adrelid = c.oid JOIN pg_attribute ON attrelid = c.oid AND attnum = adnum
     WHERE relkind = 'v' AND nspname ${OWN} AND $1::oid[] IS NULL AND relpersistence <> 't' ORDER BY c.oid, attnum`,
  `SELECT format('CREATE MATERIALIZED VIEW %s AS %s', ${NAME},
       CASE WHEN relispopulated THEN pg_get_viewdef(c.oid) ELSE rtrim(pg_get_viewdef(c.oid), ';') || ' WITH NO DATA' END)
     ${FROM_TABLES} WHERE relkind = 'm' AND nspname ${OWN} AND $1::oid[] IS NULL ORDER BY c.oid`,
  `SELECT pg_get_indexdef(indexrelid) FROM pg_index i JOIN pg_class c ON c.oid = indrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND relkind = 'm' AND $1::oid[] IS NULL AND ${notInvalid('i.indexrelid')} ORDER BY indexrelid`,
  `SELECT pg_get_triggerdef(g.oid) FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid JOIN pg_namespace n ON n.oid = relnamespace
     WHERE nspname ${OWN} AND relkind <> 'f' AND relpersistence <> 't' AND NOT tgisinternal AND tgparentid = 0 AND $1::oid[] IS NULL ORDER BY g.oid`,
]

const STORED = `nspname ${OWN} AND relkind IN ('r', 'p', 'm') AND relpersistence <> 't' AND ${ASKED}`
const ALTER = `format('ALTER %s %s', CASE relkind WHEN 'm' THEN 'MATERIALIZED VIEW' ELSE 'TABLE ONLY' END, ${NAME})`
const COLUMNS = `${FROM_TABLES} JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped`
const INDEXES = `${FROM_TABLES} JOIN pg_index ON indrelid = c.oid JOIN (SELECT oid, relname AS index FROM pg_class) x ON x.oid = indexrelid AND ${notInvalid('x.oid')}`
const STATISTICS = `${FROM_TABLES} JOIN pg_statistic_ext x ON stxrelid = c.oid`
const STATISTICS_NAME = `format('%s.%I', stxnamespace::regnamespace, stxname)`
/** PostgreSQL 15.20 keeps a version number of its own among them, which no statement can set. */
const COLUMN_OPTIONS = `ARRAY(SELECT o FROM unnest(attoptions) o WHERE NOT starts_with(o, 'pg_attver='))`

/** What is set on things that are there. Much of it has no effect here, but a dump shows it, and takes it on to PostgreSQL. */
const ATTRIBUTES = [
  `SELECT format('%s OF %s', ${ALTER}, format_type(reloftype, NULL)) ${TABLES} AND reloftype <> 0 AND $1::oid[] IS NULL ORDER BY c.oid`,
  `SELECT format('%s SET (%s)', ${ALTER}, ${options('reloptions')}) ${FROM_TABLES} WHERE ${STORED} AND reloptions IS NOT NULL ORDER BY c.oid`,
  `SELECT format('ALTER TABLE ONLY %s REPLICA IDENTITY %s', ${NAME}, coalesce(
       (SELECT format('USING INDEX %I', x.relname) FROM pg_index JOIN pg_class x ON x.oid = indexrelid WHERE indrelid = c.oid AND indisreplident),
       CASE relreplident WHEN 'f' THEN 'FULL' ELSE 'NOTHING' END))
     ${FROM_TABLES} WHERE ${STORED} AND relreplident <> 'd' ORDER BY c.oid`,
  `SELECT format('%s CLUSTER ON %I', ${ALTER}, index) ${INDEXES} WHERE ${STORED} AND indisclustered ORDER BY c.oid`,
  `SELECT format('%s ALTER %I SET STATISTICS %s', ${ALTER}, attname, attstattarget) ${COLUMNS} WHERE ${STORED} AND attstattarget >= 0 ORDER BY c.oid, attnum`,
  `SELECT format('%s ALTER %I SET (%s)', ${ALTER}, attname, ${options(COLUMN_OPTIONS)})
     ${COLUMNS} WHERE ${STORED} AND ${COLUMN_OPTIONS} <> '{}' ORDER BY c.oid, attnum`,
  `SELECT format('%s ALTER %I SET STORAGE %s', ${ALTER}, attname, CASE attstorage WHEN 'p' THEN 'PLAIN' WHEN 'm' THEN 'MAIN' WHEN 'e' THEN 'EXTERNAL' ELSE 'EXTENDED' END)
     ${COLUMNS} JOIN pg_type y ON y.oid = atttypid WHERE ${STORED} AND attstorage <> typstorage ORDER BY c.oid, attnum`,
  `SELECT format('ALTER INDEX %I.%I ALTER %s SET STATISTICS %s', nspname, index, attnum, attstattarget)
     ${INDEXES} JOIN pg_attribute ON attrelid = indexrelid WHERE ${STORED} AND attstattarget >= 0 AND indkey[attnum - 1] = 0 ORDER BY indexrelid, attnum`,
  // An identity's sequence begins as logged as its table.
  `SELECT format('ALTER SEQUENCE %I.%I SET %s', nspname, s.relname, CASE s.relpersistence WHEN 'u' THEN 'UNLOGGED' ELSE 'LOGGED' END) FROM ${SEQUENCES}
     AND s.relpersistence <> coalesce((SELECT c.relpersistence FROM pg_class c WHERE c.oid = d.refobjid AND d.deptype = 'i'), 'p') ORDER BY s.oid`,
  `SELECT pg_get_statisticsobjdef(x.oid) ${STATISTICS} WHERE ${STORED} AND $1::oid[] IS NULL ORDER BY x.oid`,
  `SELECT format('ALTER STATISTICS %s SET STATISTICS %s', ${STATISTICS_NAME}, stxstattarget) ${STATISTICS}
     WHERE ${STORED} AND $1::oid[] IS NULL AND stxstattarget >= 0 ORDER BY x.oid`,
]

/** `objects` gives the oids of rows of the catalog, and what COMMENT calls them. */
const comments = (catalog: string, objects: string): string =>
  `SELECT ${catalog === 'pg_class' ? 'o.oid,' : ''} format('COMMENT ON %s IS %L', name, description) FROM (${objects}) o (oid, name) JOIN pg_description ON objoid = o.oid
     WHERE classoid = '${catalog}'::regclass AND objsubid = 0 ORDER BY o.oid`
const COMMENTED = `nspname ${OWN} AND relkind <> 'f' AND relpersistence <> 't' AND ${IS_CARRIED} AND ${ASKED}`

/** Not those that a new database has anyway, which only their owner could write again. */
const COMMENTS = [
  comments(
    'pg_class',
    `SELECT c.oid, CASE relkind WHEN 'v' THEN 'VIEW ' WHEN 'm' THEN 'MATERIALIZED VIEW ' WHEN 'S' THEN 'SEQUENCE ' WHEN 'i' THEN 'INDEX ' WHEN 'I' THEN 'INDEX '
       WHEN 'c' THEN 'TYPE ' ELSE 'TABLE ' END || ${NAME} ${FROM_TABLES} WHERE ${COMMENTED} AND ${notInvalid('c.oid')}`,
  ),
  `SELECT c.oid, format('COMMENT ON COLUMN %s.%I IS %L', ${NAME}, attname, description) ${COLUMNS} JOIN pg_description ON objoid = c.oid AND objsubid = attnum
     WHERE classoid = 'pg_class'::regclass AND ${COMMENTED} ORDER BY c.oid, attnum`,
  comments(
    'pg_constraint',
    `SELECT k.oid, format('CONSTRAINT %I ON %s', conname, ${NAME}) ${FROM_TABLES} JOIN pg_constraint k ON conrelid = c.oid
       WHERE ${COMMENTED} AND (contype IN ('p', 'u', 'x', 'c') OR (contype = 'f' AND ${IS_CARRIED_FOREIGN_KEY}))
     UNION ALL SELECT k.oid, format('CONSTRAINT %I ON DOMAIN %s', conname, ${TYPE_NAME})
       FROM pg_constraint k JOIN (SELECT t.oid, nspname, typname ${FROM_TYPES}) d ON d.oid = contypid`,
  ),
  comments(
    'pg_type',
    `SELECT t.oid, 'TYPE ' || ${TYPE_NAME} ${FROM_TYPES} AND (typtype IN ('e', 'd') OR (SELECT relkind = 'c' FROM pg_class c WHERE c.oid = typrelid))`,
  ),
  comments(
    'pg_proc',
    `SELECT p.oid, format('ROUTINE %I.%I(%s)', nspname, proname, pg_get_function_identity_arguments(p.oid)) ${FROM_ROUTINES}`,
  ),
  comments(
    'pg_trigger',
    `SELECT g.oid, format('TRIGGER %I ON %s', tgname, ${NAME}) ${FROM_TABLES} JOIN pg_trigger g ON tgrelid = c.oid WHERE ${COMMENTED} AND NOT tgisinternal AND $1::oid[] IS NULL`,
  ),
  comments(
    'pg_statistic_ext',
    `SELECT x.oid, 'STATISTICS ' || ${STATISTICS_NAME} ${STATISTICS} WHERE ${STORED} AND $1::oid[] IS NULL`,
  ),
  comments(
    'pg_namespace',
    `SELECT oid, format('SCHEMA %I', nspname) FROM pg_namespace WHERE nspname ${OWN} AND $1::oid[] IS NULL AND obj_description(oid, 'pg_namespace') <> 'standard public schema'`,
  ),
  comments(
    'pg_extension',
    `SELECT x.oid, format('EXTENSION %I', extname) FROM pg_extension x JOIN pg_available_extensions a ON a.name = extname
       WHERE $1::oid[] IS NULL AND obj_description(x.oid, 'pg_extension') <> a.comment`,
  ),
]

/** The values that sequences have come to: functions, not the catalog, know them. */
const POSITIONS = `SELECT d.refobjid, format('SELECT setval(%L, %s)', format('%I.%I', p.schemaname, p.sequencename), p.last_value)
  FROM pg_sequences p, ${SEQUENCES} AND p.schemaname = n.nspname AND p.sequencename = s.relname AND p.last_value IS NOT NULL ORDER BY s.oid`

const MAY_READ_SEQUENCE = "(has_table_privilege(s.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE'))"

/** Those that have given no value since they were set, which pg_sequences does not show: a query for each. */
const UNUSED_POSITIONS = `SELECT d.refobjid, format($$SELECT format('SELECT setval(%%L, %%s, false)', %1$L, last_value) FROM %1$s WHERE NOT is_called AND last_value <> %2$L$$,
    format('%I.%I', p.schemaname, p.sequencename), seqstart)
  FROM pg_sequences p, ${SEQUENCES} AND p.schemaname = n.nspname AND p.sequencename = s.relname AND p.last_value IS NULL
    AND ${MAY_READ_SEQUENCE} ORDER BY s.oid`

const SEQUENCE_NAMES = `SELECT d.refobjid, format('%I.%I', nspname, s.relname) FROM ${SEQUENCES} AND ${MAY_READ_SEQUENCE}`

const UNREAD_SEQUENCES = `SELECT format('%I.%I', p.schemaname, p.sequencename)
  FROM pg_sequences p, ${SEQUENCES} AND p.schemaname = n.nspname AND p.sequencename = s.relname AND p.last_value IS NULL
    AND NOT ${MAY_READ_SEQUENCE} ORDER BY s.oid`

/** A partitioned table's come before its partitions'. */
export const TRIGGER_STATES = `SELECT format('ALTER TABLE %s %s TRIGGER %I', ${NAME},
    CASE tgenabled WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, tgname)
  FROM pg_trigger g JOIN pg_class c ON c.oid = tgrelid JOIN pg_namespace n ON n.oid = relnamespace
  WHERE nspname ${OWN} AND relkind <> 'f' AND NOT tgisinternal AND relpersistence <> 't' AND $1::oid[] IS NULL
    AND tgenabled <> coalesce((SELECT above.tgenabled FROM pg_trigger above WHERE above.oid = g.tgparentid), 'O') ORDER BY tgparentid <> 0, g.oid`

const membersIn = (catalog: string): string =>
  `(SELECT objid FROM pg_depend WHERE classid = '${catalog}'::regclass AND refobjid = x.oid AND deptype = 'e')`
const EXTENSIONS = `SELECT json_build_object('name', extname, 'version', extversion,
    'schemas', ARRAY(SELECT quote_ident(nspname) FROM pg_namespace n WHERE $1::oid[] IS NULL AND n.oid IN ${membersIn('pg_namespace')} ORDER BY n.oid),
    'relations', ARRAY(SELECT json_build_object('identity', ${NAME}, 'kind', relkind) ${FROM_TABLES}
      WHERE $1::oid[] IS NULL AND nspname ${OWN} AND ${HAS_CONTENTS} AND c.oid IN ${membersIn('pg_class')} ORDER BY c.oid))::text
  FROM pg_extension x WHERE extname <> 'plpgsql' ORDER BY x.oid`

const ROWS = `SELECT c.oid, nspname AS schema, relname AS name, ARRAY(
    SELECT attname::text FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum) AS columns
  ${TABLES} AND relkind::text = $2 ORDER BY c.oid`

export interface Found extends Table {
  readonly oid: number
}

/** The tables that have rows of their own. */
export async function tablesOf(client: pg.ClientBase): Promise<Found[]> {
  return (await client.query<Found>(ROWS, [null, 'r'])).rows
}

export async function partitionedTablesOf(client: pg.ClientBase): Promise<Found[]> {
  return (await client.query<Found>(ROWS, [null, 'p'])).rows.map((table) => ({ ...table, isPartitioned: true }))
}

/** Gives a query's statements. */
type Reading = (query: string) => Promise<readonly string[]>

const rowsOf = async (client: pg.ClientBase, text: string, asked: readonly number[] | null): Promise<unknown[][]> =>
  (await client.query({ text, values: [asked], rowMode: 'array' })).rows
const statementIn = (row: readonly unknown[]): string => row.at(-1) as string

/** Of these tables with what is theirs, or of the whole database. `isFinal`: no more rows will come, so sequences and triggers are set as they are. */
export function schemaOf(
  client: pg.ClientBase,
  tables: readonly Found[],
  isWhole: boolean,
  isFinal = true,
): Promise<Schema> {
  const asked = isWhole ? null : tables.map(({ oid }) => oid)
  return readSchema(client, tables, isFinal, async (query) => (await rowsOf(client, query, asked)).map(statementIn))
}

/** By an object's catalog. */
const DEFINITIONS: Readonly<Record<string, readonly string[]>> = {
  pg_namespace: [CREATE_SCHEMAS],
  pg_type: CREATE_TYPES,
  pg_proc: [CREATE_ROUTINES, ...SUPPORTS],
  pg_class: [CREATE_SEQUENCES, POSITIONS, UNUSED_POSITIONS, SEQUENCE_NAMES],
}

/** Of one schema, type, function, sequence or support. */
export function definitionOf(client: pg.ClientBase, catalog: string, oid: number): Promise<Schema> {
  const queries = DEFINITIONS[catalog] ?? SUPPORTS
  return readSchema(client, [], true, async (query) =>
    queries.includes(query) ? (await rowsOf(client, query, [oid])).map(statementIn) : [],
  )
}

/** The names of those whose positions `schemaOf` lacks, for want of rights. `asked`: tables and sequences. */
export async function unreadSequencesOf(
  client: pg.ClientBase,
  asked: readonly { readonly oid: number }[],
  isWhole: boolean,
): Promise<readonly string[]> {
  return (await rowsOf(client, UNREAD_SEQUENCES, isWhole ? null : asked.map(({ oid }) => oid))).flat() as string[]
}

/** The names of those that `schemaOf` leaves out. */
export async function invalidIndexesOf(
  client: pg.ClientBase,
  tables: readonly Found[],
  isWhole: boolean,
): Promise<readonly string[]> {
  const text = `SELECT w.oid::regclass::text FROM ${INVALID_INDEXES} AND ($1::oid[] IS NULL OR v.indrelid = ANY ($1)) ORDER BY w.oid`
  return (await rowsOf(client, text, isWhole ? null : tables.map(({ oid }) => oid))).flat() as string[]
}

/** Gives `schemaOf` for each of them alone. A query reads whole catalogs, so it is asked for all at once, and again only where that does not tell. */
export function schemasApart(client: pg.ClientBase, tables: readonly Found[]): (table: Found) => Promise<Schema> {
  const all = tables.map(({ oid }) => oid)
  const answers = new Map<string, unknown[][]>()
  return (table) =>
    readSchema(client, [table], true, async (query) => {
      const rows = answers.get(query) ?? (await rowsOf(client, query, all))
      answers.set(query, rows)
      const own =
        rows[0]?.length === 1 ? await rowsOf(client, query, [table.oid]) : rows.filter(([oid]) => oid === table.oid)
      return own.map(statementIn)
    })
}

async function readSchema(
  client: pg.ClientBase,
  tables: readonly Found[],
  isFinal: boolean,
  read: Reading,
): Promise<Schema> {
  const statements = async (queries: readonly string[]): Promise<string[]> => {
    const found: string[] = []
    for (const query of queries) found.push(...(await read(query)))
    return found
  }
  let before = await statements(BEFORE)
  const after = await statements([
    ...AFTER,
    ...ATTRIBUTES,
    ...COMMENTS,
    ...(isFinal ? [POSITIONS, TRIGGER_STATES] : []),
  ])
  for (const text of isFinal ? await statements([UNUSED_POSITIONS]) : [])
    after.push(...(await client.query<string[]>({ text, rowMode: 'array' })).rows.flat())
  const query = async (text: string, values?: unknown[]) => (await client.query(text, values)).rows
  for (const sequence of isFinal ? await undealt(query, await read(SEQUENCE_NAMES)) : []) {
    before = before.map((statement) => withStep(statement, sequence))
    after.push(sequence.setval)
  }
  const extensions = (await read(EXTENSIONS)).map((text) => JSON.parse(text) as Extension)
  return {
    tables: tables.map(({ oid: _, ...table }) => table),
    before,
    after,
    ...(extensions.length > 0 && { extensions }),
  }
}

/** In the statement that makes it, because an import takes no ALTER SEQUENCE … INCREMENT. */
function withStep(statement: string, { name, step }: Undealt): string {
  const head = statement.startsWith(`CREATE SEQUENCE ${name} AS `)
    ? `CREATE SEQUENCE ${name} `
    : `(SEQUENCE NAME ${name} `
  const at = statement.indexOf(head)
  if (at < 0) return statement
  const options = statement.slice(at + head.length).replace(/ INCREMENT -?\d+/, ` INCREMENT ${step}`)
  return statement.slice(0, at) + head + options
}
