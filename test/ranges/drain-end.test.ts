/** The last move of a drain ends between two of the command's queries. No real cluster can be timed so: the answers are scripted. */
import pg from 'pg'
import { expect, onTestFinished, test, vi } from 'vitest'
import { drain } from '../../cluster-cli/distributed/sharding.ts'
import { startAlopex } from '../support/server.ts'

test('a range that has just moved is not reported as kept', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  let hasMoved = false
  const rowsOf = (sql: string): object[] => {
    if (sql.includes('alopex_jobs')) return [{ state: { balanced: hasMoved }, shares: [{ name: 'd', draining: true }] }]
    if (sql.includes('alopex_nodes')) return [...'abcd'].map((name) => ({ name, state: 'streaming' }))
    if (!sql.includes('alopex_ranges')) return [{}]
    const members = ['a', 'b', hasMoved ? 'c' : 'd']
    hasMoved = true
    return [{ leader: 'a', members }]
  }
  const scripted = vi.spyOn(pg.Client.prototype, 'query').mockImplementation(async (sql) => ({ rows: rowsOf(sql) }))
  onTestFinished(() => scripted.mockRestore())
  expect(await drain({ host: server.host, port: server.port, user: 'postgres' }, 'd', () => {})).toBe(0)
})
