/** The text of a body. What its headers say of the bytes holds or is refused: read as anything else, it would be stored garbled. */
import { isUtf8 } from 'node:buffer'
import type { IncomingHttpHeaders } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { sqlError } from '../../sql/types/error.ts'
import { checkHeap } from '../../sql/types/heap.ts'
import { charsetNamed, decoderOf, isNoCharacter } from '../charsets.ts'
import { HttpError } from './errors.ts'

const LARGE_BYTES = 1 << 20
const BETWEEN_TURNS_MS = 2
/** In the heap: the text, its strings and their copies on the way to a session, at two bytes a character; or JSON's lists and objects. */
const EACH_BYTE = 6
const EACH_MARK = 64
const [QUOTE, BACKSLASH, BRACKET, BRACE] = [0x22, 0x5c, 0x5b, 0x7b]

let lastTurn: Promise<unknown> = Promise.resolve()

/** A large body takes the thread for a second or so. Those that come together take turns, between which other clients are answered. */
export function turnOf(body: Buffer): Promise<unknown> | undefined {
  if (body.length < LARGE_BYTES) return undefined
  return (lastTurn = lastTurn.then(() => sleep(BETWEEN_TURNS_MS)))
}

/** It is read in one go, in which nobody looks at the heap. */
function requireRoom(body: Buffer, isOfJson: boolean): void {
  if (body.length < LARGE_BYTES) return
  let marks = 0
  for (let at = 0, isInText = false; isOfJson && at < body.length; at++) {
    const byte = body[at]
    if (byte === QUOTE) isInText = !isInText
    else if (byte === BACKSLASH) at++
    else if (!isInText && (byte === BRACKET || byte === BRACE)) marks++
  }
  checkHeap(Math.max(body.length * EACH_BYTE, marks * EACH_MARK))
}

/** Throws 22021, 53200 and 415. */
export function textOf(body: Buffer, headers: IncomingHttpHeaders): string {
  const packing = headers['content-encoding']?.toLowerCase() ?? 'identity'
  if (packing !== 'identity' && packing !== '')
    throw new HttpError(415, '0A000', `a body with Content-Encoding: ${packing} is not supported`)
  requireRoom(body, isJson(headers['content-type']))
  const charset = charsetOf(headers)
  if (charset !== undefined) return decoded(body, charset)
  if (!isUtf8(body)) throw sqlError('22021', 'the body is not UTF-8')
  return body.toString()
}

/** Editors on Windows begin a file with a byte order mark. */
export const jsonOf = (body: Buffer, headers: IncomingHttpHeaders): string =>
  textOf(body, headers).replace(/^\ufeff/, '')

/** undefined: UTF-8. JSON is never anything else, but for UTF-16: some clients name Latin-1 whatever they send. */
export function charsetOf({ 'content-type': type = '' }: IncomingHttpHeaders): string | undefined {
  const charset = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1]?.toLowerCase()
  if (charset === undefined || /^(?:utf-?8|us-ascii)$/.test(charset)) return undefined
  return isJson(type) && !charset.startsWith('utf-16') ? undefined : charset
}

export const isJson = (type: string | undefined): boolean => /^application\/json\s*(?:;|$)/i.test(type ?? '')

function decoded(body: Buffer, charset: string): string {
  // Without a mark that says otherwise, Node takes UTF-16 for little-endian.
  const label = charset === 'utf-16' && body[0] === 0xfe ? 'utf-16be' : charset
  try {
    const name = charsetNamed(label)
    // The web's names for Latin-1 all stand for windows-1252.
    if (name === 'windows-1252' && !charset.endsWith('1252')) return body.toString('latin1')
    const decode = decoderOf(name)
    return decode(body) + decode(undefined)
  } catch (error) {
    if (error instanceof RangeError) throw new HttpError(415, '0A000', `the charset ${charset} is not supported`)
    throw isNoCharacter(error) ? sqlError('22021', `the body is not ${charset}`) : error
  }
}
