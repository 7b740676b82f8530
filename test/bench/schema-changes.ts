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

export function schemaSteps(): Step[] {
  return [
    {
      name: `25 columns added and dropped beside ${MANY.toLocaleString('en-US')} tables`,
      unit: 'ms',
      better: 'less',
      rounds: 1,
      prepare: ({ server }) =>
        ask(
          server,
          Array.from({ length: MANY }, (_, i) => `create table bench_many_${i} (id int primary key, a text)`),
        ).then(() => {}),
      run: ({ server }) =>
        ask(
          server,
          ['add column c', 'drop column c'].flatMap((change) =>
            Array.from(
              { length: 25 },
              (_, i) => `alter table bench_many_7 ${change}${i}${change.startsWith('add') ? ' int' : ''}`,
            ),
          ),
        ),
    },
  ]
}
