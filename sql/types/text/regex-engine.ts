/**
 * Finds matches and divides them among the groups, as PostgreSQL does:
 *
 *     1. the leftmost place where a match begins       the automaton, read backwards over the whole text once
 *     2. the longest or shortest match from there      by the expression's preference
 *     3. what each group has of it                     each part in turn takes as much, or as little, as leaves the rest a match
 *
 * All of this is linear in the text's length, and no division has to be taken back, unless there are back-references:
 * whether the text repeats is only seen once a match is divided. Such a search may take long, so its work is counted.
 * Source: PostgreSQL manual, "Regular Expression Matching Rules".
 */
import { Alphabet, Automaton, type Subject, Work } from './regex-automaton.ts'
import { lowerPoint } from './regex-characters.ts'
import { type Expression, GROUPS, type Parsed, type Part, REFERENCES, SHORTEST } from './regex-syntax.ts'

/** Begin and end of the match and of each group in UTF-16 units; -1 for a group that took no part. */
export type Match = readonly number[]

interface Look {
  readonly behind: boolean
  readonly automaton: Automaton
}

export class Engine {
  readonly parsed: Parsed
  readonly #alphabet = new Alphabet()
  readonly #indexes = new Map<Expression, number>()
  readonly #looks: readonly Look[]
  readonly #forward = new Map<Part, Automaton>()
  readonly #backward = new Map<Part, Automaton>()
  readonly #anywhere: Automaton
  #begins: Automaton | undefined
  /** A match can only begin where the text does. */
  readonly isAnchored: boolean

  constructor(parsed: Parsed) {
    this.parsed = parsed
    const { expression } = parsed.root
    const looks = [...new Set(looksIn(expression))]
    this.#alphabet.hasBorders = hasBorder(expression)
    // Inner ones come first: the outer ones ask them.
    for (const [index, look] of looks.entries()) this.#indexes.set(look, index)
    this.isAnchored = beginsText(expression)
    this.#anywhere = new Automaton(expression, this.#alphabet, this.#indexes, { anywhere: !this.isAnchored })
    this.#looks = looks.map(({ inner, behind }) => ({
      behind,
      automaton: new Automaton(inner, this.#alphabet, this.#indexes, { anywhere: true, backwards: !behind }),
    }))
  }

  /** Whether there is a match. */
  test(s: string): boolean {
    if ((this.parsed.root.traits & REFERENCES) !== 0) return new Search(this, s).find(0) !== undefined
    if (this.#looks.length === 0) return this.#anywhere.isIn(s)
    return this.#anywhere.firstEnd(this.subject(s), 0, s.length) !== undefined
  }

  forward(part: Part): Automaton {
    return kept(this.#forward, part, () => new Automaton(part.expression, this.#alphabet, this.#indexes))
  }
  backward(part: Part): Automaton {
    const options = { backwards: true }
    return kept(this.#backward, part, () => new Automaton(part.expression, this.#alphabet, this.#indexes, options))
  }
  /** Read backwards from the text's end, it tells where matches begin. */
  get begins(): Automaton {
    const options = { backwards: true, anywhere: true }
    return (this.#begins ??= new Automaton(this.parsed.root.expression, this.#alphabet, this.#indexes, options))
  }

  subject(s: string): Subject {
    const work = new Work()
    const colors = this.#alphabet.colors(s)
    const { length } = s
    if (this.#looks.length === 0) return { length, colors, looks: undefined, work }
    const looks = new Int32Array(length + 1)
    const subject = { length, colors, looks, work }
    for (const [index, { behind, automaton }] of this.#looks.entries()) {
      const ends = behind ? automaton.ends(subject, 0, length) : automaton.ends(subject, length, 0)
      for (const at of ends) looks[at] = this.#alphabet.lookWith(looks[at]!, index)
    }
    return subject
  }
}

function kept<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = make()))
  return value
}

/** After so many divisions that failed, as many steps are spent on finding better ends to try. */
const FAILURES_MAX = 64

/** All matches of one text, from left to right. */
export class Search {
  readonly #engine: Engine
  readonly #s: string
  readonly #subject: Subject
  readonly #spans: number[]
  /** Where matches begin, the last first; those that lie behind are taken off. */
  #begins: number[] | undefined
  #failures = 0

  constructor(engine: Engine, s: string) {
    this.#engine = engine
    this.#s = s
    this.#subject = engine.subject(s)
    this.#spans = new Array<number>(2 * (engine.parsed.groups + 1)).fill(-1)
  }

  /** The leftmost match that begins at `from` or later, and later than one that was found before. */
  find(from: number): Match | undefined {
    const { root } = this.#engine.parsed
    const automaton = this.#engine.forward(root)
    const prefersShortest = (root.traits & SHORTEST) !== 0
    for (let begin = this.#begin(from); begin !== undefined; begin = this.#begin(begin + 1)) {
      if ((root.traits & REFERENCES) === 0) {
        const end = prefersShortest
          ? automaton.firstEnd(this.#subject, begin, this.#s.length)
          : automaton.lastEnd(this.#subject, begin, this.#s.length)
        if (end !== undefined) return this.#match(begin, end)
        continue
      }
      const match = this.#withReferences(begin, automaton, prefersShortest)
      if (match !== undefined) return match
    }
    return undefined
  }

  #withReferences(begin: number, automaton: Automaton, prefersShortest: boolean): Match | undefined {
    let likely = this.#likelyEnds(begin)
    const isChecked = likely === undefined
    const ends = likely ? [...likely].sort((a, b) => a - b) : automaton.ends(this.#subject, begin, this.#s.length)
    for (const end of prefersShortest ? ends : ends.reverse()) {
      if (likely?.has(end) === false || (!isChecked && automaton.lastEnd(this.#subject, begin, end) !== end)) continue
      const match = this.#match(begin, end)
      if (match !== undefined) return match
      this.#failures++
      likely ??= this.#likelyEnds(begin)
    }
    return undefined
  }

  /**
   * To an automaton `(.)\1+` is `..+`, which ends anywhere. Going through the parts with their groups' texts leaves far fewer ends,
   * those of all matches among them. Undefined: it does not pay yet, or there are too many ways.
   */
  #likelyEnds(begin: number): ReadonlySet<number> | undefined {
    if (this.#failures < FAILURES_MAX) return undefined
    const spans = this.#spans.fill(-1)
    const found = new Set<number>()
    let steps = 0
    const follow = (part: Part, from: number, next: (end: number) => void): void => {
      const ended = (end: number): void => {
        if (part.group > 0) spans.splice(2 * part.group, 2, from, end)
        next(end)
        if (part.group > 0) spans.splice(2 * part.group, 2, -1, -1)
      }
      const kind = (part.traits & (GROUPS | REFERENCES)) === 0 ? 'plain' : part.kind
      if (kind === 'concat') follow(part.children[0]!, from, (end) => follow(part.children[1]!, end, ended))
      else if (kind === 'group' || kind === 'choice') for (const child of part.children) follow(child, from, ended)
      else if (++steps <= FAILURES_MAX)
        for (const end of this.#endsOf(part, from, this.#s.length)) if (steps <= FAILURES_MAX) ended(end)
    }
    follow(this.#engine.parsed.root, begin, (end) => found.add(end))
    if (steps <= FAILURES_MAX) return found
    this.#failures = 0
    return undefined
  }

  #begin(from: number): number | undefined {
    if (this.#engine.isAnchored) return from === 0 ? 0 : undefined
    this.#begins ??= this.#engine.begins.ends(this.#subject, this.#s.length, from)
    while (this.#begins.length > 0) {
      const begin = this.#begins.at(-1)!
      if (begin >= from) return begin
      this.#begins.pop()
    }
    return undefined
  }

  #match(begin: number, end: number): Match | undefined {
    this.#spans.fill(-1)
    if (!this.#divide(this.#engine.parsed.root, begin, end)) return undefined
    return [begin, end, ...this.#spans.slice(2)]
  }

  /** Whether a part, whose expression matches this stretch, does so with its references; sets its groups. */
  #divide(part: Part, from: number, to: number): boolean {
    if ((part.traits & (GROUPS | REFERENCES)) === 0) return true
    if (!this.#divideInner(part, from, to)) return false
    if (part.group > 0) {
      this.#spans[2 * part.group] = from
      this.#spans[2 * part.group + 1] = to
    }
    return true
  }

  #divideInner(part: Part, from: number, to: number): boolean {
    switch (part.kind) {
      case 'plain':
        return true
      case 'group':
        return this.#divide(part.children[0]!, from, to)
      case 'choice':
        return part.children.some(
          (child) =>
            this.#engine.forward(child).lastEnd(this.#subject, from, to) === to && this.#divide(child, from, to),
        )
      case 'concat':
        return this.#divideConcat(part, from, to)
      case 'loop':
        return this.#divideLoop(part, from, to)
      case 'reference':
        return this.#repeats(part, from, to).includes(to)
    }
  }

  #divideConcat(part: Part, from: number, to: number): boolean {
    const [left, right] = part.children as [Part, Part]
    const begins = this.#engine.backward(right).ends(this.#subject, to, from)
    const borders = common(this.#endsOf(left, from, to), begins)
    if ((left.traits & SHORTEST) === 0) borders.reverse()
    for (const border of borders) {
      if (this.#divide(left, from, border)) {
        if (this.#divide(right, border, to)) return true
        this.#forget(left)
      }
      this.#subject.work.add(20)
    }
    return false
  }

  #endsOf(part: Part, from: number, to: number): number[] {
    if (part.kind === 'reference' && this.#spans[2 * part.target]! >= 0) return this.#repeats(part, from, to)
    return this.#engine.forward(part).ends(this.#subject, from, to)
  }

  /** Where copies of a group's text may end. An empty one is there any number of times. */
  #repeats(part: Part, from: number, to: number): number[] {
    const [begin, end] = [this.#spans[2 * part.target]!, this.#spans[2 * part.target + 1]!]
    if (begin < 0) return []
    if (begin === end) return [from]
    const ends = part.min === 0 ? [from] : []
    let at = from
    for (let count = 1; count <= part.max && at + end - begin <= to; count++) {
      if (!this.#isCopy(begin, end, at)) break
      at += end - begin
      if (count >= part.min) ends.push(at)
    }
    return ends
  }

  #isCopy(begin: number, end: number, at: number): boolean {
    const [own, other] = [this.#s.slice(begin, end), this.#s.slice(at, at + end - begin)]
    if (own === other) return true
    if (!this.#engine.parsed.flags.ignoreCase) return false
    const others = [...other]
    return [...own].every((c, i) => lowerPoint(c.codePointAt(0)!) === lowerPoint(others[i]?.codePointAt(0) ?? -1))
  }

  /**
   * Turns are tried longest first (or shortest first), the first turn's end varying slowest. A turn that takes nothing
   * serves only to reach the least count.
   */
  #divideLoop(part: Part, from: number, to: number): boolean {
    const child = part.children[0]!
    const prefersShortest = (child.traits & SHORTEST) !== 0
    if (prefersShortest && part.min === 0 && from === to) return true
    const least = Math.max(part.min, 1)
    const most = Math.max(Math.min(to - from, part.max), least)
    const isSure = (part.traits & REFERENCES) === 0
    if (isSure && from < to && part.max === Number.POSITIVE_INFINITY)
      return this.#divide(child, this.#lastTurn(part, from, to), to)
    const lost = new Set<number>() // beginnings of turns from which the end is not reached
    const borders = [from]
    const ways: number[][] = []
    let divided = 0 // turns whose groups are set
    while (borders.length > 0) {
      const turn = borders.length
      const begin = borders[turn - 1]!
      // Kept so that the next to try is the last.
      const ends = (ways[turn - 1] ??= prefersShortest
        ? this.#endsOf(child, begin, to).reverse()
        : this.#endsOf(child, begin, to))
      const end = ends.pop()
      this.#subject.work.add(20)
      divided = Math.min(divided, turn - 1)
      if (end === undefined) {
        if (isSure) lost.add(turn * (to + 1) + begin)
        ways.length = turn - 1
        borders.pop()
      } else if (end !== to) {
        const isIdle = end === begin && (turn >= least || least - turn < to - end)
        if (turn < most && !isIdle && !lost.has((turn + 1) * (to + 1) + end)) borders.push(end)
      } else if (turn >= least) {
        const failed = this.#divideTurns(child, [...borders, end], divided)
        if (failed === undefined) return true
        divided = failed
        borders.length = failed + 1
        ways.length = failed + 1
      }
    }
    return !prefersShortest && part.min === 0 && from === to
  }

  /** Where the last turn of `x*` begins. Each turn ends where the rest is `x*` again, so none has to be taken back. */
  #lastTurn(part: Part, from: number, to: number): number {
    const child = part.children[0]!
    const turn = this.#engine.forward(child)
    const borders = new Uint8Array(to - from + 1)
    for (const at of this.#engine.backward(part).ends(this.#subject, to, from)) borders[at - from] = 1
    let begin = from
    const isBorder = (at: number): boolean => at > begin && borders[at - from] === 1
    for (;;) {
      const end =
        (child.traits & SHORTEST) !== 0
          ? turn.firstEnd(this.#subject, begin, to, isBorder)
          : turn.lastEnd(this.#subject, begin, to, isBorder)
      if (end === undefined || end === to) return begin
      begin = end
    }
  }

  /** The first turn that cannot be divided, from 0. */
  #divideTurns(child: Part, borders: readonly number[], divided: number): number | undefined {
    for (let turn = divided; turn + 1 < borders.length; turn++) {
      this.#forget(child)
      if (!this.#divide(child, borders[turn]!, borders[turn + 1]!)) return turn
    }
    return undefined
  }

  #forget(part: Part): void {
    if ((part.traits & GROUPS) === 0) return
    if (part.group > 0) this.#spans[2 * part.group] = this.#spans[2 * part.group + 1] = -1
    for (const child of part.children) this.#forget(child)
  }
}

/** What a rising and a falling list have in common, rising. */
function common(rising: readonly number[], falling: readonly number[]): number[] {
  const both: number[] = []
  let j = falling.length - 1
  for (const at of rising) {
    while (j >= 0 && falling[j]! < at) j--
    if (falling[j] === at) both.push(at)
  }
  return both
}

function looksIn(expression: Expression): readonly (Expression & { kind: 'look' })[] {
  switch (expression.kind) {
    case 'look':
      return [...looksIn(expression.inner), expression]
    case 'repeat':
      return looksIn(expression.inner)
    case 'sequence':
      return expression.parts.flatMap(looksIn)
    case 'choice':
      return expression.branches.flatMap(looksIn)
    case 'empty':
    case 'character':
    case 'border':
      return []
  }
}

function hasBorder(expression: Expression): boolean {
  switch (expression.kind) {
    case 'border':
      return true
    case 'look':
    case 'repeat':
      return hasBorder(expression.inner)
    case 'sequence':
      return expression.parts.some(hasBorder)
    case 'choice':
      return expression.branches.some(hasBorder)
    case 'empty':
    case 'character':
      return false
  }
}

function beginsText(expression: Expression): boolean {
  switch (expression.kind) {
    case 'border':
      return expression.at === 'text begins'
    case 'repeat':
      return expression.min > 0 && beginsText(expression.inner)
    case 'sequence':
      return expression.parts.length > 0 && beginsText(expression.parts[0]!)
    case 'choice':
      return expression.branches.every(beginsText)
    case 'empty':
    case 'character':
    case 'look':
      return false
  }
}
