/** A statement that fails leaves nothing behind that would end the program: vitest fails at an unhandled error. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { connectTo } from '../../server/connect.ts'
import { Database } from '../../server/library/alopex.ts'

const SSL_REQUEST_BYTES = 8
const AUTHENTICATION_GSS = Buffer.from([0x52, 0, 0, 0, 8, 0, 0, 0, 7])

async function open(): Promise<Database> {
  const db = await Database.open(':memory:')
  onTestFinished(() => db.close())
  return db
}

test('a server that asks for GSSAPI', async () => {
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .on('data', ({ length }) => socket.write(length === SSL_REQUEST_BYTES ? 'N' : AUTHENTICATION_GSS)),
  )
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const db = await open()
  await db.execute('CREATE EXTENSION dblink')
  await expect(db.query(`SELECT dblink_connect('host=127.0.0.1 port=${port}')`)).rejects.toMatchObject({
    code: '08001',
    detail: expect.stringContaining('GSSAPI'),
  })
  await expect(connectTo({ host: '127.0.0.1', port }, {})).rejects.toThrow('GSSAPI')
})

test('a text that is nested too deeply, inside of a routine', async () => {
  const db = await open()
  const deep = `DO $$BEGIN EXECUTE 'SELECT ' || repeat('1+', 100000) || '1'; END$$`
  await expect(db.execute(deep)).rejects.toMatchObject({ code: '54001' })
  expect(await db.query('SELECT 1 AS n')).toEqual([{ n: 1 }])
})
