/**
 * A replica's session runs on two nodes, and a date or a table's name has to mean the same on both. So what the primary's files say
 * of time zone, search path and the like goes through the log, and holds on every replica that passes writes on.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Membership } from '../members/membership.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions } from '../options.ts'

export class SharedMeaning {
  readonly #options: NodeOptions
  readonly #roster: Roster
  #followed: Readonly<Record<string, string>> = {}
  #isTelling = false

  constructor(options: NodeOptions, roster: Roster) {
    this.#options = options
    this.#roster = roster
  }

  get agreed(): Readonly<Record<string, string>> {
    return this.#roster.agreement.meaning ?? {}
  }

  /** Whenever the agreement has changed. */
  follow(): void {
    if (isDeepStrictEqual(this.#followed, this.agreed)) return
    this.#followed = this.agreed
    this.#options.settingsChanged()
  }

  /** On the primary, at each look. */
  tell(membership: Membership): void {
    const meaning = this.#options.meaning()
    if (this.#isTelling || this.#roster.agreement.isDistributed || isDeepStrictEqual(meaning, this.agreed)) return
    this.#isTelling = true
    void membership
      .agree({ meaning })
      .catch((error: Error) =>
        this.#options.log.debug(`the replicas will be told the settings later: ${error.message}`),
      )
      .finally(() => {
        this.#isTelling = false
      })
  }
}
