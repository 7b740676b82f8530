/**
 * An earlier release's CREATE DATABASE copied index entries as they were, so that they led to the template's rows, and an UPDATE
 * through one of them put that row's key into the table's later indexes too. Such tables are older than their database. At the first
 * start their indexes are built again, since writes may have left entries that match no row. Where that cannot be done, as when a
 * unique one has let in equal rows, the entries are turned to the database's own rows.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import { successor } from '../../storage/keys/map.ts'
import { nextRow, rowKey, valueStart } from '../../storage/kv/kv.ts'
import { inDatabase, namesRows, relationSpan } from '../access/keys.ts'
import { FIRST_USER_OID, NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import type { DatabaseRow, RelationRow } from '../catalog/catalog.ts'
import { workerSink } from '../routines/silent-sink.ts'
import { SqlError } from '../types/error.ts'
import { change, nameOf, type RuledServer } from './rules.ts'

const ENTRIES_AT_ONCE = 10_000

/** `held`: another transaction has its table. */
type Outcome = 'built' | 'held' | 'left'

/** Before anybody connects. What fails is tried again at the next start. */
export async function mendCopiedIndexes(server: RuledServer): Promise<void> {
  for (const database of [...server.catalogs.catalog(NO_DATABASE).databases()]) {
    if (database.hasOwnEntries === true) continue
    const relations = [...server.catalogs.catalog(database.oid).ownAll('relation')]
    if (!relations.some((each) => each.oid >= FIRST_USER_OID && each.oid < database.oid)) continue
    const suspects = relations.filter((each) => namesRows(each) && each.index!.table < database.oid)
    const fields = { database: database.name }
    try {
      let isHeld = false
      for (const index of suspects) {
        const outcome = await rebuild(server, database, index)
        if (outcome !== 'built') await turnHome(server, database.oid, index)
        isHeld ||= outcome === 'held'
      }
      // A prepared transaction may yet commit entries that lead to the template.
      if (isHeld)
        server.log(
          'error',
          'tables that were copied from a template are locked: end the prepared transactions, then run REINDEX DATABASE',
          fields,
        )
      else await change(server, NO_DATABASE, (editor) => editor.put('database', { ...database, hasOwnEntries: true }))
      if (suspects.length > 0)
        server.log(
          'warn',
          'indexes that an earlier release copied from a template led to its rows, and were mended. Changes that were made through them went to the template: check the rows of both, and run REINDEX DATABASE in both',
          fields,
        )
    } catch (error) {
      server.log('error', 'could not mend the indexes that were copied from a template: run REINDEX DATABASE', {
        ...fields,
        err: error,
      })
    }
  }
}

async function rebuild(server: RuledServer, database: DatabaseRow, index: RelationRow): Promise<Outcome> {
  if (!index.index!.valid) return 'left'
  const name = nameOf(server.catalogs.catalog(database.oid), index)
  const session = server.openRebuilder(database.oid)
  try {
    // A prepared transaction may hold its table, and nobody could end it meanwhile.
    await session.query(`SET lock_timeout = 1; REINDEX INDEX ${name}`, workerSink(session))
    return 'built'
  } catch (error) {
    server.log('error', `could not build index ${name} again, which may miss rows until a REINDEX succeeds`, {
      database: database.name,
      err: error,
    })
    return error instanceof SqlError && error.code === '55P03' ? 'held' : 'left'
  } finally {
    await session.close()
  }
}

async function turnHome({ kv }: RuledServer, database: Oid, index: RelationRow): Promise<void> {
  let { from, to } = relationSpan(database, index)
  for (let isDone = false; !isDone;) {
    const txn = kv.begin({ isolation: 'read-committed', readOnly: false, pid: 0, lockTimeoutMs: () => 0 })
    txn.beginStatement()
    const scanner = txn.scan({ from, to })
    try {
      const page = scanner.next(ENTRIES_AT_ONCE)
      isDone = page === undefined
      for (let at = 0; page !== undefined && at < page.bytes; at = nextRow(page.buffer, at)) {
        const entry = rowKey(page.buffer, at)
        const row = page.buffer.latin1Slice(valueStart(page.buffer, at), nextRow(page.buffer, at))
        txn.put(entry, Buffer.from(inDatabase(database, row), 'latin1'))
        from = successor(entry)
      }
    } catch (error) {
      txn.rollback()
      throw error
    } finally {
      scanner.close()
    }
    await txn.commit()
  }
}
