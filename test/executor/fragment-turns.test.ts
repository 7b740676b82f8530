/** A piece that cannot pause, on a node whose Raft groups wait for it. */
import { expect, test } from 'vitest'
import { serveFragments } from '../../sql/embedded/fragments.ts'
import type { Mirrors } from '../../sql/embedded/mirrors.ts'
import { Claims, type Report, type Task } from '../../sql/executor/exchange/messages.ts'
import { packRows } from '../../sql/executor/exchange/packing.ts'
import { lookUp } from '../../sql/types/deadline.ts'

function endless(): never {
  for (;;) lookUp()
}

function firstReport(leftMs: number): Promise<Report> {
  return new Promise((report) => {
    const compiled = () => ({ nodes: [], operator: { run: endless } })
    const mirrors = { host: { report, readerAt: () => ({}) }, catalog: () => ({}), compiled } as unknown as Mirrors
    const task = { pieces: [[]], parameters: packRows([[]]), outerSlots: 0, session: { leftMs, settings: {} } }
    const obey = serveFragments(mirrors, { sliceMs: 1, turnMsMax: 10 })
    obey({ kind: 'start', job: 1, task: { ...task, claims: Claims.of(1).words } as unknown as Task })
  })
}

test('is given back, and leaves no deadline behind', async () => {
  expect(await firstReport(Number.POSITIVE_INFINITY)).toMatchObject({ trouble: 'it went on without a pause' })
  expect(lookUp).not.toThrow()
})

test('fails where its statement has timed out', async () => {
  expect(await firstReport(0)).toMatchObject({ kind: 'failed', code: '57014' })
})
