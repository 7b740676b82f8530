/** A reader that gives its client up is told the truth about its statement's commit. */
import { expect, onTestFinished, test } from 'vitest'
import { defaultRules } from '../../server/auth/hba.ts'
import { Link } from '../../server/doors/link.ts'
import { createListener } from '../../server/listening/listener.ts'
import { createLog } from '../../server/monitoring/log.ts'
import { sqlError } from '../../sql/types/error.ts'
import { openEmbedded } from '../session/embedded.ts'

test.each([
  ['at the last row', 1, { told: 'INSERT', kept: '1' }],
  ['before it', 200, { told: '57014', kept: '0' }],
])('a client stalls %s', async (_, count, expected) => {
  const { database, ask, close } = await openEmbedded()
  const listener = createListener({
    database,
    log: createLog('debug', () => {}),
    hba: defaultRules(false),
    tls: undefined,
  })
  onTestFinished(() => listener.close(0).then(close))
  const open = () =>
    Link.open(listener, {
      user: 'postgres',
      database: 'postgres',
      parameters: new Map(),
      clientAddress: undefined,
      clientPort: undefined,
    })
  await ask('CREATE TABLE t (a int)')
  let rows = 0
  const stall = () => new Promise<void>((_, reject) => setTimeout(reject, 100, sqlError('57014', 'stalled')))
  const told = await (await open())
    .run(`INSERT INTO t SELECT generate_series(1, ${count}) RETURNING repeat('x', 1000)`, [], {
      columns() {},
      row: () => rows++,
      flow: () => (rows > 0 ? stall() : undefined),
    })
    .then(
      ({ command }) => command,
      ({ code }) => code,
    )
  expect({ told, kept: await (await open()).value('SELECT count(*) FROM t') }).toEqual(expected)
})
