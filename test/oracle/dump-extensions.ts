/**
 * Writes sql/catalog/data/extensions: what PostgreSQL 15's contrib extensions declare, as rows of its catalogs, with oids of ours.
 * Stores name objects by these oids (a column of type citext, an index by gin_trgm_ops): what an extension has keeps its oid for good,
 * so an extension is added behind the others, and one that is there is never written with other members.
 *
 *     node test/oracle/dump-extensions.ts postgres://postgres@127.0.0.1:5432/postgres
 */
import { mkdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import pg from 'pg'
import { type Columns, type TextRow, tableRows, writeTable } from './table-rows.ts'

const OUT = fileURLToPath(new URL('../../sql/catalog/data/extensions/', import.meta.url))

/** Each has the oids from its number to the next one's. */
const FIRST_OIDS: Readonly<Record<string, number>> = {
  pg_trgm: 14000,
  citext: 14080,
  hstore: 14200,
  unaccent: 14330,
  ltree: 14350,
  intarray: 14520,
  fuzzystrmatch: 14620,
  tablefunc: 14640,
  btree_gin: 14750,
  btree_gist: 14920,
  cube: 15220,
  earthdistance: 15300,
  moddatetime: 15330,
  bloom: 15340,
  lo: 15350,
}
const END = 15360

/** Objects with names: one number each. Operators and functions of families are counted for themselves, from the same number. */
const OBJECTS = [
  'pg_type',
  'pg_class',
  'pg_proc',
  'pg_operator',
  'pg_cast',
  'pg_am',
  'pg_opfamily',
  'pg_opclass',
  'pg_ts_template',
  'pg_ts_dict',
]
const PARTS: Readonly<Record<string, string>> = {
  pg_attribute: 'attrelid',
  pg_aggregate: 'aggfnoid',
  pg_amop: 'amopfamily',
  pg_amproc: 'amprocfamily',
}
const FIRST_USER_OID = 16384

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
  const names = Object.keys(FIRST_OIDS)
  for (const name of names) await client.query(`create extension "${name}"`)
  await client.query('set search_path = pg_catalog')

  const found: { readonly table: string; readonly columns: Columns; readonly rows: TextRow[]; readonly of: string }[] =
    []
  const numbers = new Map<string, number>()
  for (const [i, name] of names.entries()) {
    const limit = FIRST_OIDS[names[i + 1] ?? ''] ?? END
    const claim = (next: number): number => {
      if (next >= limit) throw new Error(`${name} has more objects than numbers`)
      return next
    }
    let next = FIRST_OIDS[name]!
    const members = `select objid from pg_depend where deptype = 'e' and refobjid = (select oid from pg_extension where extname = '${name}')`
    for (const table of OBJECTS) {
      const beside = table === 'pg_type' ? ` or t.typelem in (${members})` : ''
      const own = table === 'pg_class' ? `t.reltype in (${members})` : `t.oid in (${members})${beside}`
      const { columns, rows } = await tableRows(ask, 'pg_catalog', table, `where ${own}`)
      for (const row of rows) numbers.set(row['oid']!, claim(next++))
      found.push({ table, columns, rows, of: name })
    }
    for (const [table, column] of Object.entries(PARTS)) {
      const owners = [...numbers].filter(([, number]) => number >= FIRST_OIDS[name]!).map(([old]) => old)
      const { columns, rows } = await tableRows(
        ask,
        'pg_catalog',
        table,
        `where t.${column}::oid in (${owners.join(', ')})`,
      )
      for (const [at, row] of rows.entries()) if ('oid' in row) row['oid'] = String(claim(FIRST_OIDS[name]! + at))
      found.push({ table, columns, rows, of: name })
    }
  }

  for (const table of new Set(found.map((each) => each.table))) {
    const parts = found.filter((each) => each.table === table)
    const { columns } = parts[0]!
    const references = columns.filter(
      ([name, type]) =>
        /^(oid|regproc|oidvector|oid\[\])$/.test(type) && !(name === 'oid' && PARTS[table] !== undefined),
    )
    const rows = parts.flatMap((each) => each.rows)
    for (const row of rows)
      for (const [column] of references)
        row[column] &&= row[column].replace(/\d+/g, (old) => {
          if (Number(old) < FIRST_USER_OID) return old
          const number = numbers.get(old)
          if (number === undefined) throw new Error(`${table}.${column} names ${old}, which is nobody's`)
          return String(number)
        })
    // From 15.20 on they hold a version number that is another one each time.
    if (table === 'pg_attribute') for (const row of rows) row['attoptions'] = null
    if (rows.length > 0) writeTable(`${OUT}${table}.tsv`, columns, rows)
  }
  const described = await ask(
    `select e.extname as name, e.extversion as version, obj_description(e.oid, 'pg_extension') as comment,
       (select string_agg(r, ' ') from pg_available_extension_versions v, unnest(v.requires) r where v.name = e.extname and v.version = e.extversion) as requires
     from pg_extension e where e.extname = any ('{${names.join(',')}}')`,
  )
  const rows = names.map((name) => ({
    ...described.find((row) => row['name'] === name)!,
    first: String(FIRST_OIDS[name]),
  }))
  writeTable(
    `${OUT}extensions.tsv`,
    [
      ['name', 'text'],
      ['version', 'text'],
      ['comment', 'text'],
      ['requires', 'text'],
      ['first', 'oid'],
    ],
    rows,
  )
  await client.end()
  await admin.query('drop database catalog_dump')
  await admin.end()
}

const url = process.argv[2]
if (url === undefined)
  throw new Error('usage: node test/oracle/dump-extensions.ts <connection url of a PostgreSQL 15 superuser>')
await main(url)
