/** The checkers themselves: do they find what is wrong, and only that? */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { anomalies, type Level, type Step, type Transaction } from '../../cluster-cli/check/list-append.ts'
import { inCorpus } from '../conformance/corpus.ts'
import { brokenRules } from './classics.ts'
import { keyHistory, listHistory, registerHistory } from './histories.ts'
import { findWrongKey, isLinearizable, type Operation } from './linearizable.ts'

// ── Lists ────────────────────────────────────────────────────────────────────────────────────────────────────────

/** A transaction a line: when it ran, how it ended if not with a commit, `x+1` for an append and `x=1,2` for a read. */
const history = (text: string): Transaction[] =>
  text
    .trim()
    .split('\n')
    .map((line) => {
      const [, began, ended, outcome, steps] = /(\d+)-(\d+) (aborted |unknown |)(.*)/.exec(line)!
      return {
        began: Number(began),
        ended: Number(ended),
        outcome: (outcome!.trim() || 'committed') as Transaction['outcome'],
        steps: steps!.split(' ').map((step): Step => {
          const [, list, what, value] = /(\w)([+=])(.*)/.exec(step)!
          return what === '+'
            ? ['append', list!, Number(value)]
            : ['read', list!, value === '' ? [] : value!.split(',').map(Number)]
        }),
      }
    })

const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']

test.each<[name: string, from: Level | 'no level', string]>([
  ['two that follow each other', 'no level', '0-1 x+1 y+1\n2-3 x=1 x+2 x=1,2 y=1'],
  ['a commit that was not answered', 'no level', '0-1 unknown x+1\n2-3 x=1'],
  ['one that was not answered and not carried out', 'no level', '0-1 unknown x+1\n2-3 x='],
  ['a read that waited for the other one', 'no level', '0-5 x+1\n1-6 x=1\n1-3 x='],
  ['G0', 'read committed', '0-9 x+1 y+1\n0-9 x+2 y+2\n0-9 x=1,2\n0-9 y=2,1'],
  ['G1a', 'read committed', '0-1 aborted x+1\n2-3 x=1'],
  ['G1b', 'read committed', '0-9 x+1 x+2\n0-9 x=1'],
  ['G1c', 'read committed', '0-9 x+1 y=1\n0-9 y+1 x=1'],
  ['internal', 'read committed', '0-1 x+1 x='],
  ['internal', 'read committed', '0-9 x+1\n0-9 x=1 x='],
  ['internal', 'repeatable read', '0-9 x+1\n0-9 x= x=1'],
  ['duplicate elements', 'read committed', '0-1 x+1\n2-3 x=1,1'],
  ['garbage read', 'read committed', '0-1 x=7'],
  ['incompatible order', 'read committed', '0-9 x+1\n0-9 x+2\n0-9 x=1,2\n0-9 x=2'],
  ['lost append', 'read committed', '0-1 x+1\n2-3 x='],
  ['stale read', 'read committed', '0-1 x+1\n2-3 x=\n4-5 x=1'],
  // Both read the same and append to it, as a program does that counts.
  ['lost update', 'repeatable read', '0-9 x= x+1\n0-9 x= x+2\n0-9 x=1,2'],
  ['G-single', 'repeatable read', '0-9 x+1 y+1\n0-9 x= y=1'],
  ['stale read', 'read committed', '0-9 x+1\n1-2 x=1\n3-4 x='],
  // Two who see each other's write missing from different sides.
  ['G-nonadjacent', 'repeatable read', '0-9 x+1\n0-9 y+1\n0-9 x=1 y=\n0-9 x= y=1'],
  ['G2', 'serializable', '0-9 x= y+1\n0-9 y= x+1'],
  ['G2 in time', 'serializable', '0-9 x= y+1\n0-1 x+1\n2-9 y='],
])('%s: wrong at %s', (name, from, text) => {
  for (const level of LEVELS) {
    const names = anomalies(history(text), level).map((anomaly) => anomaly.name)
    const isForbidden = from !== 'no level' && LEVELS.indexOf(level) >= LEVELS.indexOf(from)
    if (isForbidden) expect(names, level).toContain(name)
    else expect(names, level).toEqual([])
  }
})

test('where reads may be old, only that is allowed', () => {
  const names = (text: string) => anomalies(history(text), 'serializable', { inTime: false }).map(({ name }) => name)
  expect(names('0-1 x+1\n2-3 x=\n4-5 x=1')).toEqual([])
  expect(names('0-1 x+1 y+1\n2-3 x=1 y=')).toEqual(['G-single'])
})

// ── Registers ────────────────────────────────────────────────────────────────────────────────────────────────────

const write = (called: number, answered: number, value: number): Operation<number> => ({
  called,
  answered,
  step: () => value,
})
const read = (called: number, answered: number, value: number): Operation<number> => ({
  called,
  answered,
  step: (state) => (state === value ? state : undefined),
})

test('a bank that is off, a long fork and a stale register are each found', () => {
  const names = (seen: object) =>
    brokenRules({ accounts: [], counters: [], register: [], ...seen }).map(({ name }) => name)
  const pairs = (text: string) => text.split(' ').map((pair) => pair.split(',').map(Number))
  expect(names({ accounts: pairs('0,0 5,-5'), counters: pairs('2,1 0,0 1,1 1,0') })).toEqual([])
  expect(names({ accounts: pairs('0,0 5,0') })).toEqual(['bank'])
  expect(names({ counters: pairs('0,0 1,0 0,1') })).toEqual(['long fork'])
  const stale = [
    { called: 1, answered: 2, step: () => 1 },
    { called: 3, answered: 4, step: (state: number) => (state === 0 ? 0 : undefined) },
  ]
  expect(names({ register: stale })).toEqual(['register'])
})

test('a write of the value that is there may come behind one that it overlaps', () => {
  const write = (value: number, called: number) => ({
    called,
    answered: called + 2,
    overwrites: true,
    step: () => value,
  })
  const read = { called: 5, answered: 6, step: (state: number) => (state === 0 ? 0 : undefined) }
  expect(isLinearizable([write(3, 1), write(0, 2), read], 0)).toBe(true)
})

test('a register', () => {
  const never = Infinity
  expect(isLinearizable([write(0, 1, 5), read(2, 3, 5)], 0)).toBe(true)
  expect(isLinearizable([write(0, 1, 5), read(2, 3, 0)], 0)).toBe(false)
  expect(isLinearizable([write(0, 9, 5), read(1, 2, 5), read(3, 4, 0)], 0)).toBe(false)
  expect(isLinearizable([write(0, 9, 5), read(1, 2, 0), read(3, 4, 5)], 0)).toBe(true)
  // What was not answered may be carried out late, or never; but not twice.
  expect(isLinearizable([write(0, never, 5), read(1, 2, 0), write(3, 4, 6), read(5, 6, 5)], 0)).toBe(true)
  expect(isLinearizable([write(0, never, 5), read(1, 2, 5), write(3, 4, 6), read(5, 6, 5)], 0)).toBe(false)
})

// ── Others' histories ────────────────────────────────────────────────────────────────────────────────────────────

const porcupine = inCorpus('porcupine')
const elle = inCorpus('elle')
if (porcupine === undefined || elle === undefined) {
  console.log("others' histories are left out: they lie in ../shared/conformance, or where CONFORMANCE says")
}

/** By porcupine's verdict; all others are not. Number 95 is empty. */
const LINEARIZABLE = [2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51, 53, 56, 67, 75, 76, 80, 87, 92, 98, 100, 101, 102]

test.runIf(porcupine !== undefined)("porcupine's verdicts", () => {
  const right: number[] = []
  for (let number = 0; number <= 102; number++) {
    const log = readFileSync(join(porcupine!, 'jepsen', `etcd_${`${number}`.padStart(3, '0')}.log`), 'utf8')
    if (log !== '' && isLinearizable(registerHistory(log), 'nil')) right.push(number)
  }
  expect(right).toEqual(LINEARIZABLE)
  for (const clients of ['c01', 'c10', 'c50']) {
    const wrong = (verdict: string) =>
      findWrongKey(keyHistory(readFileSync(join(porcupine!, 'kv', `${clients}-${verdict}.txt`), 'utf8')), '')
    expect(wrong('ok')).toBeUndefined()
    expect(wrong('bad')).toBeDefined()
  }
})

test.runIf(elle !== undefined)("elle's verdicts", () => {
  const names = (file: string, level: Level) =>
    anomalies(listHistory(readFileSync(join(elle!, file), 'utf8')), level, { inTime: false }).map(({ name }) => name)
  expect(names('paper-example.edn', 'repeatable read')).toEqual(['G-single'])
  expect(names('paper-example.edn', 'read committed')).toEqual([])
  expect(names('list-append-gh-30.edn', 'serializable')).toEqual(['G2'])
  expect(names('list-append-gh-30.edn', 'repeatable read')).toEqual([])
})
