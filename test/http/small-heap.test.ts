/** A body within the limit may still be more than a small heap holds. */
import { expect, onTestFinished, test } from 'vitest'
import { doorOf } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

test('it is refused, and the server goes on', async () => {
  const env = { NODE_OPTIONS: '--max-old-space-size=200' }
  const server = await startAlopex({ args: ['--http-port', '0', '--grpc-port', 'off'], env })
  onTestFinished(() => server.dispose())
  const count = (objects: number) =>
    asked(`{"sql":"select jsonb_array_length($1) as n","params":[[${'{},'.repeat(objects)}{}]]}`)
  const asked = async (body: string): Promise<unknown> => {
    const headers = { 'content-type': 'application/json' }
    return await (await fetch(`http://${doorOf(server, 'HTTP')}/v1/query`, { method: 'POST', headers, body })).json()
  }
  expect(await count(5_000_000)).toMatchObject({ error: { code: '53200' } })
  const text = { sql: 'select length($1) as n', params: ['"[{'.repeat(2_000_000)] }
  expect(await asked(JSON.stringify(text))).toMatchObject({ rows: [{ n: 6_000_000 }] })
  expect(await count(50_000)).toMatchObject({ rows: [{ n: 50_001 }] })
})
