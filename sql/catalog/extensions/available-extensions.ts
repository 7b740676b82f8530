/** The extensions that CREATE EXTENSION knows, by name. */
import { FUNCTION_EXTENSIONS } from '../../types/extension/extensions.ts'
import { type ExtensionControl, type ExtensionFiles, listedExtensions } from './extension-files.ts'
import { builtinExtensions } from './extension-home.ts'

const USUAL = { requires: [], schema: undefined, isRelocatable: true, isForSuperuser: true, isTrusted: true }
const UNTRUSTED: ReadonlySet<string> = new Set(['postgres_fdw', 'dblink', 'bloom'])

export const PLPGSQL: ExtensionControl = {
  ...USUAL,
  name: 'plpgsql',
  version: '1.0',
  comment: 'PL/pgSQL procedural language',
  schema: 'pg_catalog',
  isRelocatable: false,
}

/** With those that folders have as scripts. */
export function allExtensions(path: string): readonly (ExtensionControl | ExtensionFiles)[] {
  const builtIn = availableExtensions()
  const found = listedExtensions(
    path,
    builtIn.map(({ name }) => name),
  )
  return [...builtIn, ...found].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Those that are built in. */
export const availableExtensions = (): readonly ExtensionControl[] =>
  [PLPGSQL, ...builtinExtensions(), ...FUNCTION_EXTENSIONS].map((each) => ({
    ...USUAL,
    ...each,
    isTrusted: !UNTRUSTED.has(each.name),
  }))
