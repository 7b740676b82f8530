/** Frontend messages as a relay keeps them, and those that it makes itself. */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { PARSE } from '../frontend.ts'

/** The type and the length. */
export const HEADER = 5

/** A message of the client's, with its header: it is kept, or sent. */
export interface Frame {
  readonly type: number
  readonly bytes: Buffer
}

export function message(type: number, body: Buffer): Buffer {
  const header = Buffer.alloc(HEADER)
  header[0] = type
  header.writeInt32BE(body.length + 4, 1)
  return Buffer.concat([header, body])
}

export function unnamedParse(sql: string, types: readonly Oid[]): Buffer {
  return message(PARSE, Buffer.concat([Buffer.from(`\0${sql}\0`), typeList(types)]))
}

export function typeList(types: readonly Oid[]): Buffer {
  const list = Buffer.alloc(2 + 4 * types.length)
  list.writeUInt16BE(types.length)
  for (const [i, type] of types.entries()) list.writeUInt32BE(type, 2 + 4 * i)
  return list
}

/** The types that a Parse message gives its parameters. */
export function typesOf(parse: Buffer): Oid[] {
  const at = parse.indexOf(0, parse.indexOf(0, HEADER) + 1) + 1
  return Array.from({ length: parse.readUInt16BE(at) }, (_, i) => oid(parse.readUInt32BE(at + 2 + 4 * i)))
}
