/**
 * Peers know values by their texts. Those change, though no row is written, when an enum's label is renamed or a row type gains or loses
 * a column. So the statement tells the outbox of every table that holds the type (sync-columns.ts).
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { SYNC_SCHEMA } from '../../catalog/descriptors/sync-schema.ts'
import { typesIn } from '../../catalog/types/parts.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { type Ddl, lockRelation, warning } from '../context.ts'
import { fullName } from '../query.ts'
import { argumentsOf, keyText, runAsSync } from './sync.ts'
import { isSyncing, noteUnseen, noteValues, sentColumns } from './sync-columns.ts'

/** `label`: the one that is to be renamed. */
export async function beforeRespelling(ddl: Ddl, types: readonly Oid[], label?: string): Promise<void> {
  for (const [table] of holdersOf(ddl, types)) await lockRelation(ddl, table.oid, 'access-exclusive')
  for (const [table, columns] of holdersOf(ddl, types)) {
    for (const column of columns) await requireKeysKept(ddl, table, column, label)
    const names = columns.map(({ name }) => name)
    await noteUnseen(ddl, [table.oid], names)
  }
}

export async function noteRespelled(ddl: Ddl, types: readonly Oid[]): Promise<void> {
  for (const [table, columns] of holdersOf(ddl, types)) {
    for (const { name } of columns) await noteValues(ddl, table, 'respelled', name)
    // Dead letters from peers that were ahead can be read now.
    await runAsSync(
      ddl,
      `INSERT INTO alopex_sync.outbox (table_name, key, operation)
      SELECT table_name, key, 'check' FROM alopex_sync.unapplied WHERE table_name = ${quoteLiteral(argumentsOf(table)![0]!)}`,
    )
    warning(ddl, '01000', `"${table.name}" syncs: peers may refuse or misread its rows until they run this too`, {
      hint: 'Run it on every peer before they sync again.',
    })
  }
}

function holdersOf({ editor }: Ddl, types: readonly Oid[]): (readonly [RelationRow, ColumnRow[]])[] {
  if (types.length === 0 || editor.namespaceByName(SYNC_SCHEMA) === undefined) return []
  const holds = ({ type }: ColumnRow): boolean => typesIn(editor, type).some(({ oid }) => types.includes(oid))
  return [...editor.ownAll('relation')]
    .filter(isSyncing)
    .map((table) => [table, sentColumns(table).filter(holds)] as const)
    .filter(([, columns]) => columns.length > 0)
}

/** A row whose key prints otherwise would be another one to peers. Of a range, any key may. */
async function requireKeysKept(
  ddl: Ddl,
  table: RelationRow,
  column: ColumnRow,
  label: string | undefined,
): Promise<void> {
  const [name, , ...key] = argumentsOf(table)!
  if (!key.includes(column.name)) return
  const isEnum = typesIn(ddl.editor, column.type)[0]!.kind === 'e'
  const changes = isEnum ? `key::jsonb ->> ${key.indexOf(column.name)} = ${quoteLiteral(label!)}` : 'true'
  const hint = isEnum ? 'Add the new label, UPDATE the rows to it, and sync.' : 'Move the rows to a new table.'
  const block = `#variable_conflict use_column
    BEGIN
    IF EXISTS (SELECT FROM (SELECT ${keyText(key)} FROM ONLY ${fullName(ddl, table)} UNION ALL
      SELECT key FROM alopex_sync.outbox WHERE table_name = ${quoteLiteral(name!)} AND stage = 'new' AND operation = 'delete'
    ) AS keys (key) WHERE ${changes} AND key IN (SELECT key FROM alopex_sync.rows WHERE table_name = ${quoteLiteral(name!)})) THEN
      RAISE 'cannot change the primary key of "%" while it syncs', ${quoteLiteral(table.name)}
        USING ERRCODE = '0A000', HINT = '${hint}';
    END IF; END`
  await runAsSync(ddl, `DO ${quoteLiteral(block)}`)
}
