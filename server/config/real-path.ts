/** A link in a data folder's path may come to lead elsewhere while the store is open, as `current` does with each release of an application. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

/** Absolute, and without links as far as it exists. */
export function realPathOf(path: string): string {
  const whole = resolve(path)
  return existsSync(whole) ? realpathSync(whole) : join(realPathOf(dirname(whole)), basename(whole))
}
