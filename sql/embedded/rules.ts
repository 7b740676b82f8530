/**
 * What a store holds that functions of an earlier release computed, when those functions answer more rightly now: entries of
 * indexes on expressions, the rows that partial indexes have, generated columns. A search by the new answer would miss them.
 *
 *     a database's `rules` < RULES.length    at the first start: indexes are built again, columns are named in the log
 *
 * Indexes on plain columns never need it: their entries lie by the bytes of the values.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { NO_DATABASE } from '../catalog/builtin/bootstrap.ts'
import type { Catalog, DatabaseRow, RelationRow } from '../catalog/catalog.ts'
import type { Editor } from '../catalog/store/editor.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import { naturalCollation } from '../catalog/types/collations.ts'
import { commonCollation, DEFAULT_COLLATION } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import { some } from '../plan/walk.ts'
import { workerSink } from '../routines/silent-sink.ts'
import type { ClientSession } from '../session/client-session.ts'
import { SqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { asksForCollation } from '../types/text/collator.ts'

/** Whether an expression's part may answer otherwise since then. */
type Rule = (catalog: Catalog, part: Expression) => boolean

const FLOATS: ReadonlySet<Oid> = new Set([OID.float4, OID.float8])
const FIRST_USER_OID = 16384

/** In the order of their corrections; a new one comes last. */
const RULES: readonly Rule[] = [
  // Since 0.1.0: regular expressions, letters' case, stems, collations, time zones' rules, floats as text and as numeric.
  (catalog, part) => {
    if (part.kind === 'coerce-io') return FLOATS.has(part.arg.type)
    if (part.kind !== 'call') return false
    const row = catalog.function(part.function)
    if (row === undefined || row.oid >= FIRST_USER_OID) return true
    if (asksForCollation(row.source) && commonCollation(part.args) !== undefined) return true
    return /regex|similar|^(upper|lower|initcap)$|tsvector|tsquery|ts_lexize|^timestamp(tz)?_(zone|izone)$|^float[48]_(numeric|to_char)$/.test(
      row.source,
    )
  },
]

export interface RuledServer {
  readonly kv: Kv
  readonly catalogs: CatalogStore
  /** A session that no client has, with the database's own settings: functions in indexes may go by them. */
  openRebuilder(database: Oid): ClientSession
  log(level: 'info' | 'warn' | 'error', message: string, fields: Record<string, unknown>): void
}

/** Brings every database to today's rules. Before anybody connects. What cannot be done now is tried again at the next start. */
export async function followRules(server: RuledServer): Promise<void> {
  const behind = [...server.catalogs.catalog(NO_DATABASE).databases()].filter(({ rules = 0 }) => rules < RULES.length)
  const done: DatabaseRow[] = []
  try {
    for (const database of behind) {
      if ((database.rules ?? 0) === 0)
        await change(server, database.oid, (editor) => {
          for (const index of withKeyCollations(editor)) editor.put('relation', index)
        })
      if (await follow(server, database)) done.push(database)
    }
    if (done.length > 0)
      await change(server, NO_DATABASE, (editor) => {
        for (const database of done) editor.put('database', { ...database, rules: RULES.length })
      })
  } catch (error) {
    // A server on a full disk has to start, so that room can be made.
    server.log('error', 'indexes on corrected functions are looked at again at the next start', { err: error })
  }
}

export async function change(server: RuledServer, database: Oid, edit: (editor: Editor) => void): Promise<void> {
  const txn = server.kv.begin({ isolation: 'read-committed', readOnly: false, pid: 0, lockTimeoutMs: () => 0 })
  txn.beginStatement()
  const editor = server.catalogs.edit(database, txn)
  edit(editor)
  await txn.commit()
  server.catalogs.publish(editor)
}

/** Release 0.1.0 gave indexes on expressions the database's collation, whatever their columns had. */
function* withKeyCollations(catalog: CatalogView): Iterable<RelationRow> {
  for (const row of [...catalog.ownAll('relation')]) {
    const table = row.index && catalog.relation(row.index.table)
    if (row.index === undefined || table === undefined) continue
    const keys = row.index.keys.map((key) =>
      key.expression !== undefined && key.collation === DEFAULT_COLLATION
        ? { ...key, collation: naturalCollation(catalog, table, key) }
        : key,
    )
    if (keys.some((key, i) => key.collation !== row.index!.keys[i]!.collation))
      yield { ...row, index: { ...row.index, keys } }
  }
}

/** False: some index has to wait for the next start. */
async function follow(server: RuledServer, { oid: database, name, rules = 0 }: DatabaseRow): Promise<boolean> {
  const catalog = server.catalogs.catalog(database)
  const missed = RULES.slice(rules)
  const isOld = (e: Expression | undefined): boolean =>
    e !== undefined && some(e, (part) => missed.some((rule) => rule(catalog, part)))
  const relations = [...catalog.ownAll('relation')]
  const indexes = relations.filter(
    ({ index }) =>
      index?.valid === true &&
      catalog.relation(index.table)?.partitioning === undefined &&
      (isOld(index.predicate) || index.keys.some((key) => isOld(key.expression))),
  )
  let isDone = true
  for (const index of indexes) if (!(await rebuild(server, database, name, nameOf(catalog, index)))) isDone = false
  for (const table of relations)
    for (const column of table.columns)
      if (column.generated !== undefined && !column.dropped && isOld(column.default)) {
        const [relation, quoted] = [nameOf(catalog, table), quote(column.name)]
        const advice = `UPDATE ${relation} SET ${quoted} = DEFAULT computes it again`
        server.log('warn', `column ${quoted} may hold what an earlier release computed otherwise: ${advice}`, {
          database: name,
        })
      }
  return isDone
}

/** A lock, a want of room or memory, a range that moves or has no leader. */
const PASSING = /^(08|40|53|55006|55P03|57|58)/

async function rebuild(server: RuledServer, database: Oid, name: string, index: string): Promise<boolean> {
  const session = server.openRebuilder(database)
  try {
    // A prepared transaction may hold its table, and nobody could end it meanwhile.
    await session.query('SET lock_timeout = 1', workerSink(session))
    await session.query(`REINDEX INDEX ${index}`, workerSink(session))
    server.log('info', `index ${index} was built again: functions in it have been corrected`, { database: name })
    return true
  } catch (error) {
    // Such as keys that are now equal: the index stays as it was, and its owner decides.
    server.log(
      'error',
      `could not build index ${index} again, whose functions have been corrected: it may miss rows until a REINDEX succeeds`,
      {
        database: name,
        err: error,
      },
    )
    return !(error instanceof SqlError && PASSING.test(error.code))
  } finally {
    await session.close()
  }
}

const quote = (name: string): string => `"${name.replaceAll('"', '""')}"`
export const nameOf = (catalog: Catalog, row: RelationRow): string =>
  [catalog.namespace(row.namespace)?.name ?? '', row.name].map(quote).join('.')
