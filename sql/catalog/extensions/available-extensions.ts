/** The extensions that CREATE EXTENSION knows, by name. */
import { FUNCTION_EXTENSIONS } from '../../types/extension/extensions.ts'
import { listedExtensions } from './extension-files.ts'
import { builtinExtensions } from './extension-home.ts'

export interface AvailableExtension {
  readonly name: string
  readonly version: string
  readonly comment: string
  readonly requires?: readonly string[]
}

/** With those that folders have as scripts. */
export function allExtensions(path: string): readonly AvailableExtension[] {
  const builtIn = availableExtensions()
  const found = listedExtensions(
    path,
    builtIn.map(({ name }) => name),
  )
  return [...builtIn, ...found].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Those that are built in. */
export const availableExtensions = (): readonly AvailableExtension[] =>
  [...builtinExtensions(), ...FUNCTION_EXTENSIONS].sort((a, b) => (a.name < b.name ? -1 : 1))
