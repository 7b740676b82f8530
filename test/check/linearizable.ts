/**
 * Is there an order in which these operations could have been carried out one after the other, each at a moment between its call
 * and its answer? As Wing and Gong try it, with Lowe's memory of what was tried:
 *
 *     a  ├─ write 1 ─┤
 *     b       ├─ write 2 ─┤       The first to happen was called before any answer came: a or b. Take one, and go on with the
 *     c                ├─ 1 ─┤    rest; where nothing fits, take the last one back.
 *
 * Keys that nothing connects are checked one by one: `findWrongKey`.
 */
export interface Operation<State extends string | number> {
  /** Moments of any clock that all share. */
  readonly called: number
  /** Infinity: no answer came. It may have been carried out at any time since, or never. */
  readonly answered: number
  /** It fits any state. Where it changes nothing now, it may still have changed a later one. */
  readonly overwrites?: boolean
  /** The state after it; undefined where its answer could not have been given. */
  step(state: State): State | undefined
}

/** Takes a stack frame for each operation: some thousand are enough for it. */
export function isLinearizable<State extends string | number>(
  operations: readonly Operation<State>[],
  initial: State,
): boolean {
  // In this order they mostly happened; and what was never answered is tried last.
  const sorted = operations.toSorted((a, b) => a.answered - b.answered || a.called - b.called)
  const answered = sorted.filter((operation) => operation.answered < Infinity).length
  const taken = Buffer.alloc(sorted.length)
  const tried = new Set<string>()

  /** `first`: all before it are taken. `end`: none from there on is. */
  function goesOn(state: State, first: number, end: number): boolean {
    while (taken[first] === 1) first++
    if (first >= answered) return true
    const situation = `${first} ${taken.latin1Slice(first, end)}${state}`
    if (tried.has(situation)) return false
    tried.add(situation)
    const deadline = sorted[first]!.answered
    const changes: { readonly at: number; readonly next: State }[] = []
    for (let at = first; at < sorted.length; at++) {
      if (taken[at] === 1 || sorted[at]!.called > deadline) continue
      const next = sorted[at]!.step(state)
      if (next === undefined) continue
      if (next !== state || sorted[at]!.overwrites === true) changes.push({ at, next })
      else if (at < answered) {
        // What fits and changes nothing can as well happen now.
        changes.splice(0, Infinity, { at, next })
        break
      }
    }
    for (const { at, next } of changes) {
      taken[at] = 1
      if (goesOn(next, first, Math.max(end, at + 1))) return true
      taken[at] = 0
    }
    return false
  }
  return goesOn(initial, 0, 0)
}

/** A key whose operations have no such order. */
export function findWrongKey<State extends string | number>(
  operations: readonly (Operation<State> & { readonly key: string })[],
  initial: State,
): string | undefined {
  const keys = [...new Set(operations.map(({ key }) => key))]
  return keys.find((key) => {
    const those = operations.filter((operation) => operation.key === key)
    return !isLinearizable(those, initial)
  })
}
