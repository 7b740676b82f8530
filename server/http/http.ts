/**
 * The HTTP door: fastify over the table of routes. A request is guarded and admitted before its body is read.
 *
 *     front.ts → guard.ts → doors/admission.ts → the body, by the route's schema → its `answer` → doors/link.ts
 */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import { type FastifyError, type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify'
import { type SqlError, sqlError } from '../../sql/types/error.ts'
import type { Claim } from '../doors/admission.ts'
import type { Welcome } from '../doors/doors.ts'
import type { House } from '../doors/house.ts'
import type { Caller } from '../doors/pool.ts'
import { aboutRoutes } from './about.ts'
import { jsonOf, turnOf } from './body.ts'
import { CLUSTER_ROUTES } from './cluster.ts'
import { errorJson, HttpError, headersOf, statusOf } from './errors.ts'
import { Front } from './front.ts'
import { GRAPH_ROUTES } from './graph.ts'
import { guard, isForwarded, namesOf } from './guard.ts'
import { parseJson, withoutMarkedStrings } from './json.ts'
import { KEY_VALUE_ROUTES } from './key-value.ts'
import { QUERY_ROUTES } from './query.ts'
import { KEEP_ALIVE_MS, repeatOf } from './repeats.ts'
import { type Call, JSON_HEADERS, type Route } from './route.ts'
import { SAGA_ROUTES } from './sagas.ts'
import { TABLE_ROUTES } from './tables.ts'
import { closeAfterUpgrade, noteOwed, refuseEarly, refuseUnread } from './unread.ts'

const BODY_BYTES_MAX = 16 * 2 ** 20
/** For a whole request to arrive. */
const REQUEST_MS = 120_000

const WORKING = [
  ...QUERY_ROUTES,
  ...TABLE_ROUTES,
  ...KEY_VALUE_ROUTES,
  ...GRAPH_ROUTES,
  ...SAGA_ROUTES,
  ...CLUSTER_ROUTES,
]
const ROUTES = [...WORKING, ...aboutRoutes(WORKING)]

export async function openHttp(house: House): Promise<Welcome> {
  const refuse = (thrown: unknown, _: FastifyRequest, reply: FastifyReply): void => {
    const error = ofFastify(thrown as FastifyError) ?? house.told(thrown)
    const status = statusOf(error)
    closeAfterUpgrade(reply.raw)
    reply.code(status).headers(headersOf(status)).type(JSON_HEADERS['content-type'])
    if (reply.request.raw.complete) void reply.send(errorJson(error))
    else refuseEarly(reply, errorJson(error))
  }
  const app = fastify({
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: REQUEST_MS,
    keepAliveTimeout: KEEP_ALIVE_MS,
    routerOptions: { maxParamLength: 1000 },
    frameworkErrors: refuse,
    clientErrorHandler: refuseUnread,
    ajv: { customOptions: { coerceTypes: false, removeAdditional: false, allowUnionTypes: true } },
    schemaErrorFormatter: ([first], part) => {
      const { instancePath, keyword, params } = first!
      const message = keyword === 'not' ? 'must be string' : first!.message
      const named = params.additionalProperty ?? params.allowedValues
      return sqlError('22023', `${part}${instancePath} ${message}${named === undefined ? '' : `: ${named}`}`)
    },
  })
  const names = namesOf(house.options.config)
  app.decorateRequest('caller', null)
  app.decorateRequest('claim', null)
  app.decorateRequest('arrivedAt', 0)
  app.setErrorHandler(refuse)
  app.addHook('onRequest', async (request, reply) => {
    const { raw } = request
    const mustProve = guard(raw, names)
    checkEscapes(raw.url!)
    if (request.is404) throw noRoute(app, request, reply)
    if ((request.routeOptions.config as Pick<Route, 'isPublic'>).isPublic && !mustProve) return
    const { database, trace } = request.query as Call['query']
    if (trace !== undefined) (request as Admitted).arrivedAt = performance.now()
    if (Array.isArray(database)) throw sqlError('22023', 'database is given twice')
    const { authorization } = raw.headers
    const claim = {
      socket: raw.socket,
      application: 'alopex http',
      authorization,
      database,
      isForwarded: isForwarded(raw),
    }
    ;(request as Admitted).caller = await house.admission.admit(claim)
    ;(request as Admitted).claim = claim
  })
  app.server.on('request', (request, response) => {
    const { socket } = request
    noteOwed(socket, response)
    if (socket instanceof Front)
      response.once('finish', () => {
        const head = socket.answered(request, response)
        if (head !== undefined) learners.get(request)?.(head, socket)
      })
  })
  app.removeAllContentTypeParsers()
  app.register(async (ofJson) => {
    ofJson.addContentTypeParser(
      'application/json',
      { parseAs: 'buffer' },
      async ({ headers }: FastifyRequest, body: Buffer) => {
        await turnOf(body)
        return body.length === 0 ? undefined : parseJson(jsonOf(body, headers))
      },
    )
    for (const route of ROUTES) if (route.body !== 'raw') add(ofJson, route, house)
  })
  app.register(async (ofBytes) => {
    ofBytes.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) => done(null, body))
    for (const route of ROUTES) if (route.body === 'raw') add(ofBytes, route, house)
  })
  await app.ready()
  // Its sockets are accepted elsewhere; from this event on it watches their time limits.
  app.server.emit('listening')
  return (socket) => {
    const client = socket instanceof TLSSocket ? socket : new Front(socket)
    // Each of the requests that are sent ahead listens for its end.
    client.setMaxListeners(0)
    app.server.emit('connection', client)
    client.resume()
  }
}

type Admitted = FastifyRequest & { caller: Caller; claim: Claim; arrivedAt: number }

/** Of requests that have passed every check, and may be repeated. */
const learners = new WeakMap<IncomingMessage, (head: string, front: Front) => void>()

function add(app: FastifyInstance, route: Route, house: House): void {
  const { method, path, query = {}, required = [], body, isPublic } = route
  const querystring = {
    type: 'object',
    properties: Object.fromEntries([...Object.keys(query), 'database'].map((name) => [name, { type: 'string' }])),
    required,
    additionalProperties: route.takesFilters === true,
  }
  app.route({
    method,
    url: path,
    config: { isPublic },
    schema: {
      ...(!isPublic && { querystring }),
      ...(typeof body === 'object' && { body: withoutMarkedStrings(body) }),
    },
    handler: async (request, reply) => {
      const { caller, claim, query, params, headers, body, raw, arrivedAt } = request as Admitted
      // A request that was sent ahead may build on those before it. Node gives it the socket when they are answered.
      if (reply.raw.socket === null) await once(reply.raw, 'socket')
      closeAfterUpgrade(reply.raw)
      if (route.repeats !== undefined)
        learners.set(raw, (head, front) => {
          const repeat = repeatOf(head, request, claim, route, house)
          if (repeat !== undefined) front.expect(route, repeat)
        })
      reply.headers(JSON_HEADERS)
      return route.answer({ house, caller, query, params, headers, body, socket: raw.socket, reply, arrivedAt } as Call)
    },
  })
}

/** Otherwise what cannot be decoded would stay as it is, and two keys be one. */
function checkEscapes(url: string): void {
  try {
    if (url.includes('%')) decodeURIComponent(url)
  } catch {
    throw sqlError('22021', 'the URL has an escape that is not UTF-8')
  }
}

function noRoute(app: FastifyInstance, request: FastifyRequest, reply: FastifyReply): HttpError {
  const url = request.url.split('?')[0]!
  const allowed = [...new Set(ROUTES.map(({ method }) => method))].filter(
    (method) => app.findRoute({ method, url }) !== null,
  )
  if (allowed.length === 0)
    return new HttpError(404, '42704', 'there is no such path', '/openapi.json and /docs list them.')
  reply.header('allow', allowed.join(', '))
  return new HttpError(405, '42809', `this path takes ${allowed.join(', ')}`)
}

function ofFastify({ code, statusCode = 500, message, name }: FastifyError): SqlError | undefined {
  if (code === 'FST_ERR_CTP_BODY_TOO_LARGE')
    return sqlError('54000', `a body can have ${BODY_BYTES_MAX >> 20} MB at most`)
  if (statusCode === 415) return new HttpError(415, '22023', 'the body must have Content-Type: application/json')
  return statusCode < 500 && name !== 'SqlError' ? new HttpError(statusCode, '08P01', message) : undefined
}
