/**
 * PostgreSQL plans the text of an EXECUTE each time. Here that takes far longer than a short run, so a text that comes again keeps its
 * plan, for as long as planning would begin from the same: catalog, settings, role, and tables of about the same sizes.
 */
import { LRUCache } from 'lru-cache'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Backend } from '../../session/backend.ts'
import { isCurrent, type PreparedQuery, prepareQuery, type Statement } from '../../session/statement.ts'

/** Most texts that have their values written in never come again: they are not to push others' plans out. */
const seen = new LRUCache<string, true>({ max: 500, maxSize: 500_000, sizeCalculation: (_, text) => text.length + 1 })

export function comesAgain(text: string): boolean {
  if (seen.get(text)) return true
  seen.set(text, true)
  return false
}

const plannedFor = new WeakMap<PreparedQuery, string>()

const circumstances = ({ userOid, sizes }: Backend, { planned }: PreparedQuery): string =>
  `${userOid} ${planned.reads.map((table) => Math.clz32(sizes.rows(table))).join()}`

/** Apart from clients' texts, none of which holds this character. */
const keyOf = (text: string): string => `\0${text}`

export function keepPlan(session: Backend, text: string, statement: Statement): void {
  plannedFor.set(statement.prepared!, circumstances(session, statement.prepared!))
  session.path().cache.keepExtended(keyOf(text), statement.givenTypes, statement)
}

/** Throws 42501. */
export function keptPlan(session: Backend, text: string, types: readonly Oid[]): PreparedQuery | undefined {
  const statement = session.path().cache.extended(keyOf(text), types)
  const prepared = statement?.prepared
  if (prepared === undefined || !isCurrent(session, statement!, prepared)) return undefined
  return plannedFor.get(prepared) === circumstances(session, prepared)
    ? prepareQuery(session, statement!, false)
    : undefined
}
