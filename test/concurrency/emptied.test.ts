/** Rows that are written while another session empties their table come behind that: each way to write waits for it. */
import { once } from 'node:events'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
  const client = await connect()
  await client.query(`CREATE TABLE plain (n int);
    CREATE TABLE parts (n int) PARTITION BY RANGE (n);
    CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (10);
    CREATE FUNCTION in_sql(n int) RETURNS void LANGUAGE sql AS 'INSERT INTO plain VALUES (n)';
    CREATE FUNCTION in_program(n int) RETURNS void LANGUAGE plpgsql AS 'BEGIN INSERT INTO plain VALUES (n); END';
    CREATE TABLE source (n int);
    CREATE FUNCTION copies() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO plain VALUES (NEW.n); RETURN NEW; END';
    CREATE TRIGGER copies BEFORE INSERT ON source FOR EACH ROW EXECUTE FUNCTION copies()`)
  await client.end()
}, 120_000)
afterAll(() => server?.dispose())

async function connect(): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'alopex', database: 'alopex' })
  await client.connect()
  return client
}

const WAYS = [
  ['plain', 'plain', 'INSERT INTO plain VALUES (1)'],
  [
    'plain',
    'plain',
    'MERGE INTO plain USING (VALUES (1)) v(n) ON plain.n = v.n WHEN NOT MATCHED THEN INSERT VALUES (v.n)',
  ],
  ['plain', 'plain', 'WITH w AS (INSERT INTO plain VALUES (1) RETURNING n) SELECT * FROM w'],
  ['plain', 'plain', 'SELECT in_sql(1)'],
  ['plain', 'plain', 'SELECT in_program(1)'],
  ['plain', 'plain', 'INSERT INTO source VALUES (1)'],
  ['plain', 'plain', 'COPY plain FROM STDIN'],
  ['parts', 'part', 'INSERT INTO parts VALUES (1)'],
  [
    'parts',
    'part',
    'MERGE INTO parts USING (VALUES (1)) v(n) ON parts.n = v.n WHEN NOT MATCHED THEN INSERT VALUES (v.n)',
  ],
  ['parts', 'part', 'COPY parts FROM STDIN'],
] as const

test.for(WAYS)('%s, while %s is emptied: %s', async ([table, emptied, text]) => {
  const [first, second, third] = [await connect(), await connect(), await connect()]
  onTestFinished(async () => {
    for (const client of [first, second, third]) await client.end()
  })
  await first.query(`BEGIN; TRUNCATE ${emptied}`)
  const done = text.startsWith('COPY') ? copied(second, text) : second.query(text)
  const { processID } = second as unknown as { processID: number }
  const isBlocked = async () =>
    (await third.query('SELECT cardinality(pg_blocking_pids($1)) AS n', [processID])).rows[0].n > 0
  await expect.poll(isBlocked, { timeout: 60_000 }).toBe(true)
  await first.query('COMMIT')
  await done
  expect((await third.query(`SELECT n FROM ${table}`)).rows).toEqual([{ n: 1 }])
})

async function copied(client: pg.Client, text: string): Promise<void> {
  const { connection } = client as unknown as {
    connection: { sendCopyFromChunk(chunk: Buffer): void; endCopyFrom(): void }
  }
  const query = Object.assign(new pg.Query(text), {
    handleCopyInResponse() {
      connection.sendCopyFromChunk(Buffer.from('1\n'))
      connection.endCopyFrom()
    },
  })
  client.query(query)
  await once(query, 'end')
}
