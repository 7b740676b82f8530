/**
 * Foreign keys and AFTER triggers wait for the end of the whole statement. Where a WITH has parts that write, that is later than
 * the end of any one of them: the parent that one part needs may be inserted by another.
 *
 * They keep the order in which things happened. A part ends when its reader asks for more rows than it has, so by then the reader has
 * done its own work for them:
 *
 *     WITH a AS (INSERT … RETURNING …) INSERT INTO b SELECT … FROM a        a's rows, b's rows, a's statement, b's statement
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Execution, Pause } from '../operator.ts'

/** Gives what it has left to do, which comes after what the other parts have now. */
export type Ending = () => Generator<Pause, Ending | undefined, undefined>

/** A part of the statement that writes. */
export interface Part {
  /** What has happened in it since it was last asked; undefined: nothing. `isEarly`: another part's statement triggers come behind it. */
  takeEnding(isEarly?: boolean): Ending | undefined
}

const ENDINGS = Symbol('what waits for the end of the statement')
const SHARED = Symbol('what the parts have in common')

export class Endings {
  readonly #waiting: Ending[] = []
  /** In the order in which they began: readers before what they read. */
  #running: Part[] = []

  begin(part: Part): void {
    this.#running.push(part)
  }

  /** `close` notes that its statement is done, where triggers are to hear of that. */
  end(part: Part, close: (() => void) | undefined): void {
    for (const each of this.#running.toReversed()) this.#add(each.takeEnding(each !== part && close !== undefined))
    this.#running = this.#running.filter((each) => each !== part)
    close?.()
    this.#add(part.takeEnding())
  }

  #add(ending: Ending | undefined): void {
    if (ending !== undefined) this.#waiting.push(ending)
  }

  *run(x: Execution): Generator<Pause, void, undefined> {
    x.kept.delete(ENDINGS)
    for (const ending of this.#waiting) this.#add(yield* ending())
    x.kept.delete(SHARED)
  }
}

/** From now on parts leave their endings there; undefined: a WITH further out collects them already. */
export function collectEndings(x: Execution): Endings | undefined {
  if (x.kept.has(ENDINGS)) return undefined
  const endings = new Endings()
  x.kept.set(ENDINGS, endings)
  x.kept.set(SHARED, new Map())
  return endings
}

/** Where a part leaves its ending; undefined: it is the whole statement. */
export const endingsOf = (x: Execution): Endings | undefined => x.kept.get(ENDINGS) as Endings | undefined

/** One for all parts of the statement that change this table. */
export function sharedByParts<T>(x: Execution, table: Oid, make: () => T): T {
  const shared = x.kept.get(SHARED) as Map<Oid, T> | undefined
  const found = shared?.get(table) ?? make()
  shared?.set(table, found)
  return found
}
