/** Values that DDL says again merge like any writes: peers that have all met stay alike, and no column is left empty. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { conflictsOf, decide } from '../../replication/sync/conflicts.ts'
import { Draft } from '../../replication/sync/copy.ts'
import { type History, merge, NO_HISTORY } from '../../replication/sync/history.ts'
import { printHistory, readHistory } from '../../replication/sync/message.ts'
import { valueIn } from '../../replication/sync/values.ts'

const peer = fc.nat(2)
const step = fc.tuple(fc.constantFrom('write', 'restate', 'restate', 'hear', 'hear', 'decide'), peer, peer)

test('peers agree on a value', async () => {
  const story = fc.property(fc.array(step, { minLength: 5, maxLength: 30, size: 'max' }), (steps) => {
    const histories: History[] = [NO_HISTORY, NO_HISTORY, NO_HISTORY]
    let rejections = 0
    for (const [now, [kind, own, other]] of [['write', 0, 0] as const, ...steps].entries()) {
      const history = histories[own]!
      const author = { writer: `peer/${own}`, rank: own - 1, now }
      const copy = { history, shown: history.writes }
      const draft = new Draft(copy, author)
      const [shown, [conflict]] = [valueIn(history.writes, 'v'), conflictsOf(history.writes)]
      if (kind === 'write') draft.overwrite('v', String(other), now)
      if (kind === 'restate' && shown !== undefined) draft.restate('v', 'v', `${shown}0`)
      histories[own] = draft.copy.history
      if (kind === 'hear') histories[own] = merge(history, readHistory(JSON.parse(printHistory(histories[other]!))))
      if (kind !== 'decide' || conflict === undefined) continue
      if (other !== 0) rejections++
      histories[own] = decide(copy, conflict.name, other === 0 ? 'lost' : 'kept', author).history
    }
    const [a, b, c] = histories as [History, History, History]
    const [one, other] = [merge(merge(a, b), c), merge(a, merge(b, c))]
    const all = merge(one, other)
    for (const each of [one, other, a, b, c])
      for (const met of [merge(all, each), merge(each, all)]) expect(printHistory(met)).toBe(printHistory(all))
    // Two who decide apart may each reject what the other keeps: then the tables' values are recorded anew.
    if (rejections < 2) expect(valueIn(all.writes, 'v')).toBeDefined()
  })
  await fc.assert(story, { numRuns: 4000, seed: 1 })
})
