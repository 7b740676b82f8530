/**
 * Temporary tables end with their session, or do what ON COMMIT says at the end of each transaction. A session drops its
 * own in a transaction of its own when it closes; what a process that died has left is dropped by whoever takes the schema.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { ConstraintRow, NamespaceRow, RelationRow } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import type { Backend } from '../../session/backend.ts'
import { toSqlError } from '../../session/sqlstate-of.ts'
import { beginDdl, creationNamespace, type Ddl } from '../context.ts'
import type { ObjectAddress } from '../drop/depend.ts'
import { dropAll } from '../drop/drop.ts'
import { replaceStorage } from './storage.ts'
import { validateForeignKey } from './validate.ts'

/** At the end of this transaction (drop), or of every one (delete). */
export function onCommit(ddl: Ddl, table: Oid, action: 'delete' | 'drop'): void {
  const { session } = ddl
  if (action === 'drop') {
    session.hooks.beforeCommit.push(async () => {
      if (ddl.editor.relation(table) !== undefined)
        await dropAll(ddl, [{ classOid: CLASS.relation, object: table, sub: 0 }])
    })
    return
  }
  emptyAtCommit(ddl)
}

const watching = new WeakSet<Backend>()

/** Empties tables ON COMMIT DELETE ROWS whenever a transaction that has written commits. Throws 23503 if rows that stay refer to them. */
function emptyAtCommit(made: Ddl): void {
  const { session } = made
  if (watching.has(session)) return
  watching.add(session)
  session.hooks.everyCommit.add(async () => {
    if (session.tempNamespace === 0 || session.transaction.txn?.hasWrites !== true) return
    const tables = ownTables(session).filter((row) => row.onCommit === 'delete')
    if (tables.length === 0) return
    const ddl = beginDdl(session, made.call, made.statement)
    for (const row of tables) replaceStorage(ddl, row)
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

const ownTables = (session: Backend): RelationRow[] =>
  [...session.catalog.ownAll('relation')].filter(
    (row) =>
      row.session !== undefined && row.namespace === session.tempNamespace && row.kind !== 'i' && row.kind !== 'c',
  )

/** Drops everything in the temporary schema: the session is closing, or DISCARD TEMP. */
async function dropTemporary(ddl: Ddl): Promise<void> {
  if (ddl.session.tempNamespace === 0) return
  const targets = [
    ...ownTables(ddl.session).map((row) => ({ classOid: CLASS.relation, object: row.oid, sub: 0 })),
    ...othersOf(ddl),
  ]
  if (targets.length > 0) await dropAll(ddl, targets)
}

const KINDS = ['function', 'operator', 'collation', 'search-configuration', 'search-dictionary'] as const

/** What is in the schema beside tables and their types. */
function othersOf({ editor, session }: Ddl): ObjectAddress[] {
  const others = KINDS.flatMap((kind) =>
    [...editor.ownAll(kind)]
      .filter((row) => row.namespace === session.tempNamespace)
      .map((row) => ({ classOid: CLASS_OF[kind], object: row.oid, sub: 0 })),
  )
  const types = [...editor.ownAll('type')].filter(
    (row) =>
      row.namespace === session.tempNamespace &&
      !row.isArray &&
      row.kind !== 'm' &&
      (row.kind !== 'c' || editor.relation(row.relation)?.kind === 'c'),
  )
  return [...others, ...types.map((row) => ({ classOid: CLASS.type, object: row.oid, sub: 0 }))]
}

/** The schema of a new object that is no relation. In the temporary one it ends with the session. */
export async function objectNamespace(ddl: Ddl, schema: string | undefined): Promise<NamespaceRow> {
  const namespace = creationNamespace(ddl, schema)
  if (namespace.oid === ddl.session.tempNamespace) await prepareTemporary(ddl)
  return namespace
}

const prepared = new WeakSet<Backend>()

/** Before a session's first temporary object: what an earlier owner of the schema left goes, and its own will go when it closes. */
export async function prepareTemporary(ddl: Ddl): Promise<void> {
  const { session } = ddl
  if (prepared.has(session)) return
  const left = ownTables(session).filter((row) => row.session !== session.pid)
  const leftTargets = [...left.map((row) => ({ classOid: CLASS.relation, object: row.oid, sub: 0 })), ...othersOf(ddl)]
  if (leftTargets.length > 0) await dropAll(ddl, leftTargets)
  prepared.add(session)
  session.onClose = () => dropAtClose(session, ddl)
  session.dropTemporary = async () => {
    const now = beginDdl(session, ddl.call, ddl.statement)
    await dropTemporary(now)
    await now.editor.settled()
  }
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
