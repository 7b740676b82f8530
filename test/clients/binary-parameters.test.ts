/** A parameter in binary whose length is wrong. PostgreSQL 15 answers so. */
import { expect, onTestFinished, test } from 'vitest'
import { bind, parse, RawClient, sync } from '../server/raw-client.ts'
import { startTarget } from '../support/target.ts'

const LENGTHS = { int2: 2, int4: 4, int8: 8, float8: 8, uuid: 16, date: 4, interval: 16, regclass: 4 }

test('too few bytes break the protocol, and too many the format', async () => {
  const server = await startTarget()
  onTestFinished(() => server.dispose())
  const client = await RawClient.start(server.port, { user: 'postgres', database: 'alopex' })
  const answer = async (type: string, bytes: number): Promise<string | undefined> => {
    client.send(parse('', `select $1::text, $2::${type}`), bind('', '', [null, Buffer.alloc(bytes)], [1]), sync)
    return (await client.until('Z'))[1]
  }
  for (const [type, bytes] of Object.entries(LENGTHS)) {
    expect(await answer(type, bytes - 1), type).toBe('E ERROR 08P01 insufficient data left in message')
    expect(await answer(type, bytes), type).toBe('2')
    expect(await answer(type, bytes + 1), type).toBe('E ERROR 22P03 incorrect binary data format in bind parameter 2')
  }
  expect(await answer('pg_snapshot', 3)).toBe('E ERROR 08P01 insufficient data left in message')
  client.close()
}, 120_000)
