/** A thread that fails takes one long text along, and not all that follow. */
import { Worker } from 'node:worker_threads'
import { expect, test, vi } from 'vitest'
import { parseQuery } from '../../sql/parser/parser.ts'

const TEXT = `select '${'a'.repeat(600_000)}'`
const { postMessage } = Worker.prototype

function dies(worker: Worker): void {
  void worker.terminate()
  process.nextTick(() => worker.emit('error', new Error('out of memory')))
}
function refuses(): never {
  throw new Error('EAGAIN')
}

test.each([
  ['throws', 1, refuses],
  ['ends while the text is sent', 1, dies],
  ['ends while the tree is fetched', 3, dies],
])('after one that %s', async (_, failing, fail) => {
  let count = 0
  const spy = vi.spyOn(Worker.prototype, 'postMessage').mockImplementation(function (this: Worker, message) {
    if (++count === failing) fail(this)
    else postMessage.call(this, message)
  })
  await expect(parseQuery(TEXT)).rejects.toThrow()
  spy.mockRestore()
  expect(await parseQuery(TEXT)).toHaveLength(1)
})
