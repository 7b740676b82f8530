/** Dumps of MySQL and MariaDB: mariadb-dump.sql is what MariaDB 10.11 wrote of a small shop. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { databaseOf, type Loaded, loadDump } from '../../server/transfer/mysql/load.ts'

const QUIET = { begin() {}, add() {}, end() {} }
const DUMP = join(import.meta.dirname, 'mariadb-dump.sql')

async function load(path: string): Promise<{ loaded: Loaded; db: Database }> {
  const db = await Database.open(Config.default().path(':memory:'))
  onTestFinished(() => db.close())
  const client = await db.pool.connect()
  await client.query('BEGIN')
  const loaded = await loadDump(client, path, QUIET)
  await client.query('COMMIT')
  client.release()
  return { loaded, db }
}

test('a dump of MariaDB', async () => {
  expect(await databaseOf(DUMP)).toBe('shop')
  const { loaded, db } = await load(DUMP)
  expect(loaded).toMatchObject({ tables: 2, rows: 5 })
  expect(loaded.left.map(({ line, reason }) => `${line}: ${reason.slice(0, 50)}`)).toEqual([
    '26: customers: ON UPDATE CURRENT_TIMESTAMP of created:',
    '26: customers: fulltext key ft',
    '105: not taken: CREATE DEFINER=`root`@`localhost` trigg',
    '155: not taken: CREATE DEFINER=`root`@`localhost` PROCE',
    '175: a view: operator does not exist: boolean <> integer'.slice(0, 55),
  ])
  const [first, second] = await db.query('SELECT customers::text AS row FROM customers ORDER BY id')
  expect(first).toEqual({
    row: String.raw`(1,"Zoë O'Neil",z@x.de,2001-02-28,t,0.00,"2026-12-21 15:30:53+00",b'c,"x,y","line1
line2	tab \\ back ""q""","\\x00ff10","{""a"": [1, 2]}",00000101,2020,12:30:00,18446744073709551615,-5,15000000000)`,
  })
  expect(second).toEqual({ row: '(2,Bo,,,f,0.00,"2026-12-21 15:30:53+00",a,"",,,,,,,,,)' })
  expect(await db.query('SELECT id, price, total, note FROM orders ORDER BY id')).toEqual([
    { id: '1', price: '9.99', total: '19.98', note: "it's; fine -- no comment" },
    { id: '2', price: null, total: null, note: '/* x */' },
  ])
  expect(await db.query("INSERT INTO customers (name) VALUES ('next') RETURNING id, vip, kind")).toEqual([
    { id: '4', vip: false, kind: 'a' },
  ])
  await expect(db.execute('INSERT INTO orders (customer_id) VALUES (99)')).rejects.toMatchObject({ code: '23503' })
  await expect(db.execute("INSERT INTO customers (name, email) VALUES ('x', 'q')")).rejects.toMatchObject({
    code: '23505',
  })
})

test('keys that come after the rows, as phpMyAdmin writes them', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'dump.sql')
  writeFileSync(
    path,
    `-- phpMyAdmin SQL Dump
SET SQL_MODE = "NO_AUTO_VALUE_ON_ZERO";
CREATE TABLE \`posts\` (
  \`id\` bigint(20) UNSIGNED NOT NULL,
  \`title\` varchar(20) NOT NULL DEFAULT 'a;b',
  \`hits\` tinyint(1) DEFAULT NULL
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;

INSERT INTO \`posts\` (\`title\`, \`id\`, \`hits\`) VALUES
('It''s "new"', 3, 7),
('C:\\\\tmp', 5, 0);
INSERT INTO \`posts\` (\`title\`, \`id\`) VALUES ('${'x'.repeat(21)}', 6);

ALTER TABLE \`posts\`
  ADD PRIMARY KEY (\`id\`),
  ADD UNIQUE KEY \`title\` (\`title\`(5));
ALTER TABLE \`posts\`
  MODIFY \`id\` bigint(20) UNSIGNED NOT NULL AUTO_INCREMENT, AUTO_INCREMENT=6;
COMMIT;
`,
  )
  const { loaded, db } = await load(path)
  expect(loaded).toEqual({
    tables: 1,
    rows: 2,
    left: [{ line: 12, reason: 'rows of posts: value too long for type character varying(20)', isData: true }],
  })
  await db.execute('INSERT INTO posts (hits) VALUES (2)')
  expect(await db.query('SELECT * FROM posts ORDER BY id')).toEqual([
    { id: '3', title: `It's "new"`, hits: 7 },
    { id: '5', title: String.raw`C:\tmp`, hits: 0 },
    { id: '6', title: 'a;b', hits: 2 },
  ])
  await expect(db.execute("INSERT INTO posts VALUES (3, 'other', 1)")).rejects.toMatchObject({ code: '23505' })
})

test('a text that only MySQL reads as one is never several statements', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'dump.sql')
  writeFileSync(
    path,
    String.raw`CREATE TABLE ${'`kept`'} (${'`a`'} int);
INSERT INTO ${'`kept`'} VALUES (1);
CREATE VIEW ${'`v`'} AS SELECT '\'; DROP TABLE kept; -- ' AS ${'`a`'};
`,
  )
  const { loaded, db } = await load(path)
  expect(loaded.left).toEqual([
    { line: 3, reason: 'a view: cannot insert multiple commands into a prepared statement' },
  ])
  expect(await db.query('SELECT * FROM kept')).toEqual([{ a: 1 }])
})

test("timestamps and their defaults are in the dump's time zone", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'zones.sql')
  writeFileSync(
    path,
    `/*!40103 SET @OLD_TIME_ZONE=@@TIME_ZONE */;
    /*!40103 SET TIME_ZONE='+02:00' */;
    CREATE TABLE events (id int, seen timestamp NULL DEFAULT '2024-01-01 11:00:00');
    INSERT INTO events VALUES (1,'2024-01-01 12:00:00');
    SET time_zone = "-03:30";
    INSERT INTO events VALUES (2,'2024-01-01 12:00:00');
    SET @@session.time_zone = 'Asia/Tokyo';
    INSERT INTO events VALUES (3,'2024-01-01 12:00:00');
    /*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;
    INSERT INTO events VALUES (4,'2024-01-01 12:00:00');
    INSERT INTO events (id) VALUES (5);`,
  )
  const { loaded, db } = await load(path)
  expect(loaded.left).toEqual([])
  expect(await db.query('SELECT seen FROM events ORDER BY id')).toEqual(
    ['10:00', '15:30', '03:00', '12:00', '09:00'].map((time) => ({ seen: new Date(`2024-01-01T${time}Z`) })),
  )
})

test('counters go on at AUTO_INCREMENT=n, or behind the rows where those are further', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const path = join(folder, 'counters.sql')
  const columns = '(id bigint NOT NULL AUTO_INCREMENT, y int, PRIMARY KEY (id))'
  writeFileSync(
    path,
    `CREATE TABLE a ${columns} ENGINE=InnoDB AUTO_INCREMENT=50 DEFAULT CHARSET=utf8mb4;
    INSERT INTO a VALUES (1,1),(2,2);
    CREATE TABLE b ${columns} AUTO_INCREMENT=9007199254740995;
    CREATE TABLE c ${columns} COMMENT='AUTO_INCREMENT=99' AUTO_INCREMENT=2;
    INSERT INTO c VALUES (7,1);
    CREATE TABLE d (id int NOT NULL, y int);
    ALTER TABLE d MODIFY id int NOT NULL AUTO_INCREMENT, AUTO_INCREMENT=30;
    CREATE TABLE e ${columns};
    ALTER TABLE e AUTO_INCREMENT = 40;
    CREATE TABLE f ${columns} AUTO_INCREMENT=1;`,
  )
  const { loaded, db } = await load(path)
  expect(loaded.left).toEqual([])
  for (const [table, id] of Object.entries({ a: '50', b: '9007199254740995', c: '8', d: '30', e: '40', f: '1' }))
    expect(await db.query(`INSERT INTO ${table} (y) VALUES (0) RETURNING id::text`)).toEqual([{ id }])
})
