/** Binary arrays and rows name their parts' types by numbers, which for users' types are the writing server's own. */
import { expect, test } from 'vitest'
import { arrayType } from '../../sql/types/array/array.ts'
import { OID } from '../../sql/types/oids.ts'
import { compositeType } from '../../sql/types/record/composite.ts'
import { enumType } from '../../sql/types/record/enum.ts'
import type { Type } from '../../sql/types/type.ts'
import { oid } from '../../storage/keys/brand.ts'
import { context as plain } from './check.ts'

const mood = enumType(oid(20_000), 'mood', ['glad'], [oid(20_001)])
const context = { ...plain, type: () => mood }

function received(type: Type, head: readonly number[]): string {
  const bytes = Buffer.concat([Buffer.from(Uint32Array.of(...head, 4).buffer).swap32(), Buffer.from('glad')])
  return type.output(type.receive(bytes, 0, bytes.length, -1, context), context)
}

test('another number is an error only between built-in types', () => {
  const row = compositeType(oid(20_002), 'person', [{ name: 'mood', type: mood.oid, typmod: -1 }], context)
  expect(received(row, [1, 30_000])).toBe('(glad)')
  expect(received(arrayType(mood, oid(20_003), '_mood'), [1, 0, 30_000, 1, 1])).toBe('{glad}')
  const texts = arrayType({ ...mood, oid: OID.text }, OID.textArray, '_text')
  expect(() => received(texts, [1, 0, OID.int4, 1, 1])).toThrow('instead of expected')
})
