/** The whole server's settings, as sessions see them: ALTER SYSTEM writes some down, and a reload takes what is written. */
import type { Layer } from './settings.ts'

export interface Configuration extends Iterable<Layer> {
  /** It has changed and waits for a restart. */
  awaitsRestart(name: string): boolean
  /** Writes it down for the next reload or start; undefined takes it away. */
  alter(name: string, value: string | undefined): void
  /** Takes away all that `alter` has written. */
  alterNone(): void
  /** Reads the files again. What is wrong in them is told in the log and changes nothing. */
  reload(): void
  /** Called after each reload that took something; the answer ends it. */
  follow(listener: () => void): () => void
}
