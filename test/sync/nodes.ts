import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { Client, ClientOptions, Peer, type Result } from '../../server/sync/sync.ts'

export const ok = async <T>(result: Promise<Result<T>>): Promise<T> => (await result).value()
export const failure = async (result: Promise<Result<unknown>>): Promise<string> => {
  const { code, message } = (await result).error()
  return `${code}: ${message}`
}

export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-sync-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export interface Node extends Client {
  readonly peer: Peer
  sql(text: string, values?: unknown[]): Promise<Record<string, unknown>[]>
}

export async function startNode(id: string, said: Partial<ClientOptions> = {}, schema = ''): Promise<Node> {
  const errors: Error[] = []
  const defaults = { enableTransport: true, transportPort: 0, onError: (error: Error) => errors.push(error) }
  const client = new Client(Object.assign(ClientOptions.memory(id), defaults, said))
  await ok(client.open())
  onTestFinished(async () => {
    await ok(client.close())
    expect(errors).toEqual([])
  })
  if (schema !== '') await client.database.execute(schema)
  const { host, port } = await ok(client.startTransport())
  const sql = (text: string, values: unknown[] = []) => client.database.query(text, values)
  return Object.assign(client, { peer: new Peer(id, host, port), sql })
}

/** Connected; nothing is sent until one of them ticks or waits. */
export async function pair(schema: string, other = schema, said: Partial<ClientOptions> = {}): Promise<[Node, Node]> {
  const [a, b] = [await startNode('a', said, schema), await startNode('b', said, other)]
  await ok(a.connect(b.peer))
  return [a, b]
}

export const inSync = (node: Client): Promise<void> => ok(node.wait({ timeoutMs: 100_000 }))

/** The rows of a query, which all nodes must agree on. */
export async function agreed(nodes: readonly Node[], text: string): Promise<unknown[][]> {
  const [first, ...others] = await Promise.all(nodes.map((node) => node.sql(text)))
  for (const other of others) expect(other).toEqual(first)
  return first!.map(Object.values)
}
