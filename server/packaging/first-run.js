/**
 * Runs the server or the library once, on a store that is thrown away, so that V8's code is kept (bin/kept-code.cjs) and the storage
 * engine has tested itself. Whoever installs the package may write its folder; a service's user, later, may not.
 *
 *     node first-run.js server|library FOLDER      FOLDER is empty, and nobody else's; no port is opened
 */
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { connect } from 'node:net'
import { devNull } from 'node:os'
import { join } from 'node:path'

const STATEMENTS = [
  'CREATE TABLE items (id serial PRIMARY KEY, name text)',
  "INSERT INTO items (name) VALUES ('a'), ('b')",
  "UPDATE items SET name = 'c' WHERE id = 1",
  'SELECT name FROM items WHERE id = 1',
  'SELECT name, count(*) FROM items GROUP BY name ORDER BY name LIMIT 1',
]
const PORT = '5432'
const PROTOCOL_3 = '\0\x03\0\0'

const [what, folder] = process.argv.slice(2)
await (what === 'server' ? runServer() : runLibrary())
process.exit(0)

async function runLibrary() {
  const { Database } = createRequire(import.meta.url)('../built/alopex.cjs')
  const database = await Database.open(join(folder, 'data'))
  for (const statement of STATEMENTS) await database.query(statement)
  await database.close()
}

async function runServer() {
  const { keepCode, load } = await import('../bin/run.js')
  const { main } = await load('server/main.ts')
  const doors = ['--host', '', '--socket-dir', folder, '--port', PORT, '--http-port', 'off', '--grpc-port', 'off']
  await main(['--data', join(folder, 'data'), '--config', devNull, '--log-level', 'error', ...doors])
  const socket = connect(join(folder, `.s.PGSQL.${PORT}`))
  const session = message('', `${PROTOCOL_3}user\0alopex\0\0`)
  socket.write(Buffer.concat([session, ...STATEMENTS.map((text) => message('Q', `${text}\0`)), message('X', '')]))
  await once(socket.resume(), 'close')
  keepCode()
}

function message(kind, body) {
  const bytes = Buffer.from(`${kind}\0\0\0\0${body}`, 'latin1')
  bytes.writeInt32BE(4 + body.length, kind.length)
  return bytes
}
