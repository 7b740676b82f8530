/** The columns of a file of JSON objects: every key that occurs, with the narrowest type that holds all its values. */
import { basename } from 'node:path'
import { NAME_BYTES_MAX } from '../../sql/types/text/string-types.ts'
import { ConfigError } from '../config/config.ts'
import { type ObjectText, objectsOf } from './json-objects.ts'

export interface JsonKey {
  readonly name: string
  readonly type: string
  /** Some objects lack it. */
  readonly isSparse: boolean
  /** Where it has lists of lists: whether all of them could be arrays of several dimensions. */
  readonly nesting: 'even' | 'ragged' | undefined
}
interface Seen {
  type?: string
  count: number
  nesting?: JsonKey['nesting']
}

export async function jsonKeysOf(file: string): Promise<readonly JsonKey[]> {
  const keys = new Map<string, Seen>()
  let rows = 0
  for await (const objects of objectsOf(file)) {
    rows += objects.length
    for (const object of objects)
      for (const [name, value] of Object.entries(parsed(object, file))) {
        if (!keys.has(name)) keys.set(name, { count: 0 })
        note(keys.get(name)!, value)
      }
  }
  if (keys.size === 0) throw new ConfigError(`${basename(file)} has no columns`)
  // A column with a shortened name would not find its key, and stay NULL.
  for (const name of keys.keys())
    if (Buffer.byteLength(name) > NAME_BYTES_MAX)
      throw new ConfigError(
        `${basename(file)}: shorten the key ${JSON.stringify(name)}: a column name has at most ${NAME_BYTES_MAX} bytes`,
      )
  return Array.from(keys, ([name, { type = 'text', count, nesting }]) => ({
    name,
    type,
    isSparse: count < rows,
    nesting,
  }))
}

export async function keyNamesOf(file: string): Promise<readonly string[]> {
  const names = new Set<string>()
  for await (const objects of objectsOf(file))
    for (const object of objects) for (const name in parsed(object, file)) names.add(name)
  return [...names]
}

function parsed({ text, line }: ObjectText, file: string): object {
  try {
    return JSON.parse(text) as object
  } catch (error) {
    throw new ConfigError(`${basename(file)}, line ${line}: ${(error as Error).message}`)
  }
}

const TYPES: Readonly<Record<string, string>> = { string: 'text', number: 'numeric', boolean: 'boolean' }

function note(seen: Seen, value: unknown): void {
  seen.count++
  if (value === null) return
  const type = TYPES[typeof value] ?? 'jsonb'
  seen.type = (seen.type ?? type) === type ? type : 'jsonb'
  if (seen.nesting !== 'ragged' && Array.isArray(value) && Array.isArray(value[0]))
    seen.nesting = isEven(value) ? 'even' : 'ragged'
}

/** As in json_to_record, the first item tells the dimensions. An array has no empty one. */
function isEven(list: readonly unknown[]): boolean {
  for (let items = list; Array.isArray(items[0]); items = items.flat()) {
    const { length } = items[0]
    if (length === 0 || !items.every((item) => Array.isArray(item) && item.length === length)) return false
  }
  return true
}
