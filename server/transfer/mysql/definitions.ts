/**
 * Takes the expressions out of a CREATE TABLE, as they are written, and leaves the rest for the parser. They are found in a copy of the
 * text in which everything inside quotes and parentheses is masked:
 *
 *     `h` decimal(10,2) AS ((`z` / 2)) STORED  →  `_` decimal(____) AS (_________) STORED
 */
import { IN_QUOTES } from './statements.ts'
import { unescaped } from './values.ts'

/** Of one column or key. */
export interface Written {
  readonly generated: string | undefined
  readonly default: string | undefined
  readonly onUpdate: string | undefined
  readonly check: string | undefined
  /** An address, a shape or a vector, which the parser is given as TEXT. */
  readonly rareType: string | undefined
  readonly isInvisible: boolean
  /** The strings in its first parentheses: the labels of an enum or a set. */
  readonly labels: readonly string[]
}
export interface Definitions {
  readonly rest: string
  /** One for each definition in `rest`. */
  readonly written: readonly Written[]
  readonly checks: readonly { readonly name: string | undefined; readonly source: string }[]
  /** What the parser does not take, and the rows can do without. */
  readonly left: readonly string[]
}

const GENERATED = /\s(?:GENERATED\s+ALWAYS\s+)?AS\s*(\(_*\))(?:\s*(?:STORED|VIRTUAL|PERSISTENT))?/di
const DEFAULT = /(?<!\bSET)\sDEFAULT\b\s*((?:_\w+\s*|[bxn])?'_*'|"_*"|\w*\s*\(_*\)|[-+\w.]+)/di
const ON_UPDATE = /\sON\s+UPDATE\s+(CURRENT_TIMESTAMP|NOW)(?:\s*\(_*\))?/di
const CHECK = /(?:\bCONSTRAINT\s+(?:(`_*`|\w+)\s+)?)?\bCHECK\s*(\(_*\))(\s*NOT ENFORCED)?/di
/** A column's name, as opposed to the first word of a key. */
const COLUMN = /^\s*(?!(?:CONSTRAINT|PRIMARY|FOREIGN|UNIQUE|KEY|INDEX|FULLTEXT|SPATIAL|VECTOR\s+KEY)\s)\S+\s+/.source
const SHAPE = /(?:MULTI)?(?:POINT|LINESTRING|POLYGON)|GEOMETRY|GEOM(?:ETRY)?COLLECTION/.source
const RARE_TYPE = new RegExp(String.raw`(?<=${COLUMN})((?:INET[46]|${SHAPE})\b|VECTOR\b(?:\s*\(_*\))?)`, 'di')
const VECTOR_KEY = /^\s*VECTOR\s+(?:KEY|INDEX)\b/i
const VERSIONING = /\sWITH(?:OUT)?\s+SYSTEM\s+VERSIONING\b/di
const INVISIBLE = new RegExp(String.raw`(?<=${COLUMN}\S.*\s)(?<!\bREFERENCES\s+)(INVISIBLE)(?!\S)`, 'dis')
const PERIOD = /^\s*PERIOD\s+FOR\b/i
const ROW_TIME = /\s(?:GENERATED\s+ALWAYS\s+)?AS\s+ROW\s+(?:START|END)\b/di
const IGNORED = /(?<=^\s*(?:UNIQUE|KEY|INDEX|FULLTEXT|SPATIAL)\s.*\).*)\s(?:NOT\s+)?IGNORED\b/dis
/** Each engine has its own, and they say only how rows are stored. */
const STORAGE_OPTION =
  /\s(?!(?:CHARSET|SET|COLLATE|COMMENT)\b)(?:(?:DATA|INDEX)\s+DIRECTORY|\w+|`_*`)\s*=\s*(?:'_*'|\(_*\)|[\w.]+)/gi
const KEY = /^\s*(?:CONSTRAINT\s+(?:\S+\s+)?)?(?:PRIMARY|UNIQUE|KEY|INDEX)\b[^(]*\((_*)\)/di

export function definitionsOf(text: string): Definitions {
  const [from, to] = /\((_*)\)/d.exec(masked(text))?.indices?.[1] ?? []
  if (from === undefined) throw new Error('a table without a list of columns')
  const body = text.slice(from, to)
  const [kept, written, checks]: [string[], Written[], Definitions['checks'][number][]] = [[], [], []]
  const left: string[] = []
  for (const part of masked(body).matchAll(/[^,]+/g)) {
    let rest = body.slice(part.index, part.index + part[0].length)
    if (isKeyOfExpressions(rest)) {
      left.push(`a key of expressions: ${rest.trim()}`)
      continue
    }
    if (PERIOD.test(rest)) {
      left.push(
        `${rest.trim()}: its columns are ordinary ones, and rows of the past that were dumped are ordinary rows`,
      )
      continue
    }
    if (/\bWITHOUT\s+OVERLAPS\b/i.test(keyParts(rest))) {
      left.push(`a key over a period: ${rest.trim()}`)
      continue
    }
    if (VECTOR_KEY.test(rest)) {
      left.push(`${rest.trim()}: CREATE INDEX … USING hnsw makes one`)
      continue
    }
    const cut = (pattern: RegExp, instead = ' '): (string | undefined)[] => {
      const [whole, ...groups] = pattern.exec(masked(rest))?.indices ?? []
      const found = groups.map((range) => range && rest.slice(...range))
      if (whole !== undefined) rest = `${rest.slice(0, whole[0])}${instead}${rest.slice(whole[1])}`
      return found
    }
    const [name, check, unenforced] = cut(CHECK)
    if (check !== undefined && unenforced === undefined) checks.push({ name, source: check })
    if (rest.trim() === '') continue
    for (const pattern of [VERSIONING, ROW_TIME, IGNORED]) cut(pattern)
    const list = rest.slice(masked(rest).indexOf('('), masked(rest).indexOf(')'))
    const labels = (list.match(IN_QUOTES) ?? []).map((label) => unescaped(label.slice(1, -1)))
    written.push({
      generated: cut(GENERATED)[0],
      default: cut(DEFAULT)[0],
      onUpdate: cut(ON_UPDATE)[0],
      rareType: cut(RARE_TYPE, 'TEXT')[0],
      isInvisible: cut(INVISIBLE).length > 0,
      check,
      labels,
    })
    kept.push(rest)
  }
  const end = /\bPARTITION\s+BY\b/i.exec(masked(text))?.index
  if (end !== undefined) left.push('its partitions: all rows are in one table')
  let options = text.slice(to, end)
  const versioning = VERSIONING.exec(masked(text).slice(to, end))?.indices?.[0]
  if (versioning !== undefined) {
    left.push('its system versioning: changed rows are not kept')
    options = options.slice(0, versioning[0]) + options.slice(versioning[1])
  }
  for (const { index } of masked(`(${options}`).matchAll(/,/g))
    options = `${options.slice(0, index - 1)} ${options.slice(index)}`
  for (const { index, 0: option } of [...masked(`(${options}`).matchAll(STORAGE_OPTION)].toReversed())
    options = options.slice(0, index - 1) + options.slice(index - 1 + option.length)
  return { rest: text.slice(0, from) + kept.join(',') + options, written, checks, left }
}

/** Such a part has parentheses of its own: `KEY k (id, (lower(name)))`. */
const isKeyOfExpressions = (definition: string): boolean => /(?:^|,)\s*\(/.test(keyParts(definition))

/** Masked; empty for what is no key. */
function keyParts(definition: string): string {
  const parts = KEY.exec(masked(definition))?.indices?.[1]
  return parts === undefined ? '' : masked(definition.slice(...parts))
}

function masked(text: string): string {
  let depth = 0
  return text
    .replaceAll(IN_QUOTES, (all) => all[0] + '_'.repeat(all.length - 2) + all[0])
    .replaceAll(/./gs, (character) => {
      if (character === ')') depth--
      const shown = depth > 0 ? '_' : character
      if (character === '(') depth++
      return shown
    })
}
