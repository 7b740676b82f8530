/** What lives in the heap is a reason to refuse work; garbage is none. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const HEAP = new URL('../../sql/types/heap.ts', import.meta.url).href

/** What `question` answers in a process whose heap has been filled to its last sixth, and let go or not. */
async function answer(question: string, isKept: boolean): Promise<string> {
  const program = `
    import { checkHeap, hasRoomFor, measureHeap } from '${HEAP}'
    globalThis.held = []
    while (measureHeap().used < 0.84 * measureHeap().limit) held.push(new Array(1000).fill(0.5))
    if (${!isKept}) held = undefined
    try { console.log(${question}) } catch (error) { console.log(error.code) }`
  const flags = ['--max-old-space-size=160', '--input-type=module', '--eval']
  return (await promisify(execFile)(process.execPath, [...flags, program])).stdout.trim()
}

test.each([
  ['checkHeap() ?? "goes on"', 'goes on', '53200'],
  ['String(hasRoomFor(1000))', 'true', 'false'],
])('%s', async (question, afterGarbage, besideLiving) => {
  expect(await answer(question, false)).toBe(afterGarbage)
  expect(await answer(question, true)).toBe(besideLiving)
})

test.each([[[]], [['--max-semi-space-size=64']], [['--max_semi_space_size=3']]])(
  'the limit is that of old objects, with the flags %j',
  async (more) => {
    const program = `import { heapBytesMax } from '${HEAP}'; console.log(String(heapBytesMax() / 2 ** 20))`
    const flags = ['--max-old-space-size=160', ...more, '--input-type=module', '--eval']
    expect((await promisify(execFile)(process.execPath, [...flags, program])).stdout).toBe('160\n')
  },
)
