/** Statements that wait, stream or come through the extended protocol: what golden scripts cannot show. */
import { afterEach, describe, expect, test } from 'vitest'
import type { Backend } from '../../sql/session/backend.ts'
import type { Session } from '../../sql/session/session.ts'
import type { SqlError } from '../../sql/types/error.ts'
import { OID } from '../../sql/types/oids.ts'
import { collect } from './collect.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let open: Embedded[] = []
async function embedded(): Promise<Embedded> {
  const made = await openEmbedded()
  open.push(made)
  return made
}
afterEach(async () => {
  for (const each of open) await each.close()
  open = []
})

/** Until another session's statement is in its wait. */
async function waits(e: Embedded, asker = 'watcher'): Promise<void> {
  const waiting = "SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND wait_event IS NOT NULL"
  while ((await e.ask(waiting, asker)) !== '1\nSELECT 1') await new Promise((resolve) => setImmediate(resolve))
}
/** One statement through Parse, Bind, Execute, Sync. */
async function execute(session: Session, sql: string, values: readonly (string | null)[], maxRows = 0) {
  const sink = collect()
  await session.parse('', sql, [])
  await session.bind(
    '',
    '',
    [],
    values.map((value) => (value === null ? null : Buffer.from(value))),
    [],
  )
  await session.execute('', maxRows, sink)
  await session.sync(sink)
  return sink
}

describe('the extended protocol', () => {
  test('EXPLAIN, EXECUTE, FETCH and SHOW describe their columns', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask('PREPARE p(int) AS SELECT $1 AS one, $1::text AS two')
    const fieldsOf = async (sql: string) => {
      await session.parse('', sql, [])
      return (await session.describeStatement('')).fields?.map((field) => `${field.name} ${field.type.name}`)
    }
    expect(await fieldsOf('EXPLAIN SELECT 1')).toEqual(['QUERY PLAN text'])
    expect(await fieldsOf('EXPLAIN (FORMAT json) SELECT 1')).toEqual(['QUERY PLAN json'])
    expect(await fieldsOf('EXECUTE p(1)')).toEqual(['one int4', 'two text'])
    await e.ask('BEGIN')
    await e.ask('DECLARE c CURSOR FOR SELECT 1.5 AS n')
    expect(await fieldsOf('FETCH ALL FROM c')).toEqual(['n numeric'])
    expect(await fieldsOf('MOVE ALL IN c')).toBeUndefined()
  })

  test('parameters reach EXPLAIN and DECLARE', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask('BEGIN')
    await execute(session, 'DECLARE c CURSOR FOR SELECT g FROM generate_series(1, 9) g WHERE g > $1', ['6'])
    expect(await e.ask('FETCH ALL FROM c')).toBe('7\n8\n9\nFETCH 3')
    const explained = await execute(session, 'EXPLAIN (COSTS OFF) SELECT g FROM generate_series(1, 9) g WHERE g > $1', [
      '6',
    ])
    expect(explained.rows).toEqual([['Function Scan on generate_series g'], ['  Filter: (g > $1)']])
  })

  test('a parameter of type void is no argument: JDBC keeps the place of a result with it', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask("CREATE FUNCTION plus(int, int) RETURNS int LANGUAGE sql AS 'SELECT $1 + $2'")
    const sink = collect()
    await session.parse('', 'SELECT * FROM plus($1, $2, $3) AS result', [OID.void, OID.int4, OID.int4])
    await session.bind('', '', [], [null, Buffer.from('2'), Buffer.from('3')], [])
    await session.execute('', 0, sink)
    await session.sync(sink)
    expect(sink.rows).toEqual([[5]])
  })

  test('FETCH reads from a portal that Bind made', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask('BEGIN')
    const sink = collect()
    await session.parse('s', 'SELECT * FROM generate_series(1, 5) g', [])
    await session.bind('portal', 's', [], [], [])
    await session.execute('portal', 2, sink)
    expect(sink.rows).toEqual([[1], [2]])
    expect(await e.ask('FETCH 2 FROM portal')).toBe('3\n4\nFETCH 2')
    expect(await e.ask('EXECUTE s')).toBe('1\n2\n3\n4\n5\nSELECT 5')
  })
})

describe('waiting', () => {
  test('a function that waits for a lock inside an aggregate lets others go on', async () => {
    const e = await embedded()
    await e.ask("CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS 'SELECT pg_advisory_xact_lock(7); SELECT $1'")
    await e.ask('BEGIN; SELECT pg_advisory_xact_lock(7)')
    const sum = e.ask('SELECT sum(f(g)) FROM generate_series(1, 3) g', 'c2')
    const waits = 'SELECT count(*) FROM pg_locks WHERE NOT granted'
    while ((await e.ask(waits)) !== '1\nSELECT 1') await new Promise((resolve) => setImmediate(resolve))
    await e.ask('COMMIT')
    expect(await sum).toBe('6\nSELECT 1')
  })

  test('a cancel ends pg_sleep', async () => {
    const e = await embedded()
    const session = await e.session()
    const asked = e.ask('SELECT pg_sleep(60)')
    await waits(e)
    session.cancel()
    expect(await asked).toMatch('ERROR 57014: canceling statement due to user request')
    expect(await e.ask('SELECT 1')).toBe('1\nSELECT 1')
  })

  test('a cancelled wait for an advisory lock leaves nothing behind', async () => {
    const e = await embedded()
    await e.ask('SELECT pg_advisory_lock(7)', 'c1')
    const waiting = e.ask('SELECT pg_advisory_lock(7)', 'c2')
    await waits(e)
    const [pid] = (await e.ask("SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock'", 'c1')).split('\n')
    expect(await e.ask(`SELECT pg_blocking_pids(${pid}) = ARRAY[pg_backend_pid()]`, 'c1')).toBe('t\nSELECT 1')
    expect(await e.ask(`SELECT pg_cancel_backend(${pid})`, 'c1')).toBe('t\nSELECT 1')
    expect(await waiting).toMatch('ERROR 57014')
    await e.ask('SELECT pg_advisory_unlock(7)', 'c1')
    expect(await e.ask("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'", 'c1')).toBe('0\nSELECT 1')
  })

  test('a lock that is set free is given to who waits', async () => {
    const e = await embedded()
    await e.ask('SELECT pg_advisory_lock(7)', 'c1')
    const waiting = e.ask('SELECT pg_advisory_lock(7)', 'c2')
    await waits(e)
    await e.ask('SELECT pg_advisory_unlock(7)', 'c1')
    expect(await waiting).toBe('\nSELECT 1')
  })

  test('pg_terminate_backend ends another session, with its locks', async () => {
    const e = await embedded()
    await e.ask('SELECT pg_advisory_lock(7)', 'c2')
    const [pid] = (await e.ask('SELECT pg_backend_pid()', 'c2')).split('\n')
    const sleeping = e.ask('SELECT pg_sleep(60)', 'c2')
    await waits(e)
    expect(await e.ask(`SELECT pg_terminate_backend(${pid})`)).toBe('t\nSELECT 1')
    expect(await sleeping).toMatch('ERROR 57P01: terminating connection due to administrator command')
  })
})

describe('cursors over tables', () => {
  test('show the data as of their declaration', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (a int)')
    await e.ask('INSERT INTO t SELECT * FROM generate_series(1, 3000)')
    await e.ask('BEGIN')
    await e.ask('DECLARE one CURSOR FOR SELECT a FROM t')
    await e.ask('DECLARE two CURSOR FOR SELECT x.a FROM t x JOIN t y ON x.a = y.a')
    await e.ask('DELETE FROM t WHERE a > 5')
    await e.ask('INSERT INTO t VALUES (-1)', 'c2')
    expect(await e.ask('MOVE ALL IN one')).toBe('MOVE 3000')
    expect(await e.ask('MOVE ALL IN two')).toBe('MOVE 3000')
    expect(await e.ask('FETCH ABSOLUTE 2500 FROM one')).toBe('2500\nFETCH 1')
    await e.ask('COMMIT')
    expect(await e.ask('SELECT count(*) FROM t')).toBe('6\nSELECT 1')
  })

  test('… also where rows are got one by one, in a loop or by a search', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (id int PRIMARY KEY, a int, v vector(2))')
    await e.ask('INSERT INTO t SELECT i, i, ARRAY[i, 0]::vector FROM generate_series(1, 1500) i')
    await e.ask('CREATE INDEX ON t (a)')
    await e.ask('CREATE INDEX ON t USING hnsw (v vector_l2_ops)')
    await e.ask('ANALYZE t')
    await e.ask('BEGIN')
    const loop = 'SELECT 1 UNION ALL SELECT id FROM t, r WHERE id = n + 1'
    for (const query of [
      'SELECT id FROM t WHERE a BETWEEN 1 AND 200 ORDER BY a LIMIT 150',
      "SELECT id FROM t ORDER BY v <-> '[0,0]' LIMIT 150",
      "SELECT id FROM t ORDER BY v <-> '[0,0]'",
      `WITH RECURSIVE r(n) AS (${loop}) SELECT n FROM r WHERE n <= 150`,
      'SELECT id FROM generate_series(1, 150) n JOIN t ON id = n',
      "SELECT relname FROM pg_class WHERE relname = 'later'",
    ])
      await e.ask(`DECLARE c${query.length} CURSOR FOR ${query}`)
    await e.ask('DECLARE held CURSOR WITH HOLD FOR SELECT id FROM t ORDER BY v <-> $$[0,0]$$ LIMIT 3')
    await e.ask('DELETE FROM t WHERE id BETWEEN 2 AND 1000')
    await e.ask("INSERT INTO t VALUES (0, 100, '[0,0]')")
    await e.ask('CREATE TABLE later (a int)')
    const names = (await e.ask("SELECT name FROM pg_cursors WHERE name <> 'held' ORDER BY creation_time")).split('\n')
    const moved: string[] = []
    for (const name of names.slice(0, -1)) moved.push(await e.ask(`MOVE ALL IN ${name}`))
    expect(moved).toEqual(['MOVE 150', 'MOVE 150', 'MOVE 1500', 'MOVE 150', 'MOVE 150', 'MOVE 0'])
    await e.ask('COMMIT')
    expect(await e.ask('FETCH ALL FROM held')).toBe('1\n2\n3\nFETCH 3')
  })

  test("… and the protocol's portals, when another statement comes between their portions", async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (id int PRIMARY KEY, a int)')
    await e.ask('INSERT INTO t SELECT i, i FROM generate_series(1, 3000) i')
    await e.ask('CREATE INDEX ON t (a)')
    await e.ask('ANALYZE t')
    await e.ask('BEGIN')
    const session = await e.session()
    const sink = collect()
    for (const [name, query] of [
      ['rows', 'SELECT id FROM t WHERE a < 300 ORDER BY a'],
      ['fails', 'SELECT 1 / (200 - id) FROM t WHERE a BETWEEN 100 AND 300 ORDER BY a'],
    ] as const) {
      await session.parse(name, query, [])
      await session.bind(name, name, [], [], [])
      await session.execute(name, 10, sink)
    }
    await e.ask('DELETE FROM t WHERE id > 5')
    await session.execute('rows', 200, sink)
    await session.execute('rows', 0, sink)
    expect(sink.tags).toEqual(['suspended', 'suspended', 'suspended', 'SELECT 89'])
    expect(sink.rows.length).toBe(10 + 10 + 200 + 89)
    await expect(async () => session.execute('fails', 0, sink)).rejects.toThrow('division by zero')
    await session.sync(sink)
    await e.ask('ROLLBACK')
  })

  test('its rest may be larger than work_mem', async () => {
    const e = await embedded()
    const [session, sink] = [await e.session(), collect()]
    await e.ask(`BEGIN; SET LOCAL work_mem = '64kB'`)
    await session.parse('wide', `SELECT repeat('x', 100) || n FROM generate_series(1, 5000) n`, [])
    await session.bind('rows', 'wide', [], [], [])
    await session.execute('rows', 1, sink)
    await e.ask('SELECT count(*) FROM pg_am')
    await session.execute('rows', 0, sink)
    expect(sink.rows.length).toBe(5000)
  })

  test.each(['UPDATE t SET a = 2', 'DO $$BEGIN UPDATE t SET a = 2; END$$'])(
    'begun or only bound, it does not see %s',
    async (change) => {
      const e = await embedded()
      const [session, sink] = [await e.session(), collect()]
      await e.ask('BEGIN; CREATE TABLE t AS SELECT 1 AS a')
      await session.parse('late', 'SELECT 0 UNION ALL SELECT a FROM t', [])
      for (const name of ['begun', 'bound']) await session.bind(name, 'late', [], [], [])
      await session.execute('begun', 1, sink)
      await e.ask(change)
      for (const name of ['begun', 'bound']) await session.execute(name, 0, sink)
      expect(sink.rows.flat()).toEqual([0, 1, 0, 1])
    },
  )

  test('its STABLE function does without an index that another session has made since', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t AS SELECT 1 AS a; SET enable_seqscan = off')
    await e.ask('CREATE FUNCTION f(n int) RETURNS int STABLE LANGUAGE sql AS $$SELECT a FROM t WHERE a = n$$')
    await e.ask('BEGIN; DECLARE c CURSOR FOR SELECT f(n) FROM generate_series(1, 1) n')
    await e.ask('CREATE INDEX ON t (a)', 'other')
    expect(await e.ask('FETCH c')).toBe('1\nFETCH 1')
  })

  test('its STABLE function does not take a table as empty that its transaction has reordered since', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t AS SELECT 1 AS a')
    await e.ask('CREATE FUNCTION f() RETURNS bigint STABLE LANGUAGE sql AS $$SELECT count(*) FROM t$$')
    await e.ask('BEGIN; DECLARE early CURSOR FOR SELECT f(); ALTER TABLE t ADD PRIMARY KEY (a)')
    await e.ask('DECLARE late CURSOR FOR SELECT f()')
    expect(await e.ask('FETCH late')).toBe('1\nFETCH 1')
    expect(await e.ask('FETCH early')).toMatch(/^ERROR 55006/)
  })

  test('gives no rows whose writes a rollback has taken back', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask('CREATE TABLE t (a int)')
    await e.ask('CREATE FUNCTION f(int) RETURNS int LANGUAGE sql AS $$INSERT INTO t VALUES ($1) RETURNING a$$')
    const query = 'SELECT g FROM generate_series(1, 3) g WHERE f(g) > 0'
    await e.ask(`BEGIN; DECLARE c CURSOR FOR ${query}; SAVEPOINT early; FETCH c; SAVEPOINT late; ROLLBACK TO late`)
    expect(await e.ask('FETCH c')).toBe('2\nFETCH 1')
    await e.ask('ROLLBACK TO early')
    expect(await e.ask('FETCH c')).toMatch(/^ERROR 55000/)
    await e.ask('ROLLBACK; BEGIN')
    await session.parse('', query, [])
    await session.bind('p', '', [], [], [])
    await e.ask('SAVEPOINT early')
    await session.execute('p', 1, collect())
    await e.ask('ROLLBACK TO early')
    expect(await e.ask('FETCH p')).toMatch(/^ERROR 55000/)
  })

  test.each(['CLOSE c', 'ROLLBACK TO s', "DO $$DECLARE c refcursor := 'c'; BEGIN CLOSE c; END$$"])(
    'its snapshot ends with %s',
    async (close) => {
      const e = await embedded()
      const { kv } = (await e.session()) as Session & Pick<Backend, 'kv'>
      await e.ask('CREATE TABLE t AS SELECT generate_series(1, 3) AS a')
      await e.ask('BEGIN; SAVEPOINT s; DECLARE c CURSOR FOR TABLE t FOR UPDATE; FETCH c')
      const kept = kv.watermark()
      await e.ask('INSERT INTO t VALUES (4)', 'other')
      await e.ask(`${close}; TABLE t`)
      expect(kv.watermark()).toBeGreaterThan(kept)
    },
  )

  test('the one without a name ends with a Query', async () => {
    const e = await embedded()
    const session = await e.session()
    await e.ask('BEGIN; CREATE TABLE t AS SELECT generate_series(1, 3)')
    await session.parse('', 'TABLE t', [])
    await session.bind('', '', [], [], [])
    await session.execute('', 1, collect())
    expect(await e.ask('TRUNCATE t')).toBe('TRUNCATE TABLE')
  })
})

test("EXPLAIN's parameters have the types that the columns have now", async () => {
  const e = await embedded()
  const session = await e.session()
  for (const type of ['int4', 'text'] as const) {
    await e.ask(`DROP TABLE IF EXISTS t; CREATE TABLE t (a ${type})`)
    await session.parse('', 'EXPLAIN SELECT FROM t WHERE a = $1', [])
    expect((await session.describeStatement('')).parameters).toEqual([OID[type]])
    await session.sync(collect())
  }
})

describe('COPY', () => {
  test('rows cut anywhere go in, and others run meanwhile', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (a int PRIMARY KEY, b text)')
    const whole = Array.from({ length: 20_000 }, (_, i) => `${i}\trow ${i} é\n`).join('')
    const bytes = Buffer.from(whole)
    const chunks: Buffer[] = []
    for (let at = 0; at < bytes.length; at += 997) chunks.push(bytes.subarray(at, at + 997))
    e.copy(chunks)
    let done = false
    const loading = e.ask('COPY t FROM STDIN').then((answer) => {
      done = true
      return answer
    })
    let others = 0
    while (!done) {
      await e.ask('SELECT 1', 'c2')
      others++
      await new Promise((resolve) => setImmediate(resolve))
    }
    expect(await loading).toBe('COPY 20000')
    // The first may have come before any row.
    expect(others).toBeGreaterThan(1)
    expect(await e.ask("SELECT count(*), max(b) FROM t WHERE b LIKE '% é'")).toBe('20000|row 9999 é\nSELECT 1')
  })

  test('UTF-16 is told by its name', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (a text, b text)')
    e.copy([Buffer.from('\ufeffa,b\r\n1,2\r\n', 'utf16le')])
    expect(await e.ask('COPY t FROM STDIN (FORMAT csv, HEADER)')).toBe(
      'ERROR 22021: invalid byte sequence for encoding "UTF8": 0xff\nHINT: The data begins as UTF-16 does. Convert it to UTF-8 before it is copied.\nCONTEXT: COPY t, line 1',
    )
  })

  test('what COPY TO writes in a format, COPY FROM reads', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (a int, b text, c numeric, d timestamptz, e int[])')
    await e.ask(
      `INSERT INTO t VALUES (1, E'tab\\t, "quote" \\\\ back\\nline', 1.50, '2020-02-02 02:02:02+00', '{1,NULL,3}'), (NULL, NULL, NULL, NULL, NULL), (2, '', 'NaN', 'infinity', '{}'), (3, '\\N', 0, '-infinity', NULL)`,
    )
    const before = await e.ask('SELECT * FROM t')
    for (const format of ['text', 'csv', 'binary']) {
      const session = await e.session()
      const sink = collect()
      await session.query(`COPY t TO STDOUT (FORMAT ${format})`, sink)
      await e.ask('DELETE FROM t')
      e.copy(sink.copied.flatMap((bytes) => [bytes.subarray(0, 1), bytes.subarray(1)]))
      expect(await e.ask(`COPY t FROM STDIN (FORMAT ${format})`)).toBe('COPY 4')
      expect(await e.ask('SELECT * FROM t')).toBe(before)
    }
  })

  test('needs its rights, and a transaction that may write', async () => {
    const e = await embedded()
    await e.ask('CREATE TABLE t (a int)')
    e.copy(['1\n'])
    await e.ask('BEGIN READ ONLY')
    expect(await e.ask('COPY t FROM STDIN')).toBe('ERROR 25006: cannot execute COPY FROM in a read-only transaction')
    await e.ask('ROLLBACK')
    await e.ask('CREATE ROLE nobody')
    await e.ask('SET ROLE nobody')
    expect(await e.ask('COPY t FROM STDIN')).toBe('ERROR 42501: permission denied for table t')
    expect(await e.ask('COPY t TO STDOUT')).toBe('ERROR 42501: permission denied for table t')
    expect(await e.ask("COPY (SELECT 1) TO '/tmp/x'")).toMatch(
      'ERROR 42501: must be superuser or have privileges of the pg_write_server_files role to COPY to a file',
    )
  })
})

test('an error is an SqlError with its place', async () => {
  const e = await embedded()
  const session = await e.session()
  const failed = await Promise.resolve()
    .then(() => session.query('EXECUTE nothing', collect()))
    .catch((error: SqlError) => error.code)
  expect(failed).toBe('26000')
})

test("a cursor's first row does not wait for the later ones", async () => {
  const e = await embedded()
  await e.ask(
    'BEGIN; DECLARE c CURSOR FOR SELECT g, pg_sleep(CASE WHEN g < 5 THEN 0.03 ELSE 3600 END) FROM generate_series(1, 5) g',
  )
  expect(await e.ask('FETCH 1 FROM c')).toBe('1|\nFETCH 1')
  expect(await e.ask('SELECT 7')).toBe('7\nSELECT 1')
  expect(await e.ask('FETCH 2 FROM c')).toBe('2|\n3|\nFETCH 2')
})

test('another database has a size', async () => {
  const e = await embedded()
  await e.ask('CREATE TABLE t AS SELECT generate_series(1, 20000)')
  const [name] = (await e.ask('SELECT current_database()')).split('\n')
  const other = await e.database.connect({
    user: 'postgres',
    database: 'template1',
    parameters: new Map(),
    clientAddress: undefined,
    clientPort: undefined,
    idleSink: undefined,
    onTerminate: () => {},
  })
  const sink = collect()
  await other.query(`SELECT pg_database_size('${name}') > 0`, sink)
  await other.close()
  expect(sink.rows).toEqual([[true]])
})
