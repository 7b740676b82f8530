/**
 * What commits have changed, read from what they wrote: as rows, and as SQL that does it again elsewhere.
 *
 *     /table/5/16384/pk/7 ← (7, 'new')     update  {"id":"7","note":"new"}     UPDATE public.t SET note = 'new' WHERE id = '7' AND note = 'old';
 *
 * A statement finds its row only if what it replaces is still there; without a primary key, one of those that hold the same.
 * Where nobody knows what it replaced, there is only a statement that fails. Of what was created, altered, emptied or dropped only the name is told.
 */

import { type Key, type Oid, oid, type Timestamp } from '../../storage/keys/brand.ts'
import { PRIMARY_INDEX, readVarint, SPACE } from '../../storage/keys/map.ts'
import { printKey } from '../../storage/keys/print.ts'
import { headOf, type Kv, nameOfHead } from '../../storage/kv/kv.ts'
import { clusteredIndex, keyReader, rowPrefix } from '../access/keys.ts'
import { objectOf } from '../access/large-objects.ts'
import { layoutOf, wholeRowReader } from '../access/row.ts'
import type { ColumnRow, RelationRow } from '../catalog/catalog.ts'
import { KIND_OF } from '../catalog/classes.ts'
import { formatType, quoteIdentifier, quoteQualified } from '../catalog/names.ts'
import { valueText } from '../catalog/print/deparse-expression.ts'
import { decodeDescriptor } from '../catalog/store/codec.ts'
import { type CatalogStore, openCatalogStore } from '../catalog/store/store.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import { hasByteEquality } from '../catalog/types/collations.ts'
import { type About, shownName } from '../session/prepared-transactions.ts'
import { OID, PG_CATALOG } from '../types/oids.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import type { Row } from '../types/value.ts'

/** Of one commit; an empty value: the row was removed. */
export interface RowWrite {
  readonly key: Key
  readonly at: Timestamp
  readonly value: Buffer
}
export interface ChangedRow {
  readonly at: Timestamp
  readonly database: string
  readonly relation: string
  readonly change: 'insert' | 'update' | 'delete' | 'definition' | 'prepare' | 'end'
  /** By column, as text; undefined for definitions. Of a deleted row that is not known, its key at most. */
  readonly row: Readonly<Record<string, string | null>> | undefined
  readonly sql: string
}
/** A row as it was before that moment; undefined: there was none. */
export type RowBefore = (key: Key, at: Timestamp) => Buffer | undefined | 'unknown'

type Cells = readonly { readonly column: ColumnRow; readonly text: string | null }[]

/** Gives undefined for what is no row: index entries, statistics. */
export async function changedRowReader(
  kv: Kv,
  before: RowBefore,
): Promise<(write: RowWrite) => ChangedRow | undefined> {
  const catalogs = await openCatalogStore(kv, { readOnly: true })
  const tables = new Map<string, Table | undefined>()
  const tableOf = (database: number, storage: number): Table | undefined => {
    const name = `${database} ${storage}`
    if (!tables.has(name)) {
      const catalog = catalogs.catalog(oid(database))
      const row = [...catalog.ownAll('relation')].find((each) => each.kind === 'r' && each.storageId === storage)
      tables.set(name, row === undefined || row.persistence === 't' ? undefined : new Table(catalog, row))
    }
    return tables.get(name)
  }
  return ({ key, at, value }) => {
    const space = key.charCodeAt(0)
    const [database, afterDatabase] = readVarint(key, 1) ?? [0, 0]
    const [second, afterSecond] = readVarint(key, afterDatabase) ?? [0, 0]
    const [third] = readVarint(key, afterSecond) ?? [0]
    if (space === SPACE.catalog) {
      const storage = KIND_OF.get(oid(second)) === 'relation' ? newStorage(value, before(key, at)) : undefined
      if (storage !== undefined) tableOf(database, storage)?.noteRefilled(at)
      const descriptor = value.length > 0 ? value : before(key, at)
      return definitionOf(catalogs.catalog(oid(database)), at, oid(second), oid(third), descriptor)
    }
    if (space === SPACE.prepared) return preparedOf(catalogs, { key, at, value }, before)
    if (space !== SPACE.table) return undefined
    const object = objectOf(oid(database), key)
    if (object !== undefined) return onlyNamed(catalogs.catalog(oid(database)), at, `large object ${object}`)
    return third === PRIMARY_INDEX ? tableOf(database, second)?.change({ key, at, value }, before(key, at)) : undefined
  }
}

/** Of a relation that was there before, and may have been emptied or written anew. */
function newStorage(descriptor: Buffer, earlier: ReturnType<RowBefore>): number | undefined {
  if (descriptor.length === 0 || earlier === undefined) return undefined
  const storageOf = (bytes: Buffer): number => (decodeDescriptor(bytes) as RelationRow).storageId
  const storage = storageOf(descriptor)
  return earlier === 'unknown' || storageOf(earlier) !== storage ? storage : undefined
}

function definitionOf(
  catalog: CatalogView,
  at: Timestamp,
  classOid: Oid,
  object: Oid,
  descriptor: ReturnType<RowBefore>,
): ChangedRow {
  const kind = KIND_OF.get(classOid)
  const row = kind === 'relation' ? catalog.relation(object) : undefined
  if (row !== undefined) return onlyNamed(catalog, at, nameOf(catalog, row))
  const isKnown = kind !== undefined && Buffer.isBuffer(descriptor)
  const { name, namespace }: { name?: string; namespace?: Oid } = isKnown
    ? (decodeDescriptor(descriptor) as object)
    : {}
  const schema = namespace && catalog.namespace(namespace)?.name
  return onlyNamed(
    catalog,
    at,
    `${kind ?? 'object'} ${name === undefined ? object : quoteQualified(schema || undefined, name)}`,
  )
}

/** One whose end was lost holds its locks again: the rows of its commit would wait for them for ever. */
function preparedOf(catalogs: CatalogStore, { key, at, value }: RowWrite, before: RowBefore): ChangedRow | undefined {
  const stored = nameOfHead(key)
  if (stored === undefined) return undefined
  const name = quoteLiteral(shownName(stored))
  const isEnded = value.length === 0
  const head = isEnded ? before(key, at) : value
  const about = Buffer.isBuffer(head) ? (JSON.parse(headOf(head).about) as About) : undefined
  const advice = `transaction ${name} is prepared again: instead of this block, commit it if the block has its rows, or else roll it back`
  return {
    at,
    database: about === undefined ? '' : catalogs.catalog(about.database).databaseName,
    relation: `transaction ${name}`,
    change: isEnded ? 'end' : 'prepare',
    row: undefined,
    sql: isEnded
      ? `ASSERT NOT EXISTS (SELECT FROM pg_catalog.pg_prepared_xacts WHERE gid = ${name}), ${quoteLiteral(advice)};`
      : `RAISE WARNING 'transaction "%" was prepared: its rows are listed only if it was committed', ${name};`,
  }
}

function onlyNamed(catalog: CatalogView, at: Timestamp, relation: string): ChangedRow {
  // A name may hold line ends, which end a comment.
  const sql = `-- ${relation.replace(/[\r\n]+/g, ' ')} was created, altered, emptied or dropped`
  // A role or a database lies in no database: the name is empty then.
  return { at, database: catalog.databaseName, relation, change: 'definition', row: undefined, sql }
}

const nameOf = (catalog: CatalogView, { namespace, name }: RelationRow): string =>
  quoteQualified(catalog.namespace(namespace)?.name, name)

class Table {
  readonly #catalog: CatalogView
  readonly #table: RelationRow
  readonly #name: string
  readonly #columns: readonly ColumnRow[]
  readonly #key: ReadonlySet<number>
  #refilledAt: Timestamp | undefined

  constructor(catalog: CatalogView, table: RelationRow) {
    this.#catalog = catalog
    this.#table = table
    this.#name = nameOf(catalog, table)
    this.#columns = table.columns.filter(({ dropped }) => !dropped)
    this.#key = new Set(clusteredIndex(catalog, table)?.index?.keys.map(({ column }) => column))
  }

  /** That commit's inserts are all its rows, also those that it had before. */
  noteRefilled(at: Timestamp): void {
    this.#refilledAt = at
  }

  change({ key, at, value }: RowWrite, earlier: ReturnType<RowBefore>): ChangedRow | undefined {
    const now = value.length === 0 ? undefined : this.#read(value)
    const told = { at, database: this.#catalog.databaseName, relation: this.#name }
    if (earlier === 'unknown') {
      const known = now ?? this.#readKey(key)
      const sql = `ASSERT false, ${quoteLiteral(`the row has changed since${known ? '' : `: ${printKey(key)}`}`)};`
      return { ...told, change: now === undefined ? 'delete' : 'update', row: known && byName(known), sql }
    }
    const old = earlier === undefined ? undefined : this.#read(earlier)
    const cells = now ?? old
    if (cells === undefined) return undefined
    const row = byName(cells)
    if (now === undefined)
      return {
        ...told,
        change: 'delete',
        row,
        sql: `DELETE FROM ONLY ${this.#name} WHERE ${this.#where(cells, cells)};`,
      }
    if (old === undefined) return { ...told, change: 'insert', row, sql: this.#refuseDoubling(at) + this.#insert(now) }
    const changed = written(now).filter(({ column, text }) => text !== old.find((cell) => cell.column === column)?.text)
    // An update that changes nothing, or a lock.
    if (changed.length === 0) return undefined
    const set = changed.map(({ column, text }) => `${quoteIdentifier(column.name)} = ${literal(text)}`).join(', ')
    return {
      ...told,
      change: 'update',
      row,
      sql: `UPDATE ONLY ${this.#name} SET ${set} WHERE ${this.#where(old, changed)};`,
    }
  }

  #read(value: Buffer): Cells {
    return this.#cells(this.#columns, wholeRowReader(layoutOf(this.#table, this.#catalog))(value, 0))
  }

  /** undefined: there is no primary key, or its types cannot be read back. */
  #readKey(key: Key): Cells | undefined {
    const columns = this.#columns.filter(({ number }) => this.#key.has(number))
    const index = clusteredIndex(this.#catalog, this.#table)
    const prefix = rowPrefix(this.#catalog.databaseOid, this.#table)
    const numbers = columns.map(({ number }) => number)
    const read = index && keyReader(prefix, index, numbers, this.#catalog)
    return read && this.#cells(columns, read(key))
  }

  #cells(columns: readonly ColumnRow[], row: Row): Cells {
    const scope = { catalog: this.#catalog, searchPath: [] }
    return columns.map((column, place) => {
      const cell = row[place] ?? null
      return { column, text: cell === null ? null : valueText(scope, column.type, cell) }
    })
  }

  /** Stands before the first row of such a commit. */
  #refuseDoubling(at: Timestamp): string {
    if (at !== this.#refilledAt) return ''
    this.#refilledAt = undefined
    const why = quoteLiteral(`${this.#name} was written anew with these rows, and is not empty here`)
    return `ASSERT NOT EXISTS (SELECT FROM ONLY ${this.#name}), ${why}; `
  }

  #insert(cells: Cells): string {
    const given = written(cells)
    const names = given.map(({ column }) => quoteIdentifier(column.name)).join(', ')
    const values = given.map(({ text }) => literal(text)).join(', ')
    const over = given.some(({ column }) => column.identity === 'always') ? 'OVERRIDING SYSTEM VALUE ' : ''
    return given.length === 0
      ? `INSERT INTO ${this.#name} DEFAULT VALUES;`
      : `INSERT INTO ${this.#name} (${names}) ${over}VALUES (${values});`
  }

  #where(cells: Cells, replaced: Cells): string {
    const hasKey = this.#key.size > 0
    const counts = (column: ColumnRow): boolean =>
      !hasKey || this.#key.has(column.number) || replaced.some((cell) => cell.column === column)
    const all = cells.filter(({ column }) => counts(column))
    const same = all.map((cell) => this.#equals(cell)).join(' AND ') || 'true'
    return hasKey ? same : `ctid = (SELECT ctid FROM ONLY ${this.#name} WHERE ${same} LIMIT 1)`
  }
  #equals({ column, text }: Cells[number]): string {
    const name = quoteIdentifier(column.name)
    if (PLAIN.has(column.type) && hasByteEquality(this.#catalog, column.collation || undefined))
      return text === null ? `${name} IS NULL` : `${name} = ${quoteLiteral(text)}`
    const base = this.#catalog.baseType(column.type)
    const type = formatType({ catalog: this.#catalog, searchPath: [PG_CATALOG] }, base, -1)
    // A domain over an enum has no operators.
    const own = base === column.type ? name : `${name}::${type}`
    if (this.#key.has(column.number)) return `${own} = ${literal(text)}::${type}`
    // Its text lacks the declaration that the value may have.
    if (type.replace('[]', '') === 'xml' && text !== null)
      return `${name} IS NOT NULL AND concat(${name}) = ${quoteLiteral(text)}`
    // Equal is not the same (1.0 and 1.00), and json has no equality.
    return `record_image_eq(ROW(${own}), ROW(${literal(text)}::${type}))`
  }
}

/** Their equal values are the same. */
const PLAIN: ReadonlySet<Oid> = new Set([
  OID.bool,
  OID.int2,
  OID.int4,
  OID.int8,
  OID.text,
  OID.varchar,
  OID.bytea,
  OID.uuid,
  OID.date,
  OID.timestamp,
  OID.timestamptz,
])

const byName = (cells: Cells): ChangedRow['row'] =>
  Object.fromEntries(cells.map(({ column, text }) => [column.name, text]))
const literal = (text: string | null): string => (text === null ? 'NULL' : quoteLiteral(text))
/** What a statement may write. */
const written = (cells: Cells): Cells => cells.filter(({ column }) => column.generated === undefined)
