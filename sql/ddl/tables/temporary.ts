/**
 * Temporary tables end with their session, or do what ON COMMIT says at the end of each transaction. A session drops its
 * own in a transaction of its own when it closes; what a process that died has left is dropped with a later session's first one,
 * or in the background.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import { rowSpan } from '../../access/keys.ts'
import type { ConstraintRow, NamespaceRow, RelationRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import type { Backend } from '../../session/backend.ts'
import { toSqlError } from '../../session/sqlstate-of.ts'
import { beginDdl, creationNamespace, current, type Ddl, untilDone } from '../context.ts'
import { dropAll } from '../drop/drop.ts'
import { replaceStorage } from './storage.ts'
import { objectsIn, sessionsOfDatabase, vacantSchemas } from './temporary-schemas.ts'
import { validateForeignKey } from './validate.ts'

/** At the end of this transaction (drop), or of every one (delete). */
export function onCommit(ddl: Ddl, table: Oid, action: 'delete' | 'drop'): void {
  const { session } = ddl
  if (action === 'drop') {
    session.hooks.beforeCommit.push(async () => {
      if (ddl.editor.relation(table) !== undefined)
        await dropAll(beginDdl(session, ddl.call, ddl.statement), [{ classOid: CLASS.relation, object: table, sub: 0 }])
    })
    return
  }
  emptyAtCommit(ddl)
}

const watching = new WeakSet<Backend>()

/** Empties tables ON COMMIT DELETE ROWS whenever a transaction has written to them. Throws 23503 if rows that stay refer to them. */
function emptyAtCommit(made: Ddl): void {
  const { session } = made
  if (watching.has(session)) return
  watching.add(session)
  session.hooks.everyCommit.add(async () => {
    const { txn } = session.transaction
    if (session.tempNamespace === 0 || txn?.hasWrites !== true) return
    // The others are empty already, and new storage is a change of the catalog.
    const isWritten = (row: RelationRow): boolean => txn.countOwn(rowSpan(session.databaseOid, row)) > 0
    const tables = [...session.catalog.ownAll('relation')].filter(
      (row) => row.namespace === session.tempNamespace && row.onCommit === 'delete' && isWritten(row),
    )
    if (tables.length === 0) return
    const ddl = beginDdl(session, made.call, made.statement)
    for (const { oid } of tables) await untilDone(ddl, () => void replaceStorage(ddl, current(ddl, oid)))
    for (const { table, constraint } of tables.flatMap(({ oid }) => ddl.editor.referencing(oid)))
      if (table.onCommit !== 'delete' && constraint.validated)
        await validateForeignKey(ddl, table, wholeKey(table, constraint))
  })
}

/** A key to a partition is part of the one to its partitioned table. */
function wholeKey(table: RelationRow, key: ConstraintRow): ConstraintRow {
  const parent = table.constraints.find(({ oid }) => oid === key.parent)
  return parent === undefined ? key : wholeKey(table, parent)
}

/** Drops everything in the temporary schema: the session is closing, or DISCARD TEMP. */
async function dropTemporary(ddl: Ddl): Promise<void> {
  if (ddl.session.tempNamespace === 0) return
  await untilDone(ddl, () => dropAll(ddl, objectsIn(ddl.editor, new Set([ddl.session.tempNamespace]))))
}

/** The schema of a new object that is no relation. In the temporary one it ends with the session. */
export async function objectNamespace(ddl: Ddl, schema: string | undefined): Promise<NamespaceRow> {
  const namespace = creationNamespace(ddl, schema)
  if (namespace.oid === ddl.session.tempNamespace) await prepareTemporary(ddl)
  return namespace
}

const prepared = new WeakSet<Backend>()

/** Before a session's first temporary object: it will go when it closes. */
export async function prepareTemporary(ddl: Ddl): Promise<void> {
  const { session } = ddl
  if (prepared.has(session)) return
  await dropAbandoned(ddl)
  prepared.add(session)
  session.onClose = () => dropAtClose(session, ddl)
  onDiscard(session, dropTemporary)
}

/** For a worker: its DISCARD TEMP drops what dead sessions have left. */
export const adoptAbandoned = (session: Backend): void => onDiscard(session, dropAbandoned)

function onDiscard(session: Backend, drop: (ddl: Ddl) => Promise<void>): void {
  session.dropTemporary = async (call, statement) => {
    const ddl = beginDdl(session, call, statement)
    await drop(ddl)
    await ddl.editor.settled()
  }
}

/** Until their transactions end. Another session would only wait for them. */
const clearing = new WeakSet<Backend>()

async function dropAbandoned(ddl: Ddl): Promise<void> {
  const { session, editor } = ddl
  if (sessionsOfDatabase(session).some((other) => clearing.has(other))) return
  const left = objectsIn(editor, vacantSchemas(session, editor))
  if (left.length === 0) return
  clearing.add(session)
  session.hooks.ended.push(() => clearing.delete(session))
  await dropAll(ddl, left)
}

async function dropAtClose(session: Backend, made: Ddl): Promise<void> {
  if (
    session.tempNamespace === 0 ||
    session.server.catalogs.catalog(session.databaseOid).namespace(session.tempNamespace) === undefined
  )
    return
  try {
    session.transaction.start('implicit', 0)
    session.transaction.readOnly = false
    session.transaction.ensure().beginStatement()
    await dropTemporary({ ...made, editor: session.transaction.edit() })
    await session.transaction.commit()
  } catch (error) {
    session.transaction.rollback()
    session.server.log('warn', `temporary tables were not dropped: ${(toSqlError(error) as Error).message}`, {
      process: session.pid,
    })
  }
}
