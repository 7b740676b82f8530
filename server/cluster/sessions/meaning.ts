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
  #warnedOf: readonly Layer[] = []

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
    this.#options.settingsChanged()
  }

  /** At each look of a node that has rows, and takes writes or passes them on. */
  look(membership: Membership): void {
    const { agreement, group } = this.#roster
    if (agreement.isDistributed) return
    const meaning = this.#options.meaning()
    if (group.logRole.kind !== 'leader') this.#warn(this.#differing)
    else if (!isDeepStrictEqual(meaning, this.#agreed)) membership.suggest({ meaning })
  }

  #warn(differing: readonly Layer[]): void {
    if (isDeepStrictEqual(differing, this.#warnedOf)) return
    this.#warnedOf = differing
    for (const layer of differing) {
      const outcome = errorOf(layer) ?? 'that holds here too, until this node is the primary'
      this.#options.log.warn(`the primary has ${layer[0]} = '${layer[1]}', unlike this node: ${outcome}`)
    }
  }
}
