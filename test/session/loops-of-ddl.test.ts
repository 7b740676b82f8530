/** A function that runs one definition after the other, as a manager of partitions does, lets other sessions in between them. */
import { expect, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

test('the event loop turns during a loop of DDL', async () => {
  const { ask, close } = await openEmbedded()
  await ask('create table t (a0 int); create rule r as on update to t do also insert into t values (1)')
  let turns = 0
  let next = setImmediate(function count() {
    turns++
    next = setImmediate(count)
  })
  const answer = await ask(`do $$ begin
    for i in 1..400 loop execute format('alter table t rename a%s to a%s', i - 1, i); end loop;
  end $$`)
  clearImmediate(next)
  expect(answer).toBe('DO')
  // One is due after each millisecond.
  expect(turns).toBeGreaterThan(8)
  await close()
})
