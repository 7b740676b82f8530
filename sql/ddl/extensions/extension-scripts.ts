/** Runs an extension's scripts, and records what they have made: DROP EXTENSION takes it away, and dumps leave it out. */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { CLASS } from '../../catalog/classes.ts'
import type { ExtensionFiles, Script } from '../../catalog/extensions/extension-files.ts'
import { quoteIdentifier } from '../../catalog/names.ts'
import type { Change } from '../../catalog/store/editor.ts'
import { parseQuery } from '../../parser/parser.ts'
import { silentSink } from '../../routines/silent-sink.ts'
import { makeStatement, type Statement } from '../../session/statement.ts'
import { sqlError } from '../../types/error.ts'
import { PG_CATALOG } from '../../types/oids.ts'
import { type Ddl, describe, roleOf } from '../context.ts'
import { gatherMembers, isMember, recordMembers, rowOf } from './extension-members.ts'
import { noteInitialRights, rightsChangedBy } from './initial-rights.ts'

/** Other lines that begin with a backslash are inside of strings. */
const FOR_PSQL = /^\\(echo|(quit|p?set|unset)\b).*$/gm
/** Statements that may look for the extension's members. */
const READING = [
  'DoStmt',
  'CallStmt',
  'SelectStmt',
  'InsertStmt',
  'UpdateStmt',
  'DeleteStmt',
  'MergeStmt',
  'CreateTableAsStmt',
]

export async function runScripts(
  ddl: Ddl,
  extension: Oid,
  { name, isRelocatable, requires }: ExtensionFiles,
  schema: string,
  scripts: readonly Script[],
): Promise<void> {
  const { session, editor } = ddl
  const homes = requires.flatMap((required) => {
    const row = [...editor.extensions()].find((each) => each.name === required)
    return row === undefined || row.namespace === PG_CATALOG ? [] : [editor.namespace(row.namespace)!.name]
  })
  const settings = new Map([
    ['search_path', [schema, ...homes, 'pg_temp'].map((each) => quoteIdentifier(each)).join(', ')],
    ['client_min_messages', 'warning'],
    ['check_function_bodies', 'off'],
  ])
  /** The script's statement that runs. What its routines make is a member at once, as they may look for it. */
  let own: Statement | undefined
  /** An exception handler may have undone some of these since. */
  const grants = new WeakSet<Change>()
  const afterDdl = (statement: Statement, mark: number): void => {
    if ('GrantStmt' in statement.node) for (const change of editor.changes.slice(mark)) grants.add(change)
    else if (statement !== own && editor.own('extension', extension) !== undefined) recordMembers(ddl, extension, mark)
  }
  const run = async (script: string): Promise<void> => {
    const source = script
      .replaceAll(FOR_PSQL, '')
      .replaceAll('@extschema@', (mark) => (isRelocatable ? mark : pasted(schema, `extension "${name}" schema`)))
      .replaceAll('@extowner@', () => pasted(editor.role(roleOf(ddl))!.name, 'extension owner'))
      .replaceAll('MODULE_PATHNAME', `$libdir/${name}`)
    const start = editor.mark()
    let recorded = start
    for (const { node, text } of await parseQuery(source)) {
      if ('TransactionStmt' in node)
        throw sqlError('0A000', 'transaction control statements are not allowed within an extension script')
      if (READING.some((tag) => tag in node)) {
        recordMembers(ddl, extension, recorded)
        recorded = editor.mark()
      }
      const before = editor.mark()
      own = makeStatement(node, text, source, [])
      await session.runner.runInside(own, [], silentSink(session, 'an extension'))
      if (editor.own('extension', extension) === undefined)
        throw sqlError('55000', `cannot drop extension "${name}" because it is being modified`)
      if (isReplacing(node)) checkReplaced(ddl, extension, name, editor.changes.slice(before))
    }
    noteInitialRights(
      editor,
      extension,
      rightsChangedBy(editor.changes.slice(start).filter((change) => grants.has(change))),
    )
  }
  for (const { version, text } of scripts) {
    const { isFixed: _, ...row } = rowOf(ddl, extension)
    editor.put('extension', { ...row, version, ...(!isRelocatable && { isFixed: true }) })
    const leave = session.settings.enter(settings)
    const { aroundUtility: outer, afterDdl: outerAfterDdl } = session
    session.afterDdl = afterDdl
    // Nor may a DO block or a procedure commit half of a script.
    session.aroundUtility = { lines: [], callers: [], ...outer, isAtomic: true }
    try {
      await gatherMembers(ddl, extension, () => run(text))
    } finally {
      session.aroundUtility = outer
      session.afterDdl = outerAfterDdl
      leave(true)
    }
  }
}

/** A script may have the name inside of any kind of quotes. */
function pasted(name: string, what: string): string {
  if (/["$'\\]/.test(name)) throw sqlError('22P02', `invalid character in ${what}: must not contain any of ""$'\\"`)
  return quoteIdentifier(name)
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
