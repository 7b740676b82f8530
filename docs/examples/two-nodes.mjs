// Two nodes change one note while they are apart, and merge when they meet: node two-nodes.mjs
import { Client, ClientOptions, Peer } from 'alopex/sync'

async function open(id) {
  const options = ClientOptions.memory(id)
  options.enableTransport = true
  options.transportPort = 0
  const node = new Client(options)
  ;(await node.open()).value()
  await node.database.execute(`CREATE TABLE notes (id text PRIMARY KEY, title text, likes int, tags text[])
    WITH (alopex.sync = on, alopex.sync_counters = 'likes', alopex.sync_sets = 'tags')`)
  return node
}

const laptop = await open('laptop')
const phone = await open('phone')
await laptop.database.execute(`INSERT INTO notes VALUES ('trip', 'Lisbon', 2, '{sun}')`)
await phone.database.execute(`INSERT INTO notes VALUES ('trip', 'Porto', 3, '{wine}')`)

const { host, port } = (await laptop.startTransport()).value()
;(await phone.connect(new Peer('laptop', host, port))).value()
;(await phone.wait()).value()

for (const node of [laptop, phone]) console.log(JSON.stringify(await node.database.query('SELECT * FROM notes')))
for (const { column, kept, lost } of (await phone.conflicts()).value()) console.log(`${column}: kept ${kept}, lost ${lost}`)
await laptop.close()
await phone.close()
