/**
 * alopex_follow('statement'): the session is told, once, of the next commit that may change what a prepared statement gives.
 *
 *     PREPARE totals AS SELECT count(*) FROM orders;
 *     SELECT alopex_follow('totals');     → a notification on the channel alopex_follow, with the statement's name
 *
 * Whoever follows before the statement runs misses nothing. What is written to its tables counts, and what is defined anew; if it
 * calls a user's function, or a built-in one that reads tables, what is written to any table.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { catalogSpan, databaseSpan, rowKeyPrefix } from '../../../storage/keys/map.ts'
import { NO_DATABASE } from '../../catalog/builtin/bootstrap.ts'
import { CLASS } from '../../catalog/classes.ts'
import { readsTables } from '../../executor/expression/functions.ts'
import { sqlError } from '../../types/error.ts'
import type { Backend } from '../backend.ts'
import { callsOne, prepareQuery } from '../statement.ts'
import { deliver } from './notify.ts'
import { preparedStatement } from './prepare.ts'

const CHANNEL = 'alopex_follow'
const followed = new WeakMap<Backend, Map<string, () => void>>()

export const hasFollowed = (session: Backend): boolean => followed.has(session)

export function follow(session: Backend, name: string): void {
  const statement = preparedStatement(session, name)
  if (!('SelectStmt' in statement.node)) throw sqlError('42809', `prepared statement "${name}" is not a SELECT`)
  const { query, relationsUsed, planned, callsRoutine } = prepareQuery(session, statement, true)
  const reading = { has: (oid: number) => readsTables(session.catalog.function(oid as Oid)) }
  stopsOf(session).get(name)?.()
  const relations = new Set([...relationsUsed, ...planned.reads])
  const prefixes = [
    catalogSpan(session.databaseOid).from,
    // Roles decide what policies show.
    catalogSpan(NO_DATABASE).from,
    ...(callsRoutine || callsOne(query, reading) || relations.has(CLASS.largeObject)
      ? [databaseSpan(session.databaseOid).from]
      : rowPrefixes(session, relations)),
  ]
  const stops = prefixes.map((prefix) =>
    session.kv.follow(prefix, () => {
      stop()
      // The commit is about to become visible; a session that has ended hears nothing.
      setImmediate(() => {
        if (session.server.backends.has(session.pid))
          deliver(session, { pid: session.pid, channel: CHANNEL, payload: name })
      })
    }),
  )
  const stop = (): void => {
    stopsOf(session).delete(name)
    for (const each of stops) each()
  }
  stopsOf(session).set(name, stop)
}

function stopsOf(session: Backend): Map<string, () => void> {
  let stops = followed.get(session)
  if (stops === undefined) {
    const made = new Map<string, () => void>()
    followed.set(session, (stops = made))
    const stopAll = (): void => {
      for (const stop of [...made.values()]) stop()
    }
    session.onDiscard.push(stopAll)
    session.onEnd.push(stopAll)
  }
  return stops
}

function* rowPrefixes({ catalog, databaseOid }: Backend, relations: Iterable<Oid>) {
  for (const relation of relations) {
    const table = catalog.relation(relation)
    if (table !== undefined && table.storageId !== 0) yield rowKeyPrefix(databaseOid, table.storageId)
  }
}
