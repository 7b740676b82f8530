/**
 * Follows a dump's `SET time_zone`, which decides what its TIMESTAMP values mean. Dumps also save the zone in a variable and restore it.
 * The dumping server's own zone is unknown and taken to be UTC.
 */
import { literal } from '../formats.ts'

const ZONE = 'time_zone'
const ASSIGNMENT = /(?:^SET\s|,)\s*(?:(?:SESSION|LOCAL)\s+)?([@\w.]+)\s*:?=\s*('[^']*'|"[^"]*"|[@\w.]+)/gi
const variableOf = (name: string): string => name.toLowerCase().replace(/^@@(?:session\.|local\.)?/, '')

export class DumpTimeZone {
  readonly #variables = new Map<string, string | undefined>()

  follow(statement: string): void {
    if (!/^SET\s/i.test(statement)) return
    for (const [, name = '', value = ''] of statement.matchAll(ASSIGNMENT))
      this.#variables.set(
        variableOf(name),
        value.startsWith('@') ? this.#variables.get(variableOf(value)) : value.replaceAll(/['"]/g, ''),
      )
  }

  /** The statement that gives the importing transaction this zone. */
  get setting(): string {
    const zone = (this.#variables.get(ZONE) ?? 'UTC').replace(/^(?:SYSTEM|DEFAULT)$/i, 'UTC')
    // As a plain string, an offset would count westward.
    return `SET LOCAL TIME ZONE ${/^[-+]/.test(zone) ? `INTERVAL ${literal(zone)} HOUR TO MINUTE` : literal(zone)}`
  }
}
