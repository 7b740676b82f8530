/** Runs an extension's scripts, and records what they have made: DROP EXTENSION takes it away, and dumps leave it out. */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { CLASS } from '../../catalog/classes.ts'
import type { ExtensionFiles } from '../../catalog/extensions/extension-files.ts'
import { quoteIdentifier } from '../../catalog/names.ts'
import type { Change } from '../../catalog/store/editor.ts'
import { parseQuery } from '../../parser/parser.ts'
import { silentSink } from '../../routines/silent-sink.ts'
import { makeStatement } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { type Ddl, describe } from '../context.ts'
import { gatherMembers, isMember } from './extension-members.ts'

export async function runScripts(
  ddl: Ddl,
  extension: Oid,
  { name, isRelocatable }: ExtensionFiles,
  schema: string,
  scripts: readonly string[],
): Promise<void> {
  const { session, editor } = ddl
  const leave = session.settings.enter(
    new Map([
      ['search_path', `${quoteIdentifier(schema)}, pg_temp`],
      ['client_min_messages', 'warning'],
      ['check_function_bodies', 'off'],
    ]),
  )
  const run = async (): Promise<void> => {
    for (const script of scripts) {
      const source = script
        .replaceAll(/^\\.*$/gm, '')
        .replaceAll('@extschema@', isRelocatable ? '$&' : quoteIdentifier(schema))
        .replaceAll('MODULE_PATHNAME', `$libdir/${name}`)
      for (const { node, text } of await parseQuery(source)) {
        const before = editor.mark()
        await session.runner.runInside(makeStatement(node, text, source, []), [], silentSink(session, 'an extension'))
        if (isReplacing(node)) checkReplaced(ddl, extension, name, editor.changes.slice(before))
      }
    }
  }
  try {
    await gatherMembers(ddl, extension, run)
  } finally {
    leave(true)
  }
}

const isReplacing = (node: Node): boolean =>
  ['CreateFunctionStmt', 'ViewStmt', 'DefineStmt'].some((tag) => tag in node) &&
  (Object.values(node)[0] as { replace?: boolean }).replace === true

/** Somebody else's function of that name would stay theirs, to be changed later behind the extension's back. */
function checkReplaced(ddl: Ddl, extension: Oid, name: string, changes: readonly Change[]): void {
  for (const { kind, oid, old, row } of changes) {
    if (old === undefined || row === undefined || (kind !== 'function' && kind !== 'relation')) continue
    if (isMember(ddl, extension, CLASS[kind], oid)) continue
    throw sqlError('55000', `${describe(ddl, CLASS[kind], oid)} is not a member of extension "${name}"`, {
      detail: 'An extension is not allowed to replace an object that it does not own.',
    })
  }
}
