/** Stand-ins for what the build keeps out of the first load (../deferred.js). The first one that is used has all of it loaded. */
import { type FunctionTable, functionBodies, install } from '../../sql/types/function.ts'
import { Later } from './later.ts'

const tables: (readonly [file: string, name: string])[] = []
const installedBody = functionBodies.get.bind(functionBodies)

const parts = new Later(async () => {
  const { default: files } = await import('deferred:all')
  for (const [file, name] of tables) install(files[file]![name] as FunctionTable)
  return files
})

functionBodies.get = (source) => {
  // Asking for the value is what has it loaded.
  if (!functionBodies.has(source)) void parts.value
  return installedBody(source)
}

export const deferredFunction =
  (file: string, name: string) =>
  (...given: unknown[]): unknown =>
    (parts.value[file]![name] as (...given: unknown[]) => unknown)(...given)

export function deferredTable(file: string, name: string): FunctionTable {
  // Its importer may itself have been loaded late.
  if (parts.isHere) return parts.value[file]![name] as FunctionTable
  tables.push([file, name])
  return {}
}
