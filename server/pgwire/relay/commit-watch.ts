/**
 * Whether the primary may commit what a relay has sent it, if the client says no more. Only then does a session that ends have to
 * wait for an answer, or admit that the outcome is unknown.
 *
 *     in a block       once a statement was sent that ends it
 *     outside of one   once a Sync or Query was sent, or a statement that may commit by itself (CALL, VACUUM)
 *
 * Texts are not parsed for this. A doubtful one counts as a commit until the session is idle again, which only costs a wait.
 */
import { BIND, EXECUTE, QUERY } from '../frontend.ts'
import { type Frame, HEADER } from './frames.ts'

/** A statement begins the text, or follows a semicolon or a comment. */
const MAY_END_BLOCK = /(?:^|[;/\n\r])[ \t\f\v]*(?:commit|end|abort|prepare|rollback(?!\s+to\b))\b/i
const BEGINS_BLOCK = /^\s*(?:begin|start\s+transaction)\b/i
const WAITS_FOR_SYNC = /^\s*(?:select|insert|update|delete|merge|with|values|table)\b/i

export class CommitWatch {
  /** `bound`, `sent`: the first statement is a BEGIN, as drivers send it together with the next one. */
  #block: 'undecided' | 'none' | 'bound' | 'sent' | 'open' = 'undecided'
  #mayEndBlock = false
  #mayCommitUnsynced = false

  /** `sql`: what a Query or Bind runs, if that is known. */
  sent({ type, bytes }: Frame, sql: string | undefined): void {
    const isUnnamed = bytes[HEADER] === 0
    if (type === EXECUTE && this.#block === 'bound') this.#block = isUnnamed ? 'sent' : 'none'
    if (type !== QUERY && type !== BIND) return
    this.#mayEndBlock ||= sql === undefined || MAY_END_BLOCK.test(sql)
    if (this.#block === 'open') return
    this.#mayCommitUnsynced ||= !WAITS_FOR_SYNC.test(sql ?? '')
    if (this.#block === 'undecided' && BEGINS_BLOCK.test(sql ?? ''))
      this.#block = type === QUERY ? 'sent' : isUnnamed ? 'bound' : 'none'
    else if (this.#block !== 'sent') this.#block = 'none'
  }

  /** At each ReadyForQuery. `isLast`: nothing was sent behind what it answers. */
  ready(isInBlock: boolean, isLast: boolean): void {
    this.#block = isInBlock ? 'open' : isLast ? 'undecided' : 'none'
    if (this.#block === 'undecided') this.#mayEndBlock = this.#mayCommitUnsynced = false
  }

  /** `owed`: batches that are complete and not answered; `isUnsynced`: another one has begun. */
  mayCommit(owed: number, isUnsynced: boolean): boolean {
    const batches = owed + Number(isUnsynced)
    if (batches === 0) return false
    if (this.#mayEndBlock) return true
    // A BEGIN that fails takes only its own batch with it.
    if (this.#block === 'open' || (this.#block === 'sent' && batches === 1)) return false
    return owed > 0 || this.#mayCommitUnsynced
  }
}
