/** What a Parquet file says of itself: its columns in SQL, and what a COPY gave it to carry. */
import { parquetSchema } from 'hyparquet'
import { NUMERIC_TYPE } from '../../types/number/numeric-type.ts'
import { OID } from '../../types/oids.ts'
import { naturalOf } from './natural.ts'
import { openParquet } from './read.ts'
import { METADATA_KEY } from './write.ts'

const NAMES: ReadonlyMap<number, string> = new Map(Object.entries(OID).map(([name, oid]) => [oid, name]))

export interface Described {
  readonly metadata: string | undefined
  /** Other programs pass the metadata on when they write a file anew. */
  readonly isOwn: boolean
  readonly columns: readonly { readonly name: string; readonly type: string }[]
  /** Named indexes of evenly spaced integers, for which pandas writes no column. */
  readonly unwritten: readonly string[]
}

/** In pandas' note, which is not parsed as JSON: Python writes NaN into it. */
const NAMED_RANGE = /"kind": ?"range", ?"name": ?"((?:[^"\\]|\\.)*)"/g

export async function describeParquet(path: string): Promise<Described> {
  const file = await openParquet(path)
  await file.close()
  const columns = parquetSchema(file.metadata).children.map((column) => {
    const { type: oid, typmod, isList } = naturalOf(column).natural
    // Of those that a file can have, only numeric takes arguments.
    const digits = typmod === -1 ? '' : NUMERIC_TYPE.typmodOut!(typmod)
    return { name: column.element.name, type: `${NAMES.get(oid)}${digits}${isList === true ? '[]' : ''}` }
  })
  const noted = (name: string) => file.metadata.key_value_metadata?.find(({ key }) => key === name)?.value
  return {
    metadata: noted(METADATA_KEY),
    isOwn: /^(?:Alopex|hyparquet)/.test(file.metadata.created_by ?? ''),
    columns,
    unwritten: Array.from((noted('pandas') ?? '').matchAll(NAMED_RANGE), ([, name]) => name!),
  }
}
