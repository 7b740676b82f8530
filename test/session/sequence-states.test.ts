/** Temporary tables with serial columns come and go by the million: nothing is to stay of their sequences. */
import { expect, onTestFinished, test } from 'vitest'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { oid } from '../../storage/keys/brand.ts'
import { isCluster } from '../support/target.ts'
import { openEmbedded } from './embedded.ts'

test.skipIf(isCluster).each(['drop sequence s; commit', 'alter sequence s restart; commit', 'rollback to a; commit'])(
  'a state is gone after %s',
  async (end) => {
    const { ask, session, close } = await openEmbedded()
    onTestFinished(close)
    await ask("begin; savepoint a; create sequence s; select setval('s', 7)")
    const { catalog, sequences } = (await session()) as ClientSession
    const row = catalog.relation(oid(Number.parseInt(await ask("select 's'::regclass::oid"), 10)))!
    expect(sequences.lastValueOf(row)).toBe(7)
    await ask(end)
    expect(sequences.lastValueOf(row)).toBeNull()
  },
)
