/**
 * A replica's session runs on two nodes, and a date or a table's name has to mean the same on both. So the primary's time zone,
 * search path and the like go through the log, and hold on every replica that passes writes on.
 */

import { isDeepStrictEqual } from 'node:util'
import type { Layer } from '../../../sql/session/settings/settings.ts'
import { errorOf } from '../../config/configuration.ts'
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

  /** Nothing, until a primary of this release has told. */
  get #agreed(): Readonly<Record<string, string>> {
    return this.#roster.agreement.meaning ?? {}
  }

  get #differing(): Layer[] {
    const own = this.#options.meaning()
    return Object.entries(this.#agreed).filter(([name, value]) => value !== own[name])
  }

  /** Without what this node does not know, such as a new time zone. */
  get overruling(): readonly Layer[] {
    return this.#differing.filter((layer) => errorOf(layer) === undefined)
  }

  /** Whenever the agreement has changed. */
  follow(): void {
    if (isDeepStrictEqual(this.#followed, this.#agreed)) return
    this.#followed = this.#agreed
    if (this.#roster.agreement.isDistributed) return
    for (const layer of this.#roster.isOnlyVoter ? [] : this.#differing) {
      const outcome = errorOf(layer) ?? 'that holds here too, until this node is the primary'
      this.#options.log.warn(`the primary has ${layer[0]} = '${layer[1]}', unlike this node: ${outcome}`)
    }
    this.#options.settingsChanged()
  }

  /** On the primary, at each look. */
  tell(membership: Membership): void {
    const meaning = this.#options.meaning()
    if (this.#isTelling || this.#roster.agreement.isDistributed || isDeepStrictEqual(meaning, this.#agreed)) return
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
