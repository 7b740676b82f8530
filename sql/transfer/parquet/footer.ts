/** A file's footer has no checksum. Damage shows where its schema, its groups of rows and its counts contradict each other. */

import { type AsyncBuffer, type FileMetaData, parquetSchema, type SchemaElement } from 'hyparquet'
import { deserializeTCompactProtocol } from 'hyparquet/src/thrift.js'
import { pathsToLeaves } from './columns.ts'
import { logicalOf } from './natural.ts'

/** Throws an Error that says what is wrong. */
export function checkFooter(metadata: FileMetaData): void {
  const tree = parquetSchema(metadata)
  if (tree.count !== metadata.schema.length) throw new Error('the schema has columns left over')
  const unfit = metadata.schema.slice(1).find((element) => !isSound(element))
  if (unfit !== undefined) throw new Error(`the type of ${JSON.stringify(unfit.name ?? '')} is not valid`)
  const leaves = tree.children.flatMap(pathsToLeaves).map((path) => path.at(-1)!)
  let rows = 0
  for (const { columns, num_rows: count } of metadata.row_groups) {
    const fits = columns.every(
      ({ meta_data: own }, i) =>
        own === undefined ||
        (own.type === leaves[i]?.element.type && own.path_in_schema.join('.') === leaves[i]?.path.join('.')),
    )
    if (!fits || columns.length !== leaves.length) throw new Error('a group of rows does not match the schema')
    if (!(count >= 0)) throw new Error('rows are missing')
    rows += Number(count)
  }
  // Some writers state none for the whole file.
  if (rows < metadata.num_rows) throw new Error('rows are missing')
}

/** Behind the footer: its length, and the magic word. */
const TAIL_BYTES = 8

/** With `has_nulls='infer'` fastparquet writes `false` for REQUIRED, which hyparquet drops. */
export async function mendRepetitions(
  { schema, metadata_length: length }: FileMetaData,
  file: AsyncBuffer,
): Promise<void> {
  if (schema.slice(1).every((element) => element.repetition_type !== undefined)) return
  const end = file.byteLength - TAIL_BYTES
  const written = deserializeTCompactProtocol({ view: new DataView(await file.slice(end - length, end)), offset: 0 })
  for (const [at, { field_3: repetition }] of (written.field_2 as { field_3?: unknown }[]).entries())
    if (repetition === false) schema[at]!.repetition_type = 'REQUIRED'
}

function isSound(element: SchemaElement): boolean {
  const { name, type, type_length: length, num_children: children } = element
  if (typeof name !== 'string') return false
  if (type === undefined || children) return children !== undefined && element.repetition_type !== undefined
  const isFixed = (bytes: number): boolean => type === 'FIXED_LEN_BYTE_ARRAY' && length === bytes
  const logical = logicalOf(element)
  switch (logical?.type) {
    case 'STRING':
    case 'ENUM':
    case 'JSON':
      return type.endsWith('BYTE_ARRAY')
    case 'UUID':
      return isFixed(16)
    case 'INTERVAL':
      return isFixed(12)
    case 'FLOAT16':
      return isFixed(2)
    case 'DATE':
      return type === 'INT32'
    case 'TIME':
      return type === 'INT32' || type === 'INT64'
    case 'TIMESTAMP':
      return type === 'INT64' || type === 'INT96'
    case 'INTEGER':
      return type === (logical.bitWidth === 64 ? 'INT64' : 'INT32')
    case 'DECIMAL': {
      const { precision, scale } = logical
      const isStatedAlike = element.converted_type !== 'DECIMAL' || (element.scale ?? scale) === scale
      return /INT|BYTE/.test(type) && [precision, scale].every(Number.isInteger) && scale <= precision && isStatedAlike
    }
    default:
      return true
  }
}
