/** Sessions share the plans of prepared statements while each goes from schema to schema. */
import { expect, onTestFinished, test } from 'vitest'
import { chance } from '../concurrency/random.ts'
import { ask, connect } from '../support/cluster.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const STATEMENTS = [
  'select v from t where id = $1',
  "select (date '01/02/2003' + $1::int - date '2003-01-01') || v from t",
]
const CHANGES = [
  ...['a', 'b', 'c', 'nowhere'].flatMap((schema) => Array(3).fill(`set search_path = ${schema}`)),
  ...['set role clerk', 'reset role', 'reset role'],
]

async function answers(server: TestServer): Promise<unknown[]> {
  onTestFinished(() => server.dispose())
  for (const [schema, columns] of [
    ['a', 'id int, v text'],
    ['b', 'id bigint, v text'],
    ['c', 'v text, id int'],
  ])
    await ask(
      server,
      `create schema ${schema} create table t (${columns}); insert into ${schema}.t (id, v) values (1, '${schema}')`,
    )
  await ask(server, 'create role clerk; grant usage on schema a, b to clerk; grant select on a.t to clerk')
  const clients = [await connect(server), await connect(server)]
  await clients[1]!.query('set datestyle = dmy')
  const seeded = chance(1)
  const said: unknown[] = []
  for (let step = 0; step < 200; step++) {
    const [client, at] = [seeded.pick(clients), seeded.pick([0, 1])]
    await client.query(seeded.pick(CHANGES))
    const asked = client.query({ name: `s${at}`, text: STATEMENTS[at]!, values: [1] })
    said.push(
      await asked.then(
        ({ rows }) => rows,
        ({ code }) => code,
      ),
    )
  }
  return said
}

test.skipIf(postgresBin() === undefined)('each gets the rows of its own path, role and DateStyle', async () => {
  expect(await answers(await startAlopex())).toEqual(await answers(await startPostgres()))
})
