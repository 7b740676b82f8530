/**
 * PostgreSQL's extension unaccent: letters without their accents, by its list of rules (manual, appendix F.48). Each rule is for one
 * character beyond ASCII.
 */
import { readFileSync } from 'node:fs'
import { type FunctionTable, scalar } from '../function.ts'
import { replaceCharacters } from '../text/long.ts'

let rules: ReadonlyMap<string, string> | undefined

function read(): ReadonlyMap<string, string> {
  const text = readFileSync(new URL('../../catalog/data/extensions/unaccent.rules', import.meta.url), 'utf8')
  const found = new Map<string, string>()
  for (const line of text.split('\n')) {
    const [from, to = ''] = line.trim().split(/\s+/)
    if (from === undefined || from === '' || found.has(from)) continue
    found.set(from, to)
  }
  return found
}

const ASCII = /^[\0-\x7f]*$/
const BEYOND_ASCII = /[^\0-\x7f]/gu

const plain = (character: string): string => (rules ??= read()).get(character) ?? character

export const unaccent = (text: string): string =>
  ASCII.test(text) ? text : replaceCharacters(text, BEYOND_ASCII, plain)

/** With or without the dictionary: there is one. */
export const UNACCENT_FUNCTIONS: FunctionTable = {
  unaccent_dict: scalar((...args: string[]) => unaccent(args.at(-1)!)),
}
