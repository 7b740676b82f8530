/**
 * Writes sql/catalog/data: what a fresh PostgreSQL 15 database says about itself. One file a system table, in COPY's text
 * form (tab between columns, \N for NULL), first line the columns with their types; system views as SQL in views.sql.
 *
 *     node test/oracle/dump-catalog.ts postgres://postgres@127.0.0.1:5432/postgres
 *
 * The server's own database `catalog_dump` is made from template0 and dropped again, so that nothing of a user is in it.
 * reg* columns are written as numbers, expressions (pg_node_tree) as the SQL that PostgreSQL prints for them.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import pg from 'pg'
import { type Columns, type TextRow, tableRows, writeTable } from './table-rows.ts'

const OUT = fileURLToPath(new URL('../../sql/catalog/data/', import.meta.url))

/** Tables whose rows belong to one server or are made anew by ours. */
const LEFT_OUT = new Set(['pg_statistic', 'pg_statistic_ext', 'pg_statistic_ext_data', 'pg_database', 'pg_shdepend'])

async function main(url: string): Promise<void> {
  const admin = new pg.Client(url)
  await admin.connect()
  await admin.query('drop database if exists catalog_dump')
  await admin.query('create database catalog_dump template template0')
  const target = new URL(url)
  target.pathname = '/catalog_dump'
  const client = new pg.Client({
    connectionString: target.href,
    types: { getTypeParser: () => (text: unknown) => text },
  })
  await client.connect()
  const ask = async (sql: string): Promise<TextRow[]> => (await client.query<TextRow>(sql)).rows
  mkdirSync(OUT, { recursive: true })
  await client.query(`set datestyle = 'ISO'; set timezone = 'UTC'; set search_path = pg_catalog`)

  const write = (name: string, columns: Columns, rows: readonly TextRow[]): void =>
    writeTable(`${OUT}${name}.tsv`, columns, rows)

  const tables = await ask(
    `select c.oid, c.relname, n.nspname from pg_class c join pg_namespace n on n.oid = c.relnamespace
     where c.relkind = 'r' and n.nspname in ('pg_catalog', 'information_schema') order by 1`,
  )
  for (const table of tables) {
    const name = table['relname']!
    if (LEFT_OUT.has(name)) continue
    const { columns, rows } = await tableRows(ask, table['nspname']!, name)
    if (rows.length > 0) write(name, columns, rows)
  }

  const views = await ask(
    `select c.oid, n.nspname || '.' || c.relname as name, pg_get_viewdef(c.oid) as sql, pg_get_viewdef(c.oid, true) as pretty from pg_class c join pg_namespace n on n.oid = c.relnamespace
     where c.relkind = 'v' and n.nspname in ('pg_catalog', 'information_schema') order by c.oid`,
  )
  for (const [file, column] of [
    ['views', 'sql'],
    ['views-pretty', 'pretty'],
  ] as const)
    writeFileSync(`${OUT}${file}.sql`, views.map((v) => `-- ${v['oid']} ${v['name']}\n${v[column]}\n`).join('\n'))

  const settings = await ask(
    `select name, boot_val, unit, category, short_desc, extra_desc, context, vartype, min_val, max_val, enumvals,
       array_to_string(pg_settings_get_flags(name), ' ') as flags from pg_settings where name !~ '\\.' order by name`,
  )
  const settingColumns = [
    'name',
    'boot_val',
    'unit',
    'category',
    'short_desc',
    'extra_desc',
    'context',
    'vartype',
    'min_val',
    'max_val',
  ] as const
  write(
    'settings',
    [...settingColumns.map((c) => [c, 'text'] as const), ['enumvals', 'text[]'], ['flags', 'text']],
    settings,
  )
  write(
    'keywords',
    ['word', 'catcode', 'barelabel', 'catdesc', 'baredesc'].map((c) => [c, 'text'] as const),
    await ask('select * from pg_get_keywords() order by word'),
  )
  await client.end()
  await admin.query('drop database catalog_dump')
  await admin.end()
}

const url = process.argv[2]
if (url === undefined)
  throw new Error('usage: node test/oracle/dump-catalog.ts <connection url of a PostgreSQL 15 superuser>')
await main(url)
