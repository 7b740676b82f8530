/** What is not copied but computed anew, and may come out otherwise at the target: the order of texts, generated columns, partitions. */
import { isDeepStrictEqual } from 'node:util'
import pg from 'pg'
import { type Sum, sumOf } from '../../server/transfer/changes/rows.ts'
import type { Table } from '../../server/transfer/changes/tables.ts'
import { literal, nameOf } from '../../server/transfer/formats.ts'
import { column } from './connections.ts'

/** For checks, indexes, generated columns and views days begin where they do for the source's clients, if the target knows that zone. */
export async function takeTimeZone(source: pg.ClientBase, target: pg.ClientBase): Promise<void> {
  const [zone] = await column(source, "SELECT reset_val FROM pg_settings WHERE name = 'TimeZone'")
  await target.query(`SET TimeZone = ${literal(zone!)}`).catch((error: unknown) => {
    if ((error as pg.DatabaseError).code !== '22023') throw error
  })
}

/** Times have the text that they have at the source. */
export async function sumAtTarget(target: pg.ClientBase, table: Table): Promise<Sum> {
  const [zone] = await column(target, 'SHOW TimeZone')
  await target.query("SET TimeZone = 'UTC'")
  const sum = await sumOf(target, table)
  await target.query(`SET TimeZone = ${literal(zone!)}`)
  return sum
}

/** As CREATE DATABASE takes it. Releases of PostgreSQL differ in the names of these columns. */
async function localeOf(client: pg.ClientBase): Promise<string> {
  const text = 'SELECT to_jsonb(d) FROM pg_database d WHERE datname = current_database()'
  const [row] = await column<Record<string, string | null>>(client, text)
  const { datlocprovider, daticulocale, datlocale, datcollate } = row!
  if (datlocprovider === 'i') return `LOCALE_PROVIDER icu ICU_LOCALE ${literal((daticulocale ?? datlocale)!)}`
  const isByBytes = datlocprovider === 'b' || /^(?:C|POSIX)\b/.test(datcollate!)
  return `LOCALE ${literal(isByBytes ? 'C' : datcollate!.replace(/utf-?8$/i, 'UTF-8'))}`
}

export async function otherOrder(source: pg.ClientBase, target: pg.ClientBase): Promise<string | undefined> {
  const [there, here] = await Promise.all([localeOf(source), localeOf(target)])
  if (there === here) return undefined
  return `texts sort by ${here} at the target; for the source's order, make the database beforehand with TEMPLATE template0 ${there}`
}

/** Right after the tables were copied, while the source still shows that moment. */
export async function otherGenerated(
  source: pg.ClientBase,
  target: pg.ClientBase,
  tables: readonly Table[],
): Promise<string | undefined> {
  const { rows } = await source.query<{ oid: number; columns: string[] }>(
    "SELECT attrelid AS oid, array_agg(attname::text) AS columns FROM pg_attribute WHERE attgenerated <> '' AND NOT attisdropped GROUP BY 1",
  )
  const generated = new Map(rows.map(({ oid, columns }) => [oid, columns]))
  const differing: string[] = []
  for (const table of tables.filter(({ oid }) => generated.has(oid))) {
    const part = { ...table, columns: [...table.key, ...generated.get(table.oid)!] }
    if (!isDeepStrictEqual(...(await Promise.all([sumIfEncodable(source, part), sumAtTarget(target, part)]))))
      differing.push(nameOf(table))
  }
  if (differing.length === 0) return undefined
  return `generated columns are computed anew, and differ from the source's in ${differing.join(', ')}: a function has changed since, or the locale or encoding is another`
}

/** Undefined: a value has no UTF-8, as `left(name, 1)` under SQL_ASCII. The source's transaction goes on. */
async function sumIfEncodable(source: pg.ClientBase, table: Table): Promise<Sum | undefined> {
  await source.query('SAVEPOINT summing')
  const sum = await sumOf(source, table).catch(async (error: unknown) => {
    if (!(error instanceof pg.DatabaseError) || (error.code !== '22021' && error.code !== '22P05')) throw error
    await source.query('ROLLBACK TO summing')
    return undefined
  })
  await source.query('RELEASE summing')
  return sum
}

/** PostgreSQL hashes a label's OID. */
export function withReason(error: unknown, table: Table): unknown {
  const isMisplaced = error instanceof pg.DatabaseError && error.code === '23514' && error.constraint === undefined
  if (!isMisplaced || !error.message.includes('partition constraint')) return error
  return new Error(
    `a row of ${nameOf(table)} belongs to another partition at the target: hashes of enums, and order by a locale, differ between servers. pg_dump --load-via-partition-root moves such a table`,
    { cause: error },
  )
}
