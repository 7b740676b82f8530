/** A text that an index proposes is only skimmed. That must find no word which parsing all of it would not. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

const PIECES =
  `cat|cats|Cat|dog|happy|é|1|.com| | | |\n|,|.|-|_|/|~|@|:|&|;|<|>|<a |<b>|="|"|'|\\|<!--|-->|<script>|</script>`.split(
    '|',
  )
const text = fc.array(fc.constantFrom(...PIECES), { maxLength: 14, size: 'max' }).map((pieces) => pieces.join(''))
const QUERIES = ['cat', 'cat & dog', 'dog | happi', 'ca:*', 'cat & !dog', 'cat:A', 'cat <-> dog', 'cat.com', '/cat']
const DOCUMENT = "setweight(to_tsvector('english', title), 'A') || to_tsvector('simple', body)"
const ROWS = 3000

test('rows that a pack proposes in vain are left out, and no others', async () => {
  const server = await openEmbedded()
  const rows = await fc.sample(fc.tuple(text, fc.option(text)), { numRuns: ROWS, seed: 1 })
  const filled = await server.ask(`CREATE TABLE t (id int PRIMARY KEY, title text, body text);
    INSERT INTO t SELECT generate_series(1, ${ROWS}), 'cat dog happy cat.com /cat', '';
    CREATE INDEX ON t USING gin ((${DOCUMENT}));
    UPDATE t SET title = v ->> 0, body = v ->> 1
      FROM jsonb_array_elements($$${JSON.stringify(rows)}$$) WITH ORDINALITY r (v, n) WHERE id = n;
    CREATE TABLE parsed AS SELECT id, ${DOCUMENT} AS words FROM t; SET enable_seqscan = off`)
  expect(filled).toContain(`UPDATE ${ROWS}`)
  for (const query of QUERIES) {
    const search = `SELECT id FROM t WHERE ${DOCUMENT} @@ '${query}' ORDER BY -id`
    expect(await server.ask(`EXPLAIN ${search}`)).toContain('Bitmap')
    expect(await server.ask(search), query).toBe(
      await server.ask(`SELECT id FROM parsed WHERE words @@ '${query}' ORDER BY -id`),
    )
  }
  await server.close()
})

test('the rest of a text that matches is not parsed', async () => {
  const server = await openEmbedded()
  const indexed = await server.ask(`CREATE TABLE t AS SELECT repeat('x', 3000) || ' <b>Happy</b> cats' AS body;
    CREATE INDEX ON t USING gin (to_tsvector('english', body)); SET enable_seqscan = off`)
  expect(indexed).toContain('too long')
  const found = await server.ask("SELECT 1 FROM t WHERE to_tsvector('english', body) @@ 'happi & cat'")
  expect(found).toContain('SELECT 1')
  expect(found).not.toContain('too long')
  await server.close()
})
