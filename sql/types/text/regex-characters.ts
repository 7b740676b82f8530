/**
 * Which characters a pattern's classes hold, and which belong together when case does not count: as a PostgreSQL database
 * with LC_CTYPE C.UTF-8 has it. The C library calls digits of other scripts letters, and everything visible that is
 * neither letter nor digit punctuation.
 */

/** Whether a code point belongs. */
export type CharacterSet = (point: number) => boolean

const ASCII_END = 128

/** A property of Unicode as a set; answers for ASCII, which are asked for most, are kept. */
function property(members: RegExp): CharacterSet {
  const ascii = new Array<boolean | undefined>(ASCII_END).fill(undefined)
  return (point) =>
    point < ASCII_END
      ? (ascii[point] ??= members.test(String.fromCharCode(point)))
      : members.test(String.fromCodePoint(point))
}

const isDigit: CharacterSet = (point) => point >= 48 && point <= 57
const alphaOrDigit = property(/[\p{Alphabetic}\p{Nd}]/u)
const isSpace = property(/(?![\u0085\u00a0\u2007\u202f])\p{White_Space}/u)
const isPrinted = property(/[^\p{Cc}\p{Cn}\p{Cs}\u2028\u2029]/u)
const isGraph: CharacterSet = (point) => isPrinted(point) && !isSpace(point)

export const isWordCharacter: CharacterSet = (point) => point === 95 || alphaOrDigit(point)

export const CLASSES: Readonly<Record<string, CharacterSet>> = {
  alnum: alphaOrDigit,
  alpha: (point) => alphaOrDigit(point) && !isDigit(point),
  ascii: (point) => point < ASCII_END,
  blank: (point) => point === 32 || point === 9,
  cntrl: (point) => point < 32 || (point >= 127 && point <= 0x9f),
  digit: isDigit,
  graph: isGraph,
  lower: property(/[\p{Lowercase}\p{Lt}\u0295]/u),
  print: isPrinted,
  punct: (point) => isGraph(point) && !alphaOrDigit(point),
  space: isSpace,
  upper: property(/[\p{Uppercase}\p{Lt}]/u),
  word: isWordCharacter,
  xdigit: property(/[0-9A-Fa-f]/u),
}

/** What [[.name.]] may say beside a single character. */
export const COLLATING: Readonly<Record<string, string>> = {
  NUL: '\0',
  SOH: '\x01',
  STX: '\x02',
  ETX: '\x03',
  EOT: '\x04',
  ENQ: '\x05',
  ACK: '\x06',
  BEL: '\x07',
  alert: '\x07',
  BS: '\b',
  backspace: '\b',
  HT: '\t',
  tab: '\t',
  LF: '\n',
  newline: '\n',
  VT: '\v',
  'vertical-tab': '\v',
  FF: '\f',
  'form-feed': '\f',
  CR: '\r',
  'carriage-return': '\r',
  SO: '\x0e',
  SI: '\x0f',
  DLE: '\x10',
  DC1: '\x11',
  DC2: '\x12',
  DC3: '\x13',
  DC4: '\x14',
  NAK: '\x15',
  SYN: '\x16',
  ETB: '\x17',
  CAN: '\x18',
  EM: '\x19',
  SUB: '\x1a',
  ESC: '\x1b',
  IS4: '\x1c',
  FS: '\x1c',
  IS3: '\x1d',
  GS: '\x1d',
  IS2: '\x1e',
  RS: '\x1e',
  IS1: '\x1f',
  US: '\x1f',
  space: ' ',
  'exclamation-mark': '!',
  'quotation-mark': '"',
  'number-sign': '#',
  'dollar-sign': '$',
  'percent-sign': '%',
  ampersand: '&',
  apostrophe: "'",
  'left-parenthesis': '(',
  'right-parenthesis': ')',
  asterisk: '*',
  'plus-sign': '+',
  comma: ',',
  hyphen: '-',
  'hyphen-minus': '-',
  period: '.',
  'full-stop': '.',
  slash: '/',
  solidus: '/',
  zero: '0',
  one: '1',
  two: '2',
  three: '3',
  four: '4',
  five: '5',
  six: '6',
  seven: '7',
  eight: '8',
  nine: '9',
  colon: ':',
  semicolon: ';',
  'less-than-sign': '<',
  'equals-sign': '=',
  'greater-than-sign': '>',
  'question-mark': '?',
  'commercial-at': '@',
  'left-square-bracket': '[',
  backslash: '\\',
  'reverse-solidus': '\\',
  'right-square-bracket': ']',
  circumflex: '^',
  'circumflex-accent': '^',
  underscore: '_',
  'low-line': '_',
  'grave-accent': '`',
  'left-brace': '{',
  'left-curly-bracket': '{',
  'vertical-line': '|',
  'right-brace': '}',
  'right-curly-bracket': '}',
  tilde: '~',
  DEL: '\x7f',
}

/** One character's other case where that is one character too, as the C library has it. */
const single = (mapped: string, point: number): number => {
  const other = mapped.codePointAt(0)!
  return mapped.length === (other > 0xffff ? 2 : 1) ? other : point
}
const DOTTED_CAPITAL_I = 0x130
export const lowerPoint = (point: number): number =>
  point === DOTTED_CAPITAL_I ? 105 : single(String.fromCodePoint(point).toLowerCase(), point)
export const upperPoint = (point: number): number => single(String.fromCodePoint(point).toUpperCase(), point)

const CASED_END = 0x1f000 // no letter has a case from here on

/** For each letter the others whose small or capital form it is. Made when the first pattern asks for it. */
let caseSources: ReadonlyMap<number, readonly number[]> | undefined

function findCaseSources(): ReadonlyMap<number, readonly number[]> {
  const sources = new Map<number, number[]>()
  for (let point = 0; point < CASED_END; point++) {
    if (point === 0xd800) point = 0xe000
    for (const other of [lowerPoint(point), upperPoint(point)]) {
      if (other === point) continue
      const known = sources.get(other)
      if (known === undefined) sources.set(other, [point])
      else known.push(point)
    }
  }
  return sources
}

/** A range and the small and capital forms of all that is in it. */
export function rangeIgnoringCase(low: number, high: number): CharacterSet {
  caseSources ??= findCaseSources()
  const isIn: CharacterSet = (point) => point >= low && point <= high
  return (point) => isIn(point) || (caseSources!.get(point)?.some(isIn) ?? false)
}
