/** What a connection holds back leaves in its order, whatever ends the wait. */
import { PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { FLOW_BYTES, Output } from '../../server/pgwire/writer.ts'

function connection() {
  const socket = new PassThrough()
  let sent = ''
  socket.on('data', (chunk) => (sent += chunk))
  const output = new Output(socket as never)
  const write = (text: string) => {
    output.to.bytes(Buffer.from(text))
    output.flush()
  }
  const hold = (text: string) => {
    let end!: () => void
    output.holdBack(new Promise((resolve) => (end = resolve)))
    write(text)
    return end
  }
  return { output, write, hold, sent: () => turn().then(() => sent) }
}

test('a later hold keeps nothing of an earlier one, and ends all before it', async () => {
  const { write, hold, sent } = connection()
  write('a')
  const first = hold('b')
  write('c')
  const [second, third, fourth] = [hold('d'), hold('e'), hold('f')]
  expect(await sent()).toBe('a')
  first()
  expect(await sent()).toBe('abc')
  third()
  expect(await sent()).toBe('abcde')
  second()
  expect(await sent()).toBe('abcde')
  fourth()
  await turn()
  write('g')
  expect(await sent()).toBe('abcdefg')
})

test('the end of the connection does not swallow the answer to a commit', async () => {
  const { output, hold, sent } = connection()
  hold('committed')
  output.to.bytes(Buffer.from(', goodbye'))
  output.finish()
  expect(await sent()).toBe('committed, goodbye')
})

test('a long result behind a hold has to wait', async () => {
  const { output, write, hold, sent } = connection()
  const end = hold('a')
  expect(output.flow()).toBeUndefined()
  write('b'.repeat(FLOW_BYTES))
  const flow = output.flow()
  expect(await Promise.race([flow, sent()])).toBe('')
  end()
  await flow
  expect(await sent()).toHaveLength(FLOW_BYTES + 1)
})
