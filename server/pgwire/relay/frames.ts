/** Messages as a relay keeps them, those that it makes itself, and the types of the answers that it looks at. */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { BIND, CLOSE, DESCRIBE, EXECUTE, FLUSH, FUNCTION_CALL, PARSE, QUERY, STATEMENT, SYNC } from '../frontend.ts'

/** The type and the length. */
export const HEADER = 5

/** A message of the client's, with its header: it is kept, or sent. */
export interface Frame {
  readonly type: number
  readonly bytes: Buffer
}

const char = (text: string): number => text.charCodeAt(0)
export const PARSE_COMPLETE = char('1')
export const BIND_COMPLETE = char('2')
export const CLOSE_COMPLETE = char('3')
export const COMMAND_COMPLETE = char('C')
export const COPY_IN = char('G')
export const ERROR = char('E')
export const NOTIFICATION = char('A')
export const PARAMETER_STATUS = char('S')
export const READY = char('Z')
export const IDLE = char('I')

/** They may name a statement, and so decide where what follows them goes. */
export const ROUTED: ReadonlySet<number> = new Set([QUERY, PARSE, BIND, DESCRIBE, CLOSE, FUNCTION_CALL])
/** What may follow a Bind without beginning another statement. */
export const OF_PORTAL: ReadonlySet<number> = new Set([DESCRIBE, EXECUTE, CLOSE, FLUSH])
/** Whether it chooses its node. The others belong to a statement or portal that was sent before them. */
export const chooses = ({ type, bytes }: Frame): boolean =>
  type === DESCRIBE ? bytes[HEADER] === STATEMENT : type !== CLOSE && ROUTED.has(type)
/** Each is answered with a ReadyForQuery. */
export const endsBatch = (type: number): boolean => type === SYNC || type === QUERY || type === FUNCTION_CALL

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
