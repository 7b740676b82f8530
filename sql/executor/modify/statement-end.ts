/**
 * Foreign keys and AFTER triggers wait for the end of the whole statement. Where a WITH has parts that write, that is later than
 * the end of any one of them: the parent that one part needs may be inserted by another.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Execution, Pause } from '../operator.ts'

/** Answers whether it has left more to do, which comes after what the other parts have now. */
export type Ending = () => Generator<Pause, boolean, undefined>

const ENDINGS = Symbol('what waits for the end of the statement')
const SHARED = Symbol('what the parts have in common')

/** From now on parts leave their endings in this list; undefined: a WITH further out collects them already. */
export function collectEndings(x: Execution): readonly Ending[] | undefined {
  if (x.kept.has(ENDINGS)) return undefined
  const endings: Ending[] = []
  x.kept.set(ENDINGS, endings)
  x.kept.set(SHARED, new Map())
  return endings
}

/** Where a part leaves its ending; undefined: it is the whole statement. */
export const endingsOf = (x: Execution): Ending[] | undefined => x.kept.get(ENDINGS) as Ending[] | undefined

export function* runEndings(x: Execution, endings: readonly Ending[]): Generator<Pause, void, undefined> {
  x.kept.delete(ENDINGS)
  const waiting = [...endings]
  for (const ending of waiting) if (yield* ending()) waiting.push(ending)
  x.kept.delete(SHARED)
}

/** One for all parts of the statement that change this table. */
export function sharedByParts<T>(x: Execution, table: Oid, make: () => T): T {
  const shared = x.kept.get(SHARED) as Map<Oid, T> | undefined
  const found = shared?.get(table) ?? make()
  shared?.set(table, found)
  return found
}
