/**
 * An import makes keys, indexes and views after the rows, which is quicker. But a table can need them first: a column has a view's
 * type, a default's function has ON CONFLICT, a `regclass` value names an index. Then they are all made early, and materialized
 * views are filled where they would have been made.
 */
import type { Node } from '@pgsql/types'
import { parse } from '../../sql/parser/parser.ts'
import { quoted } from './formats.ts'
import type { Schema } from './schema.ts'

const KEYS = new Set<string | undefined>(['CONSTR_PRIMARY', 'CONSTR_UNIQUE', 'CONSTR_EXCLUSION'])

/** The schema has passed `requireExported`. */
export async function withEarlyRelations(schema: Schema): Promise<Schema> {
  const before = [...schema.before]
  const after: string[] = []
  for (const text of schema.after) {
    const { node } = (await parse(text))[0]!
    const view = 'CreateTableAsStmt' in node ? node.CreateTableAsStmt.into : undefined
    if (view !== undefined && view.skipData !== true) {
      const name = [view.rel!.schemaname, view.rel!.relname].filter((part) => part !== undefined)
      before.push(`${text.replace(/;$/, '')}\nWITH NO DATA`)
      after.push(`REFRESH MATERIALIZED VIEW ${name.map(quoted).join('.')}`)
    } else if (view !== undefined || 'ViewStmt' in node || 'IndexStmt' in node || addsKey(node)) before.push(text)
    else after.push(text)
  }
  return { ...schema, before, after }
}

function addsKey(node: Node): boolean {
  const command = 'AlterTableStmt' in node ? node.AlterTableStmt.cmds?.[0] : undefined
  const added = command !== undefined && 'AlterTableCmd' in command ? command.AlterTableCmd.def : undefined
  return added !== undefined && 'Constraint' in added && KEYS.has(added.Constraint.contype)
}
