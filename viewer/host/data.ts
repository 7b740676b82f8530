/**
 * The catalog's data files in a browser. What the first query needs is in one pack, the rest in another, which is loaded when one of
 * its files is asked for: the query that asked is run again, as for the snapshot's blocks.
 */
import names from 'names:data'
import { bytesOf, type Pack } from './pack.ts'

const files = new Map<string, string>()
let isMissing = false
let rest: Pack | undefined

/** A pack holds a JSON object: names and texts. `first` is loaded now. */
export async function openData(first: Pack, others: Pack): Promise<void> {
  await unpack(first)
  rest = others
}

async function unpack(pack: Pack): Promise<void> {
  const texts = JSON.parse(new TextDecoder().decode(await bytesOf(pack))) as Record<
    string,
    string | (string | null)[][]
  >
  for (const [name, text] of Object.entries(texts)) files.set(name, typeof text === 'string' ? text : rowsOf(text))
}

/** The last line of a table is an empty one, and has one column. */
const rowsOf = (columns: readonly (readonly (string | null)[])[]): string =>
  columns[0]!
    .map((_, row) =>
      columns
        .map((column) => column[row])
        .filter((field) => field !== null && field !== undefined)
        .join('\t'),
    )
    .join('\n')

export const data = {
  get isMissing(): boolean {
    return isMissing
  },
  async load(): Promise<void> {
    isMissing = false
    if (rest !== undefined) await unpack(rest)
    rest = undefined
  },
}

export function readData(file: string): string {
  const name = file.replace(/^.*?\/(data\/)?(?=(extensions\/)?[^/]*$)/, '')
  const text = files.get(name)
  if (text !== undefined) return text
  if (rest !== undefined && names.includes(name)) {
    isMissing = true
    throw new Error(`${name} is not here yet`)
  }
  throw Object.assign(new Error(`there is no ${name}`), { code: 'ENOENT' })
}
