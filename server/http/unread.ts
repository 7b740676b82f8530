/**
 * What Node's parser could not read has no request to be answered through. A client pairs answers with its requests by their order, so
 * the refusal waits for those that were sent before: it would be taken for the answer to one that has written.
 */
import { type OutgoingHttpHeaders, type ServerResponse, STATUS_CODES } from 'node:http'
import { type Duplex, finished } from 'node:stream'
import type { FastifyReply } from 'fastify'
import { errorJson, HttpError } from './errors.ts'
import { Front } from './front.ts'
import { JSON_HEADERS } from './route.ts'

/** How long more of a refused request's body is waited for. */
const DROPPED_MS = 2000

/** Of each socket, the last two: the very last may belong to the request that cannot be read to its end. */
const responses = new WeakMap<Duplex, readonly [last: ServerResponse, before: ServerResponse | undefined]>()
const refused = new WeakSet<Duplex>()

export function noteOwed(socket: Duplex, response: ServerResponse): void {
  responses.set(socket, [response, responses.get(socket)?.[0]])
}

/**
 * Node's parser drops what arrives together with a request for another protocol, although none is granted. Where that may have happened,
 * this answer is the last: the client then sends the rest again, and takes no later answer for that of a dropped request.
 */
export function closeAfterUpgrade(response: ServerResponse): void {
  const { headers, complete, socket } = response.req
  if (headers.upgrade === undefined || !complete) return
  if (!(socket instanceof Front) || socket.headIfAlone(response.req) === undefined) response.shouldKeepAlive = false
}

/**
 * Refuses a request whose body is still coming. The answer goes out at once, but ends only when the rest has been read and dropped: a
 * socket that is closed before that is reset, and most clients then report a broken pipe in place of the answer.
 */
export function refuseEarly(reply: FastifyReply, answer: string): void {
  const { raw: response } = reply.header('content-length', Buffer.byteLength(answer)).hijack()
  response.writeHead(reply.statusCode, reply.getHeaders() as OutgoingHttpHeaders).flushHeaders()
  response.write(answer)
  const end = (): void => {
    clearTimeout(timer)
    if (!response.writableEnded) response.end()
  }
  const timer = setTimeout(end, DROPPED_MS).unref()
  finished(response.req.on('data', () => timer.refresh()).resume(), end)
}

export function refuseUnread(error: { readonly code?: string; readonly message: string }, socket: Duplex): void {
  if (!socket.writable || error.code === 'ECONNRESET') return void socket.destroy()
  if (refused.has(socket)) return
  refused.add(socket)
  const last = responses.get(socket)?.[0]
  // The body of a request that has its refusal.
  if (last?.req.complete === false && last.headersSent && last.socket !== null)
    return void socket.end(() => socket.destroy())
  const owed = responses.get(socket)?.find((response) => response?.req.complete === true)
  const refuse = (): void => answerAndEnd(socket, unread(error.code, error.message))
  if (owed === undefined || owed.writableFinished) refuse()
  else owed.once('finish', refuse)
}

function answerAndEnd(socket: Duplex, error: HttpError): void {
  const body = errorJson(error)
  const head = `HTTP/1.1 ${error.status} ${STATUS_CODES[error.status]}\r\ncontent-type: ${JSON_HEADERS['content-type']}`
  if (socket.writable)
    socket.write(`${head}\r\ncontent-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`)
  socket.destroy()
}

function unread(code: string | undefined, message: string): HttpError {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') return new HttpError(408, '57014', 'the request has not arrived in time')
  if (code === 'HPE_HEADER_OVERFLOW') return new HttpError(431, '54000', 'the URL and the headers are too long')
  const hint = 'In a URL, spaces and what is not ASCII are escaped: é is %C3%A9. curl does so with --url-query.'
  const isOfUrl = code === 'HPE_INVALID_URL' || code === 'HPE_INVALID_CONSTANT'
  return new HttpError(400, '08P01', `the request is not HTTP/1.1: ${message}`, isOfUrl ? hint : undefined)
}
