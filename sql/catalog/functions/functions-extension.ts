/** What CREATE EXTENSION and ALTER EXTENSION … UPDATE could do: the functions below pg_available_extensions and its kin. */
import { oid } from '../../../storage/keys/brand.ts'
import { type FunctionTable, set } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, RecordValue } from '../../types/value.ts'
import { allExtensions, availableExtensions } from '../extensions/available-extensions.ts'
import {
  creatableVersions,
  type ExtensionControl,
  type ExtensionFiles,
  extensionFiles,
  updatePaths,
} from '../extensions/extension-files.ts'
import { contextOf } from './call-context.ts'

const NAME_ARRAY = oid(1003)
const VERSION_FIELDS = [OID.name, OID.text, OID.bool, OID.bool, OID.bool, OID.name, NAME_ARRAY, OID.text]

export const EXTENSION_FUNCTIONS: FunctionTable = {
  pg_available_extensions: set(
    (call) => () =>
      allExtensions(contextOf(call).extensionPath).map(
        ({ name, version, comment }) =>
          new RecordValue([name, version, comment || null], [OID.name, OID.text, OID.text]),
      ),
  ),
  pg_available_extension_versions: set(
    (call) => () => allExtensions(contextOf(call).extensionPath).flatMap(versionRows),
  ),
  pg_extension_update_paths: set((call) => (name: string) => {
    // What is built in has one version, whatever the folders hold under its name.
    if (availableExtensions().some((each) => each.name === name)) return []
    const files = extensionFiles(contextOf(call).extensionPath, name)
    return files === undefined
      ? []
      : updatePaths(files).map((row) => new RecordValue(row, [OID.text, OID.text, OID.text]))
  }),
}

function versionRows(extension: ExtensionControl | ExtensionFiles): RecordValue[] {
  const { name, isForSuperuser, isTrusted, isRelocatable, schema = null, requires, comment } = extension
  const required = requires.length === 0 ? null : ArrayValue.of(requires)
  const rest = [isForSuperuser, isTrusted, isRelocatable, schema, required, comment || null]
  const versions = 'folder' in extension ? creatableVersions(extension) : [extension.version]
  return versions.map((version) => new RecordValue([name, version, ...rest], VERSION_FIELDS))
}
