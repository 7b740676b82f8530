/** Who may connect to a database. PostgreSQL 15 answers so. */
import { expect, onTestFinished, test } from 'vitest'
import { RawClient, startup } from '../server/raw-client.ts'
import { ask } from '../support/cluster.ts'
import { startTarget } from '../support/target.ts'

test('without CONNECT a role stays outside', async () => {
  const server = await startTarget()
  onTestFinished(() => server.dispose())
  const refusal = async (user: string): Promise<string | undefined> => {
    const client = await RawClient.open(server.port)
    client.send(startup({ user, database: 'shop' }))
    const lines = await client.until('Z')
    client.close()
    return lines.find((line) => line.startsWith('E '))
  }
  await ask(server, 'create user keeper; create role staff; create user clerk in role staff; create user stranger')
  await ask(server, 'create database shop owner keeper')
  expect(await refusal('stranger')).toBeUndefined()
  await ask(server, 'revoke connect on database shop from public; grant connect on database shop to staff')
  expect(await refusal('stranger')).toBe('E FATAL 42501 permission denied for database "shop"')
  for (const user of ['postgres', 'keeper', 'clerk']) expect(await refusal(user), user).toBeUndefined()
  await ask(server, 'grant connect on database shop to stranger')
  expect(await refusal('stranger')).toBeUndefined()
}, 120_000)
