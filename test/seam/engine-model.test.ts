/** Under random operations every engine agrees with a model: every version in a plain map. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ScanOptions } from '../../storage/engine/engine.ts'
import { rowsOf } from '../../storage/engine/page.ts'
import { key as k, timestamp as t } from '../../storage/keys/brand.ts'
import { bytes, END, engines, get, START, scan, write } from './engines.ts'

type Model = Map<string, Map<number, string>>

/** What a scan of the model returns, in the words of `scan`. */
function modelScan(model: Model, from: string, to: string, at: number, options: Partial<ScanOptions>): string[] {
  const rows: string[] = []
  for (const rowKey of [...model.keys()].filter((each) => each >= from && each < to).sort()) {
    const seen = [...model.get(rowKey)!].filter(([time]) => time <= at).sort(([a], [b]) => b - a)
    const wanted = options.versions ? seen : seen.slice(0, 1).filter(([, value]) => value !== '' || options.tombstones)
    rows.push(...wanted.map(([time, value]) => `${rowKey}@${time}=${value}`))
  }
  return options.reverse ? rows.reverse() : rows
}

/** Drops the versions that nobody who reads at `oldest` or later sees. */
function forget(model: Model, from: string, to: string, oldest: number): void {
  for (const [rowKey, history] of model) {
    if (rowKey < from || rowKey >= to) continue
    const old = [...history].filter(([time]) => time <= oldest).sort(([a], [b]) => b - a)
    for (const [time] of old.slice(old[0]?.[1] === '' ? 0 : 1)) history.delete(time)
  }
}

const someKey = fc.string({ unit: fc.constantFrom('a', 'b', '\0', '\xff'), maxLength: 3 })
const someTime = fc.integer({ min: 1, max: 40 })
const change = fc.oneof(
  fc.record({
    kind: fc.constant('put' as const),
    rowKey: someKey,
    at: someTime,
    value: fc.string({ minLength: 1, maxLength: 4, unit: fc.constantFrom('x', 'y') }),
  }),
  fc.record({ kind: fc.constant('remove' as const), rowKey: someKey, at: someTime }),
  fc.record({ kind: fc.constant('purge' as const), rowKey: someKey, at: someTime }),
  fc.record({ kind: fc.constant('purgeRange' as const), from: someKey, to: someKey }),
)
const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ kind: fc.constant('write' as const), changes: fc.array(change, { maxLength: 12 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('flush' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('compact' as const) }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('rewrite' as const), from: someKey, to: someKey, oldest: someTime }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('read' as const),
      from: someKey,
      to: someKey,
      at: someTime,
      rows: fc.integer({ min: 1, max: 9 }),
      reverse: fc.boolean(),
      tombstones: fc.boolean(),
      versions: fc.boolean(),
    }),
  },
)

test.each(Object.keys(engines))(
  '%s agrees with a plain map',
  async (name) => {
    // One engine for all runs: each run purges what was there, so that iterators and files of earlier runs take part.
    const engine = engines[name]!()
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 25 }), async (steps) => {
        const model: Model = new Map()
        await write(engine, (b) => b.purgeRange(START, END))
        let hasPurged = true
        for (const each of steps) {
          if (each.kind === 'flush') await engine.flush()
          else if (each.kind === 'compact') await engine.compact()
          else if (each.kind === 'rewrite') {
            const { from, to, oldest } = each
            // A store never writes an older version where it has purged a span; these steps do.
            if (hasPurged) await engine.compact()
            hasPurged = false
            expect(await engine.rewrite(k(from), k(to), t(oldest))).toBeGreaterThanOrEqual(0)
            forget(model, from, to, oldest)
          } else if (each.kind === 'write') {
            await write(engine, (b) => {
              for (const c of each.changes) {
                if (c.kind === 'purgeRange') {
                  hasPurged = true
                  b.purgeRange(k(c.from), k(c.to))
                  for (const rowKey of [...model.keys()]) if (rowKey >= c.from && rowKey < c.to) model.delete(rowKey)
                  continue
                }
                const history = model.get(c.rowKey) ?? new Map<number, string>()
                model.set(c.rowKey, history)
                if (c.kind === 'put') b.put(k(c.rowKey), t(c.at), bytes(c.value))
                else if (c.kind === 'remove') b.remove(k(c.rowKey), t(c.at))
                else b.purge(k(c.rowKey), t(c.at))
                if (c.kind === 'purge') history.delete(c.at)
                else history.set(c.at, c.kind === 'put' ? c.value : '')
              }
            })
          } else {
            const { from, to, at, rows, ...options } = each
            const expected = modelScan(model, from, to, at, options)
            expect(scan(engine, at, { from: k(from), to: k(to), ...options }, rows)).toEqual(expected)
            const one = modelScan(model, from, `${from}\0`, at, {})[0]
            const found = get(engine, from, at)
            expect(found && `${from}@${found.split('@')[1]}=${found.split('@')[0]}`).toBe(one)
            const history = [...(model.get(from) ?? [])].sort(([a], [b]) => b - a)[0]
            expect(engine.newest(k(from))).toEqual(history && { timestamp: history[0], deleted: history[1] === '' })
            const newer = [...model].some(
              ([rowKey, times]) => rowKey >= from && rowKey < to && [...times.keys()].some((time) => time > at),
            )
            expect(engine.changedSince(k(from), k(to), t(at))).toBe(newer)
            const asked = [to, from, 'a']
            expect(
              rowsOf(engine.getMany(asked.map(k), t(at))).map((row) => `${row.key}@${row.timestamp}=${row.value}`),
            ).toEqual(asked.flatMap((rowKey) => modelScan(model, rowKey, `${rowKey}\0`, at, {})))
          }
        }
      }),
      { numRuns: 150 },
    )
    await engine.close()
  },
  120_000,
)
