/**
 * No trigger fires when a column is renamed, dropped, added or gets another type, so the statement tells the outbox, by entries `check`:
 *
 *     rows with changes that no tick has seen, as they are ─▶ the statement ─▶ for each row, in `columns`:
 *                                                                              {renamed, from, to}, {dropped, column}, or
 *                                                                              {converted | respelled | added, column, factor, value, (scale)}
 *
 * A tick can then tell what the program wrote from what the statement made of it (replication/sync/copy.ts).
 */
import type { AlterTableCmd, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { namesOf } from '../../binder/binder.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { SYNC_SCHEMA } from '../../catalog/descriptors/sync-schema.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { current, type Ddl, warning } from '../context.ts'
import { fullName } from '../query.ts'
import {
  argumentsOf,
  declarationOf,
  fixedScale,
  keyText,
  nameAmongPeers,
  noteRows,
  runAsSync,
  textArray,
  valueText,
} from './sync.ts'

const NOTE = 'INSERT INTO alopex_sync.outbox (table_name, key, operation, columns)'
/** As in replication/sync/history.ts. */
const DROPPED = '........dropped.'
/** Functions that change an array, or its text, and move nothing in it. */
const IN_PLACE = ['array_replace', 'initcap', 'lower', 'replace', 'translate', 'upper']

/** A cascade may have taken its key. */
export const isSyncing = (table: RelationRow): boolean =>
  argumentsOf(table)
    ?.slice(2)
    .every((name) => table.columns.some((each) => each.name === name && !each.dropped)) === true

/** Of a table that syncs; the key's too. */
export const sentColumns = (table: RelationRow): ColumnRow[] =>
  table.columns.filter(
    (each) => !each.dropped && each.generated === undefined && !declarationOf(table)!.except.includes(each.name),
  )

/** Before the statement. Gives those of the tables that sync. With a set among `changing`, all rows: its elements are known by their places. */
export async function noteUnseen(
  ddl: Ddl,
  family: Iterable<Oid>,
  changing: readonly string[] = [],
): Promise<readonly RelationRow[]> {
  const tables = Array.from(family, (oid) => current(ddl, oid)).filter(isSyncing)
  for (const table of tables) {
    const [name, , ...key] = argumentsOf(table)!
    const unseen = `SELECT o.key FROM alopex_sync.outbox o WHERE o.table_name = ${quoteLiteral(name!)} AND o.stage = 'new'`
    const hasSet = changing.some((column) => declarationOf(table)!.sets.includes(column))
    await runAsSync(ddl, noteRows(ddl, table, 'check') + (hasSet ? '' : ` WHERE ${keyText(key)} IN (${unseen})`))
  }
  return tables
}

export async function noteRenamed(ddl: Ddl, table: RelationRow, from: string, to: string): Promise<void> {
  await noteAdded(ddl, table, to, 'NULL::text')
  await noteKnown(ddl, table, ['renamed', from, to])
}

/** After noteUnseen, before the column goes. */
export async function noteDropping(ddl: Ddl, table: RelationRow, number: number): Promise<void> {
  const column = isSyncing(table) ? sentColumns(table).find((each) => each.number === number) : undefined
  if (column !== undefined) await noteKnown(ddl, table, ['dropped', column.name])
}

/** Once it has its values. */
export async function noteNewColumn(ddl: Ddl, table: RelationRow, column: ColumnRow): Promise<void> {
  if (isSyncing(table) && column.generated === undefined)
    await noteAdded(ddl, table, column.name, valueText(ddl, column))
}

/** For the rows in which a column of that name was dropped. `value` is SQL. */
async function noteAdded(ddl: Ddl, table: RelationRow, column: string, value: string): Promise<void> {
  if (declarationOf(table)!.except.includes(column)) return
  const [name, , ...key] = argumentsOf(table)!
  const ofTable = `table_name = ${quoteLiteral(name!)}`
  const written = (of: string): string =>
    `SELECT key FROM alopex_sync.rows WHERE ${ofTable} AND strpos(history, ${quoteLiteral(`[${JSON.stringify(of)},"`)}) > 0`
  const marked = `${written(DROPPED + column)} UNION SELECT key FROM alopex_sync.outbox
    WHERE ${ofTable} AND operation = 'check' AND columns = ${textArray(['dropped', column].map(quoteLiteral))}`
  const block = `#variable_conflict use_column
    BEGIN
    IF EXISTS (${marked}) THEN
      ${NOTE} SELECT ${quoteLiteral(name!)}, key, 'check', ${textArray(["'added'", quoteLiteral(column), "'1'", 'value'])}
        FROM (${marked}) AS keys LEFT JOIN (SELECT ${keyText(key)}, ${value} FROM ONLY ${fullName(ddl, table)}) AS held (key, value) USING (key);
      RAISE WARNING '"%" syncs: what the dropped column "%" held is discarded on all peers', ${quoteLiteral(table.name)}, ${quoteLiteral(column)}
        USING DETAIL = 'What other peers wrote is listed in alopex_conflicts. It stays there if the new column reaches them first.',
          HINT = 'To keep what peers have, sync between dropping the column and adding it.';
    ELSIF ${table.columns.some(({ dropped }) => dropped)} AND EXISTS (${written(column)}) THEN
      RAISE WARNING '"%" syncs: "%" gets the values that were written under that name', ${quoteLiteral(table.name)}, ${quoteLiteral(column)}
        USING HINT = 'If they are those of a dropped column, clear them by UPDATE after the next tick.';
    END IF; END`
  await runAsSync(ddl, `DO ${quoteLiteral(block)}`)
}

/** Deleted rows too: they may come back. */
async function noteKnown(ddl: Ddl, table: RelationRow, told: readonly string[]): Promise<void> {
  const name = quoteLiteral(argumentsOf(table)![0]!)
  await runAsSync(
    ddl,
    `${NOTE} SELECT ${name}, key, 'check', ${textArray(told.map(quoteLiteral))} FROM (
      SELECT key FROM alopex_sync.rows WHERE table_name = ${name}
      UNION SELECT key FROM alopex_sync.outbox WHERE table_name = ${name} AND stage = 'new') AS keys`,
  )
}

/** `before`: the table as it was. */
export async function noteConverted(ddl: Ddl, before: RelationRow, commands: readonly AlterTableCmd[]): Promise<void> {
  const table = current(ddl, before.oid)
  if (table.storageId === before.storageId) return
  const key = argumentsOf(table)!.slice(2)
  const { counters, sets, except } = declarationOf(table)!
  for (const command of commands) {
    const column = command.name!
    const using = usingOf(command)
    const factor = using === undefined ? '1' : factorOf(using, column)
    if (key.includes(column) && factor !== '1') await requireKnownKeys(ddl, table)
    if ([...key, ...except].includes(column)) continue
    const isRespelled = sets.includes(column) && (using === undefined || keepsPlaces(using, column))
    await noteValues(ddl, table, isRespelled ? 'respelled' : 'converted', column, factor)
    if (factor === '1') continue
    const losesCounts = factor === undefined && counters.includes(column)
    const losesRemovals = sets.includes(column) && !isRespelled
    warning(
      ddl,
      '01000',
      `"${table.name}" syncs: what peers get of "${column}" before they run this too is converted twice`,
      {
        ...(losesCounts && { detail: 'What they have counted and not sent yet is not converted.' }),
        ...(losesRemovals && {
          detail: 'Elements that are removed between the last sync before this and the first after it come back.',
        }),
        hint: 'Run it on every peer before they sync again.',
      },
    )
  }
}

/** Nothing is noted of a table that has ceased to sync. When it syncs again, the difference in a counter is what this peer has counted. */
export async function warnOfRestingCounters(
  ddl: Ddl,
  family: Iterable<Oid>,
  commands: readonly AlterTableCmd[],
): Promise<void> {
  if (ddl.editor.namespaceByName(SYNC_SCHEMA) === undefined) return
  const tables = Array.from(family, (oid) => current(ddl, oid)).filter((table) => !isSyncing(table))
  for (const command of commands) {
    const [column, using] = [command.name!, usingOf(command)]
    if (using === undefined || factorOf(using, column) === '1') continue
    for (const table of tables) {
      const block = `BEGIN
        IF EXISTS (SELECT FROM alopex_sync.rows WHERE table_name = ${quoteLiteral(nameAmongPeers(ddl, table))}
          AND strpos(history, ${quoteLiteral(`[${JSON.stringify(column)},"count"`)}) > 0) THEN
          RAISE WARNING '"%" has synced: if it does again, this change of the counter "%" counts once for each peer', ${quoteLiteral(table.name)}, ${quoteLiteral(column)}
            USING HINT = 'Convert a counter while its table syncs, or let the table begin to sync under another name.';
        END IF; END`
      await runAsSync(ddl, `DO ${quoteLiteral(block)}`)
    }
  }
}

const usingOf = ({ def }: AlterTableCmd): Node | undefined =>
  def !== undefined && 'ColumnDef' in def ? def.ColumnDef.raw_default : undefined

export async function noteValues(
  ddl: Ddl,
  table: RelationRow,
  kind: 'converted' | 'respelled',
  column: string,
  factor = '1',
): Promise<void> {
  const [name, , ...key] = argumentsOf(table)!
  const row = table.columns.find((each) => each.name === column && !each.dropped)!
  const told = [quoteLiteral(kind), quoteLiteral(column), `trim_scale(${factor})::text`, valueText(ddl, row)]
  const scale = fixedScale(ddl, row)
  if (scale !== undefined) told.push(`'${scale}'`)
  await runAsSync(
    ddl,
    `${NOTE} SELECT ${quoteLiteral(name!)}, ${keyText(key)}, 'check', ${textArray(told)} FROM ONLY ${fullName(ddl, table)}`,
  )
}

/** A row with a new key would be another one to peers, and come back under its old key too. */
async function requireKnownKeys(ddl: Ddl, table: RelationRow): Promise<void> {
  const [name, , ...key] = argumentsOf(table)!
  const known = (where: string): string =>
    `SELECT key FROM alopex_sync.${where} WHERE table_name = ${quoteLiteral(name!)}`
  const block = `#variable_conflict use_column
    BEGIN
    IF EXISTS (SELECT ${keyText(key)} FROM ONLY ${fullName(ddl, table)} EXCEPT ${known('rows')} EXCEPT ${known('outbox')}) THEN
      RAISE 'cannot change the primary key of "%" while it syncs', ${quoteLiteral(table.name)}
        USING ERRCODE = '0A000', HINT = 'Change its values by UPDATE.';
    END IF; END`
  await runAsSync(ddl, `DO ${quoteLiteral(block)}`)
}

/** Whether each element of the array stays in its place, if their number does. Of other functions nobody knows: they may sort. */
function keepsPlaces(node: Node, column: string): boolean {
  if ('TypeCast' in node) return keepsPlaces(node.TypeCast.arg!, column)
  if ('CollateClause' in node) return keepsPlaces(node.CollateClause.arg!, column)
  if ('ColumnRef' in node) return namesOf(node.ColumnRef.fields).at(-1) === column
  if (!('FuncCall' in node)) return false
  const { funcname, args: [first] = [] } = node.FuncCall
  return IN_PLACE.includes(namesOf(funcname).at(-1)!) && first !== undefined && keepsPlaces(first, column)
}

/** SQL for the number by which an expression multiplies the column, casts and rounding aside; undefined: it does something else. */
function factorOf(node: Node, column: string): string | undefined {
  if ('TypeCast' in node) return factorOf(node.TypeCast.arg!, column)
  if ('ColumnRef' in node) return namesOf(node.ColumnRef.fields).at(-1) === column ? '1' : undefined
  if ('FuncCall' in node) {
    const { funcname, args: [rounded] = [] } = node.FuncCall
    const factor = namesOf(funcname).at(-1) === 'round' && rounded !== undefined && factorOf(rounded, column)
    return factor === false ? undefined : factor
  }
  if (!('A_Expr' in node)) return undefined
  const { name, lexpr, rexpr } = node.A_Expr
  const operator = namesOf(name).at(-1)
  if (lexpr === undefined || rexpr === undefined || (operator !== '*' && operator !== '/')) return undefined
  const [scaled, by] = operator === '*' && numberOf(lexpr) !== undefined ? [rexpr, lexpr] : [lexpr, rexpr]
  const [factor, number] = [factorOf(scaled, column), numberOf(by)]
  if (factor === undefined || number === undefined || Number(number) === 0) return undefined
  return `${factor} ${operator} ${quoteLiteral(number)}::numeric`
}

function numberOf(node: Node): string | undefined {
  if ('TypeCast' in node) return numberOf(node.TypeCast.arg!)
  if (!('A_Const' in node)) return undefined
  const { ival, fval } = node.A_Const
  return ival === undefined ? fval?.fval : String(ival.ival ?? 0)
}
