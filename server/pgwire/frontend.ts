/** The types of a running connection's frontend messages, and the lists that several of them have. */
import type { Format } from '../../sql/session/session.ts'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { type Body, MessageError } from './reader.ts'

export const BIND = 0x42
export const CLOSE = 0x43
export const COPY_DATA = 0x64
export const COPY_DONE = 0x63
export const COPY_FAIL = 0x66
export const DESCRIBE = 0x44
export const EXECUTE = 0x45
export const FLUSH = 0x48
export const FUNCTION_CALL = 0x46
export const PARSE = 0x50
export const QUERY = 0x51
export const SYNC = 0x53
export const TERMINATE = 0x58
export const STATEMENT = 0x53
export const PORTAL = 0x50

export const NO_FORMATS: readonly Format[] = []
const TEXT: readonly Format[] = [0]
const BINARY: readonly Format[] = [1]
const NO_OIDS: readonly Oid[] = []

/** Counts and codes of Bind: none, one for all, or one each. */
export function readFormats(body: Body): readonly Format[] {
  const count = body.uint16()
  if (count === 0) return NO_FORMATS
  if (count === 1) return readFormat(body) === 0 ? TEXT : BINARY
  const formats: Format[] = []
  for (let i = 0; i < count; i++) formats.push(readFormat(body))
  return formats
}

export function readFormat(body: Body): Format {
  const code = body.uint16()
  if (code === 0 || code === 1) return code
  throw new MessageError('22023', `unsupported format code: ${code}`)
}

/** The parameters' types of Parse. */
export function readOids(body: Body): readonly Oid[] {
  const count = body.uint16()
  if (count === 0) return NO_OIDS
  const types: Oid[] = []
  for (let i = 0; i < count; i++) types.push(oid(body.int32() >>> 0))
  return types
}
