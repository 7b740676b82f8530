/** GIN indexes over a table of articles: building them, and searches that find some hundred rows or fewer. */
import { DiscardClient } from '../support/discard-client.ts'
import type { TestServer } from '../support/server.ts'
import type { Step } from './contest.ts'

/** One of 20,000 words of six letters. */
const word = (number: string): string => `translate(substr(md5((${number})::text), 1, 6), '0123456789', 'hilmnorstu')`

/** Low numbers come more often, as some words do. */
const drawn = (seed: number): string =>
  `w[1 + (19999 * ((hashint4(i * 8 + ${seed}) & 65535) / 65536::float8) ^ 2)::int]`

const table = (rows: number): string => `
  create extension if not exists pg_trgm;
  create table bench_articles (id int primary key, title text, words tsvector, facts jsonb);
  ${Array.from(
    { length: rows / 100_000 },
    (_, batch) => `
  with vocabulary as materialized (select array_agg(${word('n')}::name order by n) w from generate_series(1, 20000) n)
  insert into bench_articles
  select i, concat_ws(' ', ${[0, 1, 2].map(drawn).join()}), concat_ws(' ', ${[0, 1, 2, 3, 4, 5].map(drawn).join()})::tsvector,
    jsonb_build_object('author', i % 5003, 'state', 'state ' || i % 4, 'tags', jsonb_build_array(${[6, 7].map(drawn).join()}))
  from vocabulary, generate_series(${batch * 100_000 + 1}, ${(batch + 1) * 100_000}) i;`,
  ).join('')}
  analyze bench_articles`

const SEARCHES = 50

const KINDS = [
  { name: 'jsonb @>', key: 'facts', condition: (n: number) => `facts @> '{"author": ${n * 97}, "state": "state 1"}'` },
  {
    name: "LIKE '%…%' by trigrams",
    key: 'title gin_trgm_ops',
    condition: (n: number) => `title like '%' || ${word(`${n * 97 + 50}`)} || '%'`,
  },
  {
    name: 'full text',
    key: 'words',
    condition: (n: number) =>
      `words @@ to_tsquery('simple', ${word(`${n * 97 + 50}`)}${n % 2 === 0 ? '' : ` || ' & ' || ${word(`${n}`)}`})`,
  },
]

export function searchSteps(rows: number, rounds: number): Step[] {
  const loaded = new Set<TestServer>()
  const shared = { unit: 'ms', better: 'less', floor: 2, aim: 1 } as const
  return KINDS.flatMap(({ name, key, condition }): Step[] => [
    {
      ...shared,
      name: `GIN for ${name}: built over ${rows.toLocaleString('en-US')} rows`,
      rounds: 1,
      async prepare({ server }) {
        if (!loaded.has(server)) await milliseconds(server, table(rows).split(';'))
        loaded.add(server)
      },
      run: ({ server }) => milliseconds(server, [`create index on bench_articles using gin (${key})`]),
    },
    {
      ...shared,
      name: `GIN for ${name}: ${SEARCHES} searches`,
      rounds: rounds * 3,
      warmUps: 3,
      run: ({ server }) =>
        milliseconds(
          server,
          Array.from({ length: SEARCHES }, (_, n) => `select id, title from bench_articles where ${condition(n)}`),
        ),
    },
  ])
}

export async function milliseconds(server: TestServer, statements: readonly string[]): Promise<number> {
  const client = await DiscardClient.connect(server)
  try {
    let total = 0
    for (const statement of statements) total += (await client.query(statement)).ms
    return total
  } finally {
    client.close()
  }
}
