/**
 * The pg driver throws at what it cannot read, from a socket's listener: that would end the process. A server that asks for GSSAPI
 * or SSPI is enough.
 */
import type { Duplex } from 'node:stream'
import type pg from 'pg'

/** Before it connects. Such an error ends the connection instead, and whoever waits for that is told. */
export function guarded(client: pg.Client): pg.Client {
  const connection = client.connection as pg.Connection & { attachListeners(stream: Duplex): void }
  const attach = connection.attachListeners.bind(connection)
  connection.attachListeners = (stream) => {
    attach(stream)
    const read = stream.listeners('data').at(-1) as (chunk: Buffer) => void
    stream.off('data', read).on('data', (chunk: Buffer) => {
      try {
        read(chunk)
      } catch (error) {
        stream.destroy(explained(error as Error))
      }
    })
  }
  return client
}

const explained = (error: Error): Error =>
  /^Unknown authenticationOk message type [79]$/.test(error.message)
    ? new Error('the server asks for GSSAPI or SSPI authentication, which is not supported')
    : error
