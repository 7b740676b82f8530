/**
 * Runs an expression over a text in linear time. The automaton's states are sets of places in the expression, made when
 * the text first leads to them and kept (a lazy DFA). Characters that no part of the pattern tells apart share a color,
 * so that a state's way on is one entry of a table:
 *
 *     text      a  b  7  …                 (ab|a)\d
 *     colors    0  1  2                    a, b, digits, everything else
 *     state     {0} → {1,3} → {2,3} → end
 *
 * A state holds what the character before it was (nothing, a word character, a newline), and a step sees the next one:
 * that decides ^ $ \m \y. Lookaround is found out beforehand for each place of the text. Every automaton also exists
 * backwards; that is how the beginnings of matches are found.
 */
import { lookUp, passNode, withInterludes } from '../deadline.ts'
import { type CharacterSet, isWordCharacter } from './regex-characters.ts'
import type { Expression } from './regex-syntax.ts'
import { type Border, invalid } from './regex-tokens.ts'

/** What stands beside a place in the text. */
const EDGE = 0
const OTHER = 1
const WORD = 2
const NEWLINE = 3

/** The second half of a surrogate pair: no place of its own. */
const HALF = -1

const KNOWN_END = 0x800 // colors below are kept in a table, others in a map
const COLORS_MAX = 0x7fff // PostgreSQL's bound, and what `Subject.colors` holds
const PLACES_MAX = 500_000 // of all automata of a pattern; PostgreSQL's bound
const CELLS_MAX = 1 << 18 // of a table of states; then it begins anew
const WORK_MAX = 60_000_000 // steps for one text: about a second's work
const LOOK_MASK = 0x1ffff // characters between two looks up, less one
const KNOWN_STEPS = 8 // that are in a table take as long as one that must be worked out

/** Which characters a pattern tells apart. Shared by all its automata. */
export class Alphabet {
  readonly #sets = new Map<CharacterSet, number>()
  readonly #known = new Int16Array(KNOWN_END).fill(-1)
  readonly #others = new Map<number, number>()
  readonly #byMembership = new Map<string, number>()
  /** Of each color: the sets that hold it; and its kind. */
  readonly members: ReadonlySet<number>[] = []
  readonly kinds: number[] = []
  /** Of each look: which lookarounds hold, and the looks with one more. In the first, none does. */
  readonly looks: { readonly holding: readonly number[]; readonly further: number[] }[] = [{ holding: [], further: [] }]
  /** Whether borders are asked for; else all kinds are one. */
  hasBorders = false
  /** Places of all automata. */
  places = 0

  set(characters: CharacterSet): number {
    let index = this.#sets.get(characters)
    if (index === undefined) this.#sets.set(characters, (index = this.#sets.size))
    return index
  }

  /** The look in which this lookaround holds too. They are added in their order. */
  lookWith(look: number, index: number): number {
    const { holding, further } = this.looks[look]!
    return (further[index] ??= this.looks.push({ holding: [...holding, index], further: [] }) - 1)
  }

  color(point: number): number {
    if (point < KNOWN_END) {
      const known = this.#known[point]!
      return known >= 0 ? known : (this.#known[point] = this.#find(point))
    }
    let color = this.#others.get(point)
    if (color === undefined) this.#others.set(point, (color = this.#find(point)))
    return color
  }

  #find(point: number): number {
    // Whoever asks holds a state of an automaton, which another session's text could make it forget.
    withInterludes(passNode, false)
    const members: number[] = []
    this.#sets.forEach((index, set) => {
      if (set(point)) members.push(index)
    })
    const kind = !this.hasBorders ? OTHER : point === 10 ? NEWLINE : isWordCharacter(point) ? WORD : OTHER
    const key = `${kind}:${members.join()}`
    let color = this.#byMembership.get(key)
    if (color === undefined) {
      if (this.members.length > COLORS_MAX) throw invalid('too many colors')
      color = this.members.push(new Set(members)) - 1
      this.kinds.push(kind)
      this.#byMembership.set(key, color)
    }
    return color
  }

  /** A color for each UTF-16 unit. */
  colors(s: string): Int16Array {
    const colors = new Int16Array(s.length)
    for (let i = 0; i < s.length; i++) {
      if ((i & LOOK_MASK) === LOOK_MASK) lookUp()
      const unit = s.charCodeAt(i)
      if ((unit & 0xfc00) === 0xd800 && i + 1 < s.length) {
        colors[i] = this.color(s.codePointAt(i)!)
        colors[++i] = HALF
      } else colors[i] = this.color(unit)
    }
    return colors
  }
}

/** A text as the automata of a pattern see it. */
export interface Subject {
  readonly length: number
  readonly colors: Int16Array
  /** For each place, which lookarounds hold there, as `Alphabet.looks` has it; undefined when the pattern has none. */
  readonly looks: Int32Array | undefined
  readonly work: Work
}

/** How much has been done for a text, by all automata. */
export class Work {
  #steps = 0
  #asked = 0

  add(steps: number): void {
    this.#steps += steps
    if (this.#steps - this.#asked < 100_000) return
    this.#asked = this.#steps
    lookUp()
    if (this.#steps > WORK_MAX) throw invalid('regular expression is too complex')
  }
}

type Place =
  | { readonly kind: 'character'; readonly set: number; readonly next: number }
  | { readonly kind: 'ways'; readonly next: number[] }
  | { readonly kind: 'border'; readonly at: Border; readonly next: number }
  | { readonly kind: 'look'; readonly index: number; readonly negative: boolean; readonly next: number }
  | { readonly kind: 'end' }

interface State {
  /** Where characters have led, in order. */
  readonly places: readonly number[]
  /** What the character was. */
  readonly kind: number
  /** By look: whether a match ends here if the text does. */
  ends: boolean[] | undefined
}

const DEAD = 0
/** In a table: not worked out yet. Else twice the next state, and one when a match ends before the character. */
const UNKNOWN = -1

export class Automaton {
  readonly #alphabet: Alphabet
  readonly #backwards: boolean
  /** A match may begin anywhere: its beginning is added at each place. */
  readonly #anywhere: boolean
  readonly #places: Place[] = []
  readonly #start: number
  #states: State[] = []
  /** The first state, by what stands before it. */
  #starts: number[] = []
  #byKey = new Map<string, number>()
  #table = new Int32Array(0)
  /** How many colors fit in a row, and how many rows a state has: one for each look. */
  #width = 8
  #looks = 1
  readonly #marks: Uint32Array
  #mark = 0

  constructor(
    expression: Expression,
    alphabet: Alphabet,
    looks: Map<Expression, number>,
    options: { readonly backwards?: boolean; readonly anywhere?: boolean } = {},
  ) {
    this.#alphabet = alphabet
    this.#backwards = options.backwards ?? false
    this.#anywhere = options.anywhere ?? false
    this.#start = this.#add(expression, this.#place({ kind: 'end' }), looks)
    this.#marks = new Uint32Array(this.#places.length)
    this.#forget()
  }

  /** The places where a match that begins at `from` may end, in the order of reading, up to and with `to`. */
  ends(subject: Subject, from: number, to: number): number[] {
    const found: number[] = []
    this.#run(subject, from, to, (at) => {
      found.push(at)
      return false
    })
    return found
  }

  /** The first or last of them; with `accepts`, of those that it accepts. */
  firstEnd(subject: Subject, from: number, to: number, accepts?: (at: number) => boolean): number | undefined {
    let found: number | undefined
    this.#run(subject, from, to, (at) => {
      if (accepts?.(at) === false) return false
      found = at
      return true
    })
    return found
  }
  lastEnd(subject: Subject, from: number, to: number, accepts?: (at: number) => boolean): number | undefined {
    let found: number | undefined
    this.#run(subject, from, to, (at) => {
      if (accepts?.(at) === false) return false
      found = at
      return false
    })
    return found
  }

  /** Whether the text has a match: for patterns without lookaround, with no more memory than the automaton's. */
  isIn(s: string): boolean {
    const alphabet = this.#alphabet
    const work = new Work()
    let state = this.#startState(EDGE)
    for (let i = 0; i < s.length; i++) {
      if ((i & LOOK_MASK) === LOOK_MASK) state = this.#looked(state)
      let point = s.charCodeAt(i)
      if ((point & 0xfc00) === 0xd800 && i + 1 < s.length) point = s.codePointAt(i++)!
      const color = alphabet.color(point)
      let step = color < this.#width ? this.#table[state * this.#width + color]! : UNKNOWN
      if (step === UNKNOWN) step = this.#work(state, color, 0, work)
      if ((step & 1) !== 0) return true
      state = step >> 1
      if (state === DEAD) return false
    }
    return this.#endsIn(state, 0)
  }

  /** Reads from a place to another and tells where a match ends; stops when `ended` says so. */
  #run(subject: Subject, from: number, to: number, ended: (at: number) => boolean): void {
    const { colors, looks, length, work } = subject
    const step = this.#backwards ? -1 : 1
    const before = this.#backwards ? from : from - 1 // the unit before the first place, in the order of reading
    let state = this.#startState(this.#kindAt(colors, before))
    let at = from
    for (; ; at += step) {
      const unit = this.#backwards ? at - 1 : at
      if ((at & LOOK_MASK) === LOOK_MASK) state = this.#looked(state)
      const look = looks === undefined ? 0 : looks[at]!
      if (unit < 0 || unit >= length) {
        if (this.#endsIn(state, look)) ended(at)
        break
      }
      const color = colors[unit]!
      if (color === HALF) {
        // Backwards the pair's color is at its first half, and the place between them is none.
        if (!this.#backwards) continue
        const whole = colors[unit - 1]!
        const entry = this.#entry(state, whole, look, work)
        if (((entry & 1) !== 0 && ended(at)) || at === to) break
        state = entry >> 1
        at--
      } else {
        const entry = this.#entry(state, color, look, work)
        if (((entry & 1) !== 0 && ended(at)) || at === to) break
        state = entry >> 1
      }
      if (state === DEAD) break
    }
    work.add(Math.abs(at - from) / KNOWN_STEPS)
  }

  #kindAt(colors: Int16Array, unit: number): number {
    if (unit < 0 || unit >= colors.length) return EDGE
    const color = colors[unit]!
    return this.#alphabet.kinds[color === HALF ? colors[unit - 1]! : color]!
  }

  #entry(state: number, color: number, look: number, work: Work): number {
    if (color < this.#width && look < this.#looks) {
      const known = this.#table[(state * this.#looks + look) * this.#width + color]!
      if (known !== UNKNOWN) return known
    }
    return this.#work(state, color, look, work)
  }

  /** Works out a step and keeps it. */
  #work(state: number, color: number, look: number, work: Work): number {
    const { places, kind } = this.#states[state]!
    const next = this.#alphabet.kinds[color]!
    const members = this.#alphabet.members[color]!
    const reached: number[] = []
    let seen = 20
    const ends = this.#reach(places, kind, next, look, (set, to) => {
      seen++
      if (members.has(set)) reached.push(to)
    })
    work.add(seen)
    if (this.#anywhere) reached.push(this.#start)
    this.#fit(color, look)
    const entry = this.#state(reached, next) * 2 + (ends ? 1 : 0)
    // A full table has begun anew meanwhile, and the old state is gone.
    if (this.#states[state]?.places === places) {
      this.#table[(state * this.#looks + look) * this.#width + color] = entry
    }
    return entry
  }

  /** Looks up; the same state afterwards: another text may have made the table begin anew meanwhile. */
  #looked(state: number): number {
    const { places, kind } = this.#states[state]!
    lookUp()
    return this.#states[state]?.places === places ? state : this.#state(places, kind)
  }

  #endsIn(state: number, look: number): boolean {
    const last = this.#states[state]!
    last.ends ??= []
    return (last.ends[look] ??= this.#reach(last.places, last.kind, EDGE, look, () => {}))
  }

  /** Follows all ways that take no character; tells whether the end is reached. */
  #reach(
    from: readonly number[],
    before: number,
    after: number,
    look: number,
    character: (set: number, next: number) => void,
  ): boolean {
    const mark = ++this.#mark
    const marks = this.#marks
    const stack = [...from].reverse()
    let ends = false
    while (stack.length > 0) {
      const at = stack.pop()!
      if (marks[at] === mark) continue
      marks[at] = mark
      const place = this.#places[at]!
      switch (place.kind) {
        case 'end':
          ends = true
          break
        case 'character':
          character(place.set, place.next)
          break
        case 'ways':
          for (const next of place.next) stack.push(next)
          break
        case 'border':
          if (this.#backwards ? holds(place.at, after, before) : holds(place.at, before, after)) stack.push(place.next)
          break
        case 'look':
          if (this.#alphabet.looks[look]!.holding.includes(place.index) !== place.negative) stack.push(place.next)
          break
      }
    }
    return ends
  }

  #startState(before: number): number {
    // Finding it may replace the list.
    const state = this.#starts[before] ?? this.#state([this.#start], before)
    return (this.#starts[before] = state)
  }

  #state(reached: readonly number[], kind: number): number {
    if (reached.length === 0) return DEAD
    const places = reached.length === 1 ? reached : [...new Set(reached)].sort((a, b) => a - b)
    const key = `${kind}:${places.join()}`
    const known = this.#byKey.get(key)
    if (known !== undefined) return known
    const size = this.#width * this.#looks
    if ((this.#states.length + 1) * size > CELLS_MAX && this.#states.length > 16) this.#forget()
    const state = this.#states.push({ places, kind, ends: undefined }) - 1
    this.#byKey.set(key, state)
    this.#grow()
    return state
  }

  #forget(): void {
    this.#states = [{ places: [], kind: EDGE, ends: undefined }]
    this.#starts = []
    this.#byKey = new Map()
    this.#table = new Int32Array(0)
    this.#grow()
  }

  #grow(): void {
    const cells = this.#states.length * this.#width * this.#looks
    if (cells <= this.#table.length) return
    const table = new Int32Array(2 * cells).fill(UNKNOWN)
    table.set(this.#table)
    this.#table = table
  }

  /** Makes the rows longer when a new color came up. */
  #fit(color: number, look: number): void {
    if (color < this.#width && look < this.#looks) return
    while (color >= this.#width) this.#width *= 2
    while (look >= this.#looks) this.#looks *= 2
    this.#table = new Int32Array(0)
    this.#grow()
  }

  #place(place: Place): number {
    if (++this.#alphabet.places > PLACES_MAX) throw invalid('regular expression is too complex')
    return this.#places.push(place) - 1
  }

  /** Adds an expression's places in front of `next` and returns the first. */
  #add(expression: Expression, next: number, looks: Map<Expression, number>): number {
    switch (expression.kind) {
      case 'empty':
        return next
      case 'character':
        return this.#place({ kind: 'character', set: this.#alphabet.set(expression.set), next })
      case 'sequence': {
        const parts = this.#backwards ? expression.parts : expression.parts.toReversed()
        return parts.reduce((after, part) => this.#add(part, after, looks), next)
      }
      case 'choice':
        return this.#place({
          kind: 'ways',
          next: expression.branches.map((branch) => this.#add(branch, next, looks)),
        })
      case 'border':
        return this.#place({ kind: 'border', at: expression.at, next })
      case 'look':
        return this.#place({ kind: 'look', index: looks.get(expression)!, negative: expression.negative, next })
      case 'repeat':
        return this.#addRepeat(expression, next, looks)
    }
  }

  /** x{2,4} is x x (x (x)?)?, x{2,} is x x x* */
  #addRepeat(
    { inner, min, max }: Expression & { kind: 'repeat' },
    next: number,
    looks: Map<Expression, number>,
  ): number {
    let after = next
    if (max === Number.POSITIVE_INFINITY) {
      const ways: number[] = [next]
      after = this.#place({ kind: 'ways', next: ways })
      ways.push(this.#add(inner, after, looks))
    } else {
      for (let i = min; i < max; i++) {
        after = this.#place({ kind: 'ways', next: [next, this.#add(inner, after, looks)] })
      }
    }
    for (let i = 0; i < min; i++) after = this.#add(inner, after, looks)
    return after
  }
}

function holds(border: Border, before: number, after: number): boolean {
  switch (border) {
    case 'text begins':
      return before === EDGE
    case 'text ends':
      return after === EDGE
    case 'line begins':
      return before === EDGE || before === NEWLINE
    case 'line ends':
      return after === EDGE || after === NEWLINE
    case 'word begins':
      return before !== WORD && after === WORD
    case 'word ends':
      return before === WORD && after !== WORD
    case 'word edge':
      return (before === WORD) !== (after === WORD)
    case 'no word edge':
      return (before === WORD) === (after === WORD)
  }
}
