/**
 * Each of the planner's rules has a golden script of its name. `plans QUERY` prints the plan without that rule and with it; they
 * must differ, and give the same rows. All scripts read the tables below.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { RULES } from '../../../sql/planner/rules.ts'
import { type Embedded, openEmbedded } from '../../session/embedded.ts'
import { golden } from '../golden.ts'

const TABLES = `
  CREATE TABLE customer (id int PRIMARY KEY, name text, country text);
  CREATE TABLE orders (id int PRIMARY KEY, customer int, day int, total int);
  CREATE TABLE line (orders int, number int, price int, PRIMARY KEY (orders, number));
  INSERT INTO customer SELECT i, 'c' || i, 'k' || i % 10 FROM generate_series(1, 500) i;
  INSERT INTO orders SELECT i, i * 7 % 450 + 1, i / 10, i * 31 % 1000 FROM generate_series(1, 6000) i;
  INSERT INTO line SELECT i / 2, i % 2, i % 97 FROM generate_series(2, 12001) i;
  CREATE INDEX orders_customer ON orders (customer, total);
  CREATE INDEX orders_day ON orders (day);
  CREATE FUNCTION is_on(o orders, wanted int) RETURNS bool LANGUAGE sql IMMUTABLE RETURN o.day = wanted;
  CREATE FUNCTION is_within(x int, low int, width int) RETURNS bool LANGUAGE sql IMMUTABLE RETURN x >= low AND x < low + width;
  CREATE FUNCTION above(least_total int) RETURNS SETOF orders LANGUAGE sql STABLE AS 'SELECT * FROM orders WHERE total > least_total';
  CREATE FUNCTION initial(name text) RETURNS text LANGUAGE sql IMMUTABLE RETURN left(name, 3);
  CREATE TABLE word (name text);
  INSERT INTO word SELECT md5(i::text) FROM generate_series(1, 3000) i;
  CREATE INDEX word_initial ON word (initial(name));
  ANALYZE`

let database: Embedded
beforeAll(async () => {
  database = await openEmbedded()
  expect(await database.ask(TABLES)).not.toContain('ERROR')
})
afterAll(() => database.close())

async function without(rule: string, query: string): Promise<{ plan: string; rows: string[] }> {
  expect(await database.ask(`SET alopex.disabled_planner_rules = '${rule}'`)).toBe('SET')
  const plan = await database.ask(`EXPLAIN (COSTS OFF) ${query}`)
  const rows = (await database.ask(query)).split('\n')
  expect(rows.at(-1)).toMatch(/^SELECT [1-9]/)
  return { plan: plan.replace(/\nEXPLAIN$/, '').replace(/^/gm, '    '), rows: rows.sort() }
}

test.each(RULES)('%s', (rule) =>
  golden(join(import.meta.dirname, `${rule}.txt`), async ({ rest: query }) => {
    const [before, after] = [await without(rule, query), await without('', query)]
    expect(after.plan).not.toBe(before.plan)
    expect(after.rows).toEqual(before.rows)
    return `without\n${before.plan}\nwith\n${after.plan}`
  }),
)

test('every script is of a rule', () => {
  const scripts = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.txt'))
  expect(scripts.sort()).toEqual(RULES.map((rule) => `${rule}.txt`).sort())
})

test('a rule that does not exist cannot be switched off', async () => {
  expect(await database.ask("SET alopex.disabled_planner_rules = 'hash-exists, magic'")).toMatch(
    /^ERROR 22023.*\nDETAIL: There is no rule "magic"/,
  )
})

test('no bitmap of a third of a table is gathered for each row of a semijoin', async () => {
  const inner = 'SELECT FROM orders b WHERE b.customer > a.id OR b.id = a.day'
  const { plan } = await without('', `SELECT id FROM orders a WHERE id < 500 AND EXISTS (${inner})`)
  expect(plan).toContain('Semi Join')
  expect(plan).not.toContain('Bitmap')
})

test('a constant of a single row fails only where a row comes to it', async () => {
  const { rows } = await without('', 'SELECT count(CASE WHEN id < 0 THEN 1 / k END) FROM customer, (SELECT 0 AS k) p')
  expect(rows).toContain('0')
})

test('what may fail is not asked behind a barrier, where it would tell of hidden rows', async () => {
  await database.ask(
    'CREATE VIEW few WITH (security_barrier) AS SELECT o.* FROM orders o JOIN customer c ON c.id = o.id',
  )
  const { rows } = await without(
    '',
    "SELECT count((SELECT 1 FROM few WHERE id = g AND total = ('x' || g)::int)) FROM generate_series(600, 601) g",
  )
  expect(rows).toContain('0')
})

test('the first page of the latest rows of their groups is not sorted', async () => {
  const latest = 'id = (SELECT max(id) FROM orders WHERE customer = a.customer)'
  expect((await without('', `SELECT day FROM orders a WHERE ${latest} ORDER BY day DESC LIMIT 1`)).plan).not.toContain(
    'Sort',
  )
})

test('a first page does not wait for all groups of a view that it is joined with', async () => {
  await database.ask(`CREATE TABLE visit AS SELECT i % 6000 AS customer, i AS day FROM generate_series(1, 30000) i;
    CREATE INDEX ON visit (customer, day); ANALYZE visit`)
  const view = '(SELECT DISTINCT ON (customer) * FROM visit ORDER BY customer, day) x'
  const { plan } = await without(
    '',
    `SELECT x.day FROM orders c LEFT JOIN ${view} ON x.customer = c.id ORDER BY c.id LIMIT 2`,
  )
  expect(plan).toContain('Index Cond: (customer = c.id)')
  expect((await without('', `SELECT * FROM ${view} WHERE day > 1 ORDER BY customer LIMIT 2`)).plan).not.toContain(
    'Sort',
  )
})

test("ANALYZE tells common words of a GIN index's expression from rare ones", async () => {
  await database.ask(`CREATE TABLE note AS SELECT i AS id, 'common w' || i AS body FROM generate_series(1, 3000) i;
    CREATE INDEX ON note (id); CREATE INDEX ON note USING gin (to_tsvector('simple', body)); ANALYZE note`)
  const search = (word: string) =>
    without('', `SELECT id FROM note WHERE to_tsvector('simple', body) @@ '${word}' ORDER BY id LIMIT 5`)
  expect((await search('common')).plan).not.toContain('Bitmap')
  expect((await search('w7')).plan).toContain('Bitmap')
})

test('an alternative that is NULL does not hide an index', async () => {
  expect((await without('', 'SELECT day FROM orders WHERE total = NULL OR id = 5')).plan).toContain(
    'Index Cond: (id = 5)',
  )
})

test('an EXISTS that an index answers casts nothing of outer rows without a partner', async () => {
  const inner = "SELECT FROM line l WHERE l.orders = o.id AND l.number = 7 AND l.price = ('x' || o.day)::int"
  expect((await without('', `SELECT count(*) FROM orders o WHERE id = 1 OR EXISTS (${inner})`)).rows).toContain('1')
})

test.each([
  '(SELECT *, row_number() OVER (PARTITION BY customer ORDER BY day) AS n FROM orders) x ON x.customer = c.id AND n = 1',
  '(SELECT customer, count(*) AS n FROM orders GROUP BY 1) x ON x.customer = c.id AND n = 13',
])('a first page looks up its rows of %s', async (view) => {
  const { plan } = await without('', `SELECT n FROM orders c LEFT JOIN ${view} ORDER BY c.id LIMIT 2`)
  expect(plan).toContain('Index Cond: (customer = c.id)')
})

test('a left-joined subquery casts neither rows without a partner nor those that it leaves out', async () => {
  await database.ask(`CREATE TABLE fact AS SELECT * FROM (VALUES (1, '7'), (0, 'x')) v (id, value);
    CREATE FUNCTION is_number(t text) RETURNS bool LANGUAGE plpgsql IMMUTABLE AS $$BEGIN RETURN t <> 'x'; END$$`)
  const sum = (inside: string, on: string) =>
    without('', `SELECT sum(n) FROM customer c LEFT JOIN (SELECT id, value::int n FROM fact ${inside}) f ON ${on}`)
  expect((await sum('', 'f.id = c.id')).rows).toContain('7')
  for (const guard of ["value ~ '[0-9]'", 'is_number(value)'])
    expect((await sum(`WHERE ${guard}`, 'f.id = c.id AND n > 0')).rows).toContain('7')
})

test('IS NOT DISTINCT FROM NULL is looked up', async () => {
  const { plan, rows } = await without('', 'SELECT count(*) FROM orders WHERE day IS NOT DISTINCT FROM NULL')
  expect(plan).toContain('Index Cond: (day IS NULL)')
  expect(rows).toContain('0')
})

test('a subquery for each row counts: a first page asks it of few', async () => {
  const join = 'orders x ON x.customer = c.id AND x.day = (SELECT max(day) FROM orders WHERE customer = x.customer)'
  const { plan } = await without('', `SELECT total FROM customer c JOIN ${join} ORDER BY c.id LIMIT 5`)
  expect(plan).toContain('Index Cond: (customer = c.id)')
})

const FEW = '(SELECT * FROM orders a WHERE id IN (SELECT customer FROM orders b WHERE day = 5)) s'

test.each([
  `UPDATE line SET price = total FROM ${FEW} WHERE orders = s.id`,
  `MERGE INTO line USING ${FEW} ON orders = s.id WHEN NOT MATCHED THEN INSERT VALUES (s.id, 0)`,
  `DELETE FROM line WHERE orders IN (SELECT total FROM ${FEW})`,
  `SELECT price FROM customer c LEFT JOIN (orders o LEFT JOIN line ON orders = o.id)
    ON o.id = (SELECT max(id) FROM orders WHERE customer = c.id) WHERE c.id = 5`,
  `SELECT price FROM ${FEW} JOIN line l ON orders = s.id WHERE NOT EXISTS (SELECT FROM orders WHERE id = l.price)`,
])('no table is read whole for %s', async (statement) => {
  const plan = await database.ask(`EXPLAIN ${statement}`)
  expect(plan).toContain('Index Scan')
  expect(plan).not.toContain('Seq Scan')
})

const PRICED = 'total IN (SELECT price FROM line)'

test.each([
  `UPDATE customer c SET name = day FROM (SELECT * FROM orders WHERE ${PRICED}) o WHERE o.id = length(name) AND c.id < 3`,
  `SELECT d.name FROM line l JOIN orders o ON l.price = o.total AND ${PRICED}
    JOIN customer c ON o.id = length(name) AND l.orders = c.id LEFT JOIN customer d ON d.id = day WHERE c.id < 3`,
])('a table with an IN of its own is still looked up in %s', async (statement) => {
  expect(await database.ask(`EXPLAIN ${statement}`)).toContain('Index Cond: (id = length(c.name))')
})

test('the first page of a view hashes its IN', async () => {
  const from = `(SELECT * FROM orders WHERE ${PRICED}) o LEFT JOIN customer c ON c.id = customer`
  expect((await without('', `SELECT name FROM ${from} ORDER BY o.id LIMIT 2`)).plan).toContain('hashed SubPlan')
})

test('many joins with an IN each, below a left join, are planned in time', async () => {
  await database.ask('CREATE TABLE few (id int)')
  const joins = Array.from(
    { length: 24 },
    (_, i) => `JOIN few o${i + 1} ON o${i + 1}.id = o${i}.id AND o${i + 1}.id IN (SELECT id FROM few)`,
  )
  const query = `SELECT name FROM orders o0 ${joins.join(' ')} LEFT JOIN customer c ON c.id = o0.customer`
  expect(await database.ask(`EXPLAIN ${query}`)).not.toContain('ERROR')
})

test('a left-joined subquery calls a dear function before the join, not for each pair', async () => {
  await database.ask(`CREATE SEQUENCE calls;
    CREATE FUNCTION dear(i int) RETURNS int LANGUAGE plpgsql STABLE STRICT AS $$BEGIN RETURN nextval('calls'); END$$;
    SELECT count(n) FROM orders LEFT JOIN (SELECT id, dear(id) AS n FROM customer) c ON c.id = customer`)
  expect((await without('', "SELECT currval('calls')")).rows).toContain('500')
})

const GUARDED = '(SELECT * FROM orders WHERE abs(day) + 0 <> 0 AND 100 / day IN (SELECT price FROM line)) o'

test.each([
  `WHERE EXISTS (SELECT FROM ${GUARDED} WHERE o.id = length(name)) AND`,
  `JOIN ${GUARDED} ON o.id = length(name) LEFT JOIN line ON orders = day WHERE`,
])('the IN of a view comes after its guard: %s', async (rest) => {
  expect((await without('', `SELECT count(*) FROM customer c ${rest} c.id < 3`)).rows).toContain('0')
})

test('a column that is always NULL remains the key of a full join', async () => {
  const join = 'FULL JOIN (SELECT id, id + NULL AS k FROM customer) d ON k = c.id AND c.id > d.id'
  expect((await without('', `SELECT count(*) FROM customer c ${join}`)).rows).toContain('1000')
})

test('a view leads the join even if its IN needs a scan that is switched off', async () => {
  const view = '(SELECT * FROM customer WHERE id < 9 AND name IN (SELECT name FROM word)) c'
  const update = `UPDATE orders o SET day = 0 FROM ${view} WHERE o.id = length(name)`
  await database.ask('BEGIN; DROP INDEX word_initial; SET LOCAL enable_seqscan = off')
  const plan = await database.ask(`EXPLAIN ${update}`)
  await database.ask('ROLLBACK')
  expect(plan).toContain('Index Cond: (id = length(')
})

test("a view's IN guards a cast in a write, and in a subquery", async () => {
  await database.ask(`CREATE TABLE cell AS SELECT id, CASE WHEN id <= 500 THEN '1' ELSE 'x' END AS value FROM orders;
    CREATE VIEW numbers AS SELECT * FROM cell WHERE id IN (SELECT id FROM customer)`)
  expect(await database.ask('UPDATE cell c SET id = 0 FROM numbers n WHERE n.id = c.id AND n.value::int > 1')).toBe(
    'UPDATE 0',
  )
  const inner = 'SELECT FROM numbers WHERE id = o.id AND value::int = 1'
  expect((await without('', `SELECT count(*) FROM orders o WHERE EXISTS (${inner})`)).rows).toContain('500')
})

test.each([
  'JOIN customer c ON c.id = o.day LEFT JOIN line ON orders = o.id WHERE (SELECT 1 / o.day) = 1',
  'LEFT JOIN line ON price = o.day WHERE price IS NULL AND (SELECT 1 / o.day) = 0',
  'JOIN customer c ON NOT (c.id <> day OR 1 / day = 0) WHERE o.id < 30',
])('what a join guards is not asked before it: orders o %s', async (rest) => {
  expect((await without('', `SELECT count(*) > 0 FROM orders o ${rest}`)).rows).toContain('t')
})

test('a join by two keys that go together is not trusted to give one row', async () => {
  const join =
    'word a JOIN word b ON a.name = b.name AND upper(a.name) = upper(b.name) AND lower(a.name) = lower(b.name)'
  const { plan } = await without('', `SELECT count(c.name) FROM ${join} LEFT JOIN word c ON c.name = b.name`)
  expect(plan).not.toContain('Nested Loop')
})

test.each([
  'orders GROUP BY day HAVING count(*) > 1000 AND day > (SELECT id FROM customer)',
  'customer c LEFT JOIN orders ON customer = c.id WHERE coalesce(day, 0) < 0 AND c.id NOT IN (SELECT name::int FROM word)',
])('a subquery that no row comes to does not fail: %s', async (rest) => {
  expect((await without('', `SELECT count(*) FROM (SELECT FROM ${rest}) s`)).rows).toContain('0')
})
