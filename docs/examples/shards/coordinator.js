// Spreads keys over shards that know nothing of each other (shard.js), by a hash ring. It keeps nothing: start as many as you like.
//   node coordinator.js [--port 4000] --shards URL,URL,… [--vnodes 100] [--hash cyrb53|sha256]
// Of a shard with replicas it needs one address, and finds the others. Another list of shards, or another hash, gives some keys another place, and nothing moves their values.
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { connect } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { parseArgs } from 'node:util'
import { HashRing } from 'alopex/replication'

const text = { type: 'string' }
const { values } = parseArgs({ options: { port: text, shards: text, vnodes: text, hash: text } })
const { port = '4000', vnodes = '100', hash = 'cyrb53' } = values
const shards = values.shards?.split(',') ?? ['']
if (!shards.every((url) => url.startsWith('http://') && URL.canParse(url)) || !/^[1-9]\d{0,3}$/.test(vnodes) || !/^(cyrb53|sha256)$/.test(hash)) {
  console.error('coordinator.js: --shards takes http://host:port,http://host:port,…, --vnodes a number from 1 to 9999, --hash cyrb53 or sha256')
  process.exit(1)
}
const ring = new HashRing(Number(vnodes), { hash })
for (const shard of shards) ring.addNode(shard)

/** By shard: its nodes, as they were last told. Each of them takes reads and writes. */
const nodes = new Map(shards.map((shard) => [shard, [shard]]))

async function askForReplicas(shard) {
  for (const node of nodes.get(shard)) {
    const told = await fetch(new URL('/v1/cluster/nodes', node), { signal: AbortSignal.timeout(2000) })
      .then((response) => response.json())
      .catch(() => ({})) // the next one is asked
    if (told.nodes) return nodes.set(shard, [...new Set([shard, ...told.nodes.flatMap((each) => each.endpoint ?? [])])])
  }
}

/** To the first node that is there. Nothing is sent twice. */
async function reach(shard) {
  for (const node of nodes.get(shard)) {
    const { hostname, port } = new URL(node)
    const socket = connect(port || 80, hostname)
    if (await once(socket, 'connect').catch(() => false)) return socket
  }
}

async function answer(incoming, outgoing) {
  const say = (status, body) => outgoing.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  const refuse = (status, code, message) => say(status, { error: { code, message } })
  const { pathname, searchParams } = new URL(incoming.url, 'http://localhost')
  const key = searchParams.get('key')
  if (pathname === '/ring') return say(200, { hash, spans: ring.spans() })
  if (pathname !== '/kv' && pathname !== '/route') return refuse(404, '42704', 'a coordinator has /kv, /route and /ring')
  if (!key) return refuse(400, '22023', 'key is missing')
  const shard = ring.getNode(key)
  if (pathname === '/route') return say(200, { key, shard, place: ring.placeOf(key), nodes: nodes.get(shard) })
  const socket = await reach(shard)
  if (!socket) return refuse(503, '57P03', `the shard ${shard} cannot be reached`)
  // With the client's headers: the shard decides who may come in.
  const { method, url: path, headers } = incoming
  const passed = request({ method, path, headers: { ...headers, connection: 'close' }, createConnection: () => socket })
  outgoing.on('close', () => socket.destroy())
  incoming.pipe(passed.on('error', () => {})) // told below, unless the shard has answered
  const [response] = await once(passed, 'response').catch(() => [])
  if (!response) return refuse(502, '08007', `the shard ${shard} was lost: a write may be committed`)
  await pipeline(response, outgoing.writeHead(response.statusCode, response.headers))
}

await Promise.all(shards.map(askForReplicas))
setInterval(() => shards.forEach(askForReplicas), 2000)
createServer((incoming, outgoing) => answer(incoming, outgoing).catch(() => outgoing.destroy())).listen(
  Number(port),
  '127.0.0.1',
  () => console.log(`the coordinator of ${shards.length} shards listens on http://127.0.0.1:${port}`),
)
