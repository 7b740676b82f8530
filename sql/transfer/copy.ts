/**
 * COPY (PostgreSQL 15 manual, SQL commands).
 *
 *   TO     query → rows → copy-format → CopyData messages, or a file
 *   FROM   chunks → copy-format → values → batches → a bulk inserter, which checks all that INSERT does
 */

import { createReadStream, createWriteStream, statSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { Readable } from 'node:stream'
import type { CopyStmt, Node, RangeVar } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import {
  type BindContext,
  bindTableCondition,
  errorAt,
  isGoverned,
  namesOf,
  requireRelation,
} from '../binder/binder.ts'
import { hasInstead } from '../binder/rewrite/updatable.ts'
import type { ColumnRow, RelationRow } from '../catalog/catalog.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { membersOf } from '../catalog/partitions/partitions.ts'
import { columnAllows, memberships, securable } from '../catalog/privileges/privileges.ts'
import { compileEnv } from '../executor/executor.ts'
import { type BulkInserter, createBulkInserter } from '../executor/modify/copy.ts'
import type { MutableRow } from '../executor/operator.ts'
import { unlessSuspend } from '../executor/suspend.ts'
import type { Expression } from '../plan/expression.ts'
import { some } from '../plan/walk.ts'
import type { Backend } from '../session/backend.ts'
import { newPortal, type Portal } from '../session/portal.ts'
import { sliceOver, startSlice } from '../session/scheduler.ts'
import type { Sink } from '../session/session.ts'
import { readerOf, type Statement } from '../session/statement.ts'
import { type Progress, reporting } from '../session/statistics/progress.ts'
import { contextOf, innerQuery, lockTables, rowSink } from '../session/utilities/query.ts'
import { define } from '../session/utility.ts'
import type { UtilityCall } from '../session/utility-call.ts'
import { createByteWriter } from '../types/bytes.ts'
import { notSupported, SqlError, sqlError } from '../types/error.ts'
import { fileErrorWords } from '../types/file-error.ts'
import { encodeTo, isConverted, piecewiseDecoder } from '../types/text/encodings.ts'
import type { Row } from '../types/value.ts'
import { type CopyOptions, copyOptions } from './copy-options.ts'
import {
  BinaryReader,
  type CopyWriter,
  CsvReader,
  copyWriter,
  HeaderLine,
  type TextRecord,
  withLine,
} from './csv-and-binary.ts'
import { Replay } from './replay.ts'
import { type CopyColumn, CopyTextReader } from './text-format.ts'

export function registerCopy(): void {
  define('CopyStmt', (session, node, call, statement) => {
    if (node.is_program) throw notSupported('COPY PROGRAM')
    const b = contextOf(session, statement, [])
    const options = copyOptions(b, node)
    if (node.filename !== undefined) checkFile(session, node)
    return node.is_from
      ? copyFrom(session, node, call, b, options)
      : session.runner.restartable(() => copyTo(session, node, call, statement, options))
  })
}

/** PostgreSQL does not say where the name stands. */
function relationOf(b: BindContext, { location: _, ...named }: RangeVar): RelationRow {
  return requireRelation(b, named)
}

const READ_FILES = oid(4569)
const WRITE_FILES = oid(4570)

function checkFile(session: Backend, node: CopyStmt): void {
  const [role, name, verb] = node.is_from
    ? [READ_FILES, 'pg_read_server_files', 'from']
    : [WRITE_FILES, 'pg_write_server_files', 'to']
  if (!session.isSuperuser && !memberships(session.catalog, session.userOid, true).has(role)) {
    throw sqlError('42501', `must be superuser or have privileges of the ${name} role to COPY ${verb} a file`, {
      hint: "Anyone can COPY to stdout or from stdin. psql's \\copy command also works for anyone.",
    })
  }
  if (!node.is_from && !isAbsolute(node.filename!))
    throw sqlError('42602', 'relative path not allowed for COPY to file')
}

/** The columns a list names, or all that can be copied. Throws 42703, 42701, 42P10. */
function columnsOf(table: RelationRow, list: readonly string[]): ColumnRow[] {
  if (list.length === 0) return table.columns.filter((column) => !column.dropped && column.generated === undefined)
  const found: ColumnRow[] = []
  for (const name of list) {
    const column = table.columns.find((each) => !each.dropped && each.name === name)
    if (column === undefined) throw sqlError('42703', `column "${name}" of relation "${table.name}" does not exist`)
    if (column.generated !== undefined)
      throw sqlError('42P10', `column "${name}" is a generated column`, {
        detail: 'Generated columns cannot be used in COPY.',
      })
    if (found.includes(column)) throw sqlError('42701', `column "${name}" specified more than once`)
    found.push(column)
  }
  return found
}

function requireRight(session: Backend, table: RelationRow, letter: 'r' | 'a', columns: readonly ColumnRow[]): void {
  const { catalog, userOid } = session
  const object = securable(catalog, 'relation', table.oid)
  if (object === undefined || !columns.every((column) => columnAllows(catalog, userOid, object, column, letter)))
    throw sqlError('42501', `permission denied for table ${table.name}`)
}

/** Positions in the column list of the names of FORCE_…; 42703 and 42P10 for others. */
function positionsOf(
  names: readonly string[],
  option: string,
  table: RelationRow | undefined,
  columns: readonly string[],
): Set<number> {
  return new Set(
    names.map((name) => {
      if (table !== undefined) columnsOf(table, [name])
      const at = columns.indexOf(name)
      if (at < 0)
        throw table === undefined
          ? sqlError('42703', `column "${name}" does not exist`)
          : sqlError('42P10', `${option} column "${name}" not referenced by COPY`)
      return at
    }),
  )
}

// ── COPY TO ──────────────────────────────────────────────────────────────────────────────────────────────────────

const CANNOT_COPY: Partial<Record<RelationRow['kind'], string>> = {
  v: 'view',
  m: 'materialized view',
  S: 'sequence',
  i: 'index',
  c: 'composite type',
}

/** SELECT the columns FROM the table, as a tree. */
function selectOf(relation: RangeVar, columns: readonly ColumnRow[]): Node {
  const targetList = columns.map(
    (column): Node => ({ ResTarget: { val: { ColumnRef: { fields: [{ String: { sval: column.name } }] } } } }),
  )
  return {
    SelectStmt: {
      targetList,
      // Those that inherit from it are copied by themselves.
      fromClause: [{ RangeVar: { ...relation, inh: false } }],
      limitOption: 'LIMIT_OPTION_DEFAULT',
      op: 'SETOP_NONE',
    },
  }
}

async function copyTo(
  session: Backend,
  node: CopyStmt,
  call: UtilityCall,
  statement: Statement,
  options: CopyOptions,
): Promise<string> {
  let table: RelationRow | undefined
  let query = node.query
  if (node.relation !== undefined) {
    table = relationOf(contextOf(session, statement, []), node.relation)
    const what = table.partitioning === undefined ? CANNOT_COPY[table.kind] : 'partitioned table'
    if (what !== undefined) {
      const viaQuery = what.endsWith('view') || table.partitioning !== undefined
      throw sqlError(
        '42809',
        `cannot copy from ${what} "${table.name}"`,
        viaQuery ? { hint: 'Try the COPY (SELECT ...) TO variant.' } : {},
      )
    }
    const columns = columnsOf(table, namesOf(node.attlist))
    requireRight(session, table, 'r', columns)
    session.transaction.refuseRewritten(table)
    query = selectOf(node.relation, columns)
  }
  if ('MergeStmt' in query!) throw sqlError('0A000', 'MERGE not supported in COPY')
  if ('SelectStmt' in query! && query.SelectStmt.intoClause !== undefined)
    throw sqlError('0A000', 'COPY (SELECT INTO) is not supported')
  const { prepared, parameters } = innerQuery(session, statement, query!, call.parameters)
  // Before the columns are told: whoever has the table may be changing them.
  if (session.kv.lockedObjects > 0) lockTables(session, prepared, parameters)
  const { fields } = prepared
  if (fields === undefined) throw sqlError('0A000', 'COPY query must have a RETURNING clause')
  const names = fields.map((field) => field.name)
  const forced =
    options.forceQuote === 'all' ? new Set(names.keys()) : positionsOf(options.forceQuote, 'FORCE_QUOTE', table, names)
  const plain =
    options.format === 'parquet'
      ? (await import('./parquet/write.ts')).parquetWriter(fields, session.typeContext, options.metadata)
      : copyWriter(
          options,
          names,
          fields.map((field) => field.type),
          forced,
          session.typeContext,
        )
  const encoding = encodingOf(session, options)
  const writer = encoding === undefined ? plain : encoded(plain, encoding, options)
  const portal = newPortal('', statement, parameters, [], prepared)
  let bytes = 0
  let rows = 0
  const counting: CopyWriter = {
    ...writer,
    row: (values) => {
      const line = writer.row(values)
      rows++
      bytes += line.length
      return line
    },
  }
  const progress = copyProgress(node, table?.oid ?? oid(0), () => ({ 1: bytes, 3: rows }))
  await reporting(session, progress, () =>
    node.filename === undefined
      ? toClient(session, portal, counting, call.sink, options, names.length)
      : toFile(session, portal, counting, call.sink, node.filename),
  )
  return `COPY ${rows}`
}

const isText = ({ format }: CopyOptions): boolean => format === 'text' || format === 'csv'

/** The character set that the data has to be converted from or to; undefined: it is UTF-8, or no text. */
function encodingOf(session: Backend, options: CopyOptions): string | undefined {
  const name = options.encoding ?? session.settings.get('client_encoding')
  return isText(options) && isConverted(name) ? name : undefined
}

/** SJIS writes ¥ and ‾ with the bytes of a backslash and a tilde, which may mean something in a line. */
function lineForSjis(line: string, { format, delimiter, quote, escape: escapeChar }: CopyOptions): string {
  for (const [wide, ascii] of [
    ['¥', '\\'],
    ['‾', '~'],
  ] as const)
    if (line.includes(wide) && [delimiter, quote, escapeChar].includes(ascii))
      throw notSupported(`COPY of "${wide}" in SJIS with "${ascii}" as delimiter, quote or escape`)
  return format === 'text' ? line.replaceAll('¥', '¥¥') : line
}

function encoded(writer: CopyWriter, name: string, options: CopyOptions): CopyWriter {
  const convert = (bytes: Uint8Array): Uint8Array => {
    const line = Buffer.from(bytes).toString()
    return encodeTo(name === 'SJIS' ? lineForSjis(line, options) : line, name)
  }
  return {
    head: writer.head && convert(writer.head),
    row: (values) => convert(writer.row(values)),
    // Of text there is none.
    tail: () => writer.tail(),
  }
}

async function toClient(
  session: Backend,
  portal: Portal,
  writer: CopyWriter,
  sink: Sink,
  options: CopyOptions,
  columns: number,
): Promise<void> {
  let begun = false
  const begin = (): void => {
    if (begun) return
    begun = true
    sink.copyOut(isText(options) ? 0 : 1, columns)
    if (writer.head !== undefined) sink.copyData(writer.head)
  }
  begin()
  const write = (row: Row): void => {
    const bytes = writer.row(row)
    if (bytes.length > 0) sink.copyData(bytes)
  }
  await session.runner.runPortal(
    portal,
    0,
    rowSink(sink, write, () => sink.flow()),
  )
  const tail = writer.tail()
  if (tail !== undefined) sink.copyData(tail)
  sink.copyDone()
}

const fileError = (error: unknown, path: string, verb: 'reading' | 'writing'): SqlError => {
  if (error instanceof SqlError) return error
  const { code, syscall } = error as NodeJS.ErrnoException
  const [state, text] = fileErrorWords(error)
  if (syscall === 'write') return sqlError(state, `could not write to COPY file: ${text}`)
  const hint =
    verb === 'writing'
      ? 'COPY TO instructs the PostgreSQL server process to write a file.'
      : 'COPY FROM instructs the PostgreSQL server process to read a file.'
  return sqlError(
    state,
    `could not open file "${path}" for ${verb}: ${text}`,
    code === 'ENOENT' || code === 'EACCES'
      ? { hint: `${hint} You may want a client-side facility such as psql's \\copy.` }
      : {},
  )
}

const FILE_WRITE_BYTES = 128 << 10

async function toFile(session: Backend, portal: Portal, writer: CopyWriter, sink: Sink, path: string): Promise<void> {
  const file = createWriteStream(path, { mode: 0o644, highWaterMark: 4 * FILE_WRITE_BYTES })
  let full: Promise<void> | undefined
  const failure = new Promise<never>((_, reject) =>
    file.once('error', (error) => reject(fileError(error, path, 'writing'))),
  )
  failure.catch(() => {})
  const lines = createByteWriter(2 * FILE_WRITE_BYTES)
  const write = (bytes: Uint8Array): void => {
    lines.bytes(bytes)
    if (lines.length >= FILE_WRITE_BYTES) flush()
  }
  const flush = (): void => {
    const bytes = lines.toBuffer()
    lines.reset()
    if (bytes.length === 0 || file.write(bytes)) return
    full ??= Promise.race([failure, new Promise<void>((resolve) => file.once('drain', resolve))]).then(() => {
      full = undefined
    })
    // After the last row nobody waits for it: `failure` tells.
    full.catch(() => {})
  }
  try {
    await Promise.race([failure, new Promise<void>((resolve) => file.once('open', () => resolve()))])
    if (writer.head !== undefined) write(writer.head)
    const into = rowSink(
      sink,
      (row) => write(writer.row(row)),
      () => full,
    )
    await session.runner.runPortal(portal, 0, into)
    const tail = writer.tail()
    if (tail !== undefined) write(tail)
    flush()
    // The callback of `end` would come before the error of a last write.
    await Promise.race([failure, new Promise<void>((resolve) => file.end().once('close', resolve))])
  } catch (error) {
    file.destroy()
    throw error
  }
}

// ── COPY FROM ────────────────────────────────────────────────────────────────────────────────────────────────────

const BATCH = 1024 // rows that go in together

/** Rows read from one chunk: `lineOf(i)` is where row i stood, `rawOf(i)` that line's text when it is still known. */
interface Rows {
  readonly rows: MutableRow[]
  lineOf(i: number): number
  rawOf(i: number): string | undefined
  /** Why the line after them cannot be read. It is thrown once they are in, as one of them may be refused first. */
  readonly unreadable?: SqlError | undefined
}
type RowSource = (chunk: Buffer | undefined) => Iterable<Rows>

/** Throws all but what a line's own data has caused. */
function faultOfData(error: unknown): SqlError {
  if (error instanceof SqlError && /^2[23]/.test(error.code)) return error
  throw error
}

/** By the numbers of pg_stat_progress_copy: 1 bytes, 2 of how many, 3 rows, 4 rows left out by WHERE. */
const copyProgress = (node: CopyStmt, relation: Oid, counts: () => Readonly<Record<number, number>>): Progress => ({
  command: 'COPY',
  relation,
  parameters: () => ({ ...counts(), 5: node.is_from === true ? 1 : 2, 6: node.filename === undefined ? 3 : 1 }),
})

function sizeOf(path: string): number {
  try {
    return statSync(path).size
  } catch (error) {
    throw fileError(error, path, 'reading')
  }
}

async function copyFrom(
  session: Backend,
  node: CopyStmt,
  call: UtilityCall,
  b: BindContext,
  options: CopyOptions,
): Promise<string> {
  const table = relationOf(b, node.relation!)
  if (CANNOT_COPY[table.kind] !== undefined && !hasInstead(table, 'insert'))
    await refuseKind(table, node, call, options)
  if (table.foreign !== undefined) throw notSupported('COPY into a foreign table')
  requireRight(session, table, 'a', columnsOf(table, namesOf(node.attlist)))
  if (isGoverned(session.catalog, table, readerOf(session)))
    throw sqlError('0A000', 'COPY FROM not supported with row-level security', {
      hint: 'Use INSERT statements instead.',
    })
  if (table.persistence !== 't') session.requireWritable('COPY FROM')
  if (table.virtual) throw sqlError('42501', `permission denied: "${table.name}" is a system catalog`)
  const columns = columnsOf(table, namesOf(node.attlist))
  const names = columns.map((column) => column.name)
  const notNull = positionsOf(options.forceNotNull, 'FORCE_NOT_NULL', table, names)
  const forceNull = positionsOf(options.forceNull, 'FORCE_NULL', table, names)
  const txn = session.transaction.ensure()
  const { version } = b.catalog
  const partitions = table.partitioning === undefined ? [] : membersOf(b.catalog, table).map((member) => member.table)
  for (const { oid } of [table, ...partitions]) {
    const locked = txn.lockTarget(relationLock(session, oid), 'row-exclusive', 'wait')
    if (locked instanceof Promise) await session.waits.interruptible(locked, 'Lock')
  }
  // Who held the lock may have emptied the table, or changed it.
  session.transaction.refreshCatalog()
  if (session.catalog.version !== version)
    return await copyFrom(session, node, call, { ...b, catalog: session.catalog }, options)
  txn.beginStatement()
  const newTarget = () => new Target(session, table, columns, b, node.whereClause)
  const { filename } = node
  const total = filename === undefined ? 0 : sizeOf(filename)
  let target = newTarget()
  const isParquet = options.format === 'parquet'
  const source =
    filename === undefined
      ? call.sink.copyIn(isText(options) ? 0 : 1, columns.length)
      : isParquet
        ? Readable.from([])
        : // Triggers run before it is read: an error waits for that.
          createReadStream(filename).on('error', () => {})
  const described = columns.map(
    ({ name, type, typmod }): CopyColumn => ({ name, type: session.catalog.type(type), typmod }),
  )
  const encoding = encodingOf(session, options)
  startSlice()
  const chunks = source[Symbol.asyncIterator]() as AsyncIterator<Buffer>
  let bytes = 0
  let isUtf16 = false
  let rowsRead = 0
  const data = new Replay(
    () =>
      session.waits.interruptible(chunks.next(), 'ClientRead').catch((error: unknown) => {
        throw filename === undefined ? error : fileError(error, filename, 'reading')
      }),
    () => session.runner.hasCalled,
  )
  const next = (): Promise<IteratorResult<Buffer, unknown>> => data.next()
  const insert = async (rows: Rows): Promise<void> => {
    rowsRead += rows.rows.length
    await target.insert(rows)
    if (sliceOver()) await session.waits.turn()
  }
  const loadParquet = async (): Promise<void> => {
    const { openParquet, parquetRows, receiveParquet } = await import('./parquet/read.ts')
    const file = await (filename === undefined ? receiveParquet(next) : openParquet(filename)).catch(
      (error: unknown) => {
        throw filename === undefined ? error : fileError(error, filename, 'reading')
      },
    )
    try {
      const isChosen = node.attlist !== undefined
      for await (const { rows, first } of parquetRows(file, table.name, described, isChosen, session.typeContext))
        await insert({ rows, lineOf: (i) => first + i, rawOf: () => undefined })
    } finally {
      await file.close()
    }
  }
  const loadChunks = async (): Promise<void> => {
    const read = rowSource(session, table, columns, described, options, notNull, forceNull)
    const decode = encoding === undefined ? undefined : piecewiseDecoder(encoding)
    for (;;) {
      const { value, done } = await next()
      const chunk = done === true ? undefined : value
      if (bytes === 0 && chunk !== undefined) isUtf16 = isText(options) && beginsAsUtf16(chunk)
      bytes += chunk?.length ?? 0
      for (const rows of read(decode === undefined ? chunk : decode(chunk))) await insert(rows)
      if (done === true) break
    }
  }
  const load = async (): Promise<void> => {
    if (data.rewind()) {
      txn.beginStatement()
      target = newTarget()
      bytes = rowsRead = 0
    }
    try {
      await target.begin()
      await (isParquet ? loadParquet() : loadChunks())
      await target.finish()
    } catch (error) {
      throw data.isWhole ? error : unlessSuspend(error)
    } finally {
      target.close()
    }
  }
  const progress = copyProgress(node, table.oid, () => ({
    1: bytes,
    2: total,
    3: target.count,
    4: rowsRead - target.count,
  }))
  const release = session.tablesInUse.begin({ reads: [], writes: [table, ...partitions].map(({ oid }) => oid) })
  try {
    await reporting(session, progress, async () => session.runner.restartable(load, true))
  } catch (error) {
    await chunks.return?.()
    // A stream's iterator that was never asked has not ended it.
    if (source instanceof Readable) source.destroy()
    callersLast(session, error)
    if (isUtf16 && error instanceof SqlError && error.code === '22021')
      error.fields = {
        ...error.fields,
        hint: 'The data begins as UTF-16 does. Convert it to UTF-8 before it is copied.',
      }
    throw error
  } finally {
    release()
  }
  return `COPY ${target.count}`
}

/** A routine's error has the lines of COPY's own callers already when COPY adds its place: they belong behind that. */
function callersLast(session: Backend, error: unknown): void {
  if (!(error instanceof SqlError)) return
  const { context = '' } = error.fields
  const outer = `\n${session.contextNow().join('\n')}`
  const at = outer === '\n' ? -1 : context.lastIndexOf(outer)
  if (at < 0) return
  error.fields = { ...error.fields, context: context.slice(0, at) + context.slice(at + outer.length) + outer }
}

/** The client is asked for its data first, as by PostgreSQL: psql would otherwise run a script's rows as statements. Throws 42809. */
async function refuseKind(table: RelationRow, node: CopyStmt, call: UtilityCall, options: CopyOptions): Promise<never> {
  if (node.filename === undefined) {
    const source = call.sink.copyIn(isText(options) ? 0 : 1, table.columns.length)
    await source[Symbol.asyncIterator]().return?.()
  }
  const what = CANNOT_COPY[table.kind]
  throw sqlError(
    '42809',
    `cannot copy to ${what} "${table.name}"`,
    what === 'view' ? { hint: 'To enable copying to a view, provide an INSTEAD OF INSERT trigger.' } : {},
  )
}

/** The mark that Windows programs put before it, in either order of bytes. */
const beginsAsUtf16 = (bytes: Buffer): boolean =>
  (bytes[0] === 0xff && bytes[1] === 0xfe) || (bytes[0] === 0xfe && bytes[1] === 0xff)

function rowSource(
  session: Backend,
  table: RelationRow,
  columns: readonly ColumnRow[],
  described: readonly CopyColumn[],
  options: CopyOptions,
  notNull: ReadonlySet<number>,
  forceNull: ReadonlySet<number>,
): RowSource {
  switch (options.format) {
    case 'text':
      return textRows(session, table, columns, described, options)
    case 'csv':
      return csvRows(
        session,
        table,
        columns,
        described,
        options,
        new CsvReader(options, table.name, notNull, forceNull),
      )
    case 'binary':
      return binaryRows(session, table, described)
    case 'parquet':
      throw new TypeError('Parquet is no stream of rows')
  }
}

function textRows(
  session: Backend,
  table: RelationRow,
  columns: readonly ColumnRow[],
  described: readonly CopyColumn[],
  options: CopyOptions,
): RowSource {
  const reader = new CopyTextReader(table.name, described, options, session.typeContext)
  let header = options.header === false ? undefined : new HeaderLine(options)
  return function* read(given): Iterable<Rows> {
    let chunk = given
    if (header !== undefined) {
      const rest = header.push(given)
      if (rest === undefined) return
      if (options.header === 'match') matchHeader({ fields: header.fields!, line: 1, raw: header.raw }, columns, table)
      header = undefined
      reader.line = 1
      if (given !== undefined) chunk = rest
      else yield* read(rest)
    }
    const first = reader.line + 1
    const rows: MutableRow[] = []
    let unreadable: SqlError | undefined
    try {
      reader.push(chunk, rows)
    } catch (error) {
      unreadable = faultOfData(error)
    }
    for (let at = 0; at < rows.length; at += BATCH) {
      yield {
        rows: rows.length <= BATCH ? rows : rows.slice(at, at + BATCH),
        lineOf: (i) => first + at + i,
        rawOf: (i) => reader.lineText(at + i),
        unreadable: at + BATCH < rows.length ? undefined : unreadable,
      }
    }
    if (unreadable !== undefined) throw unreadable
  }
}

function csvRows(
  session: Backend,
  table: RelationRow,
  columns: readonly ColumnRow[],
  described: readonly CopyColumn[],
  options: CopyOptions,
  reader: CsvReader,
): RowSource {
  const context = session.typeContext
  let { header } = options
  const convert = ({ fields, line, raw }: TextRecord): MutableRow => {
    if (fields.length > columns.length && !(columns.length === 0 && raw === ''))
      throw withLine(sqlError('22P04', 'extra data after last expected column'), table.name, line, raw)
    if (fields.length < columns.length)
      throw withLine(
        sqlError('22P04', `missing data for column "${columns[fields.length]!.name}"`),
        table.name,
        line,
        raw,
      )
    const row: MutableRow = fields.slice(0, described.length)
    for (let i = 0; i < row.length; i++) {
      const { name, type, typmod } = described[i]!
      const field = fields[i]!
      try {
        if (field === null) type.checkNull?.(context)
        else row[i] = type.input(field, typmod, context)
      } catch (error) {
        throw withLine(error, table.name, line, field, name)
      }
    }
    return row
  }
  return function* (chunk) {
    let records: TextRecord[] = []
    let rows: MutableRow[] = []
    const take = (): Rows => {
      const [of, made] = [records, rows]
      records = []
      rows = []
      return { rows: made, lineOf: (i) => of[i]!.line, rawOf: (i) => of[i]!.raw }
    }
    let unreadable: SqlError | undefined
    try {
      for (const record of reader.push(chunk)) {
        if (header !== false) {
          if (header === 'match') matchHeader(record, columns, table)
          header = false
          continue
        }
        records.push(record)
        rows.push(convert(record))
        if (rows.length >= BATCH) yield take()
      }
    } catch (error) {
      unreadable = faultOfData(error)
    }
    if (rows.length > 0) yield { ...take(), unreadable }
    if (unreadable !== undefined) throw unreadable
  }
}

function binaryRows(session: Backend, table: RelationRow, described: readonly CopyColumn[]): RowSource {
  const reader = new BinaryReader(described, session.typeContext, table.name)
  return function* (chunk) {
    let rows: MutableRow[] = []
    let first = reader.line + 1
    const take = (): Rows => {
      const [made, from] = [rows, first]
      rows = []
      first += made.length
      return { rows: made, lineOf: (i) => from + i, rawOf: () => undefined }
    }
    let unreadable: SqlError | undefined
    try {
      for (const row of reader.push(chunk)) {
        rows.push(row)
        if (rows.length >= BATCH) yield take()
      }
    } catch (error) {
      unreadable = faultOfData(error)
    }
    if (rows.length > 0) yield { ...take(), unreadable }
    if (unreadable !== undefined) throw unreadable
  }
}

function matchHeader({ fields, line, raw }: TextRecord, columns: readonly ColumnRow[], table: RelationRow): void {
  if (fields.length !== columns.length)
    throw withLine(
      sqlError('22P04', `wrong number of fields in header line: got ${fields.length}, expected ${columns.length}`),
      table.name,
      line,
      raw,
    )
  fields.forEach((field, i) => {
    const { name } = columns[i]!
    const position = `column name mismatch in header line field ${i + 1}: got ${field === null ? 'null value' : `"${field}"`}`
    if (field === null)
      throw withLine(sqlError('22P04', `${position} ("\\N"), expected "${name}"`), table.name, line, raw)
    if (field !== name) throw withLine(sqlError('22P04', `${position}, expected "${name}"`), table.name, line, raw)
  })
}

/** Where rows go. */
class Target {
  count = 0
  readonly #session: Backend
  readonly #table: RelationRow
  readonly #load: BulkInserter

  constructor(
    session: Backend,
    table: RelationRow,
    columns: readonly ColumnRow[],
    b: BindContext,
    where: Node | undefined,
  ) {
    this.#session = session
    this.#table = table
    const env = compileEnv(session.catalog, 'often')
    const x = session.runner.newExecution(session.transaction.ensure(), 0, [])
    const condition = where === undefined ? undefined : whereOf(b, table, where)
    this.#load = createBulkInserter(table, x, env, {
      columns: columns.map((column) => column.number),
      ...(condition === undefined ? {} : { where: condition }),
    })
  }

  begin(): Promise<void> | void {
    return this.#session.waits.drive(this.#load.begin())
  }

  async insert({ rows, lineOf, rawOf, unreadable }: Rows): Promise<void> {
    try {
      this.count += await this.#session.waits.drive(this.#load.insert(rows))
    } catch (error) {
      // Of the table's own constraints: one that a function has broken comes with that function's context.
      const code = error instanceof SqlError && error.fields.context === undefined ? error.code : undefined
      // Foreign keys are checked for many rows together.
      if (code === '23503') throw error
      const isLate = (code === '23505' || code === '23P01') && this.#load.findsDuplicatesLate
      if (isLate && unreadable !== undefined) throw unreadable
      throw withLine(error, this.#table.name, lineOf(this.#load.at), isLate ? undefined : rawOf(this.#load.at))
    }
  }

  finish(): Promise<void> | void {
    return this.#session.waits.drive(this.#load.finish())
  }

  close(): void {
    this.#load.close()
  }
}

/** WHERE over vars of the table. */
function whereOf(b: BindContext, table: RelationRow, where: Node): Expression {
  const condition = bindTableCondition(b, table, where, 'copy where', 'WHERE')
  some(condition, (e) => {
    if (e.kind === 'subquery') throw errorAt(b, '0A000', 'cannot use subquery in COPY FROM WHERE condition')
    if (e.kind !== 'var' || e.column <= 0) return false
    const column = table.columns[e.column - 1]!
    if (column.generated !== undefined)
      throw sqlError('42P10', 'generated columns are not supported in COPY FROM WHERE conditions', {
        detail: `Column "${column.name}" is a generated column.`,
      })
    return false
  })
  return condition
}
