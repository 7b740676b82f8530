/**
 * A table that syncs, as the catalog here has it, and its rows as texts. Statements are made of the catalog's names alone: a peer's
 * table and column names are only looked up, and its keys and values are parameters.
 */
import type { Rules } from '../../replication/sync/copy.ts'
import { ROW, THERE } from '../../replication/sync/history.ts'
import type { Columns } from '../../replication/sync/names.ts'
import type { Rule, Values } from '../../replication/sync/values.ts'
import { type Declaration, outputText, SYNC_TRIGGER } from '../../sql/catalog/descriptors/sync-schema.ts'
import type { Runner } from '../library/runner.ts'
import { SyncError } from './result.ts'

const FIRST_USER_OID = 16384
const RANKS = { keep_local: 1, last_write_wins: 0, keep_remote: -1 } as const
const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`

/**
 * Sync works as a superuser, so its statements must not find what another role has put on the search path. Only while a row is written
 * does the program's path hold, for its defaults, checks and triggers; those statements name the schema of all that they call.
 */
export const OWN_PATH = 'SET LOCAL search_path = pg_catalog, pg_temp'
export const KEEP_PROGRAMS_PATH = "pg_catalog.set_config('alopex_sync.path', $1, true)"
const BEFORE_WRITING = `SELECT pg_catalog.set_config('alopex_sync.applying', $1, true),
  pg_catalog.set_config('search_path', pg_catalog.current_setting('alopex_sync.path'), true)`
const SET_ZONE = "SELECT pg_catalog.set_config('TimeZone', $1, true)"

/**
 * How a column becomes text. A cast would take the blanks of a bpchar without a length ('padded'), or may be a user's ('output').
 * Integers ('whole') are cast too, but read no point.
 */
type Form = 'cast' | 'whole' | 'padded' | 'output'
const formOf = (type: string, typmod: string): string =>
  `CASE WHEN ${type} >= ${FIRST_USER_OID} THEN 'output' WHEN ${type} = 'bpchar'::regtype AND ${typmod} < 0 THEN 'padded'
    WHEN ${type} IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) THEN 'whole' ELSE 'cast' END`
/** The type of the column `a`, and those beneath its domains. */
const BASES = `WITH RECURSIVE bases (type, typmod, depth) AS (SELECT a.atttypid, a.atttypmod, 0 UNION ALL
  SELECT typbasetype, typtypmod, depth + 1 FROM bases JOIN pg_catalog.pg_type y ON y.oid = type AND typtype = 'd')`
const FORM = `CASE WHEN a.atttypid < ${FIRST_USER_OID} THEN ${formOf('a.atttypid', 'a.atttypmod')} ELSE (
  ${BASES} SELECT ${formOf('type', 'typmod')} FROM bases ORDER BY depth DESC LIMIT 1) END`
/** A domain over an enum has no "=": it is cast to that enum. */
const CAST = `CASE WHEN a.atttypid >= ${FIRST_USER_OID} THEN (${BASES} SELECT format('::%s.%I', typnamespace::regnamespace, typname)
  FROM bases JOIN pg_catalog.pg_type y ON y.oid = type AND typtype = 'e' AND depth > 0) END`
/** The "=" of regclass and its kin is that of oid, which reads no names: a parameter is cast to the column's type. */
const NAME_CAST = `CASE WHEN a.atttypid >= ${FIRST_USER_OID} OR a.atttypid::regtype::text ~ '^reg' THEN (
  ${BASES} SELECT '::pg_catalog.' || type::regtype::text FROM bases WHERE type < ${FIRST_USER_OID} AND type::regtype::text ~ '^reg') END`

/** Of the column `a`: the labels and attributes in its type, by which its values print; NULL where there are none. */
const SPELLING = `CASE WHEN a.atttypid >= ${FIRST_USER_OID} THEN (
  WITH RECURSIVE parts (type) AS (SELECT a.atttypid UNION
    SELECT unnest((SELECT ARRAY[typelem, typbasetype] || ARRAY(SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0)
      || ARRAY(SELECT rngsubtype FROM pg_range WHERE type IN (rngtypid, rngmultitypid)) FROM pg_type WHERE oid = type))
    FROM parts WHERE type >= ${FIRST_USER_OID})
  SELECT md5(string_agg(word, ',' ORDER BY type, word)) FROM parts, unnest(
    ARRAY(SELECT concat(oid, ' ', enumlabel) FROM pg_enum WHERE enumtypid = type) || ARRAY(SELECT attnum::text FROM pg_attribute
      WHERE attrelid = (SELECT typrelid FROM pg_type WHERE oid = type) AND attnum > 0 AND NOT attisdropped)) AS word
  WHERE type >= ${FIRST_USER_OID}) END`

/** The foreign key `f` is of a table that does not sync. */
const IS_UNSYNCED = `NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = f.conrelid AND tgname = '${SYNC_TRIGGER}')`
const nameIn = (table: string, number: string): string =>
  `(SELECT attname FROM pg_attribute WHERE attrelid = ${table} AND attnum = ${number})`
/** Those that refer to a table. */
const DEPENDENTS = `SELECT conrelid::regclass::text AS name, (
    SELECT json_agg(json_build_object('referenced', ${nameIn('confrelid', 'theirs')}, 'column', ${nameIn('conrelid', 'own')},
      'equals', format('OPERATOR(%s.%s)', oprnamespace::regnamespace, oprname)))
    FROM unnest(confkey, conffeqop, conkey) AS pair (theirs, equals, own) JOIN pg_operator o ON o.oid = equals) AS pairs
  FROM pg_constraint f WHERE confrelid = $1::regclass AND ${IS_UNSYNCED}`
interface Dependent {
  readonly name: string
  readonly pairs: readonly Record<'referenced' | 'column' | 'equals', string>[]
}

interface Described {
  readonly relation: string
  readonly trigger: number
  readonly storage: number
  readonly args: Buffer
  readonly columns: string[]
  readonly types: string[]
  readonly forms: Form[]
  readonly casts: string[]
  readonly nameCasts: string[]
  readonly referenced: string[]
  readonly hasDependents: boolean
  /** For each column, the schema of its type's "=". */
  readonly schemas: string[]
  /** A column may hold a name such as regclass, which prints according to the search path. */
  readonly mayHoldNames: boolean
}

const TABLES = `
  SELECT format('%I.%I', n.nspname, c.relname) AS relation, t.oid AS trigger, t.tgargs AS args, pg_relation_filenode(c.oid) AS storage,
    array_agg(a.attname::text ORDER BY a.attnum) AS columns,
    array_agg(format('%s %s %s', a.attnum, a.atttypid, a.atttypmod) ORDER BY a.attnum) AS types,
    array_agg(${FORM} ORDER BY a.attnum) AS forms,
    array_agg(coalesce(${CAST}, '') ORDER BY a.attnum) AS casts,
    array_agg(coalesce(${NAME_CAST}, '') ORDER BY a.attnum) AS "nameCasts",
    array_agg(coalesce((SELECT min(s.nspname::text) FROM pg_catalog.pg_type y
      JOIN pg_catalog.pg_opclass o ON o.opcintype IN (y.oid, y.typbasetype) AND o.opcdefault
      JOIN pg_catalog.pg_namespace s ON s.oid = o.opcnamespace WHERE y.oid = a.atttypid AND y.typnamespace <> 'pg_catalog'::regnamespace), 'pg_catalog') ORDER BY a.attnum) AS schemas,
    coalesce(array_agg(a.attname::text) FILTER (WHERE EXISTS (
      SELECT FROM pg_catalog.pg_constraint f WHERE f.confrelid = c.oid AND a.attnum = ANY (f.confkey))), '{}') AS referenced,
    EXISTS (SELECT FROM pg_catalog.pg_constraint f WHERE f.confrelid = c.oid AND ${IS_UNSYNCED}) AS "hasDependents",
    bool_or(EXISTS (SELECT FROM pg_catalog.pg_type y LEFT JOIN pg_catalog.pg_type e ON e.oid = y.typelem WHERE y.oid = a.atttypid
      AND (y.typname ~ '^_?reg' OR coalesce(e.typtype, y.typtype) IN ('c', 'd')))) AS "mayHoldNames"
  FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_class c ON c.oid = t.tgrelid
    JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
  WHERE t.tgname = $1 AND t.tgfoid = 'alopex_sync.note()'::regprocedure
  GROUP BY 1, 2, 3, c.oid`

/** SQL for the name and storage of a trigger's table, and the names and spellings of its columns. */
const LAYOUT = `concat_ws(' ', tgrelid::regclass, pg_relation_filenode(tgrelid),
  ARRAY(SELECT concat(attname, ${SPELLING}) FROM pg_attribute a WHERE attrelid = tgrelid AND attnum > 0 ORDER BY attnum))`
/** Of all tables that sync, by their triggers. */
export const LAYOUTS = `SELECT coalesce(json_object_agg(oid, ${LAYOUT}), '{}') AS layouts
  FROM pg_trigger WHERE tgname = '${SYNC_TRIGGER}'`
export type Layouts = Readonly<Record<number, string>>

/** A row's key, and its other columns. */
interface Texts {
  readonly texts: readonly (string | null)[]
}

interface Work {
  readonly sql: Runner
  /** Rows are written one after the other, and who writes them puts OWN_PATH back after the last. */
  readonly isHopeful: boolean
  /** The program's time zone, for checks, defaults, generated columns and indexes; undefined: UTC, in which values are printed. */
  readonly zone: string | undefined
}

/** By their names among peers. */
export async function readTables(work: Work): Promise<ReadonlyMap<string, Table>> {
  const tables = (await work.sql.query<Described>(TABLES, [SYNC_TRIGGER])).map((each) => new Table(work, each))
  return new Map(tables.map((table) => [table.name, table]))
}

export class Table {
  readonly name: string
  readonly trigger: number
  readonly key: readonly string[]
  readonly rules: Rules
  readonly rank: number
  /** Of the columns that sync. */
  readonly columnIds: Columns
  /** Columns that stay here, and those of peers that are not wanted. */
  readonly except: readonly string[]
  /** Columns that foreign keys refer to. */
  readonly referenced: readonly string[]
  /** Columns that stay here, or tables that do not sync and refer to it. */
  readonly hasLocalParts: boolean
  /** Columns of bpchar without a length. */
  readonly padded: readonly string[]
  /** Changes with its columns and its declaration. */
  readonly shape: string
  /** Changes with TRUNCATE. */
  readonly storage: number
  readonly #work: Work
  readonly #sql: Runner
  readonly #relation: string
  /** All that can be written, but the key's. */
  readonly #columns: readonly string[]
  readonly #wholeCounters: readonly string[]
  /** The key as the triggers print it. */
  readonly #keyText: string
  readonly #texts: string
  readonly #where: string
  readonly #mayHoldNames: boolean
  readonly #isKeyedByNames: boolean

  constructor(
    work: Work,
    {
      relation,
      trigger,
      storage,
      args,
      columns,
      types,
      forms,
      casts,
      nameCasts,
      referenced,
      hasDependents,
      schemas,
      mayHoldNames,
    }: Described,
  ) {
    const [name, json, ...key] = args.toString().split('\0').slice(0, -1)
    const { policy, counters, sets, except } = JSON.parse(json!) as Declaration
    const ruleOf = (column: string): Rule =>
      counters.includes(column) ? 'counter' : sets.includes(column) ? 'set' : 'last writer'
    this.#work = work
    this.#sql = work.sql
    this.#relation = relation
    this.key = key
    this.#mayHoldNames = mayHoldNames
    this.#columns = columns.filter((column) => !key.includes(column))
    this.name = name!
    this.trigger = trigger
    this.storage = storage
    this.rules = new Map(this.#columns.filter((each) => !except.includes(each)).map((each) => [each, ruleOf(each)]))
    const numberOf = (column: string): string => types[columns.indexOf(column)]!.split(' ')[0]!
    this.columnIds = Array.from(this.rules.keys(), (column) => [`${trigger}.${numberOf(column)}`, column])
    this.rank = RANKS[policy]
    this.except = except
    this.referenced = referenced
    this.hasLocalParts = hasDependents || this.rules.size < this.#columns.length
    const formIn = (column: string): Form => forms[columns.indexOf(column)]!
    this.padded = this.#columns.filter((column) => formIn(column) === 'padded')
    this.#wholeCounters = counters.filter((column) => formIn(column) === 'whole')
    const spelled = this.#columns.filter((column) => formIn(column) === 'output')
    // With those, rows that an earlier release has recorded without their blanks, or before ALTER TYPE, are looked at again.
    this.shape = JSON.stringify([trigger, json, columns, types, ...this.padded, ...spelled])
    const textOf = (column: string): string =>
      ['cast', 'whole'].includes(formIn(column)) ? `${quoted(column)}::pg_catalog.text` : outputText(quoted(column))
    // A user's or an extension's type may have a cast to json. Without one, JSON has it as it prints.
    const parts = key.map((column) =>
      formIn(column) === 'output' || (schemas[columns.indexOf(column)] ?? 'pg_catalog') !== 'pg_catalog'
        ? outputText(quoted(column))
        : `pg_catalog.to_jsonb(${quoted(column)}) OPERATOR(pg_catalog.#>>) '{}'`,
    )
    const compared = (column: string): string => quoted(column) + (casts[columns.indexOf(column)] ?? '')
    const equals = (column: string): string => `OPERATOR(${quoted(schemas[columns.indexOf(column)] ?? 'pg_catalog')}.=)`
    this.#keyText = `pg_catalog.to_jsonb(ARRAY[${parts.join(', ')}])::pg_catalog.text`
    this.#texts = `ARRAY[${[this.#keyText, ...this.#columns.map(textOf)].join(', ')}] AS texts`
    const keyCasts = key.map((column) => nameCasts[columns.indexOf(column)] ?? '')
    this.#isKeyedByNames = keyCasts.some((cast) => cast !== '')
    this.#where = key.map((column, i) => `${compared(column)} ${equals(column)} $${i + 1}${keyCasts[i]}`).join(' AND ')
  }

  /** A sum has the digits of all that was ever counted, also under an earlier type: 125.00 is an integer's 125. */
  fitted(values: Values): Values {
    const longer = this.#wholeCounters.filter((column) => /\.0+$/.test(values.get(column) ?? ''))
    if (longer.length === 0) return values
    return new Map([...values, ...longer.map((column) => [column, values.get(column)!.split('.')[0]!] as const)])
  }

  /** A row whose key is equal but spelt otherwise (1.0 and 1.00) is another one, until they are joined (twins.ts). */
  async read(key: string): Promise<Values | undefined> {
    const text = `SELECT ${this.#texts} FROM ONLY ${this.#relation} WHERE ${this.#where}`
    return this.#valuesOf((await this.#sql.query<Texts>(text, this.#parts(key)))[0], key)
  }

  /** The key of the row that has an equal one. */
  async spellingOf(key: string): Promise<string | undefined> {
    const text = `SELECT ${this.#keyText} AS key FROM ONLY ${this.#relation} WHERE ${this.#where}`
    return (await this.#sql.query<{ key: string }>(text, this.#parts(key)))[0]?.key
  }

  /** Throws 55P03 while a transaction of the program has the row. */
  async lock(key: string): Promise<void> {
    const text = `SELECT FROM ONLY ${this.#relation} WHERE ${this.#where} FOR NO KEY UPDATE NOWAIT`
    await this.#sql.execute(text, this.#parts(key))
  }

  /** All three give the row as it was stored. */
  async insert(key: string, values: Values): Promise<Values> {
    const [columns, given] = this.#own(values)
    const names = [...this.key, ...columns].map(quoted)
    const text = `INSERT INTO ${this.#relation} (${names.join(', ')}) OVERRIDING SYSTEM VALUE
      VALUES (${names.map((_, i) => `$${i + 1}`).join(', ')}) RETURNING ${this.#texts}`
    return await this.#write('+', key, text, given)
  }

  /** `cleared`: columns that get their defaults. */
  async update(key: string, values: Values, cleared: readonly string[] = []): Promise<Values> {
    return await this.#update(key, ...this.#own(values), key, cleared)
  }

  /** An update by which the row that has the key `held` gets `key` too. */
  async rekey(held: string, key: string, values: Values): Promise<Values> {
    const [columns, given] = this.#own(values)
    const [before, after] = [this.#parts(held), this.#parts(key)]
    const differs = (_: string, i: number): boolean => before[i] !== after[i]
    return await this.#update(
      key,
      [...this.key.filter(differs), ...columns],
      [...after.filter(differs), ...given],
      held,
    )
  }

  async #update(
    key: string,
    columns: readonly string[],
    given: readonly (string | null)[],
    held: string,
    cleared: readonly string[] = [],
  ): Promise<Values> {
    const changes = [
      ...columns.map((column, i) => `${quoted(column)} = $${this.key.length + i + 1}`),
      ...cleared.map((column) => `${quoted(column)} = DEFAULT`),
    ].join(', ')
    const text = `UPDATE ONLY ${this.#relation} SET ${changes} WHERE ${this.#where} RETURNING ${this.#texts}`
    return await this.#write('+', key, text, given, held)
  }

  /** Makes the rows of unsynced tables refer to another row. Throws 23001 where they refer to values that both have. */
  async redirect(key: string, values: Values, newKey: string, newValues: Values): Promise<void> {
    const valueIn = (of: string, row: Values, column: string) =>
      this.#parts(of)[this.key.indexOf(column)] ?? row.get(column) ?? null
    const dependents = await this.#sql.query<Dependent>(DEPENDENTS, [this.#relation])
    await this.#sql.execute(BEFORE_WRITING, [`+${this.name}${newKey}`])
    for (const { name, pairs } of dependents) {
      const before = pairs.map(({ referenced }) => valueIn(key, values, referenced))
      const after = pairs.map(({ referenced }) => valueIn(newKey, newValues, referenced))
      const where = pairs.map(({ column, equals }, i) => `${quoted(column)} ${equals} $${i + 1}`).join(' AND ')
      const changes = pairs.map(({ column }, i) => `${quoted(column)} = $${pairs.length + i + 1}`).join(', ')
      const count = await this.#sql.execute(`UPDATE ONLY ${name} SET ${changes} WHERE ${where}`, [...before, ...after])
      if (count > 0 && before.every((value, i) => value === after[i]))
        throw new SyncError('23001', `its key was changed to ${newKey}, and the unsynced table ${name} cannot follow`)
    }
    await this.#sql.execute(OWN_PATH)
  }

  async delete(key: string): Promise<void> {
    await this.#write('-', key, `DELETE FROM ONLY ${this.#relation} WHERE ${this.#where} RETURNING ${this.#texts}`, [])
  }

  /** Has every row looked at again, those that are missing from the table too. */
  async noteAll(): Promise<void> {
    await this.#sql.execute(
      `INSERT INTO alopex_sync.outbox (table_name, key, operation) SELECT $1, key, 'check' FROM (
        SELECT ${this.#keyText} FROM ONLY ${this.#relation} UNION SELECT key FROM alopex_sync.rows WHERE table_name = $1
        EXCEPT SELECT key FROM alopex_sync.outbox WHERE table_name = $1 AND stage = 'new') AS keys (key)`,
      [this.name],
    )
  }

  /** Likewise those that are missing without a note: TRUNCATE notes the rows of its snapshot, and takes later ones too. */
  async noteMissing(): Promise<void> {
    await this.#sql.execute(
      `INSERT INTO alopex_sync.outbox (table_name, key, operation) SELECT $1, key, 'check' FROM (
        SELECT key FROM alopex_sync.rows WHERE table_name = $1 AND strpos(history, '["${ROW}","value","${THERE}"') > 0
        EXCEPT SELECT ${this.#keyText} FROM ONLY ${this.#relation}
        EXCEPT SELECT key FROM alopex_sync.outbox WHERE table_name = $1 AND stage = 'new') AS keys (key)`,
      [this.name],
    )
  }

  async #write(
    sign: '+' | '-',
    key: string,
    text: string,
    values: readonly (string | null)[],
    held = key,
  ): Promise<Values> {
    const parameters = [...this.#parts(held), ...values]
    await this.#sql.execute(BEFORE_WRITING, [sign + this.name + key])
    const { zone } = this.#work
    if (zone !== undefined) await this.#sql.execute(SET_ZONE, [zone])
    // Under the program's path, or in its zone, a key may print otherwise: it is compared when the row is read again.
    const comparesLater = this.#isKeyedByNames || zone !== undefined
    const rows = await this.#sql.query<Texts>(text, parameters)
    // An earlier release let the primary key change while the table synced.
    if (rows.length > 1)
      throw new SyncError(
        '21000',
        `${rows.length} rows of table ${this.name} have the key ${held}: it syncs by (${this.key.join(', ')}), which is no longer its primary key`,
      )
    const row = this.#valuesOf(rows[0], comparesLater ? undefined : key)
    // After an error of the database, the rollback does it.
    if (zone !== undefined) await this.#sql.execute(SET_ZONE, ['UTC'])
    const readsAgain = sign === '+' && (this.#mayHoldNames || zone !== undefined)
    if (readsAgain || !this.#work.isHopeful) await this.#sql.execute(OWN_PATH)
    const stored = row && readsAgain ? await this.read(key) : row
    if (row === undefined || (stored === undefined && comparesLater))
      throw new SyncError('22000', `table ${this.name} does not hold the key as ${key}`)
    return stored ?? row
  }

  #valuesOf(row: Texts | undefined, key: string | undefined): Values | undefined {
    if (row === undefined || (key !== undefined && row.texts[0] !== key)) return undefined
    return new Map(this.#columns.map((column, i) => [column, row.texts[i + 1]!]))
  }

  #own(values: Values): [string[], (string | null)[]] {
    const columns = this.#columns.filter((column) => values.has(column))
    return [columns, columns.map((column) => values.get(column)!)]
  }

  #parts(key: string): string[] {
    const parts = JSON.parse(key) as string[]
    if (parts.length !== this.key.length)
      throw new SyncError('22000', `the key of table ${this.name} is (${this.key.join(', ')}) here`)
    return parts
  }
}
