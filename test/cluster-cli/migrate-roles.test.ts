/** What a migration leaves otherwise than it was at the source, of roles and of the database itself, it names. */
import { expect, test } from 'vitest'
import { migrate } from '../../cluster-cli/migrate/migrate.ts'
import { ask, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

test('comments that stay behind, and roles that may do more', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [source, target] = await Promise.all([start('source'), start('target')])
  await ask(target, 'create role boss superuser')
  const said = async (database: string): Promise<string> => {
    const lines: string[] = []
    const at = ({ port }: TestServer) => ({ host: '127.0.0.1', port, user: 'postgres', database })
    const { signal } = new AbortController()
    const say = (line: string) => void lines.push(line)
    await migrate({ goal: 'copy', from: at(source), to: at(target), address: 'new:5432', isAnew: false, signal, say })
    return lines.join('\n')
  }
  for (const name of ['plain', 'shop']) await ask(source, `create database ${name}`)
  await ask(source, "comment on database shop is 'ours'")
  expect(await said('plain')).not.toMatch(/comments|superusers|rights on it|information_schema/)
  await ask(source, 'create role boss')
  const ofShop = await said('shop')
  expect(ofShop).toContain('comments on the database or on roles')
  expect(ofShop).toContain('superusers at the target, but not at the source: boss')
  for (const server of [source, target]) await ask(server, 'create database closed')
  await ask(source, 'revoke connect on database closed from public')
  expect(await said('closed')).toContain('the rights on it, are others at the target')
})
