/**
 * PostgreSQL plans the text of an EXECUTE each time. Here that takes far longer than a short run, so a text that comes again keeps its
 * plan, for as long as planning would begin from the same: catalog, settings, role, and tables of about the same sizes. Texts
 * with their values written in share plans as clients' do (session/lifting).
 */
import type { Node } from '@pgsql/types'
import { LRUCache } from 'lru-cache'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Backend } from '../../session/backend.ts'
import { shapeOf } from '../../session/lifting/shape.ts'
import { filled } from '../../session/lifting/trial.ts'
import { carriedOver, isCurrent, type PreparedQuery, prepareQuery, type Statement } from '../../session/statement.ts'
import type { Value } from '../../types/value.ts'

/** Most texts that have their values written in never come again: they are not to push others' plans out. */
const seen = new LRUCache<string, true>({ max: 500, maxSize: 500_000, sizeCalculation: (_, text) => text.length + 1 })

export function comesAgain(text: string): boolean {
  if (seen.get(text)) return true
  seen.set(text, true)
  return false
}

const plannedFor = new WeakMap<Statement, string>()

const circumstances = ({ userOid, sizes }: Backend, { planned }: PreparedQuery): string =>
  `${userOid} ${planned.reads.map((table) => Math.clz32(sizes.rows(table))).join()}`

/** Apart from clients' texts, none of which holds this character. */
const keyOf = (text: string): string => `\0${text}`

export function keepPlan(session: Backend, text: string, statement: Statement): void {
  plannedFor.set(statement, circumstances(session, statement.prepared!))
  session.path().cache.keepExtended(keyOf(text), statement.givenTypes, statement)
}

export function noteShape(session: Backend, text: string, node: Node): void {
  const shape = shapeOf(text)
  const { shapes } = session.path().cache
  if (shape !== undefined && shapes.find(shape) === undefined) shapes.lift(shape, node, text, session.catalog.version)
}

/** Throws 42501. */
export function keptPlan(
  session: Backend,
  text: string,
  types: readonly Oid[],
  mayLift: boolean,
): { readonly prepared: PreparedQuery; readonly parameters?: readonly Value[] } | undefined {
  const prepared = planOfText(session, text, types)
  if (prepared !== undefined) return { prepared }
  const shape = mayLift ? shapeOf(text) : undefined
  const lifted = shape && session.path().cache.shapes.find(shape)
  return lifted && filled(session, lifted, shape)
}

function planOfText(session: Backend, text: string, types: readonly Oid[]): PreparedQuery | undefined {
  const statement = session.path().cache.extended(keyOf(text), types)
  const prepared = statement?.prepared
  if (statement === undefined || prepared === undefined) return undefined
  if (plannedFor.get(statement) !== circumstances(session, prepared)) return undefined
  if (!isCurrent(session, statement, prepared)) {
    const carried = carriedOver(session, prepared)
    if (carried === undefined) return undefined
    statement.prepared = carried
  }
  return prepareQuery(session, statement, false)
}
