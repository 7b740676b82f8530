/** ltxtquery: labels joined by `&`, `|` and `!`, wherever in a path they stand. `!` binds first, `|` last. */

import { type SqlError, sqlError } from '../error.ts'
import { charactersOf } from '../text/chars.ts'
import { type LabelPattern, printLabel } from './ltree-query.ts'
import { finishedLabel, isLabelCharacter } from './ltree-text.ts'

type Node =
  | { readonly kind: 'word'; readonly word: LabelPattern }
  | { readonly kind: 'not'; readonly arg: Node }
  | { readonly kind: 'and' | 'or'; readonly left: Node; readonly right: Node }

interface WordQuery {
  readonly root: Node
  /** As PostgreSQL prints it. */
  readonly text: string
}

let last: { readonly given: string; readonly query: WordQuery } | undefined

export function readWordQuery(given: string): WordQuery {
  if (last?.given === given) return last.query
  const root = new Reader(given).whole()
  const query = { root, text: print(root, true) }
  last = { given, query }
  return query
}

export function matchesWords(node: Node, has: (word: LabelPattern) => boolean): boolean {
  switch (node.kind) {
    case 'word':
      return has(node.word)
    case 'not':
      return !matchesWords(node.arg, has)
    case 'and':
      return matchesWords(node.left, has) && matchesWords(node.right, has)
    case 'or':
      return matchesWords(node.left, has) || matchesWords(node.right, has)
  }
}

function print(node: Node, isFirst: boolean): string {
  switch (node.kind) {
    case 'word':
      return printLabel(node.word)
    case 'not':
      return node.arg.kind === 'word' ? `!${print(node.arg, false)}` : `!( ${print(node.arg, true)} )`
    case 'and':
      return `${print(node.left, false)} & ${print(node.right, false)}`
    case 'or': {
      const text = `${print(node.left, false)} | ${print(node.right, false)}`
      return isFirst ? text : `( ${text} )`
    }
  }
}

class Reader {
  readonly #characters: readonly string[]
  #at = 0

  constructor(text: string) {
    this.#characters = charactersOf(text)
  }

  whole(): Node {
    const root = this.#alternatives()
    if (this.#next !== undefined) throw syntaxError()
    return root
  }

  #alternatives(): Node {
    let left = this.#together()
    while (this.#takes('|')) left = { kind: 'or', left, right: this.#together() }
    return left
  }

  #together(): Node {
    let left = this.#operand()
    while (this.#takes('&')) left = { kind: 'and', left, right: this.#operand() }
    return left
  }

  #operand(): Node {
    if (this.#takes('!')) return { kind: 'not', arg: this.#operand() }
    if (this.#takes('(')) {
      const inner = this.#alternatives()
      if (!this.#takes(')')) throw syntaxError()
      return inner
    }
    if (this.#next === undefined || !isLabelCharacter(this.#next)) throw sqlError('42601', 'operand syntax error')
    return { kind: 'word', word: this.#word() }
  }

  #word(): LabelPattern {
    const rest = this.#characters.slice(this.#at)
    const length = rest.findIndex((character) => !isLabelCharacter(character))
    const letters = length < 0 ? rest : rest.slice(0, length)
    this.#at += letters.length
    const text = finishedLabel('ltxtquery', letters, this.#at + 1)
    const flags = /^[%@*]*/.exec(this.#characters.slice(this.#at).join(''))![0]
    this.#at += flags.length
    if (isLabelCharacter(this.#characters[this.#at] ?? ' ')) throw sqlError('42601', 'modifiers syntax error')
    return { text, isOfWords: flags.includes('%'), ignoresCase: flags.includes('@'), isPrefix: flags.includes('*') }
  }

  /** Behind white space. */
  get #next(): string | undefined {
    while (/^\s$/.test(this.#characters[this.#at] ?? '')) this.#at++
    return this.#characters[this.#at]
  }
  #takes(character: string): boolean {
    if (this.#next !== character) return false
    this.#at++
    return true
  }
}

const syntaxError = (): SqlError => sqlError('42601', 'syntax error')
