/** Orders as PostgreSQL 15 gives them: ICU's, and the GNU C library's, which counts signs and blanks last. */
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { type CollationLocale, collatorFor } from '../../sql/types/text/collator.ts'

const sorted = (provider: CollationLocale['provider'], name: string, words: string): string =>
  words
    .split('|')
    .reverse()
    .sort(collatorFor({ provider, name, isDeterministic: true }).compare)
    .join('|')

test.each([
  [
    'c',
    'en_US.utf8',
    '1|10|2|a$b|a€b|a1b|(ab)|-ab|_ab|a  b|a b|a#b|a%b|a+b|a-b|a.b|a<b|a_b|ab|ab!|aB|Ab|AB|abc|e|E|é|É|ê',
  ],
  ['c', 'es_ES.utf8', 'a b|a c|a c d|(ab)|a-b|a.b|a_b|ab|ab-|aB|ac'],
  ['c', 'tr_TR.utf8', 'A|a|Ç|ç|I|ı|İ|i|Z|z'],
  ['i', 'de-u-co-phonebk', 'a|ae|ä|af|Z'],
  ['i', 'sv', 'a|z|å|ä|ö'],
  ['i', 'en-u-kn-true', 'a9|a10'],
  ['i', 'en@colNumeric=yes;colCaseFirst=upper', 'a1|A9|a9|a10'],
] as const)('%s %s', (provider, name, words) => {
  expect(sorted(provider, name, words)).toBe(words)
})

test('the root order is not that of the machine’s language', () => {
  const script = `import { collatorFor } from '${new URL('../../sql/types/text/collator.ts', import.meta.url)}'
    console.log(['z', 'ä'].sort(collatorFor({ provider: 'i', name: 'und', isDeterministic: true }).compare).join())`
  const env = { ...process.env, LC_ALL: 'sv_SE.UTF-8' }
  expect(String(execFileSync(process.execPath, ['--input-type=module', '-e', script], { env }))).toBe('ä,z\n')
})

test('a collation of an earlier release keeps the spellings that its indexes hold', () => {
  const locale = { provider: 'i', name: 'en-u-kc-ks-level1', isDeterministic: false } as const
  expect(collatorFor({ ...locale, isReadAsBefore: true }).fold('José', 2)).toBe('jose')
  expect(collatorFor(locale).fold('José', 2)).toBe('Jose')
})
