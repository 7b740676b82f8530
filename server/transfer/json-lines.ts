/** The columns of a file with one JSON object a line: every key that occurs, with the narrowest type that holds all its values. */
import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import { createInterface } from 'node:readline'
import type { Described } from '../../sql/transfer/parquet/describe.ts'
import { NAME_BYTES_MAX } from '../../sql/types/text/string-types.ts'
import { ConfigError } from '../config/config.ts'

export async function describeJsonLines(file: string): Promise<Described> {
  const types = new Map<string, string | undefined>()
  for await (const { line, number } of linesOf(createReadStream(file)))
    for (const [name, value] of Object.entries(objectOf(line, `${basename(file)}, line ${number}`))) {
      const before = types.get(name)
      const type = value === null ? before : (TYPES[typeof value] ?? 'jsonb')
      types.set(name, before === undefined || before === type ? type : 'jsonb')
    }
  if (types.size === 0) throw new ConfigError(`${basename(file)} has no columns`)
  // A column with a shortened name would not find its key, and stay NULL.
  for (const name of types.keys())
    if (Buffer.byteLength(name) > NAME_BYTES_MAX)
      throw new ConfigError(
        `${basename(file)}: shorten the key ${JSON.stringify(name)}: a column name has at most ${NAME_BYTES_MAX} bytes`,
      )
  return { metadata: undefined, columns: Array.from(types, ([name, type = 'text']) => ({ name, type })) }
}

const TYPES: Readonly<Record<string, string>> = { string: 'text', number: 'numeric', boolean: 'boolean' }

async function* linesOf(input: NodeJS.ReadableStream): AsyncGenerator<{ line: string; number: number }> {
  let number = 0
  for await (const text of createInterface({ input, crlfDelay: Infinity })) {
    number++
    const line = text.trim()
    if (line !== '') yield { line, number }
  }
}

function objectOf(line: string, place: string): object {
  try {
    if (line.startsWith('{')) return JSON.parse(line) as object
  } catch (error) {
    throw new ConfigError(`${place}: ${(error as Error).message}`)
  }
  throw new ConfigError(`${place} is not a JSON object`)
}
