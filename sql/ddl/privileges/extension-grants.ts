/** GRANT or ALTER of a built-in extension's function or type stores a copy of it. That copy moves and goes with the extension. */
import type { ExtensionRow } from '../../catalog/catalog.ts'
import { extensionOf } from '../../catalog/extensions/extension-home.ts'
import type { Editor } from '../../catalog/store/editor.ts'

export function followExtensions(editor: Editor, mark: number): void {
  for (const change of editor.changes.slice(mark)) {
    if (change.kind !== 'extension') continue
    const { name, namespace } = (change.row ?? change.old) as ExtensionRow
    if (change.row !== undefined && (change.old as ExtensionRow | undefined)?.namespace === namespace) continue
    for (const kind of ['function', 'type'] as const)
      for (const row of [...editor.ownAll(kind)]) {
        if (extensionOf(kind, row.oid)?.name !== name) continue
        if (change.row === undefined) editor.remove(kind, row.oid)
        else if (row.namespace !== namespace) editor.put(kind, { ...row, namespace })
      }
  }
}
