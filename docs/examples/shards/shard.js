// One shard of a key-value store on this machine: an Alopex server, whose SQL port lies 1000 above its HTTP port (or ALOPEX_PORT).
//   node shard.js [--port 4101] [--data ./data] [--id shard-PORT] [--replicas URL,URL] [--quorum 1] [--region NAME]
// Replicas are shards that were started with an empty folder.
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'

const text = { type: 'string' }
const { values } = parseArgs({ options: { port: text, data: text, id: text, replicas: text, quorum: text, region: text } })
const { port = '4101', data = './data', id = `shard-${port}` } = values
const replicas = values.replicas?.split(',') ?? []
const quorum = Number(values.quorum ?? 1)
const nodes = replicas.length + 1
const own = `http://127.0.0.1:${port}`

function fail(message) {
  console.error(`shard.js: ${message}`)
  process.exit(1)
}

async function call(url, path, body) {
  const sending = body && { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const response = await fetch(new URL(path, url), sending)
  return { status: response.status, ...(await response.json()) }
}

/** 503: a node is not there yet. */
async function steer(path, body) {
  for (let told; ; await sleep(500)) {
    const { status, error } = await call(own, path, body)
    if (status === 200) return
    if (status !== 503) fail(error.message)
    if (told !== error.message) console.error(`waiting: ${(told = error.message)}`)
  }
}

if (!Number.isInteger(quorum) || quorum < 1 || quorum > nodes) fail(`--quorum must be from 1 to ${nodes}`)
process.env.ALOPEX_PORT ??= String(Number(port) + 1000)
process.argv.splice(2, Infinity, '--http-port', port, '--grpc-port', 'off', '--data', data, '--name', id)
if (values.region) process.argv.push('--region', values.region)
if (nodes > 1) process.argv.push('--replication', quorum === 1 ? 'async' : 'semi-sync')
await import(new URL('server/bin/alopex-server.js', import.meta.resolve('alopex/package.json')))
if (process.exitCode) process.exit()

// A folder remembers its replicas.
if ((await call(own, '/v1/cluster/nodes')).nodes.length < nodes) {
  for (const endpoint of replicas) {
    const theirs = await call(endpoint, '/v1/cluster/nodes').catch(() => ({}))
    if (!theirs.nodes?.some((node) => node.agent_id === id)) await steer('/v1/cluster/divide', { endpoint })
  }
  // Commits wait for one node, for a majority, or for all.
  if (quorum === nodes || quorum > Math.floor(nodes / 2) + 1) await steer('/v1/cluster/consistency', { consistency: 'cp' })
}
console.log(`${id} listens on ${own}`)
