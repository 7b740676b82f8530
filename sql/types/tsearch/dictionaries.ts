/**
 * Dictionaries and configurations: what becomes of a word. `simple` folds case; a stemming dictionary drops stop words and
 * cuts the others to their stems ('running' → 'run'). A configuration lists the dictionaries that each token type is offered
 * to: the first that knows the word decides, but a filter (unaccent) hands its result on to the next.
 * https://www.postgresql.org/docs/15/textsearch-dictionaries.html
 */
import { LRUCache } from 'lru-cache'
import { oid } from '../../../storage/keys/brand.ts'
import { notSupported, sqlError } from '../error.ts'
import { unaccent } from '../extension/unaccent.ts'
import { lower } from '../text/case.ts'
import type { SearchDictionary, TypeContext } from '../type.ts'
import { byteLength } from './lexeme-reader.ts'
import { parseOptions } from './options.ts'
import { stemmers } from './snowball/stemmers.js'
import { stopWords } from './stop-words.ts'

/** The lexemes of a word: none for a stop word, undefined when the dictionary does not know it. */
export type Dictionary = (word: string) => readonly string[] | undefined
/** By token type; undefined for what is not indexed. */
export type Configuration = readonly (Dictionary | undefined)[]

/** By pg_ts_template.oid. */
const TEMPLATE = { simple: oid(3727), snowball: oid(13150), unaccent: oid(14334) } as const

const made = new LRUCache<string, Dictionary>({ max: 64 })

/** Throws what is wrong with the options. */
export function makeDictionary({ template, options }: SearchDictionary): Dictionary {
  const make = { [TEMPLATE.simple]: simple, [TEMPLATE.snowball]: snowball, [TEMPLATE.unaccent]: unaccenting }[template]
  if (make === undefined) throw notSupported('a text search dictionary that reads files (ispell, synonym, thesaurus)')
  const key = `${template} ${options}`
  if (!made.has(key)) made.set(key, make(options))
  return made.get(key)!
}

/** The values of the options with these names, in their order. */
function optionValues(text: string, template: string, names: readonly string[]): (string | undefined)[] {
  const values: (string | undefined)[] = []
  for (const [name, value] of parseOptions(text)) {
    const at = names.findIndex((each) => each.toLowerCase() === name)
    if (at < 0) throw sqlError('22023', `unrecognized ${template} parameter: "${name}"`)
    if (values[at] !== undefined) throw sqlError('22023', `multiple ${names[at]} parameters`)
    values[at] = value
  }
  return values
}

function stopList(name = ''): ReadonlySet<string> {
  const words = stopWords(name)
  if (name !== '' && words.size === 0)
    throw sqlError('F0000', `could not open stop-word file "${name}.stop": No such file or directory`)
  return words
}

const NOTHING: readonly string[] = []

function simple(options: string): Dictionary {
  const [list, accept = 'true'] = optionValues(options, 'simple dictionary', ['StopWords', 'Accept'])
  const accepts = /^(true|on|1)$/i.test(accept)
  if (!accepts && !/^(false|off|0)$/i.test(accept)) throw sqlError('42601', 'accept requires a Boolean value')
  const stops = stopList(list)
  return (word) => {
    const folded = lower(word)
    if (folded === '' || stops.has(folded)) return NOTHING
    return accepts ? [folded] : undefined
  }
}

/** Longer words are not stemmed. */
const STEMMED_BYTES_MAX = 1000
const CACHED_WORDS = 4096

function snowball(options: string): Dictionary {
  const [list, language] = optionValues(options, 'Snowball', ['StopWords', 'Language'])
  if (language === undefined) throw sqlError('22023', 'missing Language parameter')
  if (!Object.hasOwn(stemmers, language.toLowerCase()))
    throw sqlError('42704', `no Snowball stemmer available for language "${language}" and encoding "UTF8"`)
  const stemmer = new stemmers[language.toLowerCase()]!()
  const stops = stopList(list)
  const known = new LRUCache<string, readonly string[]>({ max: CACHED_WORDS })
  return (word) => {
    let lexemes = known.get(word)
    if (lexemes !== undefined) return lexemes
    const folded = lower(word)
    if (byteLength(word) > STEMMED_BYTES_MAX) return [folded]
    lexemes = folded === '' || stops.has(folded) ? NOTHING : [stemmer.stem(folded) || folded]
    known.set(word, lexemes)
    return lexemes
  }
}

function unaccenting(options: string): Dictionary {
  const [rules] = optionValues(options, 'Unaccent', ['Rules'])
  if (rules === undefined) throw sqlError('22023', 'missing Rules parameter')
  if (rules !== 'unaccent')
    throw sqlError('F0000', `could not open unaccent file "${rules}.rules": No such file or directory`)
  return withoutAccents
}
const withoutAccents: Dictionary = (word) => {
  const plain = unaccent(word)
  return plain === word ? undefined : [plain]
}

function chain(dictionaries: readonly Dictionary[]): Dictionary {
  if (dictionaries.length === 1 && dictionaries[0] !== withoutAccents) return dictionaries[0]!
  return (given) => {
    let word = given
    for (const each of dictionaries) {
      const lexemes = each(word)
      if (lexemes === undefined) continue
      if (each !== withoutAccents) return lexemes
      word = lexemes[0]!
    }
    return undefined
  }
}

const unknown = (what: string, id: number) => sqlError('XX000', `cache lookup failed for text search ${what} ${id}`)

/** By pg_ts_dict.oid. */
export function dictionary(id: number, { names }: TypeContext): Dictionary {
  const row = names?.searchDictionary(oid(id))
  if (row === undefined) throw unknown('dictionary', id)
  return makeDictionary(row)
}

/** By descriptor: a configuration gets a new one when one of its dictionaries is altered. */
const configurations = new WeakMap<object, Configuration>()

/** By pg_ts_config.oid. */
export function configuration(id: number, context: TypeContext): Configuration {
  const row = context.names?.searchConfiguration(oid(id))
  if (row === undefined) throw unknown('configuration', id)
  const known = configurations.get(row)
  if (known !== undefined) return known
  const chains: Dictionary[] = []
  for (const [type, ids] of Object.entries(row.mapping))
    chains[Number(type)] = chain(ids.map((each) => dictionary(each, context)))
  configurations.set(row, chains)
  return chains
}

/** The oid of default_text_search_config. Throws 42704. */
export function currentConfiguration(context: TypeContext): number {
  if (context.names === undefined) throw notSupported('text search without a catalog')
  return context.names.findConfig(context.settings.textSearchConfig)
}
