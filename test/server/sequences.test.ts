/** Serial columns over a restart: after a clean stop they go on where they were. */
import { expect, onTestFinished, test } from 'vitest'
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
