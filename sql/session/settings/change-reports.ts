/** The settings whose new values a client is told when its statement is over. One that is as it was by then is not reported. */
import type { Sink } from '../session.ts'
import type { SessionSettings } from './settings.ts'

export class ChangeReports {
  readonly #settings: SessionSettings
  /** With the values that the client knows. */
  readonly #changed = new Map<string, string>()

  constructor(settings: SessionSettings) {
    this.#settings = settings
    settings.onReport((name, before) => {
      if (!this.#changed.has(name)) this.#changed.set(name, before)
    })
  }

  /** A computed setting, which changes without being set. */
  add(name: string): void {
    this.#changed.set(name, '')
  }

  forget(): void {
    this.#changed.clear()
  }

  /** Before a Sync only the encoding is told: the connection has to know it at once. */
  tell(sink: Sink | undefined, awaitsSync: boolean): void {
    if (this.#changed.size === 0) return
    for (const [name, known] of this.#changed) {
      if (awaitsSync && name !== 'client_encoding') continue
      this.#changed.delete(name)
      const value = this.#settings.get(name)
      if (value !== known) sink?.parameterStatus(name, value)
    }
  }
}
