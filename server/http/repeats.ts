/**
 * A request that differs from one which fastify has answered on the same socket only in its key, or in its body. What the guard
 * and the schema of the URL have said of its bytes still holds. All that can change is asked anew: admission, the body's schema, and
 * the route's own `answer`. A body that is not right is left to fastify, which says why.
 */
import { STATUS_CODES } from 'node:http'
import type { FastifyRequest } from 'fastify'
import type { Claim } from '../doors/admission.ts'
import type { House } from '../doors/house.ts'
import { charsetOf, textOf } from './body.ts'
import { errorJson, headersOf, statusOf } from './errors.ts'
import type { Repeat } from './front.ts'
import { parseJson } from './json.ts'
import { type Call, JSON_HEADERS, type Reply, type Route, streamOf } from './route.ts'

/** What any parser of URLs takes as it is, and escapes. */
const PLAIN_KEY = /^[\w.~:/@%-]+$/
const LENGTH = /\r\ncontent-length: (\d+)\r\n/i
const HEADERS = Object.entries(JSON_HEADERS).map(line).join('')

/** `head`: the request's, as it came. undefined: no request is taken for a repeat of this one. */
export function repeatOf(
  head: string,
  request: FastifyRequest,
  claim: Claim,
  route: Route,
  house: House,
): Repeat | undefined {
  const { headers } = request
  const [query, params] = [request.query as Call['query'], request.params as Call['params']]
  if (request.method !== route.method || streamOf(headers.accept) !== undefined) return undefined
  if (query.trace !== undefined || headers.expect !== undefined || headers.upgrade !== undefined) return undefined
  if (headers['content-encoding'] !== undefined || charsetOf(headers) !== undefined) return undefined
  const { socket } = claim
  const answer = async (query: Call['query'], body: unknown): Promise<string> => {
    const reply = new TextReply()
    try {
      const caller = await house.admission.admit(claim)
      return reply.with((await route.answer({ house, caller, query, params, headers, body, socket, reply }))!)
    } catch (thrown) {
      const error = house.told(thrown)
      const status = statusOf(error)
      for (const [name, value] of Object.entries(headersOf(status))) reply.header(name, value)
      return reply.code(status).with(errorJson(error))
    }
  }
  if (route.repeats === 'key') {
    const found = /^(\S+ [^?]+\?(?:\S*&)?key=)[^& ]*/.exec(head)
    if (found === null || LENGTH.test(head) || request.url.includes('#')) return undefined
    const [before, after] = [found[1]!, head.slice(found[0].length)]
    return (text) => {
      if (text.slice(0, before.length) !== before || text.slice(-after.length) !== after) return undefined
      const key = keyOf(text.slice(before.length, -after.length))
      return key === undefined ? undefined : () => answer({ ...query, key }, undefined)
    }
  }
  const found = LENGTH.exec(head)
  if (found === null) return undefined
  const digitsEnd = found.index + found[0].length - 2
  const [before, after] = [head.slice(0, digitsEnd - found[1]!.length), head.slice(digitsEnd)]
  const isValid = request.getValidationFunction('body')!
  return (text) => {
    if (text.slice(0, before.length) !== before) return undefined
    const end = text.indexOf('\r', before.length)
    const length = text.length - end - after.length
    if (length < 0 || text.slice(before.length, end) !== `${length}` || text.slice(end, end + after.length) !== after)
      return undefined
    const body = bodyOf(text.slice(end + after.length))
    return body !== undefined && isValid(body) ? () => answer(query, body) : undefined
  }
}

function keyOf(text: string): string | undefined {
  if (!PLAIN_KEY.test(text)) return undefined
  try {
    return text.includes('%') ? decodeURIComponent(text) : text
  } catch {
    return undefined
  }
}

function bodyOf(latin1: string): unknown {
  try {
    return parseJson(/[\x80-\xff]/.test(latin1) ? textOf(Buffer.from(latin1, 'latin1'), {}) : latin1)
  } catch {
    return undefined
  }
}

function line([name, value]: readonly [string, string]): string {
  return `${name}: ${value}\r\n`
}

let date = { second: 0, line: '' }

class TextReply implements Reply {
  #status = 200
  #headers = ''

  code(status: number): this {
    this.#status = status
    return this
  }
  header(name: string, value: string): this {
    this.#headers += line([name, value])
    return this
  }
  get raw(): never {
    throw new Error('the answer to a repeat is not streamed')
  }
  hijack(): void {}

  with(body: string): string {
    const second = Math.floor(Date.now() / 1000)
    if (second !== date.second) date = { second, line: line(['Date', new Date(1000 * second).toUTCString()]) }
    const status = `HTTP/1.1 ${this.#status} ${STATUS_CODES[this.#status]}\r\n`
    return `${status}${HEADERS}${this.#headers}content-length: ${Buffer.byteLength(body)}\r\n${date.line}${KEEP_ALIVE}\r\n${body}`
  }
}

/** An idle client is let go after so long. */
export const KEEP_ALIVE_MS = 72_000
const KEEP_ALIVE = `Connection: keep-alive\r\nKeep-Alive: timeout=${KEEP_ALIVE_MS / 1000}\r\n`
