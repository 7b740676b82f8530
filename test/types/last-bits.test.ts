/**
 * What these functions gave lies in stores: in indexes, hash partitions and checked columns. A Node.js that computes one otherwise
 * must not be let in before that function is our own, as powers are. The digests are of Node.js 20.20's answers.
 */
import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { anyPower } from '../../sql/types/number/any-power.ts'

// Compilers for other processors fuse a product and a sum.
test.runIf(process.arch === 'x64').each([
  ['sin', 'edcd853447d56b74cbf74b33810a1847'],
  ['cos', '78a95dd5e47b7d93b91194ad390b17fc'],
  ['tan', '24de9f3547b0418ecf2d8605ba238701'],
  ['asin', '7f1d567b4f7ec6e7f97753b1b4c70df7'],
  ['acos', '7ebe8e2b12f4e5342060008cc2acbe8d'],
  ['atan', 'eb3a5c959c27dd9590812aeba4fa8777'],
  ['atan2', 'a85658450dcd48341e413394a0a55aa3'],
  ['sinh', '4043053ee25847cc1d1329b00db106d5'],
  ['cosh', '99748722b8a88f37800b9741caa6330f'],
  ['tanh', '714985e6570c891dd49b5073036dca9c'],
  ['asinh', '96cb06f5178a1af661d217be824df732'],
  ['acosh', 'b6ccf22a08dcb18da840dbb8f5358602'],
  ['atanh', '5460597477bf55c5c3a47c47b2ef1d28'],
  ['exp', '03281a8791a07a64c51a57db2fde9b09'],
  ['log', '0428ed3c75f2c33257093e7df11a682e'],
  ['log10', '12b074159344aca5b4d762a95e8a545f'],
  ['cbrt', '8f4016b431905bb3785d676fca07aea2'],
  ['pow', '939404330348723c7bd34d8d404c890c'],
] as const)('%s has the last bit that it always had', (name, digest) => {
  const compute = name === 'pow' ? anyPower : Math[name]
  const values = Array.from({ length: 5000 }, (_, n) => compute(n / (n % 2 ? 5000 : 37) + 0.001, (n % 83) / 7 - 6))
  expect(createHash('md5').update(values.join()).digest('hex')).toBe(digest)
})

test.each([
  [1e-310, 0.3, 1.000000000000007e-93],
  [10, 308.2, 1.584893192461072e308],
  [10, 308.3, Infinity],
  [10, -323.3, 5e-324],
  [10, -324.5, 0],
  [1.0000000009313226, 8589934592.5, 2980.957977324911],
  [0.9999999990686774, -34359738368, 78962961359320.5],
  [2, 1.1805916207174113e21, Infinity],
  [-3, -661, -4.19614637e-316],
  [-1.5, 1099511627776, Infinity],
])('at the ends of the range, %s ** %s is %s', (base, exponent, power) => {
  expect(anyPower(base, exponent)).toBe(power)
})
