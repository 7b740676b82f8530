/**
 * Networks by their first address and how long their mask is. What lies in a network follows it, up to its last address; those
 * that hold it are one for each shorter mask.
 */
import { type Address, maskOf, readAddress } from '../../types/misc/address.ts'
import type { Value } from '../../types/value.ts'
import { ALL, anyOf, type Search, type Term, type TermClass, term } from './terms.ts'

const family = ({ size }: Address): string => (size === 32 ? '4' : '6')
function placed(address: Address, bits: bigint): Term {
  const bytes = Buffer.from(bits.toString(16).padStart(address.size / 4, '0'), 'hex')
  return family(address) + bytes.latin1Slice()
}
const first = (address: Address): bigint => address.bits & maskOf(address)
const termOf = (address: Address): Term => placed(address, first(address)) + String.fromCharCode(address.mask)

function inside(address: Address): Search {
  const hosts = (1n << BigInt(address.size - address.mask)) - 1n
  return { kind: 'span', from: placed(address, first(address)), to: `${placed(address, first(address) | hosts)}\xff` }
}
const around = (address: Address): Search =>
  anyOf(Array.from({ length: address.mask + 1 }, (_, mask) => term(termOf({ ...address, mask }))))

export const NETWORKS: TermClass = {
  terms: (value: Value) => [termOf(readAddress(value as string))],
  search(strategy, query) {
    const address = readAddress(query as string)
    switch (strategy) {
      case 3: // &&
        return anyOf([inside(address), around(address)])
      case 18: // =
        return term(termOf(address))
      case 24: // <<
      case 25: // <<=
        return inside(address)
      case 26: // >>
      case 27: // >>=
        return around(address)
      default: // comparisons
        return ALL
    }
  },
}

/** BRIN numbers >>=, <<=, >> and << in its own way: here with the numbers that gist has for them. */
const AS_IN_GIST: Readonly<Record<number, number>> = { 7: 27, 8: 25, 24: 26, 26: 24 }

export const BRIN_NETWORKS: TermClass = {
  ...NETWORKS,
  search: (strategy, query, settings) => NETWORKS.search(AS_IN_GIST[strategy] ?? strategy, query, settings),
}
