/** Changes of the schema in a database of many tables. */
import { DiscardClient } from '../support/discard-client.ts'
import type { TestServer } from '../support/server.ts'
import type { Step } from './contest.ts'

const MANY = 1000

async function ask(server: TestServer, statements: readonly string[]): Promise<number> {
  const client = await DiscardClient.connect(server)
  let ms = 0
  try {
    for (const text of statements) ms += (await client.query(text)).ms
  } finally {
    client.close()
  }
  return ms
}

const step = (work: string, statements: readonly string[]): Step => ({
  name: `${work} beside ${MANY.toLocaleString('en-US')} tables`,
  unit: 'ms',
  better: 'less',
  rounds: 1,
  prepare: ({ server }) =>
    ask(
      server,
      Array.from({ length: MANY }, (_, i) => `create table if not exists bench_many_${i} (id int primary key, a text)`),
    ).then(() => {}),
  run: ({ server }) => ask(server, statements),
})

const repeated = (times: number, statements: (i: number) => string | string[]): string[] =>
  Array.from({ length: times }, (_, i) => statements(i)).flat()

export function schemaSteps(): Step[] {
  return [
    step('25 columns added and dropped', [
      ...repeated(25, (i) => `alter table bench_many_7 add column c${i} int`),
      ...repeated(25, (i) => `alter table bench_many_7 drop column c${i}`),
    ]),
    step(
      '100 migrations that ask the catalog first',
      repeated(100, (i) => [
        `select data_type from information_schema.columns where table_name = 'bench_many_${i}' and column_name = 'a'`,
        `select contype from pg_constraint where conname = 'bench_many_${i}_pkey'`,
        `alter table bench_many_${i} alter a set default ''`,
      ]),
    ),
  ]
}
