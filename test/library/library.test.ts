/** The database inside a program: its API, values as node-postgres gives them, and what is built on that. */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eq } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import { integer, pgTable, text } from 'drizzle-orm/pg-core'
import knex from 'knex'
import { Kysely, PostgresDialect } from 'kysely'
import pg from 'pg'
import { expect, onTestFinished, test, vi } from 'vitest'
import { StoreLockedError } from '../../server/config/config.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { takeOver } from '../../server/listening/visitors.ts'
import { createLog } from '../../server/monitoring/log.ts'
import { autoThreads } from '../../server/threads/cores.ts'
import { sql } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

async function open(where: string | Config = ':memory:'): Promise<Database> {
  const db = await Database.open(where)
  onTestFinished(() => db.close())
  return db
}
function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-library-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

test('a Float32Array goes into bytea as its bytes', async () => {
  const db = await open()
  const numbers = new Float32Array([1, 2])
  const expected = [{ bytes: Buffer.from(numbers.buffer) }]
  expect(await db.query('SELECT $1::bytea AS bytes', [numbers])).toEqual(expected)
  expect((await db.live('SELECT $1::bytea AS bytes', [numbers]).next()).value).toEqual(expected)
})

test('a live query can be left while it waits for a commit', async () => {
  const db = await open()
  const [left, thrown] = [db.live('SELECT 1'), db.live('SELECT 1')]
  await Promise.all([left.next(), thrown.next()])
  const pending = [left.next(), thrown.next()]
  await left.return()
  await expect(thrown.throw(new Error('enough'))).rejects.toThrow('enough')
  expect(await Promise.all(pending)).toMatchObject([{ done: true }, { done: true }])
  await expect.poll(() => db.query('SELECT FROM pg_stat_activity')).toHaveLength(1)
})

test('a live query goes on when its columns change', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t AS SELECT 1 AS a')
  const rows = db.live('SELECT * FROM t')
  await rows.next()
  await db.execute('ALTER TABLE t ADD b int DEFAULT 2')
  expect((await rows.next()).value).toEqual([{ a: 1, b: 2 }])
})

test('a live query tells that its database has moved', async () => {
  const db = await open()
  const rows = db.live('SELECT 1')
  await rows.next()
  const toItsEnd = async () => {
    for await (const each of rows) expect(each).toHaveLength(1)
  }
  const told = expect(toItsEnd()).rejects.toMatchObject({ code: '57P03', message: expect.stringContaining('there:1') })
  await db
    .execute(`BEGIN; ALTER DATABASE alopex SET alopex.moved_to = 'there:1'; COMMIT;
    SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()`)
    .catch((error) => expect(error.code).toBe('57P03'))
  await told
})

test('a live query follows the roles that its policies ask for', async () => {
  const db = await open()
  await db.execute(`CREATE ROLE clerk; CREATE TABLE t AS SELECT 1 AS a; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
    GRANT SELECT ON t TO clerk; CREATE VIEW v AS TABLE t; ALTER VIEW v OWNER TO clerk`)
  const rows = db.live('TABLE v')
  expect((await rows.next()).value).toEqual([])
  await db.execute('ALTER ROLE clerk BYPASSRLS')
  expect((await rows.next()).value).toEqual([{ a: 1 }])
})

test('a table with vectors', async () => {
  const db = await open()
  await db.execute('CREATE TABLE docs (id TEXT, vec VECTOR(3))')
  const rows = [
    ['near', [0.1, 0.2, 0.3]],
    ['far', [-1, 0, 0]],
  ]
  for (const row of rows) expect(await db.execute('INSERT INTO docs VALUES ($1, $2)', row)).toBe(1)
  const near = 'SELECT id FROM docs ORDER BY vec <=> $1 LIMIT 1'
  expect(await db.query(near, [[0.1, 0.2, 0.3]])).toEqual([{ id: 'near' }])
  expect(await db.query(near, [new Float32Array([-2, 0, 0])])).toEqual([{ id: 'far' }])
  expect(await db.query("SELECT vec FROM docs WHERE id = 'near'")).toEqual([{ vec: [0.1, 0.2, 0.3] }])
})

test("a program is warned of transactions that wait for each other's sessions, and of options that are none", {
  tags: 'slow',
}, async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const db = await open(Config.default().path(':memory:').sessions(1))
  await db.transaction(async () => {}, 'serializable' as never)
  await db.transaction(async () => {}, { isolationLevel: 'serializable', retries: 1 } as object)
  let waiting: Promise<unknown> | undefined
  await db.transaction(async () => {
    waiting = db.query('SELECT 1 AS n')
    await expect.poll(() => warn.mock.calls).toHaveLength(3)
  })
  expect(await waiting).toEqual([{ n: 1 }])
  expect(warn.mock.calls.flat()).toEqual(
    ['"serializable" is ignored', '"isolationLevel" is ignored', 'all sessions of the pool are taken and idle'].map(
      (text) => expect.stringContaining(text),
    ),
  )
})

test.each([
  ['execute', (db: Database, n: number) => db.execute(`INSERT INTO t VALUES (${n})`)],
  ['execute with values', (db: Database, n: number) => db.execute('INSERT INTO t VALUES ($1)', [n])],
  ['pool', (db: Database, n: number) => db.pool.query('INSERT INTO t VALUES ($1)', [n])],
  ['transaction', (db: Database, n: number) => db.transaction((tx) => tx.execute(`INSERT INTO t VALUES (${n})`))],
])('a call whose session is terminated during its commit says that it has committed: %s', async (_, insert) => {
  const db = await open(temporaryFolder())
  await db.execute('CREATE TABLE t (n int)')
  const other = await db.pool.connect()
  const answered: number[] = []
  let isOver = false
  const writing = (async () => {
    for (let n = 0; !isOver; n++)
      await insert(db, n).then(
        () => answered.push(n),
        (error) => expect(`${error.code} ${error.message}`).toMatch(/^(57P01|08003)|terminated|not queryable/),
      )
  })()
  for (let round = 0; round < 15; round++) {
    await expect.poll(() => answered.length).toBeGreaterThan(answered.length)
    await other.query('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid()')
  }
  isOver = true
  await writing
  const { rows } = await other.query('SELECT n FROM t ORDER BY n')
  other.release()
  expect(rows.map(({ n }) => n)).toEqual(answered)
})

test('vectors as Float32Array', async () => {
  const db = await open(Config.default().path(':memory:').vectors('float32'))
  expect(await db.query("SELECT '[0.5,2]'::vector AS v")).toEqual([{ v: new Float32Array([0.5, 2]) }])
})

test('values come and go as with node-postgres', async () => {
  const db = await open()
  const values = {
    small: 1,
    big: '9007199254740993',
    exact: '1.50',
    half: 0.5,
    text: 'a',
    yes: true,
    at: new Date('2026-01-02T03:04:05.678Z'),
    object: { a: [1, null] },
    bytes: Buffer.from([0, 255]),
    list: [1, 2],
    texts: ['a,b', null, '"'],
    nothing: null,
  }
  const types = 'int, bigint, numeric, float8, text, bool, timestamptz, jsonb, bytea, int[], text[], text'.split(', ')
  const list = Object.keys(values).map((name, i) => `$${i + 1}::${types[i]} AS ${name}`)
  expect(await db.query(`SELECT ${list}`, Object.values(values))).toEqual([values])
})

test('errors have what PostgreSQL says of them', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)')
  await expect(db.execute('INSERT INTO t VALUES ($1)', [1])).rejects.toMatchObject({
    code: '23505',
    severity: 'ERROR',
    detail: 'Key (id)=(1) already exists.',
    table: 't',
    constraint: 't_pkey',
  })
  await expect(db.query('SELEC 1')).rejects.toMatchObject({ code: '42601', position: '1' })
  await expect(db.query('SELECT $1::int', ['x'])).rejects.toMatchObject({ code: '22P02' })
  expect(await db.query('SELECT count(*)::int AS n FROM t')).toEqual([{ n: 1 }])
})

test('transactions, savepoints within, and another try after a conflict', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (n int)')
  await expect(
    db.transaction(async (outer) => {
      await outer.execute('INSERT INTO t VALUES (1)')
      throw new Error('no')
    }),
  ).rejects.toThrow('no')
  const result = await db.transaction(async (outer) => {
    await outer.execute('INSERT INTO t VALUES (2)')
    const inner = outer.transaction(async (savepoint) => {
      await savepoint.execute('INSERT INTO t VALUES (3)')
      await savepoint.query('SELECT 1 / 0')
    })
    await expect(inner).rejects.toMatchObject({ code: '22012' })
    await outer.transaction((savepoint) => savepoint.execute('INSERT INTO t VALUES (4)'))
    return 'done'
  })
  expect(result).toBe('done')
  expect(await db.query('SELECT n FROM t ORDER BY n')).toEqual([{ n: 2 }, { n: 4 }])

  let tries = 0
  await db.transaction(
    async (transaction) => {
      await transaction.query('SELECT sum(n) FROM t')
      if (++tries === 1) await db.execute('UPDATE t SET n = n + 1')
      await transaction.execute('UPDATE t SET n = n * 10')
    },
    { isolation: 'serializable', retries: 3 },
  )
  expect(tries).toBe(2)
  expect(await db.query('SELECT n FROM t ORDER BY n')).toEqual([{ n: 30 }, { n: 50 }])
})

test('prepared statements, many at once', async () => {
  const db = await open()
  await db.execute("CREATE TABLE t AS SELECT i AS id, 'row ' || i AS name FROM generate_series(1, 100) i")
  const byId = db.prepare<{ name: string }>('SELECT name FROM t WHERE id = $1')
  const found = await Promise.all(Array.from({ length: 100 }, (_, i) => byId.first([i + 1])))
  expect(found.map((row) => row?.name)).toEqual(Array.from({ length: 100 }, (_, i) => `row ${i + 1}`))
  expect(await byId.first([0])).toBeUndefined()
})

test('a folder opens in a program, in a server, and back', async () => {
  const folder = temporaryFolder()
  const first = await Database.open(folder)
  await first.execute('CREATE TABLE t (id serial, name text)')
  await first.execute("INSERT INTO t (name) VALUES ('program')")
  await first.close()
  const server = await startAlopex({ folder })
  try {
    const client = new pg.Client({ host: server.host, port: server.port, user: 'alopex', database: 'alopex' })
    await client.connect()
    const { rows } = await client.query("INSERT INTO t (name) VALUES ('server') RETURNING id")
    expect(rows).toEqual([{ id: 2 }])
    await client.end()
  } finally {
    await server.stop()
  }
  const again = await open(Config.default().path(folder))
  expect(await again.query('SELECT * FROM t ORDER BY id')).toEqual([
    { id: 1, name: 'program' },
    { id: 2, name: 'server' },
  ])
})

test('a live query tells of each commit that touches it', async () => {
  const db = await open()
  await db.execute(
    'CREATE TABLE t (n int); CREATE TABLE other (n int); CREATE VIEW sums AS SELECT sum(n)::int AS n FROM t',
  )
  const seen: unknown[] = []
  for await (const [row] of db.live<{ n: number | null }>('SELECT n FROM sums WHERE $1', [true])) {
    seen.push(row!.n)
    await db.execute('INSERT INTO other VALUES (1)')
    if (seen.length === 1) await db.transaction((transaction) => transaction.execute('INSERT INTO t VALUES (1), (2)'))
    else if (seen.length === 2) await db.execute('TRUNCATE t')
    else break
  }
  expect(seen).toEqual([null, 3, null])
})

test('a second process joins the first, and takes over when it ends', async () => {
  const folder = temporaryFolder()
  const program = `
    import { Database } from ${JSON.stringify(new URL('../../server/library/alopex.ts', import.meta.url).href)}
    const db = await Database.open(${JSON.stringify(folder)})
    await db.execute('CREATE TABLE t (n int, v vector(2))')
    await db.execute('INSERT INTO t VALUES (1, $1)', [[1, 2]])
    process.stdout.write('ready')
    process.stdin.once('data', () => db.close())`
  const first = spawn(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const ended = once(first, 'exit')
  onTestFinished(() => void first.kill('SIGKILL'))
  await once(first.stdout, 'data')

  const second = await open(Config.default().path(folder))
  expect(await second.query('SELECT v FROM t WHERE v <-> $1 = 0', [[1, 2]])).toEqual([{ v: [1, 2] }])
  await second.execute('INSERT INTO t VALUES (2)')
  const counts = second.live('SELECT count(*)::int FROM t')
  await counts.next()
  first.stdin.end('end\n')
  expect(await ended).toEqual([0, null])
  // What was under way to the first one fails.
  await expect
    .poll(() => second.query('SELECT n FROM t ORDER BY n').catch(() => undefined), { timeout: 60_000 })
    .toEqual([{ n: 1 }, { n: 2 }])
  await second.execute('INSERT INTO t VALUES (3)')
  expect((await counts.next()).value).toEqual([{ count: 3 }])
})

test.skipIf(autoThreads() === 1)("queries' threads start without their program's flags", { tags: 'slow' }, async () => {
  const program = `
    import { Database } from ${JSON.stringify(new URL('../../server/library/alopex.ts', import.meta.url).href)}
    const db = await Database.open(${JSON.stringify(temporaryFolder())})
    const told = []
    process.once('worker', (worker) => {
      told.push('started')
      worker.once('error', (error) => told.push(error))
    })
    await db.execute('CREATE TABLE t AS SELECT 1 AS n')
    // It waits for the thread, or for its end.
    await db.execute('SET force_parallel_mode = on; SELECT count(*) FROM t')
    process.stdout.write(String(told))
    await db.close()`
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program])
  expect(stdout).toBe('started')
})

test.for(['', 'await db.pool.end(); console.log(1)', 'await db.close(); console.log(1)'])(
  'a guest ends by itself once it has all its answers: %s',
  { tags: 'slow' },
  async (ending) => {
    const server = await startAlopex()
    onTestFinished(() => server.dispose())
    const program = `
      import { Database } from '${new URL('../../server/library/alopex.ts', import.meta.url).href}'
      const db = await Database.open(${JSON.stringify(server.folder)})
      await Promise.all([db.query('SELECT 1'), db.pool.query('SELECT 2'), db.query('SELECT 1 / 0').catch(() => {})])
      await db.transaction((each) => each.query('SELECT pg_sleep(0.1)'))
      await db.query('SELECT 3')
      db.query('SELECT pg_sleep($1)', [0.2]).then(async () => { console.log(0); ${ending} })`
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program])
    expect(stdout).toBe(ending === '' ? '0\n' : '0\n1\n')
  },
)

test('a program joins a server that has the folder', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const db = await open(server.folder)
  expect(await db.query('SELECT current_database() AS name')).toEqual([{ name: 'alopex' }])

  // As any client's, its statement may finish when the server stops.
  const running = db.query('SELECT true AS slept FROM pg_sleep(2)')
  const sleeps = "SELECT FROM pg_stat_activity WHERE query LIKE 'SELECT true AS slept%'"
  await expect.poll(() => sql(server, sleeps)).toHaveLength(1)
  expect(await Promise.all([running, server.stop()])).toEqual([[{ slept: true }], 0])
})

test('a server takes the folder over between transactions of a program, and again after its crash', async () => {
  const folder = temporaryFolder()
  const db = await open(folder)
  await db.execute('CREATE TABLE t (n int)')
  const counts = db.live('SELECT count(*)::int FROM t')
  await counts.next()
  let written = 0
  const writeUntil = async <T>(promise: Promise<T>): Promise<T> => {
    let isOver = false
    const write = async () => {
      for (; !isOver; written++) await db.transaction((transaction) => transaction.execute('INSERT INTO t VALUES (1)'))
    }
    const [result] = await Promise.all([promise.finally(() => (isOver = true)), write(), write()])
    return result
  }
  const server = await writeUntil(startAlopex({ folder }))
  onTestFinished(() => server.dispose())
  await expect(startAlopex({ folder })).rejects.toThrow(/is open in another process\n/)

  await server.kill()
  await expect.poll(() => db.query('SELECT 1').catch(() => undefined)).toHaveLength(1)
  await writeUntil(server.start())
  expect(await sql(server, 'SELECT count(*)::int FROM t')).toEqual([[written]])
  await expect.poll(async () => (await counts.next()).value).toEqual([{ count: written }])
})

test('a server waits for a transaction of seconds, and for such that follow each other without a gap', {
  tags: 'slow',
}, async () => {
  const folder = temporaryFolder()
  const db = await open(folder)
  await db.execute('CREATE TABLE t (n int)')
  let isOver = false
  const busy = [0, 500, 1000].map(async (laterMs) => {
    await db.execute(`SELECT pg_sleep(${laterMs / 1000})`)
    while (!isOver) await db.execute('SELECT pg_sleep(1.7)')
  })
  const long = db.transaction(async (transaction) => {
    await transaction.execute('INSERT INTO t VALUES (1)')
    await expect.poll(() => existsSync(join(folder, 'visitors/busy')), { timeout: 30_000 }).toBe(true)
  })
  const server = await startAlopex({ folder }).finally(() => (isOver = true))
  onTestFinished(() => server.dispose())
  await Promise.all([long, ...busy])
  expect(await sql(server, 'SELECT n FROM t')).toEqual([[1]])
})

test('a server is refused where the program would lose something, or could not reach it', async () => {
  const folder = temporaryFolder()
  const db = await open(folder)
  const log = createLog('error')
  const locked = () => Promise.reject(new StoreLockedError('locked'))
  const refused = (why: string) => expect(takeOver(folder, log, locked, 3000)).rejects.toThrow(why)
  for (const [take, why, giveUp] of [
    ['SELECT pg_advisory_lock(1)', 'an advisory lock', 'SELECT pg_advisory_unlock(1)'],
    ['CREATE TEMP TABLE mine (n int)', 'a temporary table', 'DROP TABLE mine'],
    ["SET app.tenant = 'a'", 'changed settings', 'RESET app.tenant'],
    ['CREATE TABLE t (n int); COMMIT; BEGIN; INSERT INTO t VALUES (1)', 'in a transaction', 'COMMIT'],
  ] as const) {
    await db.execute(take)
    await refused(why)
    await db.execute(giveUp)
  }
  const mark = join(folder, 'visitors/program')
  const own = readFileSync(mark, 'utf8')
  writeFileSync(mark, JSON.stringify({ ...JSON.parse(own), user: 54_321 }))
  await refused('another user')
  writeFileSync(mark, JSON.stringify({ ...JSON.parse(own), path: '/elsewhere' }))
  await refused('another path')
  writeFileSync(mark, own)

  const server = await startAlopex({ folder })
  onTestFinished(() => server.dispose())
  expect(await db.query('SELECT n FROM t')).toEqual([{ n: 1 }])
})

const STATES = [
  ['SELECT pg_advisory_lock(1)', 'an advisory lock'],
  ['CREATE TEMP TABLE mine (n int)', 'a temporary table'],
  ["SELECT set_config('app.tenant', 'a', false)", 'changed settings'],
  ['BEGIN', 'an open transaction'],
] as const
const lossOf = (what: string) => ({ code: '08003', message: expect.stringContaining(what) })

test('a guest is told once what it has lost when its host leaves the folder to a server, or that is killed', async () => {
  const folder = temporaryFolder()
  await open(folder)
  const guests = []
  for (const [take, what] of [...STATES, ["SET app.tenant = 'a'; RESET app.tenant", undefined] as const]) {
    const db = await open(folder)
    await db.execute(take)
    guests.push({ db, what })
  }
  const server = await startAlopex({ folder })
  onTestFinished(() => server.dispose())
  for (const { db, what } of guests) {
    if (what !== undefined) await expect(db.query('SELECT 1')).rejects.toMatchObject(lossOf(what))
    expect(await db.query('SELECT 1')).toHaveLength(1)
  }

  const { db } = guests[0]!
  await db.pool.query("SET app.tenant = 'b'")
  await server.kill()
  await expect.poll(() => db.pool.totalCount).toBe(0)
  await expect(db.transaction(async () => {})).rejects.toMatchObject(lossOf('changed settings'))
  expect(await db.query('SELECT 1')).toHaveLength(1)
})

test.each(STATES)('so is a program whose session is terminated: %s', async (take, what) => {
  const db = await open()
  const other = await db.pool.connect()
  await db.execute(take)
  await other.query('SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE pid <> pg_backend_pid()')
  other.release()
  await expect(db.query('SELECT 1')).rejects.toMatchObject(lossOf(what))
  expect(await db.query('SELECT 1')).toHaveLength(1)
})

test('drizzle, kysely and knex work over its pool', async () => {
  const db = await open()
  const users = pgTable('users', { id: integer().primaryKey(), name: text() })
  await db.execute('CREATE TABLE users (id int PRIMARY KEY, name text)')

  const orm = drizzle({ client: db.pool })
  await orm.transaction(async (transaction) => {
    await transaction.insert(users).values([
      { id: 1, name: 'Ada' },
      { id: 2, name: 'Bo' },
    ])
  })
  expect(await orm.select().from(users).where(eq(users.id, 2))).toEqual([{ id: 2, name: 'Bo' }])

  const builder = new Kysely<{ users: { id: number; name: string } }>({
    dialect: new PostgresDialect({ pool: db.pool }),
  })
  await builder
    .transaction()
    .execute((transaction) => transaction.updateTable('users').set({ name: 'Bob' }).where('id', '=', 2).execute())
  expect(await builder.selectFrom('users').select('name').orderBy('id').execute()).toEqual([
    { name: 'Ada' },
    { name: 'Bob' },
  ])

  const query = knex({ client: 'pg', connectionPool: db.pool })
  expect(await query('users').where({ id: 1 }).first()).toEqual({ id: 1, name: 'Ada' })
  await expect(query.transaction(async (transaction) => transaction('users').insert({ id: 1 }))).rejects.toMatchObject({
    code: '23505',
  })
})

test('a transaction whose error was caught does not pass for committed', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (id int PRIMARY KEY)')
  const work = db.transaction(async (tx) => {
    await tx.execute('INSERT INTO t VALUES ($1)', [1])
    await expect(tx.execute('INSERT INTO t VALUES ($1)', [1])).rejects.toMatchObject({ code: '23505' })
  })
  await expect(work).rejects.toMatchObject({ code: '25P02' })
  expect(await db.query('TABLE t')).toEqual([])
})

test.each([
  ['SELECT pg_advisory_lock(1)', 'SELECT pg_advisory_unlock(1) AS kept'],
  ['CREATE TEMP TABLE t AS SELECT true AS kept', 'TABLE t'],
  ['BEGIN; CREATE TABLE t AS SELECT true AS kept', 'COMMIT; TABLE t'],
])('a live query leaves the program its session after %s', async (before, after) => {
  const db = await open(Config.default().path(':memory:').sessions(1))
  await db.execute(before)
  const live = db.live('SELECT 1')
  await live.next()
  await live.return()
  expect(await db.query(after)).toEqual([{ kept: true }])
})

test('closing ends live queries', async () => {
  const db = await open()
  const live = db.live('SELECT 1 AS one')
  expect((await live.next()).value).toEqual([{ one: 1 }])
  const next = live.next()
  await db.close()
  expect((await next).done).toBe(true)
})

test('statements answer as the pool does, and share a single session with it', async () => {
  const db = await open(Config.default().path(':memory:').sessions(1))
  const text = 'SELECT $1::bytea AS a, $2::int[] AS b, $3::jsonb AS "__proto__", $4::timestamptz AS c, $5::text AS d'
  const values = [Buffer.from([0, 255]), [1, 2], { key: 1 }, new Date(5), undefined]
  const [own, pooled] = await Promise.all([db.query(text, values), db.pool.query(text, values)])
  expect(Object.entries(own[0]!)).toEqual(Object.entries(pooled.rows[0]))
  expect(await db.prepare('SHOW work_mem').query()).toEqual((await db.pool.query('SHOW work_mem')).rows)
  await db.execute('CREATE TABLE t (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)')
  await expect(db.execute('INSERT INTO t VALUES ($1), ($1)', [1])).rejects.toMatchObject({ code: '23505' })
  await expect(db.query('SELECT $1::vector', [[Number.NaN]])).rejects.toThrow('NaN not allowed in vector')
})

test('a session that the pool throws away ends, and lets go of its locks', async () => {
  const db = await open()
  const client = await db.pool.connect()
  await client.query('BEGIN; SELECT pg_advisory_xact_lock(1)')
  client.release(true)
  await expect.poll(() => db.query('SELECT pg_try_advisory_lock(1) AS free')).toEqual([{ free: true }])
  expect(await db.query('SELECT FROM pg_stat_activity')).toHaveLength(1)
})

const REST = 'DO $$ BEGIN PERFORM pg_advisory_xact_lock(1); END $$'
test.each([
  `BEGIN; INSERT INTO t VALUES (1); ${REST}; INSERT INTO t VALUES (2); COMMIT`,
  `INSERT INTO t VALUES (1); ${REST}; INSERT INTO t VALUES (2)`,
  `${REST}; BEGIN; LOCK t`,
])('one that is thrown away in the middle of its statements leaves nothing: %s', async (text) => {
  const db = await open()
  await db.query('CREATE TABLE t (n int)')
  const [holder, client] = [await db.pool.connect(), await db.pool.connect()]
  await holder.query('SELECT pg_advisory_lock(1)')
  const failed = client.query(text).catch(({ message }) => message)
  await expect.poll(() => db.query('SELECT FROM pg_locks WHERE NOT granted')).toHaveLength(1)
  client.release(true)
  await holder.query('SELECT pg_advisory_unlock(1)')
  expect(await failed).toBe('Connection terminated')
  await holder.query('BEGIN; LOCK t NOWAIT; COMMIT')
  holder.release()
  expect(await db.query('SELECT * FROM t')).toEqual([])
})

test('a session that is ended fails its own work only', async () => {
  const db = await open()
  const work = db.transaction(async (tx) => {
    const [row] = await tx.query('SELECT pg_backend_pid() AS pid')
    await db.query('SELECT pg_terminate_backend($1, 60000)', [row!.pid])
    await tx.query('SELECT $1::int', [1])
  })
  await expect(work).rejects.toThrow(/connection/i)
  await expect(db.query('SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep($1)', [60])).rejects.toMatchObject({
    code: '57P01',
  })
  expect(await db.query('SELECT $1::int AS n', [1])).toEqual([{ n: 1 }])
})

test("a transaction's statements run in the order of their calls, and before it ends", async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (id serial, v vector(1))')
  const insert = 'INSERT INTO t (v) VALUES ($1)'
  const [, , , rows] = await db.transaction((tx) =>
    Promise.all([
      tx.execute(insert, ['[1]']),
      tx.execute(insert, [[2]]),
      tx.execute(insert, ['[3]']),
      tx.query('SELECT v FROM t ORDER BY id'),
    ]),
  )
  expect(rows).toEqual([{ v: [1] }, { v: [2] }, { v: [3] }])
  let updates: Promise<number>[] = []
  const failing = db.transaction(async (tx) => {
    updates = [4, 5].map((n) => tx.execute('UPDATE t SET v = $1', [[n]]))
    throw new Error('changed my mind')
  })
  await expect(failing).rejects.toThrow('changed my mind')
  await Promise.all(updates)
  expect(await db.query('SELECT v FROM t ORDER BY id')).toEqual(rows)
})

test('closing lets statements finish that wait for a session', async () => {
  const db = await open(Config.default().path(':memory:').sessions(1))
  await db.execute('CREATE TABLE t (n int)')
  const counts: number[] = []
  for (const n of [1, 2, 3]) void db.execute('INSERT INTO t VALUES ($1)', [n]).then((count) => counts.push(count))
  await db.close()
  expect(counts).toEqual([1, 1, 1])
})

test('a savepoint that fails takes back its own work only, whatever runs beside it', async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (n int)')
  await db.transaction((tx) =>
    Promise.allSettled([
      ...[1, 2, 3].map((n) =>
        tx.transaction(async (inner) => {
          await inner.execute('INSERT INTO t VALUES ($1)', [n])
          await tx.execute('INSERT INTO t VALUES ($1)', [10 * n])
          if (n === 2) throw new Error('no')
        }),
      ),
      tx.execute('INSERT INTO t VALUES (4)'),
    ]),
  )
  expect(await db.query('SELECT array_agg(n ORDER BY n) AS kept FROM t')).toEqual([{ kept: [1, 3, 4, 10, 30] }])
})

test('a transaction that was rolled back takes no more statements; those prepared in a committed one go on', async () => {
  const db = await open()
  const late = await db.transaction((tx) => Promise.reject(tx)).catch((tx) => tx)
  await expect(late.execute('SELECT')).rejects.toMatchObject({ code: '25P01' })
  const kept = await db.transaction(async (tx) => tx.prepare('SELECT 1 AS one'))
  expect(await kept.first()).toEqual({ one: 1 })
})

test('a live query follows tables that its functions read', async () => {
  const db = await open()
  await db.execute("CREATE TABLE t (); CREATE FUNCTION f() RETURNS int STABLE LANGUAGE sql AS 'SELECT count(*) FROM t'")
  const counts = db.live('SELECT f()')
  await counts.next()
  await db.execute('INSERT INTO t DEFAULT VALUES')
  expect((await counts.next()).value).toEqual([{ f: 1 }])
})

test('a live query follows what built-in functions read by a name, a number or a query of their own', async () => {
  const db = await open()
  await db.execute("CREATE EXTENSION tablefunc; CREATE TABLE t (a text, b text); SELECT lo_from_bytea(7, '')")
  const insert = (word: string) => `INSERT INTO t VALUES ('${word}', 'root')`
  for (const [query, change] of [
    ["SELECT query_to_xml('TABLE t', false, false, '')", insert('one')],
    ["SELECT table_to_xml('t', false, false, '')", insert('two')],
    ["SELECT word FROM ts_stat('SELECT a::tsvector FROM t')", insert('three')],
    ["SELECT * FROM crosstab('SELECT a, b, b FROM t') AS (a text, b text)", insert('four')],
    ["SELECT * FROM connectby('t', 'a', 'b', 'root', 0) AS (a text, b text, level int)", insert('five')],
    ['SELECT lo_get(7)', "SELECT lo_put(7, 0, 'x')"],
  ] as const) {
    const live = db.live(query)
    const { value: before } = await live.next()
    let after: unknown
    void live.next().then(({ value }) => (after = value))
    await db.execute(change)
    await expect.poll(() => after, { timeout: 10_000, message: query }).toEqual(await db.query(query))
    expect(after).not.toEqual(before)
    await live.return()
  }
})

test('a transaction that is left open in the pool is warned of, and so is its loss', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const warningsOf = async (use: (db: Database) => Promise<unknown>): Promise<unknown[]> => {
    warn.mockClear()
    const db = await open()
    await db.execute('CREATE TABLE t (n int)')
    await use(db)
    await db.execute('INSERT INTO t VALUES ($1)', [1])
    await db.close()
    return warn.mock.calls.map(([message]) => message)
  }
  const [isOpen, isLost] = [expect.stringContaining('left open'), expect.stringContaining('rolled back')]
  const giveBack = (isEnded: boolean) => async (db: Database) => {
    const client = await db.pool.connect()
    await client.query('BEGIN')
    if (isEnded) void client.query('ROLLBACK')
    client.release()
  }
  expect(await warningsOf((db) => db.execute('BEGIN'))).toEqual([isOpen, isLost])
  expect(await warningsOf(giveBack(false))).toEqual([isOpen, isLost])
  expect(await warningsOf((db) => db.execute('BEGIN').then(() => db.execute('COMMIT')))).toEqual([isOpen])
  expect(await warningsOf(giveBack(true))).toEqual([])
  expect(await warningsOf((db) => db.transaction((transaction) => transaction.execute('TABLE t')))).toEqual([])
  expect(await warningsOf((db) => db.execute('BEGIN; TABLE t; COMMIT'))).toEqual([])
})

test.each(['host', 'guest'])('a failed statement takes nothing along unnoticed: %s', async (who) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const folder = temporaryFolder()
  if (who === 'guest') await open(folder)
  const db = await open(folder)
  const fails = (code: string, text: string, values?: unknown[]) =>
    expect(db.query(text, values)).rejects.toMatchObject({ code })
  const locks = () => db.query("SELECT FROM pg_locks WHERE locktype = 'advisory'")
  await fails('22012', 'SELECT pg_advisory_lock(2); SELECT 1 / 0')
  await expect.poll(locks).toHaveLength(0)

  await db.execute('CREATE SCHEMA own; SET search_path = own; CREATE TABLE t (v real[]); SELECT pg_advisory_lock(1)')
  await fails('22012', 'SELECT 1 / $1', [0])
  await fails('22012', 'BEGIN; SELECT 1 / 0; COMMIT')
  expect(await locks()).toHaveLength(1)
  for (const end of [() => db.execute('ROLLBACK'), () => fails('08003', 'COMMIT')]) {
    await db.execute('BEGIN; INSERT INTO t DEFAULT VALUES')
    await fails('22012', 'SELECT 1 / 0')
    await end()
    expect(await db.query('TABLE t')).toEqual([])
  }
})

test('values are taken at the call, however long the statement waits', async () => {
  const db = await open()
  const text = 'SELECT $1::vector AS v, $2::bytea AS b, $3::jsonb AS j'
  const three = (run: (values: unknown[]) => Promise<unknown>) => {
    const [v, b, j] = [new Float32Array(1), Buffer.alloc(1), { n: 0 }]
    return Promise.all([1, 2, 3].map((n) => run([v.fill(n), b.fill(n), Object.assign(j, { n })])))
  }
  const expected = [1, 2, 3].map((n) => [{ v: [n], b: Buffer.of(n), j: { n } }])
  expect(await three((values) => db.query(text, values))).toEqual(expected)
  expect(await db.transaction((tx) => three((values) => tx.prepare(text).query(values)))).toEqual(expected)
})

test('live queries leave the sessions to other work', async () => {
  const db = await open(Config.default().path(':memory:').sessions(1))
  await db.execute('CREATE TABLE t ()')
  const lives = [1, 2, 3].map(() => db.live('SELECT count(*)::int FROM t'))
  for (const live of lives) await live.next()
  await db.execute('INSERT INTO t DEFAULT VALUES')
  for (const live of lives) {
    expect((await live.next()).value).toEqual([{ count: 1 }])
    await live.return()
  }
  await Promise.all(lives.map(() => db.query('TABLE t')))
  expect(db.pool.totalCount).toBe(1)
})

test('a relative path means the same folder after the program has changed its directory', async () => {
  const [before, folder, other] = [process.cwd(), temporaryFolder(), temporaryFolder()]
  await (await open(join(folder, 'data'))).execute('CREATE TABLE t ()')
  onTestFinished(() => process.chdir(before))
  process.chdir(folder)
  const guest = await open('data')
  process.chdir(other)
  expect(await guest.query('TABLE t')).toEqual([])
})

test('a live query leaves the program its locks, also beside a setting', async () => {
  const db = await Database.open(Config.default().path(':memory:'))
  onTestFinished(() => db.close())
  await db.execute("SET work_mem = '8MB'; SELECT pg_advisory_lock(7)")
  for await (const _ of db.live('SELECT 1')) break
  expect(await db.query('SELECT pg_advisory_unlock(7) AS held')).toEqual([{ held: true }])
})

test('the program may use its values again once it has given them to a session or a live query', async () => {
  const db = await open()
  const bytes = Buffer.from('a')
  const client = await db.pool.connect()
  const asked = client.query('SELECT $1::bytea::text', [bytes])
  const live = db.live('SELECT $1::bytea::text', [bytes])
  bytes.fill(0)
  const answers = [(await asked).rows, (await live.next()).value]
  client.release()
  expect(answers).toEqual([[{ text: '\\x61' }], [{ text: '\\x61' }]])
})

test("what a listener throws is the program's to catch, and holds up no session", async () => {
  const db = await open()
  const uncaught: string[] = []
  process.setUncaughtExceptionCaptureCallback((error) => void uncaught.push((error as Error).message))
  onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null))
  const throwing = (message: string) => (): void => {
    throw new Error(message)
  }
  const client = await db.pool.connect()
  await client.query('LISTEN news')
  client.on('notification', throwing('listener'))
  await db.execute('CREATE TABLE news (); NOTIFY news')
  client.query('SELECT 1 / 0', throwing('callback'))
  expect((await client.query('TABLE news')).rows).toEqual([])
  client.release()
  await expect.poll(() => uncaught).toEqual(['listener', 'callback'])
})

test('whichever call rolls back a transaction that was left open, its COMMIT fails', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const db = await open()
  await db.execute('CREATE TABLE t (n int)')
  for (const fail of [
    () => db.transaction((transaction) => transaction.query('SELECT 1 / 0')),
    () => db.transaction((transaction) => transaction.query('SELECT'), { isolation: 'serializable' }),
    () => db.pool.query('SELECT 1 / 0'),
  ]) {
    await db.execute('BEGIN; INSERT INTO t VALUES (1)')
    await expect(fail()).rejects.toThrow()
    await expect(db.execute('COMMIT')).rejects.toMatchObject({ code: '08003' })
    await db.pool.query('BEGIN; INSERT INTO t VALUES (1)')
    await expect(fail()).rejects.toThrow()
    await db.pool.query('ROLLBACK')
    expect(await db.query('TABLE t')).toEqual([])
  }
})

test("a savepoint's late statements are refused through the outer transaction too", async () => {
  const db = await open()
  await db.execute('CREATE TABLE t (n int)')
  const secondHalf = signal()
  await db.transaction(async (outer) => {
    let late: Promise<unknown> | undefined
    const failed = outer.transaction(async () => {
      await outer.execute('INSERT INTO t VALUES (1)')
      late = secondHalf.promise.then(() => outer.execute('INSERT INTO t VALUES (2)'))
      throw new Error('given up')
    })
    await expect(failed).rejects.toThrow('given up')
    secondHalf.resolve()
    await expect(late).rejects.toMatchObject({ code: '25P01' })
    await outer.execute('INSERT INTO t VALUES (3)')
  })
  expect(await db.query('TABLE t')).toEqual([{ n: 3 }])
})

function signal(): { promise: Promise<void>; resolve(): void } {
  let resolve!: () => void
  const promise = new Promise<void>((done) => (resolve = done))
  return { promise, resolve }
}

test("a live query's parameters follow the types of their columns", async () => {
  const db = await open()
  await db.execute("CREATE TABLE t (id int, day date, n int); INSERT INTO t VALUES (1, '2020-01-01', 7)")
  const byDay = db.live('SELECT id FROM t WHERE day >= $1', ['2020-01-01 12:00'])
  const byNumber = db.live('SELECT id FROM t WHERE n = $1', [7])
  for (const rows of [byDay, byNumber]) expect((await rows.next()).value).toEqual([{ id: 1 }])
  await db.execute('ALTER TABLE t ALTER day TYPE timestamp, ALTER n TYPE text')
  expect((await byDay.next()).value).toEqual([])
  expect((await byNumber.next()).value).toEqual([{ id: 1 }])
})

test('a live query follows large objects, and a vector keeps the sign of its zero', async () => {
  const db = await open()
  await db.execute("SELECT lo_from_bytea(9000, 'a')")
  const rows = db.live("SELECT encode(data, 'escape') AS data, $1::vector::text AS zero FROM pg_largeobject", [[-0]])
  expect((await rows.next()).value).toEqual([{ data: 'a', zero: '[-0]' }])
  await db.execute("SELECT lo_put(9000, 0, 'b')")
  expect((await rows.next()).value).toEqual([{ data: 'b', zero: '[-0]' }])
})

test('a guest that closes takes its open transaction along', { tags: 'slow' }, async () => {
  const folder = temporaryFolder()
  const [host, guest] = [await open(folder), await open(folder)]
  await host.execute('CREATE TABLE t (n int PRIMARY KEY)')
  const [written, closed] = [signal(), signal()]
  const transaction = guest.transaction(async (open) => {
    await open.execute('INSERT INTO t VALUES (1)')
    written.resolve()
    await closed.promise
  })
  await written.promise
  await guest.close()
  closed.resolve()
  await expect(transaction).rejects.toThrow()
  expect(await host.execute('INSERT INTO t VALUES (1)')).toBe(1)
})

test('a sort goes through files after another store of the program was closed and removed', async () => {
  const folder = temporaryFolder()
  const db = await open()
  await (await Database.open(folder)).close()
  rmSync(folder, { recursive: true })
  const sorted = 'SELECT md5(n::text) FROM generate_series(1, 20000) n ORDER BY 1 OFFSET 19999'
  expect(await db.query(`SET work_mem = '64kB'; ${sorted}`)).toHaveLength(1)
})

test('halves go as a vector, and `await using` closes', async () => {
  const opened = await Database.open(':memory:')
  {
    await using db = opened
    expect(await db.query('SELECT $1::halfvec::text AS v', [Float16Array.of(1.5, -2)])).toEqual([{ v: '[1.5,-2]' }])
  }
  await expect(opened.query('SELECT 1')).rejects.toThrow(/closed|end/)
})
