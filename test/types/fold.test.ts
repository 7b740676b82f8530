/** What indexes store under nondeterministic collations. */
import { expect, test } from 'vitest'
import { collatorFor } from '../../sql/types/text/collator.ts'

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
  ['und-u-kn-true-ka-shifted', 'A-007', 'A7'],
])('%s spells %s as ever', (name, text, spelled) => {
  expect(collator(name).fold(text)).toBe(spelled)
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
  expect(sorted.filter((s) => compare(fold(s), s) !== 0)).toEqual([])
  const apart = sorted.filter((s, i) => i > 0 && compare(sorted[i - 1]!, s) === 0 && fold(sorted[i - 1]!) !== fold(s))
  expect(apart).toEqual([])
})
