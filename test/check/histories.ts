/**
 * Histories that others recorded, for checkers that must come to the same verdict: Jepsen's runs against etcd and a key-value
 * store, from porcupine; list-append in EDN, from elle.
 */

import type { Step, Transaction } from '../../cluster-cli/check/list-append.ts'
import type { Operation } from './linearizable.ts'

// ── One register of etcd ─────────────────────────────────────────────────────────────────────────────────────────

type Call = { readonly called: number; readonly what: string; readonly value: string }

/** `INFO  jepsen.util - 3	:invoke	:cas	[0 2]`: a worker's call; its answer is `:ok`, `:fail`, or `:info` when it never came. */
export function registerHistory(log: string): Operation<string>[] {
  const open = new Map<string, Call>()
  const operations: Operation<string>[] = []
  for (const [at, line] of log.split('\n').entries()) {
    const found = /- (\d+)\s+:(\w+)\s+:(\w+)\s+(.*)$/.exec(line)
    if (found === null) continue
    const [, worker, how, what, value] = found as unknown as [string, string, string, string, string]
    if (how === 'invoke') {
      open.set(worker, { called: at, what, value })
      continue
    }
    const call = open.get(worker)!
    open.delete(worker)
    if (what === 'read' && how !== 'ok') continue
    operations.push(registerOperation(call, how === 'info' ? Infinity : at, how === 'fail', value))
  }
  for (const call of open.values())
    if (call.what !== 'read') operations.push(registerOperation(call, Infinity, false, ''))
  return operations
}

function registerOperation({ called, what, value }: Call, answered: number, failed: boolean, answer: string) {
  const [from, to] = value.slice(1, -1).split(' ')
  const steps: Record<string, (state: string) => string | undefined> = {
    read: (state) => (state === answer ? state : undefined),
    write: () => value,
    cas: (state) => (failed ? (state === from ? undefined : state) : state === from ? to : undefined),
  }
  return { called, answered, overwrites: what === 'write', step: steps[what]! }
}

// ── Keys and texts ───────────────────────────────────────────────────────────────────────────────────────────────

/** `{:process 9, :type :invoke, :f :append, :key "0", :value "x 9 0 y"}` */
export function keyHistory(log: string): (Operation<string> & { key: string })[] {
  const open = new Map<string, { readonly called: number; readonly key: string; readonly value: string }>()
  const operations: (Operation<string> & { key: string })[] = []
  const close = (
    what: string,
    { value, ...call }: { called: number; key: string; value: string },
    answered: number,
  ) => {
    const step = what === 'put' ? () => value : (state: string) => state + value
    operations.push({ ...call, answered, overwrites: what === 'put', step })
  }
  for (const [at, line] of log.split('\n').entries()) {
    const found = /:process (\d+), :type :(\w+), :f :(\w+), :key "(.*)", :value (?:nil|"(.*)")/.exec(line)
    if (found === null) continue
    const [, worker, how, what, key, value] = found as unknown as string[]
    if (how === 'invoke') {
      open.set(worker!, { called: at, key: key!, value: value ?? '' })
      continue
    }
    const call = open.get(worker!)!
    if (what !== 'get') close(what!, call, at)
    else operations.push({ ...call, answered: at, step: (state) => (state === value ? state : undefined) })
  }
  return operations
}

// ── Lists ────────────────────────────────────────────────────────────────────────────────────────────────────────

/** `{:index 1, :type :ok, :process 2, :value [[:append 4 2] [:r 5 [1 2]]]}`: the parts of EDN that these files have. */
export function listHistory(edn: string): Transaction[] {
  const began = new Map<string, number>()
  const transactions: Transaction[] = []
  for (const [at, line] of edn.split('\n').entries()) {
    const found = /:process (\d+).*?:type +:(\w+)|:type +:(\w+).*?:process (\d+)/.exec(line)
    if (found === null) continue
    const [worker, how] = [found[1] ?? found[4]!, found[2] ?? found[3]!]
    if (how === 'invoke') {
      began.set(worker, at)
      continue
    }
    const steps = [...line.matchAll(/\[\s*:(append|r) (\d+) (?:(\d+)|\[([\d ]*)\])\s*\]/g)].map(
      ([, what, list, value, values]): Step =>
        what === 'append'
          ? ['append', list!, Number(value)]
          : ['read', list!, (values!.match(/\d+/g) ?? []).map(Number)],
    )
    const outcome = how === 'ok' ? 'committed' : how === 'fail' ? 'aborted' : 'unknown'
    transactions.push({ outcome, began: began.get(worker)!, ended: outcome === 'unknown' ? Infinity : at, steps })
  }
  return transactions
}
