/** A replica's readers wait for what it has answered, but not for a primary that is gone. */
import { expect, test } from 'vitest'
import { AnsweredCommits } from '../../sql/session/nodes/answered.ts'

test.each([
  ['refuses', () => Promise.reject(new Error('no leader'))],
  ['is silent', () => new Promise<void>(() => {})],
])('a primary that %s is waited for once', async (_, catchUp) => {
  let [now, toldThreads] = [10, 0]
  const answered = new AnsweredCommits({ now: () => now as never }, (at) => (toldThreads = at))
  answered.add(11)
  expect([answered.areHere, toldThreads]).toEqual([false, 11])
  await answered.untilHere({ catchUp })
  answered.add(12)
  expect([answered.areHere, toldThreads]).toEqual([true, 0])

  now = 12
  answered.add(13)
  expect([answered.areHere, toldThreads]).toEqual([false, 13])
})

test('a commit that the primary does not have is waited for once, and the next one again', async () => {
  const answered = new AnsweredCommits({ now: () => 10 as never }, () => {})
  answered.add(11)
  await answered.untilHere({ catchUp: async () => {} })
  expect(answered.areHere).toBe(true)
  answered.add(12)
  expect(answered.areHere).toBe(false)
})
