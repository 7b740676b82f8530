/** Extensions that are scripts in a folder: PostgreSQL 15 gives the same answers when it finds these files in its own. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openMemory, runScript } from './run.ts'

const share = mkdtempSync(join(tmpdir(), 'alopex-extensions-'))
const folder = join(share, 'extension')
for (const name of ['extension', 'ledger']) mkdirSync(join(share, name))
afterAll(() => rmSync(share, { recursive: true }))

const FILES = {
  'shop.control': "comment = 'goods'\ndefault_version = '1.1'\nrequires = 'money_words, hstore'\nrelocatable = true\n",
  'shop--1.0.sql':
    '\\echo Use "CREATE EXTENSION shop" to load this file. \\quit\nCREATE TABLE goods (id serial PRIMARY KEY, name text);\nCREATE FUNCTION price(int) RETURNS int LANGUAGE sql AS $$ SELECT $1 * 2 $$;\nINSERT INTO goods (name) VALUES (substr(E\'\n\\ttea\', 3));\n',
  'shop--1.0--1.1.sql': "CREATE TYPE size AS ENUM ('small', 'large');\nCREATE VIEW names AS SELECT name FROM goods;\n",
  'money_words.control': "default_version = '1' # the only one\n",
  'money_words--1.sql':
    "CREATE FUNCTION @extschema@.words(int) RETURNS text LANGUAGE sql AS 'SELECT $1 || '' coins''';\n",
  'taker.control': "default_version = '2'\n",
  'taker--1.sql': "CREATE OR REPLACE FUNCTION hijack() RETURNS int LANGUAGE sql AS 'SELECT 2';\n",
  'taker--1--2.sql': "CREATE OR REPLACE FUNCTION hijack() RETURNS int LANGUAGE sql AS 'SELECT 3';\n",
  'keeper.control': "default_version = '1'\n",
  'keeper--1.sql': `ALTER EXTENSION keeper ADD FUNCTION adopted();
CREATE OR REPLACE FUNCTION adopted() RETURNS int LANGUAGE sql AS 'SELECT 2';
CREATE FUNCTION twice() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE OR REPLACE FUNCTION twice() RETURNS int LANGUAGE sql AS 'SELECT 2';
CREATE TABLE freed (a int);
ALTER EXTENSION keeper DROP TABLE freed;
CREATE TABLE back (a int);
ALTER EXTENSION keeper DROP TABLE back;
ALTER EXTENSION keeper ADD TABLE back;
CREATE TABLE passing (a int);
DROP TABLE passing;`,
  'keeper--1--2.sql': 'CREATE TABLE again (a int); ALTER EXTENSION keeper ADD TABLE again;',
  'keeper--1--3.sql': `ALTER EXTENSION keeper DROP FUNCTION twice();
CREATE OR REPLACE FUNCTION twice() RETURNS int LANGUAGE sql AS 'SELECT 3';`,
  'ledger.control': "default_version = '1'\nschema = books\nrequires = money_words\ndirectory = ledger\n",
  '../ledger/ledger--1.sql': `CREATE TABLE entry (id serial, note text DEFAULT words(1));
CREATE TABLE rate (a int);
SELECT pg_extension_config_dump('entry', '');
SELECT pg_extension_config_dump('entry_id_seq', '');
SELECT pg_extension_config_dump('rate', '');
SELECT pg_extension_config_dump('entry', 'WHERE id > 1');
CREATE FUNCTION total() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE VIEW totals AS SELECT total();
ALTER VIEW totals OWNER TO @extowner@;
CREATE FUNCTION watch() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
  INSERT INTO books.entry (note) SELECT object_identity || ' ' || in_extension FROM pg_event_trigger_ddl_commands(); END$$;
CREATE EVENT TRIGGER watch ON ddl_command_end WHEN tag IN ('CREATE FUNCTION') EXECUTE FUNCTION watch();`,
  '../ledger/ledger--1--2.sql': `DROP FUNCTION total() CASCADE;
CREATE FUNCTION total() RETURNS text LANGUAGE sql AS 'SELECT words(2)';
ALTER EXTENSION ledger DROP TABLE rate;`,
  '../ledger/ledger--2--3.sql': "SELECT pg_extension_config_dump('rate', '');",
  'chain.control': "default_version = '2'\n",
  'chain--1.sql': `CREATE TABLE seen AS SELECT extversion FROM pg_extension WHERE extname = 'chain';
DO $$BEGIN ALTER EXTENSION chain DROP TABLE seen; RAISE 'undone'; EXCEPTION WHEN raise_exception THEN END$$;
SET search_path = pg_catalog;`,
  'chain--1--2.sql': "INSERT INTO seen SELECT extversion FROM pg_extension WHERE extname = 'chain';",
  'chain--2--commit.sql': 'DELETE FROM seen; COMMIT;',
  'chain--2--do.sql': "DELETE FROM seen; DO 'BEGIN COMMIT; END';",
  'chain--2--drop.sql': 'DROP EXTENSION chain;',
  'looker.control': "default_version = '1'\n",
  'looker--1.sql': `CREATE FUNCTION looks() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE TEMP TABLE passing (a int);
DROP TABLE passing;
CREATE VIEW members AS SELECT pg_describe_object(classid, objid, 0) AS what
  FROM pg_depend JOIN pg_extension e ON e.oid = refobjid WHERE extname = 'looker' AND deptype = 'e' AND classid <> 'pg_type'::regclass;
CREATE TABLE seen AS TABLE members;
ALTER EXTENSION looker DROP TABLE seen;
CREATE TABLE brief (a int);
DO 'BEGIN INSERT INTO seen SELECT upper(what) FROM members; END';
DROP TABLE brief;`,
  'guarded.control': "default_version = '1'\n",
  'guarded--1.sql': `CREATE TABLE secret (a int, b int);
GRANT SELECT, UPDATE (b) ON secret TO PUBLIC;
CREATE FUNCTION danger() RETURNS int LANGUAGE sql AS 'SELECT 1';
DO 'BEGIN REVOKE ALL ON FUNCTION danger() FROM PUBLIC; END';
CREATE TABLE plain ();
DO $$BEGIN
  CREATE TEMP TABLE probe ();
  ASSERT EXISTS (SELECT FROM pg_depend WHERE objid = 'probe'::regclass AND deptype = 'e');
  DROP TABLE probe;
  CREATE TABLE undone (); GRANT SELECT ON undone TO PUBLIC; RAISE 'undone';
EXCEPTION WHEN raise_exception THEN END$$;`,
  'guarded--1--2.sql': 'REVOKE UPDATE (b) ON secret FROM PUBLIC; GRANT INSERT ON plain TO PUBLIC;',
  'native.control': "default_version = '1'\nmodule_pathname = '$libdir/native'\n",
  'native--1.sql': "CREATE FUNCTION fast() RETURNS int AS 'MODULE_PATHNAME' LANGUAGE C;\n",
}
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text)

const run = async (script: string): Promise<string> => {
  const server = await openMemory()
  const session = await server.connect()
  await runScript(session, `SET alopex.extension_path = '${folder}:/usr/share/postgresql/15/extension';\n`)
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text
}

test('an extension of scripts is made, brought up to date and dropped as a whole', async () => {
  expect(
    await run(`
CREATE EXTENSION shop;
CREATE EXTENSION shop VERSION '1.0' CASCADE;
SELECT name, price(id), words(id) FROM goods;
ALTER EXTENSION shop UPDATE;
SELECT count(*) FROM names;
ALTER EXTENSION shop UPDATE TO '2';
DROP TABLE goods CASCADE;
SELECT extname, extversion FROM pg_extension ORDER BY 1;
SELECT name, default_version, installed_version, comment FROM pg_available_extensions WHERE name IN ('shop', 'native', 'money_words') ORDER BY 1;
DROP EXTENSION money_words;
DROP EXTENSION shop;
SELECT to_regclass('goods'), to_regclass('names'), to_regtype('size'), to_regproc('price'), to_regproc('words');
CREATE EXTENSION native;
`),
  ).toMatchInlineSnapshot(`
    ">> CREATE EXTENSION shop
    ERROR:  42704: required extension "money_words" is not installed
    HINT:  Use CREATE EXTENSION ... CASCADE to install required extensions too.
    >> CREATE EXTENSION shop VERSION '1.0' CASCADE
    NOTICE:  00000: installing required extension "money_words"
    NOTICE:  00000: installing required extension "hstore"
    CREATE EXTENSION
    >> SELECT name, price(id), words(id) FROM goods
    name|price|words
    tea|2|1 coins
    >> ALTER EXTENSION shop UPDATE
    ALTER EXTENSION
    >> SELECT count(*) FROM names
    count
    1
    >> ALTER EXTENSION shop UPDATE TO '2'
    ERROR:  22023: extension "shop" has no update path from version "1.1" to version "2"
    >> DROP TABLE goods CASCADE
    ERROR:  2BP01: cannot drop table goods because extension shop requires it
    HINT:  You can drop extension shop instead.
    >> SELECT extname, extversion FROM pg_extension ORDER BY 1
    extname|extversion
    hstore|1.8
    money_words|1
    plpgsql|1.0
    shop|1.1
    >> SELECT name, default_version, installed_version, comment FROM pg_available_extensions WHERE name IN ('shop', 'native', 'money_words') ORDER BY 1
    name|default_version|installed_version|comment
    money_words|1|1|
    shop|1.1|1.1|goods
    >> DROP EXTENSION money_words
    ERROR:  2BP01: cannot drop extension money_words because other objects depend on it
    DETAIL:  extension shop depends on extension money_words
    HINT:  Use DROP ... CASCADE to drop the dependent objects too.
    >> DROP EXTENSION shop
    DROP EXTENSION
    >> SELECT to_regclass('goods'), to_regclass('names'), to_regtype('size'), to_regproc('price'), to_regproc('words')
    to_regclass|to_regclass|to_regtype|to_regproc|to_regproc
    ||||words
    >> CREATE EXTENSION native
    ERROR:  0A000: the extension native is not supported
    DETAIL:  Its functions are in a library, which this server cannot load.
    "
  `)
})

const PGTAP = '/usr/share/postgresql/15/extension/pgtap.control'
test.skipIf(!existsSync(PGTAP))('pgTAP runs a file of tests', async () => {
  const text = await run(`
CREATE EXTENSION pgtap;
CREATE TABLE users (id serial PRIMARY KEY, name text NOT NULL);
BEGIN;
SELECT plan(6);
SELECT has_table('users');
SELECT col_is_pk('users', 'id');
SELECT lives_ok('INSERT INTO users (name) VALUES (''me'')');
SELECT throws_ok('INSERT INTO users (name) VALUES (NULL)', '23502');
SELECT results_eq('SELECT name FROM users', ARRAY['me']);
SELECT is(1, 2, 'one is two');
SELECT * FROM finish();
ROLLBACK;
DROP EXTENSION pgtap;
`)
  expect(text.split('\n').filter((line) => /^(ok|not ok|#|ERROR)/.test(line))).toEqual([
    'ok 1 - Table users should exist',
    'ok 2 - Column users(id) should be a primary key',
    'ok 3',
    'ok 4 - threw 23502',
    'ok 5',
    'not ok 6 - one is two',
    '# Failed test 6: "one is two"',
    '#         have: 1',
    '#         want: 2',
    '# Looks like you failed 1 test of 6',
  ])
})

test('an extension does not take over what somebody else has made', async () => {
  expect(
    await run(`
CREATE FUNCTION hijack() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE EXTENSION taker;
SELECT hijack(), count(*) FROM pg_extension WHERE extname = 'taker';
DROP FUNCTION hijack();
CREATE EXTENSION taker VERSION '1';
ALTER EXTENSION taker UPDATE;
SELECT hijack();
`),
  ).toMatchInlineSnapshot(`
    ">> CREATE FUNCTION hijack() RETURNS int LANGUAGE sql AS 'SELECT 1'
    CREATE FUNCTION
    >> CREATE EXTENSION taker
    ERROR:  55000: function hijack() is not a member of extension "taker"
    DETAIL:  An extension is not allowed to replace an object that it does not own.
    >> SELECT hijack(), count(*) FROM pg_extension WHERE extname = 'taker'
    hijack|count
    1|0
    >> DROP FUNCTION hijack()
    DROP FUNCTION
    >> CREATE EXTENSION taker VERSION '1'
    CREATE EXTENSION
    >> ALTER EXTENSION taker UPDATE
    ALTER EXTENSION
    >> SELECT hijack()
    hijack
    3
    "
  `)
})

test('a script sees the members that it has made, added and dropped', async () => {
  expect(
    await run(`
CREATE FUNCTION adopted() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE EXTENSION keeper;
SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE deptype = 'e' AND classid <> 'pg_type'::regclass AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'keeper') ORDER BY 1;
ALTER EXTENSION keeper UPDATE TO '2';
ALTER EXTENSION keeper UPDATE TO '3';
SELECT adopted(), twice();
DROP EXTENSION keeper;
SELECT to_regclass('freed'), to_regclass('back'), to_regproc('adopted');
`),
  ).toMatchInlineSnapshot(`
    ">> CREATE FUNCTION adopted() RETURNS int LANGUAGE sql AS 'SELECT 1'
    CREATE FUNCTION
    >> CREATE EXTENSION keeper
    CREATE EXTENSION
    >> SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE deptype = 'e' AND classid <> 'pg_type'::regclass AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'keeper') ORDER BY 1
    pg_describe_object
    function adopted()
    function twice()
    table back
    >> ALTER EXTENSION keeper UPDATE TO '2'
    ERROR:  55000: table again is already a member of extension "keeper"
    >> ALTER EXTENSION keeper UPDATE TO '3'
    ERROR:  55000: function twice() is not a member of extension "keeper"
    DETAIL:  An extension is not allowed to replace an object that it does not own.
    >> SELECT adopted(), twice()
    adopted|twice
    2|2
    >> DROP EXTENSION keeper
    DROP EXTENSION
    >> SELECT to_regclass('freed'), to_regclass('back'), to_regproc('adopted')
    to_regclass|to_regclass|to_regproc
    freed||
    "
  `)
})

test('an extension makes its schema, marks tables for dumps, and replaces its members', async () => {
  expect(
    await run(`
CREATE EXTENSION ledger CASCADE;
SELECT extrelocatable, extconfig::regclass[], extcondition FROM pg_extension WHERE extname = 'ledger';
SELECT pg_extension_config_dump('books.entry', '');
DROP EVENT TRIGGER watch;
ALTER EXTENSION ledger UPDATE TO '2';
ALTER EXTENSION ledger UPDATE TO '3';
SELECT extconfig::regclass[], books.total(), note FROM pg_extension, books.entry WHERE extname = 'ledger';
SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE deptype = 'e' AND classid <> 'pg_type'::regclass AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'ledger') ORDER BY 1;
DROP EXTENSION ledger;
SELECT relname FROM pg_class WHERE relnamespace = 'books'::regnamespace;
`),
  ).toMatchInlineSnapshot(`
    ">> CREATE EXTENSION ledger CASCADE
    NOTICE:  00000: installing required extension "money_words"
    CREATE EXTENSION
    >> SELECT extrelocatable, extconfig::regclass[], extcondition FROM pg_extension WHERE extname = 'ledger'
    extrelocatable|extconfig|extcondition
    f|{books.entry,books.entry_id_seq,books.rate}|{"WHERE id > 1","",""}
    >> SELECT pg_extension_config_dump('books.entry', '')
    ERROR:  0A000: pg_extension_config_dump() can only be called from an SQL script executed by CREATE EXTENSION
    >> DROP EVENT TRIGGER watch
    ERROR:  2BP01: cannot drop event trigger watch because extension ledger requires it
    HINT:  You can drop extension ledger instead.
    >> ALTER EXTENSION ledger UPDATE TO '2'
    ALTER EXTENSION
    >> ALTER EXTENSION ledger UPDATE TO '3'
    ERROR:  55000: table "rate" is not a member of the extension being created
    >> SELECT extconfig::regclass[], books.total(), note FROM pg_extension, books.entry WHERE extname = 'ledger'
    extconfig|total|note
    {books.entry,books.entry_id_seq}|2 coins|books.total() true
    >> SELECT pg_describe_object(classid, objid, 0) FROM pg_depend WHERE deptype = 'e' AND classid <> 'pg_type'::regclass AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'ledger') ORDER BY 1
    pg_describe_object
    event trigger watch
    function books.total()
    function books.watch()
    sequence books.entry_id_seq
    table books.entry
    >> DROP EXTENSION ledger
    DROP EXTENSION
    >> SELECT relname FROM pg_class WHERE relnamespace = 'books'::regnamespace
    relname
    rate
    "
  `)
})

test('each script of a chain has its own version and path, and takes effect whole or not at all', async () => {
  expect(
    await run(`
CREATE EXTENSION chain;
ALTER EXTENSION chain UPDATE TO 'commit';
ALTER EXTENSION chain UPDATE TO 'do';
ALTER EXTENSION chain UPDATE TO 'drop';
TABLE public.seen ORDER BY 1;
DROP EXTENSION chain;
SELECT to_regclass('public.seen') IS NULL AS gone;
`),
  ).toMatchInlineSnapshot(`
    ">> CREATE EXTENSION chain
    CREATE EXTENSION
    >> ALTER EXTENSION chain UPDATE TO 'commit'
    ERROR:  0A000: transaction control statements are not allowed within an extension script
    >> ALTER EXTENSION chain UPDATE TO 'do'
    ERROR:  2D000: invalid transaction termination
    CONTEXT:  PL/pgSQL function inline_code_block line 1 at COMMIT
    >> ALTER EXTENSION chain UPDATE TO 'drop'
    ERROR:  55000: cannot drop extension "chain" because it is being modified
    >> TABLE public.seen ORDER BY 1
    extversion
    1
    2
    >> DROP EXTENSION chain
    DROP EXTENSION
    >> SELECT to_regclass('public.seen') IS NULL AS gone
    gone
    t
    "
  `)
})

test('an update needs, and then depends on, what the control file requires by then', async () => {
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text)
  write('grown.control', "default_version = '1'\n")
  write('grown--1.sql', '')
  write('grown--1--2.sql', '')
  const server = await openMemory()
  const session = await server.connect()
  await runScript(session, `SET alopex.extension_path = '${folder}';\nCREATE EXTENSION grown`)
  write('grown.control', "default_version = '2'\nrequires = hstore\n")
  const update = 'ALTER EXTENSION grown UPDATE;\n'
  const text = await runScript(session, `${update}CREATE EXTENSION hstore;\n${update}DROP EXTENSION hstore`)
  await session.close()
  await server.close()
  expect(text.match(/^ERROR.*/gm)).toEqual([
    'ERROR:  42704: required extension "hstore" is not installed',
    'ERROR:  2BP01: cannot drop extension hstore because other objects depend on it',
  ])
})

test('the versions of an extension are listed, with the ways between them', async () => {
  const text = await run(`
SELECT * FROM pg_available_extension_versions WHERE name = 'ledger' ORDER BY version;
SELECT * FROM pg_extension_update_paths('ledger') ORDER BY 1, 2;
`)
  expect(text).toContain([1, 2, 3].map((version) => `ledger|${version}|f|t|f|f|books|{money_words}|\n`).join(''))
  expect(text).toContain('source|target|path\n1|2|1--2\n1|3|1--2--3\n2|1|\n2|3|2--3\n3|1|\n3|2|\n')
})

test('a script sees the members that it has made, and the temporary schema is none', async () => {
  const text = await run(`
CREATE EXTENSION looker;
SELECT string_agg(what, ', ' ORDER BY what COLLATE "C") FROM seen;
SELECT string_agg(what, ', ' ORDER BY what COLLATE "C") FROM members;
CREATE TEMP TABLE mine (a int);
DROP EXTENSION looker;
`)
  expect(text).toContain('\nFUNCTION LOOKS(), TABLE BRIEF, VIEW MEMBERS, function looks(), view members\n')
  expect(text).toContain('\nfunction looks(), view members\n')
  expect(text).not.toContain('ERROR')
})

test('pg_init_privs has what scripts have granted, from which dumps tell what was changed since', async () => {
  const initial = `SELECT pg_describe_object(classoid, objoid, objsubid) COLLATE "C", replace(initprivs::text, current_user, 'me')
  FROM pg_init_privs WHERE privtype = 'e' ORDER BY 1;`
  const text = await run(`
CREATE EXTENSION guarded;
REVOKE SELECT ON secret FROM PUBLIC;
GRANT EXECUTE ON FUNCTION danger() TO PUBLIC;
${initial}
ALTER EXTENSION guarded UPDATE TO '2';
ALTER EXTENSION guarded DROP FUNCTION danger();
CREATE SCHEMA adopted;
GRANT USAGE ON SCHEMA adopted TO PUBLIC;
ALTER EXTENSION guarded ADD SCHEMA adopted;
${initial}
`)
  expect(text.match(/^ERROR.*|^.*\|\{.*/gm)).toEqual([
    'column b of table secret|{=w/me}',
    'function danger()|{me=X/me}',
    'table secret|{me=arwdDxt/me,=r/me}',
    'schema adopted|{me=UC/me,=U/me}',
    'table plain|{me=arwdDxt/me,=a/me}',
    'table secret|{me=arwdDxt/me,=r/me}',
  ])
})

test('what a script has granted stays known when the role that ran it is dropped', async () => {
  const text = await run(`
CREATE ROLE installer SUPERUSER;
SET ROLE installer;
CREATE EXTENSION guarded;
RESET ROLE;
REASSIGN OWNED BY installer TO current_user;
DROP ROLE installer;
SELECT replace(initprivs::text, current_user, 'me') FROM pg_init_privs WHERE objoid = 'secret'::regclass AND objsubid = 0;
`)
  expect(text).toContain('\n{=r/me}\n')
})
