/**
 * What the leader knows of one member's log, and how much it may send before it hears from it again.
 *
 *     probe      where do our logs agree? One message, then wait for the answer or a heartbeat's
 *     replicate  they agree up to `match`: entries go out one message behind the other, as far as the window allows
 *     snapshot   the entries it needs are gone: it gets everything at once, and nothing else meanwhile
 */
export interface Window {
  readonly messages: number
  readonly bytes: number
}

export class Progress {
  state: 'probe' | 'replicate' | 'snapshot' = 'probe'
  /** The member has everything up to here. */
  match = 0
  /** The next entry to send. */
  next: number
  /** The snapshot under way. */
  pendingSnapshot = 0
  /** Heard of since the leader last asked whether a majority is there. */
  isActive: boolean
  /** The same for the period before. */
  wasActive = false
  isLearner = false
  /** Nothing is sent before the member has answered anything. */
  isWaiting = false
  /** The last commit index it was told. */
  #sentCommit = 0
  readonly #window: Window
  readonly #inflight: { readonly last: number; readonly bytes: number }[] = []
  #inflightBytes = 0

  constructor(next: number, window: Window, isActive: boolean) {
    this.next = next
    this.#window = window
    this.isActive = isActive
  }

  get isPaused(): boolean {
    return this.isWaiting || this.state === 'snapshot'
  }
  get inflight(): number {
    return this.#inflight.length
  }
  get isWindowFull(): boolean {
    return this.#inflight.length >= this.#window.messages || this.#inflightBytes >= this.#window.bytes
  }

  #enter(state: Progress['state'], next: number): void {
    this.state = state
    this.next = next
    this.isWaiting = false
    this.pendingSnapshot = 0
    this.#inflight.length = 0
    this.#inflightBytes = 0
  }

  /** From a snapshot, behind it: the member has taken it. */
  probe(): void {
    this.#enter('probe', Math.max(this.match, this.state === 'snapshot' ? this.pendingSnapshot : 0) + 1)
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1)
  }
  replicate(): void {
    this.#enter('replicate', this.match + 1)
  }
  awaitSnapshot(index: number): void {
    this.#enter('snapshot', index + 1)
    this.pendingSnapshot = index
    this.#sentCommit = index
  }

  sent(entries: number, bytes: number, commit: number): void {
    this.#sentCommit = commit
    if (this.state === 'probe') {
      if (entries > 0) this.isWaiting = true
      return
    }
    if (entries > 0) {
      this.next += entries
      this.#inflight.push({ last: this.next - 1, bytes })
      this.#inflightBytes += bytes
    }
    this.isWaiting = this.isWindowFull
  }
  sentHeartbeat(commit: number): void {
    this.#sentCommit = commit
  }
  /** Whether telling it this commit index may let it apply more than what it was told already. */
  wantsCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1
  }

  /** It has everything up to `index`. False: known already. */
  took(index: number): boolean {
    if (index <= this.match) return false
    this.match = index
    this.next = Math.max(this.next, index + 1)
    this.isWaiting = false
    return true
  }
  freeWindow(index: number): void {
    let freed = 0
    while (freed < this.#inflight.length && this.#inflight[freed]!.last <= index)
      this.#inflightBytes -= this.#inflight[freed++]!.bytes
    this.#inflight.splice(0, freed)
  }

  /** It refused entries behind `refused`, and may agree at `hint`. False: an answer to something older. */
  refused(refused: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (refused <= this.match) return false
      this.next = this.match + 1
    } else {
      if (this.next - 1 !== refused) return false
      this.next = Math.max(Math.min(refused, hint + 1), this.match + 1)
      this.isWaiting = false
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.next - 1)
    return true
  }
}
