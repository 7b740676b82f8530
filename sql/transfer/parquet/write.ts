/**
 * Writes rows as a Parquet file, piece by piece: rows are collected by column, and each full group of rows gives bytes.
 *
 *     PAR1 | group of rows | group of rows … | schema, places, what else is known | PAR1
 */
import type { SchemaElement } from 'hyparquet'
import { ByteWriter, ParquetWriter } from 'hyparquet-writer'
import { compress } from 'snappyjs'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { TypeContext } from '../../types/type.ts'
import type { Row } from '../../types/value.ts'
import { distinctNames } from '../column-names.ts'
import type { CopyWriter } from '../csv-and-binary.ts'
import type { CopyColumn } from '../text-format.ts'
import { arrowSchema } from './arrow.ts'
import { addChecksums } from './checksums.ts'
import { elementsOf, type Form, formOf, type Leaf, Unfit } from './forms.ts'

/** Rows that are written together: readers take them at once, and nothing else runs here while they are encoded. */
const GROUP_ROWS = 32_768
/** Wide rows end a group sooner: the bytes of texts and the elements of lists count. */
const GROUP_BYTES = 8 << 20
const ELEMENT_BYTES = 8
/** Of what the statement gives the file to carry. */
export const METADATA_KEY = 'alopex'
const NOTHING = new Uint8Array(0)

const sizeOf = (value: object): number =>
  Array.isArray(value) ? value.length * ELEMENT_BYTES : (value as Uint8Array).length

export function parquetWriter(
  columns: readonly CopyColumn[],
  context: TypeContext,
  metadata: string | undefined,
): CopyWriter {
  // The writer finds a column's type by its name.
  const names = distinctNames(columns.map(({ name }) => name))
  const forms = columns.map(({ type, typmod }) => formOf(type, typmod, context))
  const bytes = new ByteWriter()
  const schemaBy = (leafOf: (form: Form) => Leaf): SchemaElement[] => [
    { name: 'root', num_children: columns.length },
    ...names.flatMap((name, i) => elementsOf(name, leafOf(forms[i]!), forms[i]!.isList === true)),
  ]
  const carried = metadata === undefined ? [] : [{ key: METADATA_KEY, value: metadata }]
  // A NULL takes a column's fixed length away: pyarrow cannot read one among such lists.
  const lengths = columns.map(({ type, typmod }) => (type.oid === OID.vector && typmod > 0 ? typmod : undefined))
  const file = new ParquetWriter({
    writer: bytes,
    schema: schemaBy(({ leaf }) => leaf),
    kvMetadata: carried,
    compressors: { SNAPPY: compress },
    createdBy: 'Alopex',
  })
  let rows = 0
  let size = 0
  let data: unknown[][] = columns.map(() => [])
  const take = (): Uint8Array => {
    const taken = Buffer.from(bytes.getBytes())
    bytes.index = 0
    return taken
  }
  const flush = (): void => {
    const columnData = names.map((name, i) => ({
      name,
      data: data[i]!,
      // Of bytes that stand for something else the smallest is not the smallest value. Bounds leave NaN out, so readers would skip it.
      statistics: forms[i]!.declared === undefined && !holds(data[i], Number.NaN),
      // The writer's dictionary has one entry for both zeros.
      ...(holds(data[i], -0) && { encoding: 'PLAIN' as const }),
    }))
    void file.write({ columnData, rowGroupSize: GROUP_ROWS })
    if (columns.length > 0) addChecksums(file, bytes)
    data = columns.map(() => [])
    rows = 0
    size = 0
  }
  return {
    head: undefined,
    row(values: Row) {
      values.forEach((value, i) => {
        const { value: convert } = forms[i]!
        try {
          const written = value === null || convert === undefined ? value : convert(value)
          data[i]!.push(written)
          if (written === null) lengths[i] = undefined
          else if (typeof written === 'object') size += sizeOf(written)
        } catch (error) {
          if (!(error instanceof Unfit)) throw error
          throw sqlError('22003', `column "${columns[i]!.name}" does not fit into Parquet: ${error.message}`, {
            column: columns[i]!.name,
            hint: 'Cast it to text.',
          })
        }
      })
      if (++rows < GROUP_ROWS && size < GROUP_BYTES) return NOTHING
      flush()
      return take()
    },
    tail() {
      if (rows > 0) flush()
      file.schema = schemaBy(({ leaf, declared }) => declared ?? leaf)
      if (lengths.some((length) => length !== undefined))
        carried.push(arrowSchema(names.map((name, i) => ({ name, form: forms[i]!, length: lengths[i] }))))
      void file.finish()
      return take()
    },
  }
}

const holds = (value: unknown, number: number): boolean =>
  Array.isArray(value) ? value.some((each) => holds(each, number)) : Object.is(value, number)
