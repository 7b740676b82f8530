/**
 * A newcomer may be given a node's cluster port in place of its port for clients. That port tells anybody one number, the other
 * port's, which a look at the machine would show too. The newcomer stays with the host that it was given, and proves itself at the
 * port for clients as ever.
 *
 *     port for clients     "GSS encryption?" ─▶ N
 *     cluster port         "GSS encryption?" ─▶ { sqlPort: 5432 }
 */
import { connect } from 'node:net'
import { FrameReader } from '../../../replication/transport/frames.ts'

/** Eight bytes that every server of PostgreSQL's protocol answers with one letter. */
const QUESTION = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x30])
const ANSWER_BYTES_MAX = 1024
const ANSWER_MS = 5000

/** The port itself, unless it names another. Rejects when no connection comes about. */
export function sqlPortAt(host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port })
    const reader = new FrameReader(ANSWER_BYTES_MAX)
    const end = (told?: unknown): void => {
      resolve(typeof told === 'number' && Number.isInteger(told) && told > 0 && told < 65_536 ? told : port)
      socket.destroy()
    }
    socket.setTimeout(ANSWER_MS, end)
    socket.on('error', reject)
    socket.once('connect', () => {
      // Whatever is wrong with it, the login tells.
      socket.off('error', reject).on('error', () => end())
      socket.on('close', () => end()).write(QUESTION)
    })
    socket.on('data', (chunk: Buffer) => {
      if (socket.bytesRead === chunk.length && chunk[0] !== 0) return end()
      reader.push(chunk)
      try {
        const answer = reader.next() as { readonly sqlPort?: unknown } | undefined
        if (answer !== undefined) end(answer.sqlPort)
      } catch {
        end()
      }
    })
  })
}
