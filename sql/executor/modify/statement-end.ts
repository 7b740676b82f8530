/**
 * Foreign keys and AFTER triggers wait for the end of the whole statement. Where a WITH has parts that write, that is later than
 * the end of any one of them: the parent that one part needs may be inserted by another.
 */
import type { Execution, Pause } from '../operator.ts'

export type Ending = () => Generator<Pause, void, undefined>

const ENDINGS = Symbol('what waits for the end of the statement')

/** From now on parts leave their endings in this list; undefined: a WITH further out collects them already. */
export function collectEndings(x: Execution): readonly Ending[] | undefined {
  if (x.kept.has(ENDINGS)) return undefined
  const endings: Ending[] = []
  x.kept.set(ENDINGS, endings)
  return endings
}

/** Where a part leaves its ending; undefined: it is the whole statement. */
export const endingsOf = (x: Execution): Ending[] | undefined => x.kept.get(ENDINGS) as Ending[] | undefined

export function* runEndings(x: Execution, endings: readonly Ending[]): Generator<Pause, void, undefined> {
  x.kept.delete(ENDINGS)
  for (const ending of endings) yield* ending()
}
