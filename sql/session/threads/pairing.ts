/**
 * On a small machine, local clients compete with the server's two threads for the cores. A thread that answers the clients of one core
 * takes turns with them there; one that answers those of both keeps waking the other core, and waits for it. So connections are sorted by
 * the core that they last sent from:
 *
 *     the sessions' thread   a a a b b b        a a a a
 *     the other one          a b           →    b b b b
 */
import type { Moves } from './balance.ts'

/**
 * Given the cores of the connections that each thread has: the core whose connections belong on the other thread, so that the fewest
 * move. undefined: there are not just two cores, or the threads' shares would be less even.
 */
export function coreToLend(home: readonly number[], lent: readonly number[]): number | undefined {
  const cores = [...new Set([...lent, ...home])]
  if (cores.length !== 2) return undefined
  const [first, second] = cores as [number, number]
  const ofFirst = (of: readonly number[]): number => of.filter((core) => core === first).length
  const all = home.length + lent.length
  const unevenness = (share: number): number => Math.abs(all - 2 * share)
  if (unevenness(ofFirst(home) + ofFirst(lent)) > unevenness(lent.length)) return undefined
  const moved = ofFirst(home) + lent.length - ofFirst(lent)
  return 2 * moved <= all ? first : second
}

/** Within so many looks connections are sorted for the first time, and found sorted again. */
const FIRST_LOOKS = 3
const FURTHER_LOOKS = 10
const REST_MS = 3000

/**
 * While one thread has all connections, their clients crowd on the other core and cannot be told apart. So some are lent on trial. It fails
 * if there is only one client's thread behind all of them, or if one core's clients ask far more than the other's.
 */
export class PairingTrial {
  #looksLeft = Number.POSITIVE_INFINITY
  #wasPaired = false
  #restsUntil = 0

  isResting(now: number): boolean {
    return now < this.#restsUntil
  }

  /** After each look. True: the loans were made for nothing, and are to end. */
  fails({ lent, isTrial, isLopsided }: Moves, isPaired: boolean, hasLoans: boolean, now: number): boolean {
    if (isTrial) this.#looksLeft = FIRST_LOOKS
    else if (!hasLoans || lent.some((count) => count > 0)) this.#looksLeft = Number.POSITIVE_INFINITY
    else if (Number.isFinite(this.#looksLeft)) this.#looksLeft = isPaired ? FURTHER_LOOKS : this.#looksLeft - 1
    const fails = this.#looksLeft === 0
    if (fails || (isLopsided && this.#wasPaired)) {
      this.#restsUntil = now + REST_MS
      this.#looksLeft = Number.POSITIVE_INFINITY
    }
    this.#wasPaired = isPaired
    return fails
  }
}
