/**
 * `to_tsvector(text) @@ query` for a text that an index has proposed. It almost certainly matches, and a few of its words show that:
 * those which begin like a lexeme of the query are found by a plain search, and only they are parsed and stemmed.
 *
 * True is certain. False says nothing: a word may look unlike its lexeme, and NOT, phrases and weights need the whole text.
 */
import { bound, type FunctionTable } from '../function.ts'
import type { TsQuery, TsQueryNode, Value } from '../value.ts'
import { type Configuration, configuration } from './dictionaries.ts'
import { LEXEME_BYTES_LIMIT } from './lexeme-reader.ts'
import { TokenParser } from './token-parser.ts'

/** A skim does not look up between tokens. */
const TOKENS_MAX = 4096
const QUERY_NODES_MAX = 256

/** Finds the words that may give the query's lexemes; undefined: no words would show that it holds. */
function searchFor(root: TsQueryNode): RegExp | undefined {
  const nodes = [root]
  for (const node of nodes) {
    if (node.kind === 'and' || node.kind === 'or') nodes.push(node.left, node.right)
    if (nodes.length > QUERY_NODES_MAX) return undefined
  }
  const lexemes = nodes.flatMap((node) => (node.kind === 'lexeme' ? [node.text] : []))
  return isShown(root, lexemes) ? new RegExp(lexemes.map(beginningOf).join('|'), 'gi') : undefined
}

/** Stemmers change a last vowel: 'happy' gives 'happi', and 'making' 'make'. */
const beginningOf = (lexeme: string): string =>
  lexeme.replace(/(?<=..)[ei]$/, '').replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')

function isShown(node: TsQueryNode, lexemes: readonly string[]): boolean {
  if (node.kind === 'and') return isShown(node.left, lexemes) && isShown(node.right, lexemes)
  if (node.kind === 'or') return isShown(node.left, lexemes) || isShown(node.right, lexemes)
  if (node.kind !== 'lexeme' || node.weights !== 0) return false
  return node.prefix ? lexemes.some((each) => each.startsWith(node.text)) : lexemes.includes(node.text)
}

const LEXEMES_MAX = 64

/** Adds to the lexemes that were `found` in a document's earlier texts. */
function skim(root: TsQueryNode, search: RegExp, config: Configuration, text: string, found: string[]): boolean {
  const parser = new TokenParser(text)
  let word = -1
  for (let tokens = 0; tokens < TOKENS_MAX && found.length < LEXEMES_MAX; tokens++) {
    if (parser.at > word) {
      search.lastIndex = parser.at
      word = search.exec(text)?.index ?? -1
      if (word < 0) return false
    }
    parser.skipTowards(word)
    const token = parser.next()
    if (token === undefined) return false
    if (token.text.length >= LEXEME_BYTES_LIMIT / 4) continue
    for (const lexeme of config[token.type]?.(token.text) ?? []) {
      if (found.includes(lexeme)) continue
      found.push(lexeme)
      if (isShown(root, found)) return true
    }
  }
  return false
}

export const SKIM_FUNCTIONS: FunctionTable = {
  /** `parts`: a configuration and a text for each part of the document. */
  ts_match_skimmed: bound<[TsQuery, ...Value[]]>(({ context }) => {
    let last: TsQueryNode | undefined
    let search: RegExp | undefined
    return ({ root }, ...parts) => {
      if (root === undefined) return false
      if (root !== last) [last, search] = [root, searchFor(root)]
      const found: string[] = []
      for (let i = 0; search !== undefined && i < parts.length; i += 2)
        if (skim(root, search, configuration(parts[i] as number, context), parts[i + 1] as string, found)) return true
      return false
    }
  }),
}
