/** What indexes store under nondeterministic collations. */
import { expect, test } from 'vitest'
import { collatorFor } from '../../sql/types/text/collator.ts'
import { SPELLED_LANGUAGES } from '../../sql/types/text/fold.ts'

const collator = (name: string) => collatorFor({ provider: 'i', name, isDeterministic: false })

// These are in users' stores: when one changes, with the code or with ICU, their indexes have to be built again.
test.each([
  ['und-u-ks-level2', 'Ann.Lee+1@Example.COM', 'ann.lee+1@example.com'],
  ['und-u-ks-level2', 'MÜLLER Ørsted', 'mu\u0308ller o\u0338rsted'],
  ['und-u-ks-level2', 'ΟΔΟΣ Йод ｶﾅ 中 １', 'ΟΔΟΣ И\u0306ОД かな 中 1'],
  ['und-u-ks-level1', 'Straße Æon Łódź Й', 'strasse aeon lodz Й'],
  ['de-u-co-phonebk-ks-level1', 'Müller', 'mueller'],
  ['tr-u-ks-level2', 'Iİ', 'Ii'],
  ['cs-u-ks-level2', 'C\u00adHata', 'c\u034fhata'],
  ['ja-u-ks-level2', 'コーヒー いすゞ', 'こぉひぃ ぃすす\u3099'],
  ['hu-u-ks-level2', 'Asszony', 'aszszony'],
  ['en-u-ks-level1', 'Col·la', 'colla'],
  ['en-u-ks-level1', 'เกาะ น\u0e49\u0e4d\u0e32', 'กเ\u034fาะ น\u0e33'],
  ['und-u-kn-true-ka-shifted', 'A-007', 'A7'],
])('%s spells %s as ever', (name, text, spelled) => {
  expect(collator(name).fold(text, 2)).toBe(spelled)
})

test.each([
  ['und-u-ks-level2', '£5 20°', '£\u034f5 20°\u034f'],
  ['und-u-ks-level2', 'เก', 'เก'],
  ['en-u-ks-level1', 'Col·la', 'colla'],
])('the first version under %s spells %s as earlier releases did', (name, text, spelled) => {
  expect(collator(name).fold(text, 1)).toBe(spelled)
})

const LETTERS = [...'aAeEoOsScChHiIıİäÄåÅæÆøØöéÉßłŁlσςΣйЙиеёЁかカがｶ01 -\u0301\u0308\u00ad']

test.each([
  'und-u-ks-level2',
  'und-u-ks-level1',
  'und',
  'und-u-ks-level1-kc-true',
  'tr-u-ks-level2',
  'cs-u-ks-level2',
  'de-u-co-phonebk-ks-level1',
])('under %s pairs of letters are spelled alike just where they are equal', (name) => {
  const { compare, fold } = collator(name)
  const sorted = LETTERS.flatMap((a) => [a, ...LETTERS.map((b) => a + b)]).sort(compare)
  expect(sorted.filter((s) => compare(fold(s, 2), s) !== 0)).toEqual([])
  const apart = sorted.filter(
    (s, i) => i > 0 && compare(sorted[i - 1]!, s) === 0 && fold(sorted[i - 1]!, 2) !== fold(s, 2),
  )
  expect(apart).toEqual([])
})

/** Words are drawn from few letters at a time, so that many are equal. */
const LATIN = ['aAåäe\u00ad', 'lLŀł·\u00ad', 'cChHsS\u00ad', 'dDzžǆjlǉ', 'sSzZßc\u00ad', 'nNyYgtij', 'oOøöœeuü']
const OTHER = [
  'иИйеёіїѓг\u0306',
  'นก\u0e49\u0e33\u0e4dาเ\u00ad',
  'ນ\u0ec9\u0eb3\u0ecdາເ',
  'かカがｶあアーｰゝゞヽ',
  'וװױי',
  'եւևվԵ',
  'اأآءيئ\u064b',
  'कष\u094d\u093c\u0902ो',
]
const LOCALES = [...SPELLED_LANGUAGES.map((each) => `${each}-u`), 'de-u-co-phonebk', 'es-u-co-trad', 'zh-u-co-stroke']

test.each(LOCALES)('under %s words are spelled alike just where they are equal', (locale) => {
  let seed = 1
  const below = (n: number) => (seed = (seed * 48271) % 2147483647) % n
  const count = /^(und|ja|hu)-/.test(locale) ? 600 : 60
  const words = [...LATIN, ...OTHER].flatMap((letters) =>
    Array.from({ length: count }, () =>
      Array.from({ length: 1 + below(5) }, () => letters[below(letters.length)]).join(''),
    ),
  )
  for (const level of [1, 2, 3]) {
    const { compare, fold } = collator(`${locale}-ks-level${level}`)
    const keys = words.sort(compare).map((word) => fold(word, 2))
    expect(words.filter((word, i) => compare(keys[i]!, word) !== 0)).toEqual([])
    const apart = words.flatMap((word, i) =>
      i > 0 && keys[i - 1] !== keys[i] && compare(words[i - 1]!, word) === 0
        ? [`${level}: ${words[i - 1]} ${word}`]
        : [],
    )
    expect(apart).toEqual([])
  }
})
