/**
 * An earlier release's CREATE DATABASE copied index entries as they were, so that they led to the template's rows. Such indexes
 * are older than their database. At the first start they are built again, since writes through them may have left entries that
 * match no row. Where that cannot be done, as when a unique one has let in equal rows, the entries are turned to the database's own rows.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import { successor } from '../../storage/keys/map.ts'
import { nextRow, rowKey, valueStart } from '../../storage/kv/kv.ts'
import { inDatabase, namesRows, relationSpan } from '../access/keys.ts'
import { NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import type { DatabaseRow, RelationRow } from '../catalog/catalog.ts'
import { workerSink } from '../routines/silent-sink.ts'
import { change, nameOf, type RuledServer } from './rules.ts'

const ENTRIES_AT_ONCE = 10_000

/** Before anybody connects. What fails is tried again at the next start. */
export async function mendCopiedIndexes(server: RuledServer): Promise<void> {
  for (const database of [...server.catalogs.catalog(NO_DATABASE).databases()]) {
    if (database.hasOwnEntries === true) continue
    const relations = [...server.catalogs.catalog(database.oid).ownAll('relation')]
    const copied = relations.filter((each) => each.oid < database.oid && namesRows(each))
    if (copied.length === 0) continue
    const fields = { database: database.name }
    try {
      for (const index of copied)
        if (!index.index!.valid || !(await rebuild(server, database, index)))
          await turnHome(server, database.oid, index)
      await change(server, NO_DATABASE, (editor) => editor.put('database', { ...database, hasOwnEntries: true }))
      server.log(
        'warn',
        'indexes that an earlier release copied from a template led to its rows, and were mended. Changes that were made through them went to the template: check the rows of both, and REINDEX the template',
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

async function rebuild(server: RuledServer, database: DatabaseRow, index: RelationRow): Promise<boolean> {
  const name = nameOf(server.catalogs.catalog(database.oid), index)
  const session = server.openWorker(database.oid, 'index rebuilder')
  try {
    // A prepared transaction may hold its table, and nobody could end it meanwhile.
    await session.query(`SET lock_timeout = 1; REINDEX INDEX ${name}`, workerSink(session))
    return true
  } catch (error) {
    server.log('error', `could not build index ${name} again, which may miss rows until a REINDEX succeeds`, {
      database: database.name,
      err: error,
    })
    return false
  } finally {
    await session.close()
  }
}

async function turnHome({ kv }: RuledServer, database: Oid, index: RelationRow): Promise<void> {
  let { from, to } = relationSpan(database, index)
  for (let isDone = false; !isDone; ) {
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
