/**
 * A node may have been started on an older copy of its folder. Its vote would then elect a range's leader that lacks commits. The
 * coordinator's first heartbeat finds that out, so the ranges' elections wait for it: not for long, since there may be no coordinator.
 */
import type { Group } from '../log/group.ts'
import { LOOK_MS } from './host.ts'

/** Longer than a connection to the node's last process may seem alive. */
const PROBATION_MS = 8000

export class Probation {
  readonly #system: Group
  readonly #waiting: (() => void)[] = []
  #looks = 0

  constructor(system: Group) {
    this.#system = system
  }

  /** A vote that was dropped instead would leave its candidate waiting for the timeout. */
  afterwards(work: () => void): void {
    this.#waiting.push(work)
    this.#release()
  }

  look(): void {
    this.#looks++
    this.#release()
  }

  #release(): void {
    if (!this.#system.isLogConfirmed && this.#looks * LOOK_MS < PROBATION_MS) return
    for (const work of this.#waiting.splice(0)) work()
  }
}
