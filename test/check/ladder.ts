/**
 * One data set climbs the ladder and comes down again, by the commands of the manual (docs/operations.md#growing-and-shrinking), while
 * clients write all the time: a program from the first moment to the last, and a driver for as long as there is a port.
 *
 *     in a program ─▶ a server ─▶ with two replicas ─▶ distributed ─▶ one server ─▶ in a program
 *
 * On each rung every node has the same checksums as the first, of rows, definitions and what they do, and agrees with the books.
 *
 *     node test/check/ladder.ts [WRITES] [PACE_MS]     so many of each client on each rung (100), one in so long (25)
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Database } from '../../server/library/alopex.ts'
import { Books } from './books.ts'
import { driverDoor, freshAt, libraryDoor, through } from './clients.ts'
import { reaching, Site, untilWhole } from './site.ts'
import { type Ask, compare, Findings, TABLES, Writer } from './workload.ts'

const [WRITES = 100, PACE_MS = 25] = process.argv.slice(2).map(Number)

const IN_SHOP = "'shop'::regnamespace"
const RELATIONS = `select string_agg(oid::regclass::text, ' ' order by relname) from pg_class
  where relnamespace = ${IN_SHOP} and relkind in ('r', 'p', 'v', 'm')`
const QUESTIONS = {
  relations: `select relname, relkind, relpersistence, relowner::regrole, relacl, relrowsecurity, reloptions,
    pg_get_expr(relpartbound, oid), obj_description(oid) from pg_class where relnamespace = ${IN_SHOP}`,
  columns: `select relname, attname, format_type(atttypid, atttypmod), attnotnull, attidentity, attgenerated, attacl, attcollation,
    pg_get_expr(adbin, adrelid), col_description(c.oid, attnum)
    from pg_class c join pg_attribute on attrelid = c.oid left join pg_attrdef on (adrelid, adnum) = (c.oid, attnum)
    where relnamespace = ${IN_SHOP} and relkind not in ('i', 'I') and attnum > 0 and not attisdropped`,
  indexes: "select indexdef from pg_indexes where schemaname in ('shop', 'public')",
  constraints: `select conname, convalidated, pg_get_constraintdef(oid) from pg_constraint where connamespace = ${IN_SHOP}`,
  triggers: 'select pg_get_triggerdef(oid), tgenabled from pg_trigger where not tgisinternal',
  functions: `select pg_get_functiondef(oid) from pg_proc where pronamespace = ${IN_SHOP}`,
  views: "select definition from pg_views where schemaname = 'shop'",
  sequences: "select sequencename, increment_by, last_value from pg_sequences where schemaname = 'shop'",
  roles: "select rolname, rolcanlogin, rolpassword, pg_has_role(oid, 'auditors', 'member') from pg_authid",
  policies: 'select * from pg_policies',
  'nearest vectors':
    'select id from shop.things order by embedding <=> (select embedding from shop.things where id = 77) limit 1',
  'by indexes': `select id from shop.things where about @> '{"n": 5}' union all select id from shop.things where name like '%123%'
    union all select id from shop.things where words @@ to_tsquery('english', 'fox & 99') union all select id from shop.things where maker = 4`,
}
/** Each ends with an error, and so leaves nothing behind. */
const ATTEMPTS = {
  'a foreign key': "insert into shop.sales values (-1, '2024-01-01', 1)",
  'a unique key': "update shop.makers set name = 'MäKER 1' where id = 2",
  'a domain': 'update shop.things set price = -1 where id = 1',
  'an exclusion': "insert into shop.rooms values ('[4,6)')",
  'a trigger': "do $$ begin call shop.sell(9); raise '%', (select count(*) from shop.log); end $$",
  'a policy': "do $$ begin set local role clerk; raise '%', (select count(*) from shop.things); end $$",
}

async function checksums(ask: Ask): Promise<Map<string, string>> {
  const tables = (await ask(RELATIONS)).split(' ').map((name) => [name, `select * from ${name}`] as const)
  const sums = new Map<string, string>()
  for (const [name, text] of [...tables, ...Object.entries(QUESTIONS)])
    sums.set(
      name,
      await ask(`select count(*) || ' rows, ' || md5(string_agg(t::text, ',' order by t::text)) from (${text}) t`),
    )
  for (const [name, text] of Object.entries(ATTEMPTS))
    sums.set(name, await ask(text).catch((error: Error & { code: string }) => `${error.code} ${error.message}`))
  return sums
}

const site = new Site(mkdtempSync(join(tmpdir(), 'alopex-ladder-')))
const folderOf = (name: string): string => join(site.folder, name, 'data')
const books = new Books()
const findings = new Findings()
const writers = new Set<Writer>()
/** Those that `replication enable` has started, and left running. */
const replicas: { readonly port: number; readonly pid: number }[] = []
const endReplicas = (): void => {
  for (const { pid } of replicas.splice(0)) process.kill(pid, 'SIGKILL')
}
process.on('exit', () => {
  endReplicas()
  rmSync(site.folder, { recursive: true, force: true, maxRetries: 5 })
})
const movedTo = (error: Error | undefined): string | undefined =>
  /has moved to \S+:(\d+)/.exec(error?.message ?? '')?.[1]

let program = await Database.open(folderOf('first'))
await program.execute(`${TABLES}; ${readFileSync(join(import.meta.dirname, 'ladder.sql'), 'utf8')}`)
const first = await checksums(libraryDoor(program).ask)
for (const [name, sum] of first) if (['null', 'undefined'].includes(sum)) throw new Error(`${name} checks nothing`)

/** After the step that leads to it. */
async function rung(name: string, nodes: readonly { readonly port: number }[]): Promise<void> {
  await Promise.all([...writers].map((writer) => writer.goOn(WRITES)))
  const pauses = [...writers].map((writer) => `${writer.name} ${writer.takeTimes().pauseMs} ms`)
  const check = (where: string) => async (ask: Ask) => {
    const sums = await checksums(ask)
    const differing = [...first].filter(([part, sum]) => sums.get(part) !== sum)
    findings.of(`${name}, ${where}`, [
      ...differing.map(([part, sum]) => `${part} was ${sum}, and is ${sums.get(part)}`),
      ...(await compare(books, ask)),
    ])
  }
  await through(libraryDoor(program), check('in the program'))
  for (const node of nodes) await freshAt(node, check(`port ${node.port}`))
  const errors = [...writers].flatMap(({ name, heard }) =>
    [...heard].map(([words, count]) => `\n    ${name}, ${count} × ${words}`),
  )
  console.log(`${name}: ${first.size} checksums; longest pause: ${pauses.join(', ')}${errors.join('')}`)
  for (const writer of writers) {
    writer.heard.clear()
    writer.takeTimes()
  }
}

try {
  const common = { books, paceMs: PACE_MS, found: findings.add }
  writers.add(
    new Writer({
      ...common,
      name: 'program',
      async open(last) {
        if (movedTo(last) !== undefined) {
          await program.close()
          program = await Database.open(folderOf('last'))
        }
        return libraryDoor(program)
      },
    }),
  )
  await rung('in a program', [])

  const server = await site.start('first')
  let { port } = server
  const driver = new Writer({
    ...common,
    name: 'driver',
    open(last) {
      port = Number(movedTo(last) ?? port)
      return driverDoor({ port }, 'begin')
    },
  })
  writers.add(driver)
  await rung('a server', [server])

  const noteReplicas = (said: string): void => {
    for (const [, at, pid] of said.matchAll(/port (\d+): process (\d+)/g))
      replicas.push({ port: Number(at), pid: Number(pid) })
  }
  await site
    .run('alopex-cli', ['replication', 'enable', '--replicas', '2', ...reaching(server)])
    .then(noteReplicas, (error: Error & { out: string }) => {
      noteReplicas(error.out)
      throw error
    })
  await untilWhole(server)
  await rung('replicated', [server, ...replicas])

  await site.run('alopex-cluster', ['init', '--from', `127.0.0.1:${server.port}`])
  await rung('distributed', [server, ...replicas])

  const last = await site.start('last')
  const said = await site.run('alopex-cluster', [
    'migrate',
    '--from',
    `127.0.0.1:${server.port}`,
    ...reaching(last),
    '--switch',
  ])
  if (said.includes('not carried over')) findings.add(said)
  await Promise.all([...writers].map((writer) => writer.goOn(2)))
  endReplicas()
  await server.kill()
  await rung('one server', [last])

  await driver.stop()
  writers.delete(driver)
  await last.stop()
  await rung('in a program again', [])
} catch (error) {
  console.error(site.describe())
  throw error
}
await Promise.all([...writers].map((writer) => writer.stop()))
await program.close()
console.log(`${JSON.stringify(books.counts())}; ${findings.all.length} faults`)
process.exit(findings.all.length === 0 ? 0 : 1)
