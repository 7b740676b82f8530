/**
 * Character sets of China, Japan and Korea, where a character takes up to three bytes. The tables come from the platform's
 * decoders, at their first use; each set lists where PostgreSQL's differ. A code is a character's bytes as one number.
 */
import { passNode } from '../deadline.ts'

export interface EastAsianSet {
  /** How many bytes the character takes that begins with this one, which is not ASCII. */
  length(first: number): number
  /** Whether a code has the set's form; it may stand for no character all the same. */
  isValid(code: number): boolean
  readonly toText: ReadonlyMap<number, string>
  readonly toCode: ReadonlyMap<string, number>
}

type Range = readonly [first: number, last: number]

interface Description extends Pick<EastAsianSet, 'length' | 'isValid'> {
  /** What the platform calls it. */
  readonly label: string
  /** The codes to ask the platform for. A character that has several is written as the first. */
  readonly codes: readonly Range[]
  /** Of those, the ones that only the platform knows. */
  readonly without?: readonly Range[]
  /** From a code on, the characters that the platform lacks or reads otherwise. */
  readonly others?: readonly (readonly [number, string])[]
  /** More of those, which follow a rule. */
  more?(known: ReadonlySet<string>): Iterable<readonly [number, string]>
  /** Characters that are written as a code which is read as another one. */
  readonly written?: Readonly<Record<string, number>>
}

const within = (n: number, first: number, last: number): boolean => n >= first && n <= last
const isEucPair = (code: number): boolean => within(code >> 8, 0xa1, 0xfe) && within(code & 0xff, 0xa1, 0xfe)
const isAnyPair = (code: number): boolean => (code & 0xff) !== 0 && code !== 0x8d20

function through(first: string, last: string): string {
  const from = first.charCodeAt(0)
  return Array.from({ length: last.charCodeAt(0) - from + 1 }, (_, i) => String.fromCharCode(from + i)).join('')
}

/** The syllables that EUC_KR lacks take the codes that it leaves free, both in order. */
function* otherSyllables(known: ReadonlySet<string>): Iterable<readonly [number, string]> {
  const isFree = (code: number, last = code & 0xff): boolean =>
    !isEucPair(code) && (within(last, 0x41, 0x5a) || within(last, 0x61, 0x7a) || within(last, 0x81, 0xfe))
  let code = 0x8100
  for (const syllable of through('가', '힣')) {
    if (known.has(syllable)) continue
    while (!isFree(code)) code++
    yield [code++, syllable]
  }
}

/** IBM's additions that JIS X 0212 lacks. */
const IBM_CHARACTERS =
  'ⅰⅱⅲⅳⅴⅵⅶⅷⅸⅹⅠⅡⅢⅣⅤⅥⅦⅧⅨⅩ＇＂㈱№℡炻仼僴凬匇匤\ufa0e咊坙\ufa0f\ufa10增寬峵嵓\ufa11德悅愠敎昻晥\ufa12\uf929栁\ufa13\ufa14橫櫢淸淲瀨\ufa15\ufa16甁皂皞\ufa17礰\ufa18\ufa19\ufa1a\ufa1b竧\ufa1c\ufa1d綠緖\ufa1e荢\ufa1f薰\ufa20\ufa21蠇\ufa22譿賴赶\ufa23\ufa24\ufa25郞\ufa26鄕\ufa27\ufa28閒\uf9dc\ufa29霻靍靑\ufa2a\ufa2b\ufa2c馞髙魲\ufa2d黑'

const DESCRIPTIONS: Readonly<Record<string, Description>> = {
  SJIS: {
    label: 'shift_jis',
    length: (first) => (within(first, 0xa1, 0xdf) ? 1 : 2),
    isValid: (code) =>
      within(code, 0xa1, 0xdf) ||
      ((within(code >> 8, 0x81, 0x9f) || within(code >> 8, 0xe0, 0xfc)) &&
        (within(code & 0xff, 0x40, 0x7e) || within(code & 0xff, 0x80, 0xfc))),
    // JIS X 0201 and 0208, then IBM's additions, then NEC's.
    codes: [
      [0xa1, 0xdf],
      [0x8140, 0x84fc],
      [0x8840, 0xeafc],
      [0xfa40, 0xfcfc],
      [0x8740, 0x87fc],
      [0xed40, 0xeefc],
    ],
    written: { '¢': 0x8191, '£': 0x8192, '¥': 0x5c, '¬': 0x81ca, '‖': 0x8161, '‾': 0x7e, '−': 0x817c, '〜': 0x8160 },
  },
  EUC_JP: {
    label: 'euc-jp',
    length: (first) => (first === 0x8f ? 3 : 2),
    isValid: (code) => within(code, 0x8ea1, 0x8edf) || isEucPair(code >> 16 === 0x8f ? code & 0xffff : code),
    codes: [
      [0x8ea1, 0x8edf],
      [0xa1a1, 0xf4fe],
      [0x8f_a1a1, 0x8f_edfe],
    ],
    without: [[0x8f_a2b7, 0x8f_a2b7]],
    others: [
      [0x8f_a2c3, '￤'],
      [0x8f_f3f3, IBM_CHARACTERS.slice(0, 12)],
      [0x8f_f4a1, IBM_CHARACTERS.slice(12)],
    ],
    written: { '¦': 0x8f_a2c3 },
  },
  EUC_CN: {
    label: 'gbk',
    length: () => 2,
    isValid: isEucPair,
    codes: [[0xa1a1, 0xf7fe]],
    without: [
      [0xa2a1, 0xa2aa],
      [0xa2e3, 0xa2e3],
      [0xa6d9, 0xa6f5],
      [0xa8bb, 0xa8c0],
    ],
    others: [
      [0xa1a4, '・'],
      [0xa1aa, '―'],
    ],
  },
  GBK: {
    label: 'gbk',
    length: () => 2,
    isValid: isAnyPair,
    codes: [[0x8140, 0xfe4f]],
    // The platform reads it as GB18030, which has more.
    without: [
      [0xa2e3, 0xa2e3],
      [0xa3a0, 0xa3a0],
      [0xa6d9, 0xa6df],
      [0xa6ec, 0xa6ed],
      [0xa6f3, 0xa6f3],
      [0xa8bc, 0xa8bc],
      [0xa8bf, 0xa8bf],
      [0xa989, 0xa995],
    ],
    written: { '€': 0x80 },
  },
  EUC_KR: {
    label: 'euc-kr',
    length: () => 2,
    isValid: isEucPair,
    codes: [[0xa1a1, 0xfefe]],
    others: [[0xa2e6, '€®㉾']],
  },
  UHC: {
    label: 'euc-kr',
    length: () => 2,
    isValid: isAnyPair,
    codes: [[0x8141, 0xfefe]],
    others: [
      [0xa2e6, '€®㉾'],
      [0xc9a1, through('\ue000', '\ue05d')],
      [0xfea1, through('\ue05e', '\ue0bb')],
    ],
    more: otherSyllables,
  },
  BIG5: {
    label: 'big5',
    length: () => 2,
    isValid: isAnyPair,
    codes: [[0xa140, 0xf9dc]],
    without: [[0xa3e1, 0xa3e1]],
    others: [
      [0xa145, '•'],
      [0xa14e, '､'],
      [0xa1c2, '‾'],
      [0xa1e3, '∼'],
      [0xa1f2, '♁☉'],
      [0xa241, '／＼'],
      [0xa244, '¥'],
      [0xa246, '¢£'],
      ...[0xa15a, 0xa1c3, 0xa1c5, 0xa1fe, 0xa240, 0xa2cc, 0xa2ce].map((code) => [code, '\ufffd'] as const),
      [0xc6a1, `ヾゝゞ々${through('ぁ', 'ん')}${through('ァ', 'ェ')}`],
      [0xc740, through('エ', 'ユ')],
      [0xc7a1, `${through('ョ', 'ヶ')}ДЕЁЖЗИЙКЛМ${through('У', 'е')}ё${through('ж', 'я')}`],
      [0xc7e9, through('①', '⑩') + through('⑴', '⑽')],
    ],
  },
}

/** Not the mark for what is unknown, nor one for private use. */
const ONE_CHARACTER = /^[^\ufffd\ue000-\uf8ff]$/

const sets = new Map<string, EastAsianSet>()

export const isEastAsian = (name: string): boolean => name in DESCRIPTIONS

/** By PostgreSQL's name; undefined for all others. */
export function eastAsianSet(name: string): EastAsianSet | undefined {
  const description = DESCRIPTIONS[name]
  if (description !== undefined && !sets.has(name)) sets.set(name, made(description))
  return sets.get(name)
}

export const bytesOfCode = (code: number): number[] =>
  code > 0xffff ? [code >> 16, (code >> 8) & 0xff, code & 0xff] : code > 0xff ? [code >> 8, code & 0xff] : [code]

function made({
  label,
  length,
  isValid,
  codes,
  without = [],
  others = [],
  more,
  written = {},
}: Description): EastAsianSet {
  const decoder = new TextDecoder(label)
  const toText = new Map<number, string>()
  for (const [first, last] of codes) {
    for (let code = first; code <= last; code++) {
      passNode()
      if (!isValid(code) || without.some((range) => within(code, ...range))) continue
      const text = decoder.decode(Uint8Array.from(bytesOfCode(code)))
      if (ONE_CHARACTER.test(text)) toText.set(code, text)
    }
  }
  for (const [first, text] of others) for (let i = 0; i < text.length; i++) toText.set(first + i, text[i]!)
  for (const [code, text] of more?.(new Set(toText.values())) ?? []) toText.set(code, text)
  const toCode = new Map(Object.entries(written))
  for (const [code, text] of toText) if (!toCode.has(text)) toCode.set(text, code)
  return { length, isValid, toText, toCode }
}
