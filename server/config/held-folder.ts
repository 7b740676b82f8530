/** A folder that is kept open, so that one can tell when its path leads to another: no other gets its number meanwhile. */
import { closeSync, fstatSync, openSync, statSync } from 'node:fs'

export class HeldFolder {
  readonly #path: string
  readonly #descriptor: number

  constructor(path: string) {
    this.#path = path
    this.#descriptor = openSync(path, 'r')
  }

  get isInPlace(): boolean {
    const held = fstatSync(this.#descriptor, { bigint: true })
    const there = statSync(this.#path, { bigint: true, throwIfNoEntry: false })
    return there?.ino === held.ino && there.dev === held.dev
  }

  close(): void {
    closeSync(this.#descriptor)
  }
}
