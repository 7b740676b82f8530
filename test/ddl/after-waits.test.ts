/** A statement that has waited for a lock goes by the catalog as it is afterwards. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded()
})
afterEach(() => db.close())

/** The answer of `waiting`, which meets the locks of `holding`. `last` runs in the holder's transaction meanwhile. */
async function behind(holding: string, waiting: string, last = ''): Promise<string> {
  expect(await db.ask(`BEGIN; ${holding}`)).not.toContain('ERROR')
  const answer = db.ask(waiting, 'c2')
  await expect
    .poll(() => db.ask('SELECT count(*) FROM pg_locks WHERE NOT granted'), { timeout: 10_000 })
    .toBe('1\nSELECT 1')
  await db.ask(`${last}; COMMIT`)
  return answer
}

const SWAP = 'ALTER TABLE t RENAME TO former; CREATE TABLE t (a int)'
const TRIGGER = 'CREATE TRIGGER x BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()'

test('CREATE TRIGGER takes the table that has the name now', async () => {
  await db.ask('CREATE TABLE t (a int)')
  await behind(SWAP, TRIGGER)
  expect(await db.ask('SELECT tgrelid::regclass FROM pg_trigger')).toBe('t\nSELECT 1')
  expect(await behind('DROP TABLE t', TRIGGER)).toContain('42P01')
})

test.each([
  ['TRIGGER', TRIGGER],
  ['POLICY', 'CREATE POLICY x ON t USING (true)'],
  ['RULE', 'CREATE RULE x AS ON DELETE TO t DO INSTEAD NOTHING'],
])('two migrations replace the same %s', async (kind, create) => {
  await db.ask(`CREATE TABLE t (a int); ${create}`)
  const replace = `DROP ${kind} IF EXISTS x ON t; ${create}`
  expect(await behind(replace, replace)).toBe(`DROP ${kind}\nCREATE ${kind}`)
})

test('ALTER DOMAIN checks a table that was renamed', async () => {
  await db.ask('CREATE DOMAIN d int; CREATE TABLE t (a d); INSERT INTO t VALUES (-1)')
  expect(await behind(SWAP, 'ALTER DOMAIN d ADD CHECK (VALUE > 0)')).toContain('23514')
})

test('a new partition checks a default partition that was renamed', async () => {
  await db.ask(
    'CREATE TABLE p (a int) PARTITION BY LIST (a); CREATE TABLE t PARTITION OF p DEFAULT; INSERT INTO p VALUES (1)',
  )
  expect(await behind(SWAP, 'CREATE TABLE c PARTITION OF p FOR VALUES IN (1)')).toContain('23514')
})

test('OWNED BY keeps a grant', async () => {
  await db.ask('CREATE TABLE t (a int); CREATE SEQUENCE s')
  await behind('LOCK t', 'ALTER SEQUENCE s OWNED BY t.a', 'GRANT USAGE ON s TO PUBLIC')
  expect(await db.ask(`SELECT has_sequence_privilege('public', 's', 'USAGE')`)).toBe('t\nSELECT 1')
})

test('two INHERITs make no circle', async () => {
  await db.ask('CREATE TABLE a (); CREATE TABLE b () INHERITS (a); CREATE TABLE c (); CREATE TABLE d () INHERITS (c)')
  expect(await behind('ALTER TABLE c INHERIT b', 'ALTER TABLE a INHERIT d')).toContain('circular inheritance')
})

test('a new partition checks what is being attached deep in the default one', async () => {
  await db.ask(`CREATE TABLE p (i int, j int) PARTITION BY LIST (i); CREATE TABLE l AS SELECT 2 i, 1 j;
    CREATE TABLE d PARTITION OF p DEFAULT PARTITION BY LIST (j); CREATE TABLE e PARTITION OF d DEFAULT PARTITION BY LIST (j)`)
  const attach = 'ALTER TABLE e ATTACH PARTITION l FOR VALUES IN (1)'
  expect(await behind(attach, 'CREATE TABLE k PARTITION OF p FOR VALUES IN (2)')).toContain('23514')
})
