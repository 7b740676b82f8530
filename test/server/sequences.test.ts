/** Serial columns over a restart: after a clean stop they go on where they were. */
import { expect, onTestFinished, test } from 'vitest'
import { connect } from '../support/cluster.ts'
import { psql } from '../support/psql.ts'
import { startAlopex } from '../support/server.ts'

test.each(['stop', 'kill'] as const)('the first number after a start is not given again after a %s', async (end) => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const ask = async (sql: string): Promise<string> => (await psql(server, ['-qAtc', sql])).out.trim()
  await ask(
    "create sequence up; create sequence down increment -1; create sequence moved; select setval('moved', 50, false)",
  )
  const given: string[] = []
  for (const _ of [1, 2]) {
    await server[end]()
    await server.start()
    given.push(await ask("select nextval('up'), nextval('down'), nextval('moved')"))
  }
  expect(given[0]).toBe('1|-1|50')
  expect(given[1]!.split('|').filter((number) => given[0]!.split('|').includes(number))).toEqual([])
})

test('a clean stop skips no number', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const ask = async (sql: string): Promise<string> => (await psql(server, ['-qAtc', sql])).out.trim()
  await ask('create table numbered (id serial, down int)')
  await ask("create sequence down increment -2 start -10; select nextval('down'); create sequence unused")
  await ask('insert into numbered values (default), (default)')
  await server.stop()
  await server.start()
  expect(await ask('insert into numbered values (default) returning id')).toBe('3')
  expect(await ask("select nextval('down'), nextval('unused')")).toBe('-12|1')
})

test('a number that a client has been given is not given again, though no row was written', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const client = await connect(server)
  await client.query('create sequence tickets; create table load (text text)')
  // The log has work, so what is not waited for is still on its way at the kill.
  const loaders = await Promise.all([1, 2, 3].map(() => connect(server)))
  const loading = Promise.allSettled(
    loaders.map(async (loader) => {
      for (;;) await loader.query("insert into load values (repeat('x', 3000000))")
    }),
  )
  const draw = "select max(nextval('tickets'))::int as n from generate_series(1, 40)"
  let last = 0
  for (let i = 0; i < 20; i++) last = (await client.query(draw)).rows[0].n
  await server.kill()
  await loading
  await server.start()
  const { rows } = await (await connect(server)).query("select nextval('tickets')::int as n")
  expect(rows[0].n).toBeGreaterThan(last)
})
