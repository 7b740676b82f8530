/** A route is a row of data: fastify checks requests by it, and /openapi.json is written from it. */
import type { IncomingHttpHeaders, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { SqlError, sqlError } from '../../sql/types/error.ts'
import type { House } from '../doors/house.ts'
import type { Link, Parameter } from '../doors/link.ts'
import { type Caller, forOwnSql } from '../doors/pool.ts'
import { errorJson } from './errors.ts'
import { JsonRows, STREAMS, StreamedRows } from './rows.ts'

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  readonly path: string
  readonly summary: string
  /** What each parameter of the URL means. Others are refused, unless `takesFilters`. */
  readonly query?: Readonly<Record<string, string>>
  readonly required?: readonly string[]
  readonly takesFilters?: true
  /** A JSON Schema; 'raw': the bytes, of any type. */
  readonly body?: object | 'raw'
  readonly example?: unknown
  /** Nobody is asked who he is. */
  readonly isPublic?: true
  /** In what a program's requests differ, where they are worth a shorter way (repeats.ts). */
  readonly repeats?: 'key' | 'body'
  /** The answer's text, JSON unless the reply was given another type; undefined: it has been sent. */
  answer(call: Call): Promise<string | undefined> | string
}

export interface Call {
  readonly house: House
  readonly caller: Caller
  readonly query: Readonly<Record<string, string | undefined>>
  readonly params: Readonly<Record<string, string>>
  readonly headers: IncomingHttpHeaders
  readonly body: unknown
  readonly socket: Duplex
  readonly reply: Reply
  /** By performance.now(), of a request that asks for a trace: when its head had been read. */
  readonly arrivedAt?: number | undefined
}

export interface Reply {
  code(status: number): Reply
  header(name: string, value: string): Reply
  /** For a stream; `hijack` says that it has been sent. */
  readonly raw: ServerResponse
  hijack(): void
}

export const JSON_HEADERS = {
  'content-type': 'application/json; charset=utf-8',
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
} as const

type Work<T> = (link: Link, call: Call) => Promise<T>

/** For the client's statements. */
export const inSession =
  <T>(work: Work<T>) =>
  (call: Call): Promise<T> =>
    call.house.pool.use(call.caller, (link) => whileThere(link, call, work))

/** For the door's own statements on the catalog. */
export const inOwnSession =
  <T>(work: Work<T>) =>
  (call: Call): Promise<T> =>
    call.house.pool.use(forOwnSql(call.caller), (link) => whileThere(link, call, work))

/** For those on alopex.PREFIX…. */
export const inFeature =
  <T>(prefix: 'kv' | 'ledger' | 'saga', work: Work<T>) =>
  (call: Call): Promise<T> =>
    call.house.inFeature(prefix, call.caller, (link) => whileThere(link, call, work))

/** A client that goes away takes its statement with it. Only the socket tells: a response that waits behind another hears nothing. */
async function whileThere<T>(link: Link, call: Call, work: Work<T>): Promise<T> {
  const { socket } = call
  const leave = (): void => link.close()
  if (socket.destroyed) leave()
  socket.on('close', leave)
  try {
    return await work(link, call)
  } finally {
    socket.off('close', leave)
  }
}

/** In the form that Accept asks for. */
export async function answerRows(
  link: Link,
  call: Call,
  sql: string,
  parameters: readonly Parameter[],
): Promise<string | undefined> {
  const type = streamOf(call.headers.accept)
  if (type === undefined) {
    const rows = new JsonRows()
    return rows.result(await link.run(sql, parameters, rows))
  }
  const { reply } = call
  const rows = new StreamedRows(reply.raw, type)
  try {
    await link.run(sql, parameters, rows)
    rows.end()
  } catch (error) {
    if (!reply.raw.headersSent) throw error
    rows.breakOff(errorJson(call.house.told(error)))
  }
  reply.hijack()
  return undefined
}

/** Of those that there are, the one with the highest q, and of equals the first; JSON where none is named. */
export function streamOf(accept: string | undefined): (typeof STREAMS)[number] | undefined {
  let best: { readonly type: string; readonly weight: number } | undefined
  for (const [, type, rest] of accept?.matchAll(/(application\/(?:x-nd)?json|text\/csv)([^,]*)/gi) ?? []) {
    const weight = Number(/;\s*q=([\d.]+)/i.exec(rest!)?.[1] ?? 1)
    if (weight > (best?.weight ?? 0)) best = { type: type!.toLowerCase(), weight }
  }
  return STREAMS.find((type) => type === best?.type)
}

/** Its schema, function or table is not there. */
const isMissing = (error: unknown): boolean =>
  error instanceof SqlError && ['3F000', '42883', '42P01'].includes(error.code)

/** One transaction. The first write of a feature makes its tables, in that transaction. */
export async function writing<T>(
  link: Link,
  feature: string,
  work: () => Promise<T>,
  afterMaking?: () => Promise<unknown>,
): Promise<T> {
  try {
    return await link.transaction(work, 'isolation level read committed')
  } catch (error) {
    if (!isMissing(error)) throw error
    const result = await link.transaction(async () => {
      if ((await link.value('select pg_catalog.alopex_consistency()')) === 'ap')
        throw sqlError('55000', `the tables of "${feature}" cannot be made while the consistency is "ap"`, {
          hint: `Set it to "cp", run SELECT alopex_enable('${feature}'), and set it to "ap" again.`,
        })
      await link.run('select pg_catalog.alopex_enable($1)', [feature])
      return work()
    }, 'isolation level read committed')
    await afterMaking?.()
    return result
  }
}

/** A table that is replaced behind each of them is answered with 40001. */
const READINGS_MAX = 5

/** For work that only reads: it begins anew where its table was replaced after its snapshot (sql/session/replaced-tables.ts). */
export const rereading =
  <A extends unknown[], T>(work: (...given: A) => Promise<T>) =>
  async (...given: A): Promise<T> => {
    for (let readings = 1; ; readings++) {
      try {
        return await work(...given)
      } catch (error) {
        if (!(error instanceof SqlError) || error.code !== '40001' || readings === READINGS_MAX) throw error
      }
    }
  }

/** Reading makes nothing: what was never written to is empty. */
export const orEmpty = <T>(reading: Promise<T>, empty: T): Promise<T> =>
  reading.catch((error: unknown) => {
    if (isMissing(error)) return empty
    throw error
  })

/** Throws 22023. */
export function wholeNumber(text: string | undefined, name: string, least: number, most: number): number | undefined {
  if (text === undefined) return undefined
  if (/^\d{1,16}$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text)
  throw sqlError('22023', `${name} must be a whole number from ${least} to ${most}`)
}

/** A JSON Schema. */
export const objectOf = (properties: object, ...required: string[]): object => ({
  type: 'object',
  properties,
  required,
  additionalProperties: false,
})

/** Throws 22023. */
export function trueOrFalse(text: string | undefined, name: string): boolean {
  if (text === undefined || text === 'true' || text === 'false') return text === 'true'
  throw sqlError('22023', `${name} must be true or false`)
}
