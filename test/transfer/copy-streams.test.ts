/** One COPY after another on the same connection. */
import { EventEmitter, once } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { copyIn } from '../../server/transfer/copy-streams.ts'
import { withClient } from '../../server/transfer/place.ts'

test.each(['ends', 'breaks'])('the source of a failed COPY %s late, and the next COPY keeps its rows', async (how) => {
  const events = new EventEmitter()
  async function* wrong(): AsyncGenerator<Buffer> {
    yield Buffer.from('no number\n'.repeat(10))
    await once(events, 'next')
    if (how === 'breaks') throw new Error('too late')
  }
  async function* right(): AsyncGenerator<Buffer> {
    events.emit('next')
    await setImmediate()
    yield Buffer.from('1\n2\n')
  }
  await withClient({ folder: ':memory:', database: 'alopex' }, async (client) => {
    await client.query('CREATE TABLE public.t (n int); SAVEPOINT s')
    await expect(copyIn(client, 'COPY public.t FROM STDIN', wrong())).rejects.toMatchObject({ code: '22P02' })
    await client.query('ROLLBACK TO s')
    expect(await copyIn(client, 'COPY public.t FROM STDIN', right())).toBe(2)
  })
})
