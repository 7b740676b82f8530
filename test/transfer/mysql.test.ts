/** Dumps of MySQL and MariaDB: mariadb-dump.sql is what MariaDB 10.11 wrote of a small shop. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { databaseOf, type Loaded, loadDump } from '../../server/transfer/mysql/load.ts'

const QUIET = { begin() {}, add() {}, end() {} }
const DUMP = join(import.meta.dirname, 'mariadb-dump.sql')

async function load(path: string): Promise<{ loaded: Loaded; db: Database }> {
  const db = await Database.open(Config.default().path(':memory:'))
  onTestFinished(() => db.close())
  const client = await db.pool.connect()
  try {
    await client.query('BEGIN')
    const loaded = await loadDump(client, path, QUIET)
    await client.query('COMMIT')
    return { loaded, db }
  } catch (error) {
    await client.query('ROLLBACK')
    throw error
  } finally {
    client.release()
  }
}

test('a dump of MariaDB', async () => {
  expect(await databaseOf(DUMP)).toBe('shop')
  const { loaded, db } = await load(DUMP)
  expect(loaded).toMatchObject({ tables: 2, rows: 5 })
  expect(loaded.left.map(({ line, reason }) => `${line}: ${reason.slice(0, 50)}`)).toEqual([
    '26: the collations of all tables: case, accents and tr',
    '26: customers: ON UPDATE CURRENT_TIMESTAMP of created:',
    '26: customers: fulltext key ft',
    '58: customers: dates of born with a zero month or day ',
    '105: not taken: CREATE DEFINER=`root`@`localhost` trigg',
    '155: not taken: CREATE DEFINER=`root`@`localhost` PROCE',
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
    left: [
      { line: 3, reason: expect.stringContaining('the collations') },
      { line: 12, reason: 'rows of posts: value too long for type character varying(20)', isData: true },
    ],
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
  expect(loaded.left).toEqual([])
  expect(await db.query('SELECT * FROM v')).toEqual([{ a: "'; DROP TABLE kept; -- " }])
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

/** `left` is without the line on collations, which every dump with text gets. */
async function loadText(dump: string | Buffer) {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  writeFileSync(join(folder, 'dump.sql'), dump)
  const { loaded, db } = await load(join(folder, 'dump.sql'))
  const left = loaded.left.map(({ reason }) => reason).filter((reason) => !reason.startsWith('the collations'))
  const answer = async (relation: string) =>
    (await db.query(`SELECT x::text FROM ${relation} x`)).map(({ x }) => x ?? 'NULL').join('|')
  return { loaded, db, left, answer }
}

const SAMPLE = `CREATE TABLE t (id int PRIMARY KEY, z int CHECK (z < 9000), p decimal(10,2), s varchar(20), d date, f float, b tinyint(1), e enum('y','x'));
INSERT INTO t VALUES (1,5,19.99,'éß','2020-01-31',1.5,1,'x'),(2,-1999,0.05,'ab ','2021-03-01',2.5,0,'y'),(3,0,NULL,NULL,NULL,NULL,NULL,NULL);`
const overSample = (expression: string): string => `select ${expression} as x from t order by id`
const viewsOf = (queries: readonly string[]): string =>
  queries.map((query, i) => `CREATE VIEW v${i} AS ${query};`).join('\n')

test('views answer as MariaDB 10.11 did', async () => {
  const answers: [string, string][] = [
    [overSample('z / 2'), '2.5000|-999.5000|0.0000'],
    [overSample('z / 3'), '1.6667|-666.3333|0.0000'],
    [overSample('p / z'), '3.998000|-0.000025|NULL'],
    [overSample('z / 100 * p'), '0.999500|-0.999500|NULL'],
    [overSample('round(z / 7, 2)'), '0.71|-285.57|0.00'],
    [overSample('f / z'), '0.3|-0.0012506253126563281|NULL'],
    [overSample('z div 2'), '2|-999|0'],
    [overSample('7 % z'), '2|7|NULL'],
    [overSample('z * 2000000000'), '10000000000|-3998000000000|0'],
    [overSample('-z - -1'), '-4|2000|1'],
    [overSample('log(z)'), '1.6094379124341003|NULL|NULL'],
    [overSample('sqrt(z)'), '2.23606797749979|NULL|0'],
    [overSample('length(s)'), '4|3|NULL'],
    [overSample('char_length(s)'), '2|3|NULL'],
    [overSample('upper(s)'), 'Éß|AB |NULL'],
    [overSample('concat(s, p, d, e)'), 'éß19.992020-01-31x|ab 0.052021-03-01y|NULL'],
    [overSample("concat_ws('-', s, z)"), 'éß-5|ab --1999|0'],
    [overSample('greatest(z, p)'), '19.99|0.05|NULL'],
    [overSample("ifnull(s, 'it\\'s')"), "éß|ab |it's"],
    [overSample('nullif(z, 0)'), '5|-1999|NULL'],
    [overSample("if(b, 'a', 'b')"), 'a|b|b'],
    [overSample('case z when 5 then 1 when 0 then 2 end'), '1|NULL|2'],
    [overSample('(z > 0 or z < 0 and b) + 1'), '2|1|1'],
    [overSample('(z not between 0 and 4) + (z not in (5, 6))'), '1|2|1'],
    [overSample('left(s, 1)'), 'é|a|NULL'],
    [overSample('substring(s, 2, 1)'), 'ß|b|NULL'],
    [overSample("lpad(id, 3, '0')"), '001|002|003'],
    [overSample('year(d)'), '2020|2021|NULL'],
    [overSample('d + interval 1 month'), '2020-02-29|2021-04-01|NULL'],
    [overSample("(d < '2020-01-31 10:00:00') + 0"), '1|0|NULL'],
    [overSample('cast(p as decimal(5,1))'), '20.0|0.1|NULL'],
    [overSample('cast(p as signed)'), '20|0|NULL'],
    [overSample('floor(p)'), '19|0|NULL'],
    [overSample('round(f)'), '2|2|NULL'],
    [overSample('row_number() over (order by p desc)'), '1|2|3'],
    [overSample('sum(z) over (order by id rows between 1 preceding and current row)'), '5|-1994|-1999'],
    [overSample('(select max(u.z) from t u where u.id < t.id) + 1'), 'NULL|6|6'],
    ['select id as x from t order by s limit 1', '3'],
    ['select id as x from t order by p desc limit 1, 2', '2|3'],
    ['select avg(z) as x from t', '-664.6667'],
    ['select min(e) as x from t', 'x'],
    ['select count(distinct b) + sum(b) as x from t', '3'],
    ["select t.id as x from t left join t u on u.id = t.id + 1 where t.b and t.e = 'x'", '1'],
    ['select q.n / 2 as x from (select count(*) as n from t) q', '1.5000'],
    ['with c as (select z as n from t) select sum(n) as x from c', '-1994'],
    ['select 1 as x union all select 2', '1|2'],
    ['select z / 3 as x from t group by z / 3 having count(*) > 0 order by x', '-666.3333|0.0000|1.6667'],
    ['select id as x from t where id in (select z - 4 from t) and not exists (select 1 from t where z = 7)', '1'],
  ]
  const { left, answer } = await loadText(SAMPLE + viewsOf(answers.map(([query]) => query)))
  expect(left).toEqual([expect.stringContaining('v40 compares text')])
  for (const [i, [query, expected]] of answers.entries()) expect(await answer(`v${i}`), query).toBe(expected)
})

const AS_WRITTEN = 'is taken as written, and may mean something else here'

test('a view with something unknown is made as written, and listed', async () => {
  const answers: [string, string][] = [
    [overSample('bit_length(s)'), '32|24|NULL'],
    [overSample('bit_length(s) + z / 2'), '34.5000|-975.5000|NULL'],
    [overSample('round(z / 3 * 3, 2)'), '5.00|-1999.00|0.00'],
    [overSample('round(p, -1)'), '20|0|NULL'],
    [overSample('`id` << 1'), '2|4|6'],
    [overSample("position('`' in 'a\\'^`')"), '4|4|4'],
    // The server refuses the translation, in which the count is a bigint.
    [overSample('left(s, id + 0)'), 'é|ab|NULL'],
    ['with recursive c as (select 1 as x union all select x + 1 from c where x < 3) select x from c', '1|2|3'],
    ['with c (z) as (select p from t where id = 1) select z + 1 as x from c', '20.99'],
    ['select x + 1 as x from v4', '3|5|7'],
  ]
  const { left, answer } = await loadText(SAMPLE + viewsOf(answers.map(([query]) => query)))
  expect(left).toEqual(answers.map((_, i) => `the view v${i} ${AS_WRITTEN}`))
  for (const [i, [query, expected]] of answers.entries()) expect(await answer(`v${i}`), query).toBe(expected)
})

test('a view that means something else, or that the server refuses, is left out', async () => {
  const sources = ['z ^ 2', '(z << 1) ^ 2', 'ascii(s) + (d - d)', 's || s', 'e + 0', 'z xor 1', "s = 'a' and nothing()"]
  const { left } = await loadText(SAMPLE + viewsOf(sources.map(overSample)))
  expect(left).toEqual(sources.map((_, i) => expect.stringContaining(`the view v${i} is left out`)))
})

test('generated columns and defaults are taken as written too, but not checks', async () => {
  const { left, answer } = await loadText(`
    CREATE TABLE g (z int CHECK (z & 1 = 1), a decimal(6,2) AS (z / 3 * 2), b int AS (z & 4), c int DEFAULT (ascii('a')));
    INSERT INTO g (z) VALUES (5);`)
  expect(await answer('g')).toBe('(5,3.33,4,97)')
  expect(left).toEqual([
    `g: the generated column a ${AS_WRITTEN}`,
    `g: the generated column b ${AS_WRITTEN}`,
    `g: the default of c ${AS_WRITTEN}`,
    'g: the check (z & 1 = 1) is left out: it may mean something else here',
  ])
})

test('dumps written by other tools or by hand', async () => {
  const { db, left } = await loadText(`
    CREATE TABLE shop.a (id int, b bit(1), j text CHECK (j IS NULL OR json_valid(j)),
      c datetime(3) DEFAULT (current_timestamp(3)), d datetime(3) DEFAULT CURRENT_TIMESTAMP (3), PRIMARY KEY (id));
    DELETE FROM a;
    TRUNCATE TABLE a;
    INSERT INTO a (id, b, j) VALUES (1,'1','[1]');
    CREATE TABLE b (id int PRIMARY KEY, up int, FOREIGN KEY (up) REFERENCES shop.b (id));
    INSERT INTO b VALUES (1,1);
    DROP TABLE b;
    CREATE VIEW v AS SELECT b, j, concat(id, 'x'), c = d AS same FROM a;
    DELETE FROM a WHERE id = 2;`)
  expect(left).toEqual([expect.stringContaining('a: the check'), 'not taken: DELETE FROM a WHERE id = 2'])
  expect(await db.query('SELECT * FROM v')).toEqual([{ b: '1', j: [1], concat: '1x', same: true }])
  await expect(db.execute('INSERT INTO b VALUES (2, 9)')).rejects.toMatchObject({ code: '23503' })
})

test('generated columns, literals and defaults are stored as MariaDB 10.11 did', async () => {
  const { left, answer } =
    await loadText(String.raw`CREATE TABLE g (z int, b tinyint(1), h decimal(10,2) AS (z / 100) STORED, i int AS (z / 3),
      j tinyint(1) AS (z > 9), k int AS (b + 1), l varchar(20) AS (concat(z,',)')), UNIQUE KEY (z));
    INSERT INTO g (z,b) VALUES (5,1),(1999,0),(NULL,NULL);
    CREATE TABLE l (a bit(8), b int, c enum('2','1',''), d set('x','y'), e time, f year, g float(30), h char(3) CHARACTER SET binary, i date,
      j bigint DEFAULT -9007199254740993, k bit(3) DEFAULT 5, m varchar(9) DEFAULT 'a\\n\tb', n decimal(5,2) DEFAULT (5 / 2));
    INSERT INTO l (a,b,c,d,e,f,g,h,i) VALUES (5,0x31,1,3,1230,20,1.23456789012,'a','01-02-03'),('5',b'11','','y','-34 22:59:59',0,1,'abc','2020-01-01');`)
  expect(left).toEqual([expect.stringContaining('g: b stays smallint')])
  expect(await answer('g')).toBe('(5,1,0.05,2,0,2,"5,)")|(1999,0,19.99,666,1,1,"1999,)")|(,,,,,,)')
  const defaults = '-9007199254740993,101,"a\\\\n\tb",2.50'
  expect((await answer('l')).split('|')).toEqual([
    String.raw`(00000101,49,2,"x,y",00:12:30,2020,1.23456789012,"\\x610000",2001-02-03,${defaults})`,
    String.raw`(00110101,3,"",y,-838:59:59,0,1,"\\x616263",2020-01-01,${defaults})`,
  ])
})

test("what a table loses is listed, and it keeps the dump's values", async () => {
  const { loaded, left, answer } = await loadText(`
    USE shop;
    CREATE TABLE g (z int, a int AS (z ^ 2), b int AS (z + 1), c int AS (b + 1), d date, s text DEFAULT (uuid()) CHECK (s <> 'a'));
    INSERT INTO g VALUES (5,7,6,7,'2020-05-00','b');
    ALTER TABLE g ADD CONSTRAINT f FOREIGN KEY (z) REFERENCES other.g (z);
    UPDATE g SET z = 1;`)
  expect(await answer('g')).toBe('(5,7,6,7,,b)')
  expect(left).toEqual(
    [
      'a is an ordinary',
      'c is an ordinary',
      'the default of s',
      'the check',
      'dates of d',
      'the database other',
      'UPDATE',
    ].map((part) => expect.stringContaining(part)),
  )
  expect(loaded.left.at(-1)?.isData).toBe(true)
})

test('checks and keys hold wherever they are written', async () => {
  const { db, left } = await loadText(`
    CREATE TABLE c (a int PRIMARY KEY CHECK (a / 2 > 1), CONSTRAINT idle CHECK (a = 0) /*!80016 NOT ENFORCED */);
    ALTER TABLE c ADD CONSTRAINT small CHECK (a < 9);
    INSERT INTO c VALUES (3);`)
  expect(left).toEqual([])
  for (const [value, code] of [
    [2, '23514'],
    [9, '23514'],
    [3, '23505'],
  ])
    await expect(db.execute(`INSERT INTO c VALUES (${value})`)).rejects.toMatchObject({ code })
})

test('tables of one name are never poured together', async () => {
  const table = (name: string) =>
    `DROP TABLE IF EXISTS ${name}; CREATE TABLE ${name} (id int); INSERT INTO ${name} VALUES (1);`
  await expect(loadText(`USE one; ${table('u')} USE two; ${table('u')}`)).rejects.toThrow('one and two both have u')
  await expect(loadText(table('u') + table('u'))).rejects.toThrow('made again after its rows')
  const { loaded } = await loadText(`USE one; ${table('u')} CREATE TABLE v (id int); USE two; ${table('w')}
    USE one; DROP TABLE v; CREATE VIEW v AS SELECT id FROM u;`)
  expect(loaded).toEqual({ tables: 2, rows: 2, left: [] })
})

test('keys of expressions, partitions and uuids do not cost a table its rows', async () => {
  const id = '123e4567-e89b-12d3-a456-426655440000'
  const { db, loaded } = await loadText(`
    CREATE TABLE t (n int, KEY a ((n + 1)), id uuid, b blob, UNIQUE KEY u (n,(abs(n)) DESC), KEY plain (n, id))
      ENGINE=InnoDB COMMENT='no partition by day' PARTITION BY HASH (n) PARTITIONS 4;
    INSERT INTO t VALUES (1,'${id}',NULL);`)
  expect(loaded.left.map(({ reason }) => reason)).toEqual([
    't: a key of expressions: KEY a ((n + 1))',
    't: a key of expressions: UNIQUE KEY u (n,(abs(n)) DESC)',
    't: its partitions: all rows are in one table',
  ])
  expect(await db.query(`SELECT n, id, to_regclass('t_plain') AS key FROM t`)).toEqual([{ n: 1, id, key: 't_plain' }])
})

test('columns with the names of system columns are renamed wherever they are mentioned', async () => {
  const { left, answer } = await loadText(
    [
      "CREATE TABLE `cmax` (`xmin` int, xmax int, w int AS (xmax - `xmin`) STORED, t text DEFAULT 'xmin', PRIMARY KEY (`xmin`));",
      'INSERT INTO `cmax` (`xmin`, xmax) VALUES (1,4);',
      'CREATE VIEW v AS select `cmax`.`xmin` AS `xmin` from `cmax`;',
      'CREATE VIEW other AS select 5 AS xmin;',
    ].join('\n'),
  )
  expect(left).toEqual([expect.stringContaining('xmin_2'), expect.stringContaining('xmax_2')])
  expect(await answer('cmax')).toBe('(1,4,3,xmin)')
  expect(await answer('(SELECT v.xmin_2, other.xmin FROM v, other)')).toBe('(1,5)')
})

test.each([
  'DELIMITER |\nCREATE PROCEDURE p() BEGIN SELECT 1; END |',
  'DELIMITER @@\nCREATE PROCEDURE p() BEGIN SELECT 1; END@@',
  "DELIMITER ;;\n/*!50003 CREATE*/ /*!50003 TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET @cron = '*/5' */;;",
  'DELIMITER ;;\n/*!50003 CREATE*/ /*!50003 TRIGGER g BEFORE INSERT ON t FOR EACH ROW -- it\'s\n SET /* " */ @a = 1 -- done */;;',
])('rows are loaded after %j', async (routine) => {
  const { answer } = await loadText(`CREATE TABLE t (a int);\n${routine}\nDELIMITER ;\nINSERT INTO t VALUES (1);`)
  expect(await answer('t')).toBe('(1)')
})

test("a view's strings may hold the end of a comment", async () => {
  const { answer } = await loadText("/*!50001 CREATE VIEW v AS select '*/5' AS a, 'b' AS b */;")
  expect(await answer('v')).toBe('(*/5,b)')
})

test('rows without a number are counted on from the last one', async () => {
  const { left, answer } =
    await loadText(`CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, v text) AUTO_INCREMENT=100;
    INSERT INTO t (v) VALUES ('a'); INSERT INTO t (v) VALUES ('b'); INSERT INTO t VALUES (200, 'c'); INSERT INTO t (v) VALUES ('d');
    ALTER TABLE t AUTO_INCREMENT = 500; INSERT INTO t (v) VALUES ('e');`)
  expect(left).toEqual([])
  expect(await answer('(TABLE t ORDER BY v)')).toBe('(100,a)|(101,b)|(200,c)|(201,d)|(500,e)')
})

test('a byte order mark, any names in a list of columns, and rows over several lines', async () => {
  const { left, answer } = await loadText(
    '\ufeffCREATE TABLE t (id int, `price (net, €)` int); INSERT INTO t (ID, `price (net, €)`) VALUES (\r\n\t1,\r\n\t2\r\n);',
  )
  expect(left).toEqual([])
  expect(await answer('t')).toBe('(1,2)')
})

test("an enum does not take a table's name, or another enum's", async () => {
  const { left, answer } = await loadText(`CREATE TABLE sale (kind enum('a'), kind_code enum('b'));
    CREATE TABLE sale_kind (code enum('c')); INSERT INTO sale VALUES ('a', 'b'); INSERT INTO sale_kind VALUES ('c');`)
  expect(left).toEqual([])
  expect(await answer('(SELECT * FROM sale, sale_kind)')).toBe('(a,b,c)')
})

test('a DELIMITER line is read whole where a piece of the file ends in it', async () => {
  const head = 'CREATE TABLE t (a int);\nDELIMITER ;'.padStart(4 << 20)
  const { answer } = await loadText(`${head};
    CREATE PROCEDURE p() BEGIN SET @a = 1; INSERT INTO t VALUES (666); END ;;
    DELIMITER ;
    INSERT INTO t VALUES (1);`)
  expect(await answer('t')).toBe('(1)')
})

test.each([
  ['LOCK TABLES `t` WRITE; INSERT INTO t VALUES (1);', true],
  ['INSERT INTO t VALUES\n(1),\n', true],
  ['INSERT INTO t VALUES (1); INSERT INTO t VALUES\n', true],
  ['LOCK TABLES `t` WRITE; INSERT INTO t VALUES (1); UNLOCK TABLES;', false],
  ['INSERT INTO t VALUES (1)', false],
])('a dump that is cut off among its rows is told: %j', async (rows, isCut) => {
  const { loaded, answer } = await loadText(`CREATE TABLE t (a int); ${rows}`)
  expect(loaded.left).toMatchObject(isCut ? [{ reason: expect.stringContaining('cut off'), isData: true }] : [])
  expect(await answer('t')).toBe('(1)')
})

const inLatin1 = (dump: string) => loadText(Buffer.from(dump, 'latin1'))
const LATIN1_NOTICE = expect.stringMatching(/read as latin1.*--default-character-set=utf8mb4/)

test('a dump in latin1 defines its tables in UTF-8, and its bytes are no text', async () => {
  const { left, answer } = await inLatin1(`/*!40101 SET NAMES latin1 */;
    /*!40101 SET @saved_cs_client = @@character_set_client */;
    /*!40101 SET character_set_client = utf8mb4 */;
    CREATE TABLE \`caf\xc3\xa9\` (t text, e enum('\xc3\xa9'), b blob);
    /*!40101 SET character_set_client = @saved_cs_client */;
    INSERT INTO \`caf\xe9\` VALUES ('\xe4\x80','\xe9','\xe9\x80'),('\xc9\x94',NULL,NULL);
    INSERT INTO \`caf\xe9\` VALUES ('\xc3\xbc',NULL,'\xff');`)
  expect(left).toEqual([LATIN1_NOTICE])
  expect(await answer('café')).toBe(String.raw`(ä€,é,"\\xe980")|(É”,,)|(ü,,"\\xff")`)
})

test('definitions in latin1 keep their defaults', async () => {
  const { answer } = await inLatin1(`SET NAMES latin1;
    CREATE TABLE a (n int, t text DEFAULT '\xe9'); INSERT INTO a (n) VALUES (1);
    CREATE TABLE b (n int, b varbinary(2) DEFAULT '\xe9'); INSERT INTO b (n) VALUES (1);`)
  expect(await answer('(SELECT * FROM a JOIN b USING (n))')).toBe(String.raw`(1,é,"\\xe9")`)
})

test.each(['', 'SET NAMES cp1251;', 'SET NAMES utf8mb4;'])('latin1 is not guessed after %j', async (names) => {
  const { loaded } = await inLatin1(`${names} CREATE TABLE t (a text); INSERT INTO t VALUES ('\xe9');`)
  expect(loaded.left.at(-1)).toMatchObject({ reason: expect.stringContaining('set=utf8mb4'), isData: true })
})

test.each(['latin1', 'utf8'] as const)('a dump made with --compatible=ansi, in %s', async (encoding) => {
  const dump = `DROP TABLE IF EXISTS "a b";
    CREATE TABLE "a b" ("id" int NOT NULL AUTO_INCREMENT, "q""r" text DEFAULT '"x"', PRIMARY KEY ("id"), CHECK ("id" > 0));
    LOCK TABLES "a b" WRITE;
    /*!40000 ALTER TABLE "a b" DISABLE KEYS */;
    INSERT INTO "a b" ("id", "q""r") VALUES (1,'é \\"y\\"');
    UNLOCK TABLES;
    /*!50001 CREATE VIEW "v" AS select "a b"."id" / 2 AS "half","a b"."q""r" AS "said" from "a b" */;`
  const { db, left } = await loadText(Buffer.from(dump, encoding))
  expect(left).toEqual([LATIN1_NOTICE])
  await db.execute('INSERT INTO "a b" DEFAULT VALUES')
  expect(await db.query('SELECT * FROM v ORDER BY half')).toEqual([
    { half: '0.5000', said: 'é "y"' },
    { half: '1.0000', said: '"x"' },
  ])
})

test("MariaDB's addresses and invisible columns keep their values", async () => {
  const id = '123e4567-e89b-12d3-a456-426655440000'
  const { left, answer } = await loadText(`
    CREATE TABLE t (u uuid, invisible int INVISIBLE DEFAULT 5, inet4 inet4 DEFAULT '1.2.3.4', \`b c\` INET6 NOT NULL,
      KEY inet4 (inet4), KEY invisible (invisible));
    INSERT INTO t (u, invisible, \`b c\`) VALUES ('${id}',7,'::ffff:1.2.3.4');
    INSERT INTO t VALUES (NULL,'10.0.0.1','::1');`)
  expect(left).toEqual([expect.stringContaining('t: INVISIBLE of invisible')])
  expect(await answer('t')).toBe(`(${id},7,1.2.3.4,::ffff:1.2.3.4)|(,5,10.0.0.1,::1)`)
  expect(await answer('(SELECT family(inet4), family("b c") AS b FROM t LIMIT 1)')).toBe('(4,6)')
})

test('DISABLE KEYS is needless whatever the name', async () => {
  const { left } = await loadText('CREATE TABLE `a b` (id int); /*!40000 ALTER TABLE `a b` DISABLE KEYS */;')
  expect(left).toEqual([])
})

test("a counter's sequence does not take a table's name", async () => {
  const { db, left, answer } = await loadText(`CREATE TABLE a (id int AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT=7;
    CREATE TABLE a_id_seq (n int); INSERT INTO a_id_seq VALUES (1);`)
  expect(left).toEqual([])
  expect(await answer('a_id_seq')).toBe('(1)')
  expect(await db.query('INSERT INTO a DEFAULT VALUES RETURNING id')).toEqual([{ id: 7 }])
})

test('columns that a foreign key joins get one type, whichever table comes first', async () => {
  const { db, left, answer } = await loadText(`
    CREATE TABLE posts (created_by bigint unsigned, kind enum('a','b'), level tinyint(1), flag tinyint(1), code_id bigint unsigned,
      CONSTRAINT c FOREIGN KEY (created_by) REFERENCES profiles (owner) ON DELETE CASCADE,
      CONSTRAINT k FOREIGN KEY (kind) REFERENCES kinds (kind), CONSTRAINT l FOREIGN KEY (level) REFERENCES levels (level),
      CONSTRAINT f FOREIGN KEY (flag) REFERENCES flags (flag), CONSTRAINT d FOREIGN KEY (code_id) REFERENCES codes (code));
    INSERT INTO posts VALUES (1,'b',1,1,7);
    CREATE TABLE profiles (owner bigint unsigned PRIMARY KEY); INSERT INTO profiles VALUES (1);
    CREATE TABLE users (id bigint unsigned AUTO_INCREMENT PRIMARY KEY, boss bigint unsigned,
      CONSTRAINT b FOREIGN KEY (boss) REFERENCES users (id)); INSERT INTO users VALUES (1,1);
    CREATE TABLE kinds (kind enum('a','b') PRIMARY KEY); INSERT INTO kinds VALUES ('b');
    CREATE TABLE levels (level tinyint(1) PRIMARY KEY); INSERT INTO levels VALUES (1),(2);
    CREATE TABLE flags (flag tinyint(1) PRIMARY KEY); INSERT INTO flags VALUES (0),(1);
    CREATE TABLE codes (code bigint unsigned PRIMARY KEY); INSERT INTO codes VALUES (7),(18446744073709551615);
    ALTER TABLE profiles ADD CONSTRAINT o FOREIGN KEY (owner) REFERENCES users (id) ON DELETE CASCADE;`)
  expect(left).toEqual([])
  expect(await answer('posts')).toBe('(1,b,1,t,7)')
  await expect(db.execute("UPDATE posts SET kind = 'a'")).rejects.toMatchObject({ code: '23503' })
  await db.execute('DELETE FROM users')
  expect(await answer('posts')).toBe('')
})

test('no type of MySQL 9 or MariaDB costs a table its rows', async () => {
  const long = 'a'.repeat(70)
  const { left, answer } = await loadText(String.raw`
    CREATE TABLE shapes (p point NOT NULL /*!80003 SRID 4326 */, point geomcollection, SPATIAL KEY p (p));
    INSERT INTO shapes VALUES (0x0000000001,NULL);
    CREATE TABLE vectors (v vector(2), vector vector(1), VECTOR KEY v (v) M=8);
    INSERT INTO vectors VALUES (0xCDCCCC3D000000C0,_binary '\0\0\0@');
    CREATE TABLE empty (c char(0), v varchar(0) WITHOUT SYSTEM VERSIONING) ENGINE=InnoDB WITH SYSTEM VERSIONING;
    INSERT INTO empty VALUES ('',NULL);
    CREATE TABLE enums (a enum('${long}'), b enum('ok ?','no'), c enum('?','?'), d enum('?'));
    INSERT INTO enums VALUES ('${long}','ok 👍','👎','?');`)
  expect(left.map((reason) => reason.split(': ').slice(0, 2).join(': '))).toEqual([
    'shapes: the type point of p',
    'shapes: the type geomcollection of point',
    'shapes: spatial key p',
    'vectors: VECTOR KEY v (v) M=8',
    'empty: its system versioning',
    'enums: the enum a is text',
    'enums: the enum b is text',
    'enums: the enum c is text',
  ])
  expect(await answer('shapes')).toBe(String.raw`("\\x0000000001",)`)
  expect(await answer('vectors')).toBe('("[0.1,-2]",[2])')
  expect(await answer('empty')).toBe('("",)')
  expect(await answer('(SELECT *, pg_typeof(d) FROM enums)')).toBe(`(${long},"ok 👍",👎,?,enums_d)`)
})

test('options of storage, periods and ignored keys cost no table', async () => {
  const { left, answer } = await loadText(`
    CREATE TABLE a (id int, ignored int, KEY k (ignored DESC) COMMENT 'x' IGNORED) ENGINE=Aria AUTO_INCREMENT=7
      DEFAULT CHARSET=utf8mb4 PAGE_CHECKSUM=1 ${'`page_compressed`'}='ON' COMMENT='a b=1' UNION=(x,y) DATA DIRECTORY='/a/b';
    INSERT INTO a VALUES (1,2);
    CREATE TABLE p (id int, s date, e date, PERIOD FOR p (s, e), PRIMARY KEY (id,p WITHOUT OVERLAPS)) ENGINE=InnoDB, DEFAULT CHARSET=utf8,STATS_PERSISTENT=1;
    INSERT INTO p VALUES (1,'2020-01-01','2021-01-01'),(1,'2021-01-01','2022-01-01');
    CREATE TABLE v (id int, s datetime GENERATED ALWAYS AS ROW START, e datetime GENERATED ALWAYS AS ROW END,
      PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING;
    INSERT INTO v VALUES (1,'2020-01-01','2038-01-19');`)
  expect(left.map((reason) => reason.split(': ').slice(0, 2).join(': '))).toEqual([
    'p: PERIOD FOR p (s, e)',
    'p: a key over a period',
    'v: PERIOD FOR SYSTEM_TIME (s, e)',
    'v: its system versioning',
  ])
  expect(await answer("(SELECT *, obj_description(tableoid, 'pg_class') FROM a)")).toBe('(1,2,"a b=1")')
  expect(await answer('(SELECT count(*) FROM p)')).toBe('(2)')
  expect(await answer('v')).toBe('(1,"2020-01-01 00:00:00","2038-01-19 00:00:00")')
})

test.each([
  ['UTF-16', Buffer.from('\ufeffCREATE TABLE t (id int);', 'utf16le')],
  ['UTF-16', Buffer.from('-- dump', 'utf16le').swap16()],
  ['XML', Buffer.from('<?xml version="1.0"?>\n<mysqldump/>')],
  ['packed', gzipSync('CREATE TABLE t (id int);')],
])('a file that is %s is refused as that', async (cause, bytes) => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-mysql-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'dump.sql'), bytes)
  await expect(load(join(folder, 'dump.sql'))).rejects.toThrow(cause)
})

test('a value that has no place here costs only its row, which is named', async () => {
  const { loaded, left, answer } = await loadText(String.raw`
    CREATE TABLE t (id int, s text, d date);
    INSERT INTO t VALUES (1,'a\nb',NULL),(2,'a\0b',NULL),(3,'c',NULL),(4,'d','2020-02-31'),(5,'e','2020-02-29');
    CREATE TABLE many (d date);
    INSERT INTO many VALUES ('2020-01-01'),${Array(21).fill("('2020-02-31')")};`)
  expect(left).toEqual([
    expect.stringMatching(/^row 2 of this INSERT into t, which begins with "2": invalid byte sequence/),
    expect.stringMatching(/^row 4 of this INSERT into t, which begins with "4": date\/time field value out of range/),
    expect.stringMatching(/^rows of many: date/),
  ])
  expect(loaded.left.filter(({ isData }) => isData)).toHaveLength(3)
  expect(loaded.rows).toBe(3)
  expect(await answer('(SELECT id FROM t)')).toBe('(1)|(3)|(5)')
})

test("a backtick in a column's name", async () => {
  const { db, left } = await loadText('CREATE TABLE t (`a``b` int, KEY k (`a``b`)); INSERT INTO t (`a``b`) VALUES (2);')
  expect(left).toEqual([])
  expect(await db.query('TABLE t')).toEqual([{ 'a`b': 2 }])
})

test("a generated column is listed where a rule of MySQL's types did not come over", async () => {
  const { left, answer } = await loadText(`
    CREATE TABLE t (n int(5) zerofill, ts datetime(3), a text, b text CHARACTER SET utf8mb4,
      invoice varchar(20) AS (concat('I', n)) STORED, twice int AS (n * 2) STORED, rights set('r','w') AS (n) STORED,
      yr year AS (n) STORED, day date AS (ts) STORED, bytes int AS (length(a)) STORED, wide int AS (length(b)) STORED,
      trimmed char(9) AS (concat(a, ' ')) STORED) DEFAULT CHARSET=latin1;
    INSERT INTO t (n, a, b) VALUES (3, 'x', 'é');`)
  expect(left.flatMap((reason) => /column (\w+) may get other values/.exec(reason)?.[1] ?? [])).toEqual([
    'invoice',
    'rights',
    'yr',
    'day',
    'bytes',
  ])
  expect(await answer('(SELECT twice, wide, trimmed FROM t)')).toBe('(6,2,x)')
})

test('a reference that fits no bigint keeps its row', async () => {
  const { left, answer } = await loadText(`CREATE TABLE p (id bigint unsigned PRIMARY KEY);
    CREATE TABLE c (owner bigint unsigned, CONSTRAINT k FOREIGN KEY (owner) REFERENCES p (id));
    INSERT INTO c VALUES (18446744073709551615);`)
  expect(left).toEqual(['c: owner stays numeric: bigint out of range', expect.stringContaining('the foreign key k')])
  expect(await answer('c')).toBe('(18446744073709551615)')
})

test('the row that is left out is the bad one, whatever came before and whatever the context says', async () => {
  const { left, answer } = await loadText(String.raw`CREATE TABLE ${'`x, line 1`'} (id int, j json);
    INSERT INTO ${'`x, line 1`'} VALUES (0,'{');
    INSERT INTO ${'`x, line 1`'} VALUES (1,'1'),(2,'"\\u0000"'),(3,'3');`)
  expect(left).toEqual([expect.stringMatching(/^rows of x/), expect.stringMatching(/^row 2 .*Unicode/)])
  expect(await answer('"x, line 1"')).toBe('(1,1)|(3,3)')
})

test('a view computes with a reference as MySQL does, whichever type that has got', async () => {
  const { left, answer } = await loadText(`CREATE TABLE p (id bigint unsigned PRIMARY KEY); INSERT INTO p VALUES (5);
    CREATE TABLE c (owner bigint unsigned, CONSTRAINT k FOREIGN KEY (owner) REFERENCES p (id)); INSERT INTO c VALUES (5);
    CREATE VIEW v AS select owner / 2 as half, round(owner) as whole, concat('n', owner) as label from c;`)
  expect(left).toEqual([])
  expect(await answer('v')).toBe('(2.5000,5,n5)')
})
