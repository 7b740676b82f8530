/** Long texts are worked off by stretches: where one ends, nothing is lost or cut in two. */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { createByteWriter } from '../../sql/types/bytes.ts'
import { utf8 } from '../../sql/types/text/chars.ts'
import { forStretches, joined, STRETCH } from '../../sql/types/text/long.ts'
import { openEmbedded } from '../session/embedded.ts'

const around = (word: string): string => `${'a'.repeat(STRETCH - 1)}${word}${'b'.repeat(2 * STRETCH)}${word}`
const TEXTS = ['é', '𝄞', '\ud800', '日本語'].map(around)

test.each(TEXTS)('bytes of a text around a stretch’s end', (text) => {
  expect(utf8(text).equals(Buffer.from(text))).toBe(true)
  const to = createByteWriter()
  to.int32(7)
  to.text(text)
  expect(to.toBuffer().subarray(4).equals(Buffer.from(text))).toBe(true)
  const stretches: string[] = []
  forStretches(text, (stretch) => stretches.push(stretch))
  expect(stretches.join('') === text).toBe(true)
})

test('many parts', () => {
  const parts = Array.from({ length: 20_000 }, (_, i) => `${i}`)
  expect(joined(parts, ', ')).toBe(parts.join(', '))
})

test('digests, hex, base64 and literals of some megabytes', async () => {
  const db = await openEmbedded()
  const text = '0123456789é'.repeat(300_000)
  const md5 = createHash('md5').update(text).digest('hex')
  const [answer] = (
    await db.ask(`with t as (select repeat('0123456789é', 300000) t), b as (select t, t::bytea b from t)
      select md5(t) || md5(b) || encode(sha256(b), 'hex'), decode(encode(b, 'hex'), 'hex') = b, decode(encode(b, 'base64'), 'base64') = b,
        length(encode(b, 'base64')) from b`)
  ).split('\n')
  const sha256 = createHash('sha256').update(text).digest('hex')
  expect(answer).toBe(`${md5}${md5}${sha256}|t|t|4863157`)
  await db.close()
})

test('a tsvector that repeats one lexeme is read in linear time', async () => {
  const db = await openEmbedded()
  expect(await db.ask(`select repeat('a:1 ', 200000)::tsvector`)).toContain(`'a':1`)
  await db.close()
})
