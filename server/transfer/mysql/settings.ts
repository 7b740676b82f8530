/**
 * Follows a dump's `SET time_zone`, which decides what its TIMESTAMP values mean, and its character set. Dumps also save them in
 * variables and restore them. The dumping server's own zone is unknown and taken to be UTC.
 */
import { literal } from '../formats.ts'

const ZONE = 'time_zone'
const CHARACTER_SET = 'character_set_client'
const ASSIGNMENT = /(?:^SET\s|,)\s*(?:(?:SESSION|LOCAL)\s+)?([@\w.]+)\s*:?=\s*('[^']*'|"[^"]*"|[@\w.]+)/gi
const variableOf = (name: string): string => name.toLowerCase().replace(/^@@(?:session\.|local\.)?/, '')

export class DumpSettings {
  readonly #variables = new Map<string, string | undefined>()

  follow(statement: string): void {
    if (!/^SET\s/i.test(statement)) return
    for (const [, name = '', value = ''] of statement
      .replace(/^SET\s+NAMES\s/i, `SET ${CHARACTER_SET} = `)
      .matchAll(ASSIGNMENT))
      this.#variables.set(
        variableOf(name),
        value.startsWith('@') ? this.#variables.get(variableOf(value)) : value.replaceAll(/['"]/g, ''),
      )
  }

  /** Of the statements that follow; undefined: the dump does not say. */
  get characterSet(): string | undefined {
    return this.#variables.get(CHARACTER_SET)?.toLowerCase()
  }

  /** The statement that gives the importing transaction the dump's zone. */
  get zoneSetting(): string {
    const zone = (this.#variables.get(ZONE) ?? 'UTC').replace(/^(?:SYSTEM|DEFAULT)$/i, 'UTC')
    // As a plain string, an offset would count westward.
    return `SET LOCAL TIME ZONE ${/^[-+]/.test(zone) ? `INTERVAL ${literal(zone)} HOUR TO MINUTE` : literal(zone)}`
  }
}
