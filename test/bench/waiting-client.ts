/**
 * A session that asks `select 1` again and again and keeps how long the longest answer took. It is a process of its own:
 * what the measuring process does meanwhile (making texts of many megabytes, reading rows) delays nothing here.
 *
 *     node waiting-client.ts HOST PORT       each message from the parent is answered with the longest wait, in
 *                                                         milliseconds, since the last one
 */
import { DiscardClient } from '../support/discard-client.ts'

const [host = '127.0.0.1', port] = process.argv.slice(2)
const client = await DiscardClient.connect({ host, port: Number(port) })
/** Between an answer and the next question: the server's other work is what is measured, not this. */
const REST_MS = 1

let longest = 0
let asked: number | undefined
process.on('message', () => {
  process.send!(Math.max(longest, asked === undefined ? 0 : performance.now() - asked))
  longest = 0
})
process.on('disconnect', () => process.exit(0))
process.send!('ready')
for (;;) {
  asked = performance.now()
  const { ms } = await client.query('select 1')
  asked = undefined
  longest = Math.max(longest, ms)
  await new Promise((resolve) => setTimeout(resolve, REST_MS))
}
