/**
 * VACUUM, ANALYZE, CLUSTER, CHECKPOINT. VACUUM runs a round of garbage collection; the store cleans up after
 * itself anyway. CLUSTER marks its index and rebuilds the indexes: rows stay in the order of the primary key. Only our own
 * CLUSTER (REWRITE) writes them anew, without what they still hold of dropped columns and fields; no constraint is asked.
 */

import type { Node, VacuumStmt } from '@pgsql/types'
import type { Key, Oid } from '../../storage/keys/brand.ts'
import { databaseSpan } from '../../storage/keys/map.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { entryPrefix, relationSpan } from '../access/keys.ts'
import { isVectorIndex } from '../access/vector-spec.ts'
import { FIRST_USER_OID } from '../catalog/builtin/bootstrap.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { columnsIn, partitionsBelow } from '../catalog/partitions/partitions.ts'
import { ownedBy } from '../catalog/privileges/privileges.ts'
import type { Backend } from '../session/backend.ts'
import { clockMicros } from '../session/call-context.ts'
import { preventInBlock } from '../session/control.ts'
import { type Progress, reporting } from '../session/statistics/progress.ts'
import { define } from '../session/utility.ts'
import { sqlError } from '../types/error.ts'
import { analyzeTable } from './analyze.ts'
import {
  beginDdl,
  current,
  type Ddl,
  defineDdl,
  lockRelation,
  lookUpRelation,
  noRelation,
  openRelation,
  requireOpen,
  requireOwner,
  roleOf,
  tryLockRelation,
  untilDone,
  update,
  warning,
} from './context.ts'
import { checkClusterable, findColumn } from './indexes/index-make.ts'
import { requireNotInUse } from './tables/in-use.ts'
import { refillIndex, reorderTable } from './tables/storage.ts'

const PG_CHECKPOINT = 4544 as Oid

export function registerMaintenance(): void {
  define('VacuumStmt', async (session, node, call, statement) => {
    const options = optionsOf(node.options)
    const vacuum = node.is_vacuumcmd === true
    const command = vacuum ? 'VACUUM' : 'ANALYZE'
    checkOptions(options, vacuum)
    if (vacuum) preventInBlock(session, call, 'VACUUM')
    const ddl = beginDdl(session, call, statement)
    const analyzes = !vacuum || truth(options, 'analyze')
    const skipLocked = truth(options, 'skip_locked')
    const targets = await tablesOf(ddl, node, command, skipLocked, analyzes)
    if (analyzes && targets.length > 0 && session.server.isSnapshot)
      throw sqlError('25006', 'cannot execute ANALYZE: this is a snapshot')
    // A change of a type reaches the values in statistics without locking their table.
    const write = async (step: () => Promise<void> | void) => (skipLocked ? step() : untilDone(ddl, step))
    if (vacuum)
      await collect(
        session,
        node.rels === undefined || node.rels.length === 0 ? undefined : targets.map((each) => each.table),
      )
    if (vacuum)
      for (const { table } of targets) {
        session.counters.relation(table.oid).vacuumed(clockMicros())
        await write(() => {
          const known = ddl.editor.statistics(table.oid)
          const rows = session.server.sizes(session.databaseOid).live(table.oid)
          // What the columns hold is ANALYZE's to say.
          if (known !== undefined && known.rows !== rows && table.partitioning === undefined)
            ddl.editor.put('statistics', { ...known, rows })
        })
      }
    if (analyzes)
      for (const { table, columns } of targets) {
        const progress: Progress = { command: 'ANALYZE', relation: table.oid, parameters: () => ({ 1: SCANNING }) }
        await reporting(session, progress, () => write(() => analyzeTable(ddl, current(ddl, table.oid), columns)))
        const counted = session.counters.relation(table.oid)
        const rows = ddl.editor.statistics(table.oid)!.rows - session.changes.grown(counted)
        counted.analyzed(clockMicros(), session.identity.worker !== undefined, rows)
      }
    await ddl.editor.settled()
    return command
  })

  defineDdl('ClusterStmt', 'CLUSTER', async (ddl, node) => {
    const rewrites = asksForRewrite(optionsOf(node.params))
    if (rewrites && (node.relation === undefined || (node.indexname ?? '') !== ''))
      throw sqlError('0A000', 'CLUSTER (REWRITE) without a table, or with USING, is not supported')
    if (node.relation === undefined) {
      preventInBlock(ddl.session, ddl.call, 'CLUSTER')
      return 'CLUSTER'
    }
    const table = await requireOpen(ddl, node.relation, 'access-exclusive', (_, found) => {
      if (found.kind !== 'r' && found.kind !== 'm') throw sqlError('42809', `"${found.name}" is not a table`)
      requireOwner(ddl, found.owner, 'table', found.name)
    })
    requireNotInUse(ddl, table, 'CLUSTER')
    if (rewrites) {
      await rewriteRows(ddl, table)
      return 'CLUSTER'
    }
    if (node.indexname === undefined || node.indexname === '') {
      if (
        !table.indexes.some((each) => each === table.clusterOn || ddl.editor.relation(each)?.index?.clustered === true)
      )
        throw sqlError('42704', `there is no previously clustered index for table "${table.name}"`)
    } else {
      const index = ddl.editor.relationByName(table.namespace, node.indexname)
      if (index?.index === undefined || index.index.table !== table.oid)
        throw sqlError('42704', `index "${node.indexname}" for table "${table.name}" does not exist`)
      checkClusterable(index)

      update(ddl, { ...table, clusterOn: index.oid })
    }
    for (const each of table.indexes) await refillIndex(ddl, ddl.editor.relation(each)!)
    return 'CLUSTER'
  })

  define('CheckPointStmt', (session) => {
    if (!ownedBy(session.catalog, session.userOid, PG_CHECKPOINT))
      throw sqlError('42501', 'must be superuser or have privileges of pg_checkpoint to do CHECKPOINT')
    // Every commit is durable when it is acknowledged: there is nothing to write.
    return 'CHECKPOINT'
  })
}

/** A slip must not pass for a plain CLUSTER, which leaves the values of dropped columns where they are. */
function asksForRewrite(options: ReadonlyMap<string, Node | undefined>): boolean {
  for (const name of options.keys())
    if (name !== 'verbose' && name !== 'rewrite') throw sqlError('42601', `unrecognized CLUSTER option "${name}"`)
  if (truth(options, 'rewrite')) return true
  const arg = options.get('rewrite')
  if (arg !== undefined && 'String' in arg && !/^(false|off|no|0)$/i.test(arg.String.sval ?? ''))
    throw sqlError('42601', 'rewrite requires a Boolean value')
  return false
}

async function rewriteRows(ddl: Ddl, table: RelationRow): Promise<void> {
  if (table.oid < FIRST_USER_OID || table.partitioning !== undefined || table.foreign !== undefined)
    throw sqlError('42809', `"${table.name}" has no rows that could be rewritten`)
  // Without a conversion they would be copied as they lie.
  await reorderTable(ddl, table, table, (row) => [...row])
}

const optionsOf = (nodes: readonly Node[] = []): ReadonlyMap<string, Node | undefined> =>
  new Map(nodes.flatMap((each) => ('DefElem' in each ? [[each.DefElem.defname!, each.DefElem.arg] as const] : [])))

const VACUUM_OPTIONS = new Set([
  'analyze',
  'verbose',
  'freeze',
  'full',
  'disable_page_skipping',
  'skip_locked',
  'index_cleanup',
  'process_toast',
  'process_main',
  'truncate',
  'parallel',
])
function checkOptions(options: ReadonlyMap<string, Node | undefined>, vacuum: boolean): void {
  for (const name of options.keys()) {
    if (vacuum ? !VACUUM_OPTIONS.has(name) : name !== 'verbose' && name !== 'skip_locked')
      throw sqlError('42601', `unrecognized ${vacuum ? 'VACUUM' : 'ANALYZE'} option "${name}"`)
  }
}
function truth(options: ReadonlyMap<string, Node | undefined>, name: string): boolean {
  if (!options.has(name)) return false
  const arg = options.get(name)
  if (arg === undefined) return true
  if ('Boolean' in arg) return arg.Boolean.boolval === true
  if ('Integer' in arg) return (arg.Integer.ival ?? 0) !== 0
  return 'String' in arg ? ['true', 'on', 'yes', '1'].includes((arg.String.sval ?? '').toLowerCase()) : true
}

interface Target {
  readonly table: RelationRow
  readonly columns: readonly number[] | undefined
}

async function tablesOf(
  ddl: Ddl,
  node: VacuumStmt,
  command: string,
  skipLocked: boolean,
  analyzes: boolean,
): Promise<Target[]> {
  const out: Target[] = []
  const verb = command === 'VACUUM' ? 'vacuum' : 'analyze'
  const mine = (row: RelationRow): boolean => {
    const database = ddl.editor.database(ddl.editor.databaseOid)
    return (
      ownedBy(ddl.editor, roleOf(ddl), row.owner) ||
      (database !== undefined && ownedBy(ddl.editor, roleOf(ddl), database.owner))
    )
  }
  const refused = (row: RelationRow): void => {
    const whose = row.oid < FIRST_USER_OID ? 'superuser or database' : 'table or database'
    warning(ddl, '01000', `skipping "${row.name}" --- only ${whose} owner can ${verb} it`)
  }
  const lock = async ({ oid, name }: RelationRow): Promise<boolean> => {
    if (!skipLocked) await lockRelation(ddl, oid, 'share-update-exclusive')
    else if (!tryLockRelation(ddl, oid, 'share-update-exclusive')) {
      warning(ddl, '55P03', `skipping ${verb} of "${name}" --- lock not available`)
      return false
    }
    return true
  }
  if (node.rels === undefined || node.rels.length === 0) {
    const all = [...ddl.editor.ownAll('relation')].filter(
      ({ kind, session }) => (kind === 'r' || kind === 'm') && (session === undefined || session === ddl.session.pid),
    )
    if (!skipLocked) await lockTogether(ddl, all.filter(mine))
    for (const row of all) {
      if (!mine(row)) {
        refused(row)
        continue
      }
      if (!(await lock(row))) continue
      const now = ddl.editor.relation(row.oid)
      if (now !== undefined) out.push({ table: now, columns: undefined })
    }
    return out
  }
  const named = node.rels.flatMap((each) => ('VacuumRelation' in each ? [each.VacuumRelation] : []))
  const wanted = named.flatMap(({ relation }) => {
    const found = lookUpRelation(ddl, relation!)
    if (found === undefined) throw noRelation(ddl, relation!)
    return mine(found) ? [found, ...partitionsBelow(ddl.editor, found).filter(mine)] : []
  })
  if (!skipLocked) await lockTogether(ddl, wanted)
  for (const { relation, va_cols } of named) {
    const found = lookUpRelation(ddl, relation!)
    if (found !== undefined && !mine(found)) {
      refused(found)
      continue
    }
    if (skipLocked && found !== undefined && !(await lock(found))) continue
    const row = await openRelation(ddl, relation!, 'share-update-exclusive')
    if (row === undefined) {
      warning(ddl, '42P01', `skipping ${verb} of "${relation!.relname}" --- relation no longer exists`)
      continue
    }
    if (row.kind !== 'r' && row.kind !== 'm' && row.kind !== 't') {
      warning(ddl, '01000', `skipping "${row.name}" --- cannot ${verb} non-tables or special system tables`)
      continue
    }
    if (row.virtual === true || row.foreign !== undefined) continue
    if (!mine(row)) {
      refused(row)
      continue
    }
    const columns = (va_cols ?? []).map((item) => {
      const name = 'String' in item ? (item.String.sval ?? '') : ''
      const column = findColumn(row, name)
      if (column === undefined) throw sqlError('42703', `column "${name}" of relation "${row.name}" does not exist`)
      return column.number
    })
    const twice = columns.find((number, i) => columns.indexOf(number) !== i)
    if (twice !== undefined)
      throw sqlError(
        '42701',
        `column "${row.columns[twice - 1]!.name}" of relation "${row.name}" appears more than once`,
      )
    out.push({ table: row, columns: columns.length === 0 ? undefined : columns })
    for (const below of partitionsBelow(ddl.editor, row)) {
      if (!mine(below)) {
        refused(below)
        continue
      }
      // One that was not named is skipped in silence; its rows are still sampled for the table that was.
      if (skipLocked && !tryLockRelation(ddl, below.oid, 'share-update-exclusive')) {
        if (analyzes) await lockRelation(ddl, below.oid, 'access-share')
        continue
      }
      await lock(below)
      const table = ddl.editor.relation(below.oid)
      if (table !== undefined)
        out.push({
          table,
          columns: columns.length === 0 ? undefined : columns.map((number) => columnsIn(row, table)[number]!),
        })
    }
  }
  return out
}

/** Then it keeps what it has, and waits for the rest in turn: they may never all be free at once. */
const GIVING_WAY_MAX = 10

/** Holds none while it waits for one: whoever has that may want the others too. PostgreSQL has a transaction for each. */
async function lockTogether(ddl: Ddl, tables: readonly RelationRow[]): Promise<void> {
  const txn = ddl.session.transaction.ensure()
  const unlocked = txn.savepoint()
  for (let round = 0; round < GIVING_WAY_MAX; round++) {
    const busy = tables.find(({ oid }) => !tryLockRelation(ddl, oid, 'share-update-exclusive'))
    if (busy === undefined) return
    txn.rollbackTo(unlocked)
    await lockRelation(ddl, busy.oid, 'share-update-exclusive')
  }
}

async function collect(session: Backend, tables: readonly RelationRow[] | undefined): Promise<void> {
  const { vectors } = session.server
  if (tables === undefined) {
    await session.waits.interruptible(session.kv.collectGarbage(), undefined)
    await session.waits.interruptible(vectors.vacuum(databaseSpan(session.databaseOid).from), undefined)
    return
  }
  for (const table of tables) {
    const progress = new VacuumProgress(session, table)
    await reporting(session, progress, () => collectTable(session, table, progress))
  }
}

const SCANNING = 1
const VACUUMING_INDEXES = 2
/** PostgreSQL's, which its views count in. */
const BLOCK_BYTES = 8192

class VacuumProgress implements Progress {
  readonly command = 'VACUUM'
  readonly relation: Oid
  readonly #kv: Kv
  readonly #span: ReturnType<typeof relationSpan>
  readonly #blocks: number
  #reached: Key | undefined
  #removed = 0
  /** Of the table's indexes, once its rows are done. */
  #indexes: number | undefined

  constructor({ kv, databaseOid }: Backend, table: RelationRow) {
    this.relation = table.oid
    this.#kv = kv
    this.#span = relationSpan(databaseOid, table)
    this.#blocks = this.#blocksTo(this.#span.to)
  }

  #blocksTo(to: Key): number {
    return Math.ceil(this.#kv.approximateBytes({ from: this.#span.from, to }) / BLOCK_BYTES)
  }

  readonly told = (reached: Key, removed: number): void => {
    this.#reached = reached
    this.#removed = removed
  }
  indexDone(): void {
    this.#indexes = (this.#indexes ?? -1) + 1
  }

  parameters(): Readonly<Record<number, number>> {
    const isTable = this.#indexes === undefined
    const scanned = !isTable ? this.#blocks : this.#reached === undefined ? 0 : this.#blocksTo(this.#reached)
    const done = Math.min(scanned, this.#blocks)
    return {
      1: isTable ? SCANNING : VACUUMING_INDEXES,
      2: this.#blocks,
      3: done,
      4: done,
      5: this.#indexes ?? 0,
      7: this.#removed,
    }
  }
}

async function collectTable(session: Backend, table: RelationRow, progress: VacuumProgress): Promise<void> {
  const { vectors } = session.server
  for (const row of [table, ...table.indexes.map((each) => session.catalog.relation(each))]) {
    if (row !== undefined && row.storageId !== 0) {
      const span = relationSpan(session.databaseOid, row)
      const told = row === table ? progress.told : undefined
      await session.waits.interruptible(session.kv.collectGarbage(span, told), undefined)
    }
    if (row !== undefined && isVectorIndex(row))
      await session.waits.interruptible(vectors.vacuum(entryPrefix(session.databaseOid, row)), undefined)
    progress.indexDone()
  }
}
