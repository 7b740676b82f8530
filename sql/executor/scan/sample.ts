/**
 * TABLESAMPLE (PostgreSQL 15 manual, SELECT): a part of a table's rows, by chance. Whether a row is taken is a hash of the
 * seed and of its place in the scan, BERNOULLI's or, for SYSTEM, that of its block of rows; so REPEATABLE gives the same rows
 * of a table that has not changed, and a scan that is run again within a statement gives what it gave before.
 */
import { PAGE_HEADER_BYTES, type Page } from '../../../storage/kv/kv.ts'
import { rowSpan } from '../../access/keys.ts'
import { viewOf } from '../../access/row.ts'
import type { Plan } from '../../plan/plan.ts'
import { sqlError } from '../../types/error.ts'
import type { CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import { type Execution, type Operator, Pause, type Steps } from '../operator.ts'
import { ScanSource } from './scan-source.ts'

type SamplePlan = Extract<Plan, { kind: 'sample' }>

/** Rows that SYSTEM takes or leaves together: about what lies in a page of PostgreSQL's. */
const BLOCK_ROWS = 128
const HASHES = 0x1_0000_0000

export function compileSample(plan: SamplePlan, env: CompileEnv): Operator {
  const thinned = compileThinned(plan.input, env)
  const once = { ...env, mode: 'once' as const }
  const percent = compileValue(plan.percent, once)
  const seed = plan.seed && compileValue(plan.seed, once)
  return {
    run(x) {
      const share = percent.bind(x)([]) as number | null
      if (share === null) throw sqlError('2202H', 'TABLESAMPLE parameter cannot be null')
      if (plan.method === 'system_rows') return chosen(thinned, Number(share), chance(plan, x), x)
      if (!(share >= 0 && share <= 100)) throw sqlError('2202H', 'sample percentage must be between 0 and 100')
      const given = seed?.bind(x)([]) as number | null | undefined
      if (given === null) throw sqlError('2202G', 'TABLESAMPLE REPEATABLE parameter cannot be null')
      const taken = Math.round((share / 100) * HASHES)
      const drawn = given === undefined ? chance(plan, x) : bits(given)
      const together = plan.method === 'system' ? BLOCK_ROWS : 1
      let place = 0
      return thinned(x, () => hash(Math.floor(place++ / together), drawn) < taken)
    },
  }
}

/** The same for all runs of one plan node in one statement. */
function chance(plan: SamplePlan, x: Execution): number {
  const known = x.kept.get(plan) as number | undefined
  if (known !== undefined) return known
  const drawn = Math.floor(Math.random() * HASHES)
  x.kept.set(plan, drawn)
  return drawn
}

function bits(seed: number): number {
  const view = new DataView(new ArrayBuffer(8))
  view.setFloat64(0, seed === 0 ? 0 : seed)
  return hash(view.getInt32(0), view.getInt32(4))
}

/** 32 bits in which every bit of both counts. */
function hash(value: number, seed: number): number {
  let h = Math.imul(value ^ seed ^ (seed >>> 15), 0x85ebca6b)
  h = Math.imul(h ^ (h >>> 13) ^ seed, 0xc2b2ae35)
  h = Math.imul(h ^ (h >>> 16), 0x27d4eb2f)
  return (h ^ (h >>> 15)) >>> 0
}

/** `count` rows: the table is counted, then each row is taken with the chance of those still wanted among those left. */
function* chosen(thinned: Thinned, count: number, seed: number, x: Execution): Steps {
  if (count < 0) throw sqlError('2202H', 'sample size must not be negative')
  let left = 0
  yield* thinned(x, () => {
    left++
    return false
  })
  let wanted = count
  yield* thinned(x, () => (hash(left, seed) / HASHES) * left-- < wanted && wanted-- > 0)
}

/** The rows of a plan that are taken; `isTaken` is asked for one after the other. */
type Thinned = (x: Execution, isTaken: () => boolean) => Steps

/** A table's rows are picked before they are decoded, which is most of a scan's work. */
function compileThinned(plan: Plan, env: CompileEnv): Thinned {
  if (plan.kind === 'seq-scan' && plan.filter === undefined) {
    const source = new ScanSource(plan, env)
    return function* (x, isTaken) {
      source.counted(x).scans++
      const scanner = x.txn.scan(rowSpan(env.catalog.databaseOid, source.table), { valueBytes: source.valueBytes })
      const next = (rows: number): Page | undefined => {
        const page = scanner.next(rows)
        return page && takenOf(page, isTaken)
      }
      yield* source.scanned(x, { next, close: () => scanner.close() }, source.reading(x))
    }
  }
  const input = env.compilePlan(plan, env)
  return function* (x, isTaken) {
    for (const step of input.run(x)) {
      const out = step instanceof Pause ? step : step.filter(isTaken)
      if (out instanceof Pause || out.length > 0) yield out
    }
  }
}

function takenOf({ buffer, bytes }: Page, isTaken: () => boolean): Page {
  const lengths = viewOf(buffer)
  const records: Buffer[] = []
  for (let at = 0, end = 0; at < bytes; at = end) {
    end = at + PAGE_HEADER_BYTES + lengths.getUint32(at, true) + lengths.getUint32(at + 4, true)
    if (isTaken()) records.push(buffer.subarray(at, end))
  }
  const taken = Buffer.concat(records)
  return { buffer: taken, bytes: taken.length, count: records.length }
}
