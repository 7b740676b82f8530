/**
 * The parser of regular expressions. It makes two things of a text:
 *
 *     Expression   what matches: data for the automaton (regex-automaton.ts), which knows no groups
 *     Part         how a match is divided among the groups (regex-engine.ts): only the parts whose borders matter,
 *                  each with the expression it must match
 *
 *     (a+?)b*c   →   concat ── plain (a+?)  group 1, prefers the shortest
 *                        └──── plain b*c
 *
 * Which parts are kept together decides which of several possible divisions is taken, so it follows PostgreSQL's rules to
 * the letter: a branch is one part until something in it has a group, a reference, or another preference for long or short
 * than what came before; it is divided there and the rest of the branch begins anew.
 * Source: PostgreSQL manual, "Regular Expression Matching Rules".
 */

import { passNode } from '../deadline.ts'
import { entryOf } from '../entry.ts'
import { type CharacterSet, CLASSES, COLLATING, lowerPoint, rangeIgnoringCase, upperPoint } from './regex-characters.ts'
import { type Border, classNamed, invalid, type RegexFlags, type Token, TokenReader } from './regex-tokens.ts'

export type Expression =
  | { readonly kind: 'empty' }
  /** `point`: the character that was written, which stands for both its cases where case does not matter. */
  | { readonly kind: 'character'; readonly set: CharacterSet; readonly point?: number }
  | { readonly kind: 'sequence'; readonly parts: readonly Expression[] }
  | { readonly kind: 'choice'; readonly branches: readonly Expression[] }
  | { readonly kind: 'repeat'; readonly inner: Expression; readonly min: number; readonly max: number }
  | { readonly kind: 'border'; readonly at: Border }
  | { readonly kind: 'look'; readonly inner: Expression; readonly behind: boolean; readonly negative: boolean }

export interface Part {
  readonly kind: 'plain' | 'concat' | 'choice' | 'loop' | 'reference' | 'group'
  readonly expression: Expression
  /** LONGEST, SHORTEST, MIXED, GROUPS, REFERENCES. */
  readonly traits: number
  readonly children: readonly Part[]
  /** The group whose borders are this part's; 0 for none. */
  readonly group: number
  /** Of a loop and a reference: how often. */
  readonly min: number
  readonly max: number
  /** The group that a reference repeats. */
  readonly target: number
}

export interface Parsed {
  readonly root: Part
  readonly groups: number
  readonly flags: RegexFlags
}

/** What a part prefers, and what is somewhere in it. */
const LONGEST = 1
export const SHORTEST = 2
const MIXED = 4
export const GROUPS = 8
export const REFERENCES = 16
const PREFERENCE = LONGEST | SHORTEST

/** What of its parts' traits a whole has: long and short together are a mixture. */
const raised = (traits: number): number =>
  (traits & (MIXED | GROUPS | REFERENCES)) | ((traits & PREFERENCE) === PREFERENCE ? MIXED : 0)
const combined = (first: number, second: number): number => raised(first | second) | preferred(first, second)
const preferred = (first: number, second: number): number => first & PREFERENCE || second & PREFERENCE
const mustDivide = (traits: number): boolean => (traits & (MIXED | GROUPS | REFERENCES)) !== 0

const REPEAT_MAX = 255
const HYPHEN = 45
const DEPTH_MAX = 1000 // parentheses in parentheses
const NODES_MAX = 1_000_000 // twice the places that its automata may have

/** One thing of a branch with its quantifier. */
interface Item {
  readonly part: Part
  readonly kind: 'simple' | 'group' | 'reference' | 'constraint'
  readonly min: number
  readonly max: number
  readonly preference: number
}

const EMPTY: Expression = { kind: 'empty' }
const plainPart = (expression: Expression, traits: number): Part => ({
  kind: 'plain',
  expression,
  traits,
  children: [],
  group: 0,
  min: 1,
  max: 1,
  target: 0,
})

// What is empty is left out: it takes no place in an automaton, so nothing would bound the work on its copies.
function sequence(all: readonly Expression[]): Expression {
  const parts = all.filter((part) => part !== EMPTY)
  return parts.length === 0 ? EMPTY : parts.length === 1 ? parts[0]! : { kind: 'sequence', parts }
}
const choice = (branches: readonly Expression[]): Expression => ({ kind: 'choice', branches: [...new Set(branches)] })
const repeat = (inner: Expression, min: number, max: number): Expression =>
  max === 0 || inner === EMPTY ? EMPTY : min === 1 && max === 1 ? inner : { kind: 'repeat', inner, min, max }

export function parseRegex(text: string, flags: RegexFlags): Parsed {
  return new Parser(text, flags).whole()
}

class Parser {
  readonly #tokens: TokenReader
  readonly #flags: RegexFlags
  /** Groups that are closed, for references. */
  readonly #closed: (Part | undefined)[] = []
  readonly #characterSets = new Map<number, CharacterSet>()
  /** Lookaround inside which the parser is: groups set nothing there. */
  #looks = 0
  #depth = 0
  #nodes = 0

  constructor(text: string, flags: RegexFlags) {
    this.#tokens = new TokenReader(text, flags)
    this.#flags = this.#tokens.flags
  }

  whole(): Parsed {
    const root = this.#choice(false)
    return { root, groups: this.#tokens.groups, flags: this.#flags }
  }

  get #token(): Token {
    return this.#tokens.current
  }
  #eat(kind: Token['kind']): boolean {
    if (this.#token.kind !== kind) return false
    this.#tokens.next()
    return true
  }

  #addNode(): void {
    if (++this.#nodes > NODES_MAX) throw invalid('regular expression is too complex')
    passNode()
  }

  /** Branches up to the end, or to the parenthesis that ends the group. */
  #choice(inGroup: boolean): Part {
    if (++this.#depth > DEPTH_MAX) throw invalid('regular expression is too complex')
    const branches: Part[] = []
    let traits = LONGEST
    do {
      this.#addNode()
      const branch = divided(this.#branch(inGroup), 0)
      branches.push(branch)
      traits |= raised(traits | branch.traits)
    } while (this.#eat('|'))
    if (inGroup && !this.#eat(')')) throw invalid('parentheses () not balanced')
    this.#depth--
    if (branches.length === 1) return branches[0]!
    const whole = plainPart(choice(branches.map((branch) => branch.expression)), traits)
    return mustDivide(traits) ? { ...whole, kind: 'choice', children: branches } : whole
  }

  #branch(inGroup: boolean): readonly Item[] {
    const items: Item[] = []
    while (this.#token.kind !== '|' && this.#token.kind !== 'end' && !(inGroup && this.#token.kind === ')')) {
      items.push(this.#item())
    }
    return items
  }

  #item(): Item {
    this.#addNode()
    const token = this.#token
    if (token.kind === 'border' || token.kind === 'look') {
      this.#tokens.next()
      const expression = token.kind === 'border' ? token : this.#look(token)
      return { part: plainPart(expression, 0), kind: 'constraint', min: 1, max: 1, preference: 0 }
    }
    const { part, kind } = this.#atom(token)
    return { part, kind, ...this.#quantifier() }
  }

  #look({ behind, negative }: Token & { kind: 'look' }): Expression {
    this.#looks++
    const { expression: inner } = this.#choice(true)
    this.#looks--
    return { kind: 'look', inner, behind, negative }
  }

  #atom(token: Token): { part: Part; kind: Item['kind'] } {
    switch (token.kind) {
      case '(':
        return this.#group(token.plain || this.#looks > 0)
      case 'reference':
        return { part: this.#reference(token.group), kind: 'reference' }
      case '[':
        this.#tokens.next()
        return this.#characters(this.#brackets(token.plain))
      case '.':
        this.#tokens.next()
        return this.#characters(this.#flags.newlineStops ? (point) => point !== 10 : () => true)
      case 'class': {
        this.#tokens.next()
        return this.#characters(this.#classOf(token))
      }
      case 'character':
        this.#tokens.next()
        return this.#characters(this.#one(token.point), token.point)
      case ')':
        // Legal in extended expressions by an oversight of the standard.
        if (this.#flags.flavor !== 'extended') throw invalid('parentheses () not balanced')
        this.#tokens.next()
        return this.#characters((point) => point === 41)
      default:
        throw invalid('quantifier operand invalid')
    }
  }

  #characters(set: CharacterSet, point?: number): { part: Part; kind: 'simple' } {
    const expression: Expression = { kind: 'character', set, ...(point === undefined ? {} : { point }) }
    return { part: plainPart(expression, 0), kind: 'simple' }
  }

  #group(isPlain: boolean): { part: Part; kind: 'simple' | 'group' } {
    const group = isPlain ? 0 : ++this.#tokens.groups
    this.#tokens.next()
    const inner = this.#choice(true)
    if (group === 0) return { part: inner, kind: 'simple' }
    const traits = inner.traits | GROUPS
    const part: Part =
      inner.group === 0
        ? { ...inner, traits, group }
        : { ...plainPart(inner.expression, traits), kind: 'group', children: [inner], group }
    this.#closed[group] = part
    return { part, kind: 'group' }
  }

  #reference(target: number): Part {
    const group = this.#closed[target]
    if (this.#looks > 0 || group === undefined) throw invalid('invalid backreference number')
    this.#tokens.next()
    return { ...plainPart(this.#copy(group.expression), REFERENCES), kind: 'reference', target }
  }

  /** A reference repeats the text, not the places where it stood. Each group of `(a)(\1\1)(\2\2)` is twice the one before. */
  #copy(expression: Expression): Expression {
    this.#addNode()
    switch (expression.kind) {
      case 'border':
      case 'look':
        return EMPTY
      case 'sequence':
        return sequence(expression.parts.map((part) => this.#copy(part)))
      case 'choice':
        return choice(expression.branches.map((branch) => this.#copy(branch)))
      case 'repeat':
        return repeat(this.#copy(expression.inner), expression.min, expression.max)
      case 'empty':
      case 'character':
        return expression
    }
  }

  #quantifier(): Pick<Item, 'min' | 'max' | 'preference'> {
    const token = this.#token
    if (token.kind === '*' || token.kind === '+' || token.kind === '?') {
      this.#tokens.next()
      return {
        min: token.kind === '+' ? 1 : 0,
        max: token.kind === '?' ? 1 : Number.POSITIVE_INFINITY,
        preference: token.greedy ? LONGEST : SHORTEST,
      }
    }
    if (token.kind !== '{') return { min: 1, max: 1, preference: 0 }
    this.#tokens.next()
    const min = this.#count()
    let max = min
    // {m} leaves the preference to what it repeats, {m,m} does not.
    const isFixed = !this.#eat(',')
    if (!isFixed) {
      max = this.#token.kind === 'digit' ? this.#count() : Number.POSITIVE_INFINITY
      if (min > max) throw invalid('invalid repetition count(s)')
    }
    const close = this.#token
    if (close.kind !== '}') throw invalid('invalid repetition count(s)')
    this.#tokens.next()
    return { min, max, preference: isFixed ? 0 : close.greedy ? LONGEST : SHORTEST }
  }

  #count(): number {
    let count = 0
    for (let token = this.#token; token.kind === 'digit'; token = this.#token) {
      count = count * 10 + token.value
      if (count > REPEAT_MAX) throw invalid('invalid repetition count(s)')
      this.#tokens.next()
    }
    return count
  }

  #one(point: number): CharacterSet {
    let set = this.#characterSets.get(point)
    if (set === undefined) this.#characterSets.set(point, (set = this.#makeOne(point)))
    return set
  }

  #makeOne(point: number): CharacterSet {
    if (!this.#flags.ignoreCase) return (other) => other === point
    if (point > 0x10ffff) return () => false
    const [small, capital] = [lowerPoint(point), upperPoint(point)]
    return (other) => other === small || other === capital
  }

  #classOf(token: Token & { kind: 'class' }): CharacterSet {
    const set = this.#named(token.name)
    if (!token.negative) return set
    return (point) => !set(point)
  }

  /** Small and capital letters are one where case does not count. */
  #named(name: string): CharacterSet {
    return CLASSES[this.#flags.ignoreCase && (name === 'lower' || name === 'upper') ? 'alpha' : name]!
  }

  #brackets(isPlain: boolean): CharacterSet {
    const members: CharacterSet[] = []
    while (this.#token.kind !== ']') members.push(this.#member())
    this.#tokens.next()
    const isMember: CharacterSet =
      members.length === 1 ? members[0]! : (point) => members.some((member) => member(point))
    if (isPlain) return isMember
    return this.#flags.newlineStops ? (point) => point !== 10 && !isMember(point) : (point) => !isMember(point)
  }

  #member(): CharacterSet {
    this.#addNode()
    const token = this.#token
    if (token.kind === 'class') {
      this.#tokens.next()
      return this.#classOf(token)
    }
    if (token.kind === 'named' && token.mark === ':') {
      const set = this.#named(classNamed(token.name))
      this.#tokens.next()
      return set
    }
    const low = this.#endpoint()
    if ((token.kind === 'named' && token.mark === '=') || !this.#eat('-')) return this.#one(low)
    if (this.#token.kind === 'named' && this.#token.mark === '=') throw invalid('invalid character range')
    // A range may end with a hyphen: [+--]
    const high = this.#eat('-') ? HYPHEN : this.#endpoint()
    if (high < low) throw invalid('invalid character range')
    return this.#flags.ignoreCase ? rangeIgnoringCase(low, high) : (point) => point >= low && point <= high
  }

  #endpoint(): number {
    const token = this.#token
    let point: number
    if (token.kind === 'character') point = token.point
    else if (token.kind === 'named' && token.mark !== ':') {
      const character = [...token.name].length === 1 ? token.name : entryOf(COLLATING, token.name)
      if (character === undefined) throw invalid('invalid collating element')
      point = character.codePointAt(0)!
    } else throw invalid('invalid character range')
    this.#tokens.next()
    return point
  }
}

/** A branch from one of its items on, as parts: see the head of this file. */
function divided(items: readonly Item[], from: number): Part {
  let traits = 0
  let at = from
  for (; at < items.length; at++) {
    const { part, kind, preference, max } = items[at]!
    if (kind === 'constraint' || max === 0) continue
    const next = traits | preference | part.traits
    if (kind === 'group' || kind === 'reference' || mustDivide(raised(next))) break
    traits = next
  }
  const before = plainPart(sequence(items.slice(from, at).map(repeated)), traits)
  if (at === items.length) return before
  const item = items[at]!
  const own = quantified(item)
  if (at === items.length - 1) {
    return at === from ? own : concat(before, own, traits | combined(traits, own.traits))
  }
  const rest = divided(items, at + 1)
  const begun = combined(item.preference, item.part.traits)
  const tail = begun | combined(begun, rest.traits)
  const whole = traits | combined(traits, tail)
  if (at === from) return concat(own, rest, whole)
  const isSimple = own.kind === 'plain' && rest.kind === 'plain' && !mustDivide(raised(own.traits | rest.traits))
  const joined = isSimple
    ? plainPart(sequence([own.expression, rest.expression]), combined(own.traits, rest.traits))
    : concat(own, rest, tail)
  return concat(before, joined, whole)
}

const concat = (left: Part, right: Part, traits: number): Part => ({
  ...plainPart(sequence([left.expression, right.expression]), traits),
  kind: 'concat',
  children: [left, right],
})

const repeated = ({ part, min, max }: Item): Expression => repeat(part.expression, min, max)

function quantified(item: Item): Part {
  const { part, min, max, preference } = item
  const traits = combined(preference, part.traits)
  const expression = repeated(item)
  if (item.kind === 'reference') return { ...part, expression, min, max, traits: part.traits | traits }
  const own = part.traits & (PREFERENCE | MIXED)
  if (min === 1 && max === 1 && (preference === 0 || own === 0 || preference === own)) return part
  if ((part.traits & (GROUPS | REFERENCES)) === 0) return plainPart(expression, traits)
  if (min > 0 && (part.traits & REFERENCES) === 0) {
    // Only the last turn sets the groups.
    const earlier = plainPart(repeat(part.expression, min - 1, max - 1), traits & PREFERENCE)
    return { ...concat(earlier, part, traits), expression }
  }
  return { ...plainPart(expression, traits), kind: 'loop', children: [part], min, max }
}
