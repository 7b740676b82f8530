/** A node that writes and syncs until it is killed, and prints each write that was answered: FOLDER ID PORT PEER PEER_PORT */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Client, ClientOptions, Peer } from '../../server/sync/sync.ts'

async function main([folder, id, port, peer, peerPort]: string[]): Promise<void> {
  const said = {
    enableTransport: true,
    transportPort: Number(port),
    syncIntervalMs: 20,
    retryIntervalMs: 5,
    batchSize: 4,
  }
  const client = new Client(Object.assign(ClientOptions.persistent(id!, join(folder!, id!)), said))
  ;(await client.open()).value()
  await client.database.execute(
    'CREATE TABLE IF NOT EXISTS t (id text PRIMARY KEY, n int) WITH (alopex.sync = on, alopex.sync_counters = n)',
  )
  ;(await client.startTransport()).value()
  // It may be dead just now.
  await client.connect(new Peer(peer!, '127.0.0.1', Number(peerPort)))
  for (;;) {
    const row = randomUUID()
    await client.database.execute(
      "INSERT INTO t VALUES ($1, 0), ('total', 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1",
      [row],
    )
    console.log(row)
    await sleep(20)
  }
}

void main(process.argv.slice(2))
