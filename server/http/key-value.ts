/** Keys and values over the table alopex.kv; its rules are in its functions (sql/catalog/own-routines/key-value.ts). */
import { SqlError, sqlError } from '../../sql/types/error.ts'
import type { Link, TextRow } from '../doors/link.ts'
import { wellFormed } from '../doors/statements.ts'
import { isJson, jsonOf, textOf } from './body.ts'
import { nodesOf } from './cluster.ts'
import { printJson } from './json.ts'
import {
  type Call,
  inFeature,
  inOwnSession,
  objectOf,
  orEmpty,
  type Route,
  rereading,
  wholeNumber,
  writing,
} from './route.ts'
import { Allowance, JsonRows } from './rows.ts'
import { TRACE, traced } from './trace.ts'

const KEY_BYTES_MAX = 1024
/** A hundred years. */
const TTL_MAX = 3_155_760_000
const KEY = { key: `1 to ${KEY_BYTES_MAX} bytes` }
const QUORUM = { quorum: 'so many nodes must have the write before it is answered (1)' }
const NOT_FOUND = '{"found":false}'

/** What alopex.kv_get does, as a look-up by the key. */
const GET = 'select value, ts from alopex.kv where key = $1 and (expires_at is null or expires_at > pg_catalog.now())'

const ROUTE = `select range, leader, to_json(array(select unnest(members) order by 1)) from alopex_route('alopex.kv', $1::text)`

interface Operation {
  readonly op: 'get' | 'put' | 'delete'
  readonly key: string
  readonly value?: unknown
  readonly ttl?: number
  readonly if_ts?: number
}

function checked(key: string): string {
  if (key !== '' && Buffer.byteLength(key) <= KEY_BYTES_MAX) return wellFormed(key)
  throw sqlError('22023', `key must have 1 to ${KEY_BYTES_MAX} bytes`)
}

const lookUp = rereading((link: Link, key: string) => link.rows(GET, [key]))

const scan = rereading(async (link: Link, parameters: readonly string[]) => {
  const rows = new JsonRows()
  try {
    await link.run('select * from alopex.kv_scan($1, $2, $3)', parameters, rows)
  } catch (error) {
    // A table that was imported by itself is not empty for want of its functions.
    const lacksFunction = error instanceof SqlError && error.code === '42883'
    if (!lacksFunction || (await link.rows('select from alopex.kv limit 1', [])).length === 0) throw error
    throw sqlError('55000', 'the table alopex.kv lacks its functions', { hint: "Run SELECT alopex_enable('kv')." })
  }
  return rows.list
})

const found = (row: TextRow | undefined): string =>
  row === undefined ? NOT_FOUND : `{"found":true,"value":${row[0]},"ts":${row[1]}}`

/** Throws AX001. */
function foundFor({ key, if_ts }: Operation, row: TextRow | undefined): string {
  if (if_ts === undefined || if_ts === Number(row?.[1] ?? 0)) return found(row)
  throw sqlError('AX001', `key "${key}" does not have the ts ${if_ts}`)
}

async function put(
  link: Link,
  key: string,
  json: string,
  ttl: number | undefined,
  ifTs: number | undefined,
): Promise<string> {
  const parameters = [checked(key), json, ttl === undefined ? null : `${ttl} seconds`, ifTs?.toString() ?? null]
  return `{"ok":true,"ts":${await link.value('select alopex.kv_put($1, $2, $3, $4)', parameters)}}`
}

async function remove(link: Link, key: string, ifTs: number | undefined): Promise<string> {
  const was = await link.value('select alopex.kv_delete($1, $2)', [checked(key), ifTs?.toString() ?? null])
  return `{"ok":true,"deleted":${was === 't'}}`
}

/** The ts that the key must have; 0: it must not be there. */
function conditionOf({ 'if-match': match, 'if-none-match': none }: Call['headers']): number | undefined {
  if (none === undefined) return wholeNumber(match?.replace(/^"(.*)"$/, '$1'), 'If-Match', 0, Number.MAX_SAFE_INTEGER)
  if (none === '*' && match === undefined) return 0
  throw sqlError('22023', 'a write takes either If-Match with a ts, or If-None-Match: *')
}

/** Refused where too few nodes are there, and answered when enough have it. */
async function withQuorum(
  link: Link,
  { query, house }: Call,
  keys: readonly string[],
  work: () => Promise<string>,
): Promise<string> {
  const quorum = wholeNumber(query.quorum, 'quorum', 1, 1000) ?? 1
  // Only the nodes that hold these keys count.
  const isSpread = quorum > 1 && house.options.steering?.shape.node?.distribution !== undefined && !house.hasOlderNodes
  const copies = (verb: 'require' | 'await'): Promise<unknown> =>
    isSpread
      ? link.run(`select alopex_${verb}_copies('alopex.kv', $1, 'key', array(select json_array_elements_text($2)))`, [
          String(quorum),
          JSON.stringify(keys.map(checked)),
        ])
      : link.run(`select alopex.kv_${verb}_quorum($1)`, [String(quorum)])
  const write = async (): Promise<string> => {
    if (quorum > 1) await copies('require')
    return work()
  }
  // The write is committed, and the table works wherever it lies.
  const place = (): Promise<unknown> =>
    link
      .transaction(() => link.run('select alopex.kv_place()'))
      .catch((error: unknown) => house.options.log.warn(`alopex.kv_place() has failed: ${house.told(error).message}`))
  const answer = await writing(link, 'kv', write, place)
  try {
    if (quorum > 1) await link.transaction(() => copies('await'))
  } catch (error) {
    // Whatever has gone wrong, the client must not think that nothing is written.
    const { code, message } = house.told(error)
    if (code === 'AX003') throw error
    throw sqlError('AX003', `the write is committed, but it is not known whether ${quorum} nodes have it`, {
      detail: message,
    })
  }
  return answer
}

async function batch(link: Link, operations: readonly Operation[]): Promise<string> {
  const allowance = new Allowance()
  const results: string[] = []
  // A key that writes depend on stays as it is until they are committed.
  const guarding = operations.every(({ op }) => op === 'get') ? GET : `${GET} for share`
  for (const operation of operations) {
    const { op, key, value, ttl, if_ts } = operation
    if ((op === 'put') !== (value !== undefined)) throw sqlError('22023', 'every put has a value, and nothing else has')
    if (op === 'get') results.push(foundFor(operation, (await link.rows(if_ts ? guarding : GET, [checked(key)]))[0]))
    else results.push(await (op === 'put' ? put(link, key, printJson(value), ttl, if_ts) : remove(link, key, if_ts)))
    allowance.take(results.at(-1)!.length)
  }
  return `{"results":[${results.join(',')}]}`
}

const readBatch = rereading((link: Link, operations: readonly Operation[]) =>
  link.transaction(() => batch(link, operations), 'isolation level repeatable read read only'),
)

interface KeyRoute {
  readonly key: string
  readonly shard: string | null
  readonly range: number | null
  readonly nodes: readonly string[]
}

async function routeOf(link: Link, call: Call): Promise<KeyRoute> {
  const key = checked(call.query.key!)
  const { consistency, shape } = call.house.options.steering ?? {}
  const isDistributed = shape?.node?.distribution !== undefined
  const unmade = [isDistributed ? null : '1', null, '[]']
  const [[range, leader, members] = unmade] = await orEmpty(link.rows(ROUTE, [key]), []).catch((error: unknown) => {
    if (error instanceof SqlError && error.code === '42501') return [[null, null, '[]']]
    throw error
  })
  const number = range === null ? null : Number(range)
  if (isDistributed || members !== '[]')
    return { key, shard: leader ?? null, range: number, nodes: JSON.parse(members!) as string[] }
  // No Raft group is known to have it.
  const nodes = nodesOf(call).filter(({ role }) => role !== 'witness')
  const primary = nodes.find(({ role }) => role === 'primary')?.agent_id ?? null
  const shard = consistency === 'ap' ? call.house.nodeName : primary
  return { key, shard, range: number, nodes: nodes.map(({ agent_id }) => agent_id) }
}

async function placeOf(link: Link, call: Call): Promise<string> {
  const { range, shard } = await routeOf(link, call)
  return `range ${range ?? 'unknown'} at ${shard ?? 'no node'}`
}

export const KEY_VALUE_ROUTES: readonly Route[] = [
  {
    method: 'GET',
    path: '/kv',
    summary: 'The value of a key, and when it was written; 404 with {"found":false} where there is none.',
    query: { ...KEY, ...TRACE },
    required: ['key'],
    repeats: 'key',
    answer: traced(placeOf, async (link, { query, reply }) => {
      const [row] = await orEmpty(lookUp(link, checked(query.key!)), [])
      if (row === undefined) reply.code(404)
      else reply.header('etag', `"${row[1]}"`)
      return found(row)
    }),
  },
  {
    method: 'PUT',
    path: '/kv',
    summary:
      'Writes a string, or with Content-Type: application/json any JSON. If-Match: ts and If-None-Match: * make it conditional.',
    query: { ...KEY, ttl: 'seconds after which it is gone', ...QUORUM, ...TRACE },
    required: ['key'],
    body: 'raw',
    example: { name: 'Alice', age: 30 },
    answer: traced(placeOf, (link, call) => {
      const { query, headers } = call
      const body = (call.body as Buffer | undefined) ?? Buffer.alloc(0)
      const json = isJson(headers['content-type']) ? jsonOf(body, headers) : JSON.stringify(textOf(body, headers))
      const [ttl, ifTs] = [wholeNumber(query.ttl, 'ttl', 1, TTL_MAX), conditionOf(headers)]
      return withQuorum(link, call, [query.key!], () => put(link, query.key!, json, ttl, ifTs))
    }),
  },
  {
    method: 'DELETE',
    path: '/kv',
    summary: 'Removes a key, if it is there. If-Match: ts makes it conditional.',
    query: { ...KEY, ...QUORUM, ...TRACE },
    required: ['key'],
    answer: traced(placeOf, (link, call) =>
      withQuorum(link, call, [call.query.key!], () => remove(link, call.query.key!, conditionOf(call.headers))),
    ),
  },
  {
    method: 'GET',
    path: '/kv/scan',
    summary: 'Keys that begin with a prefix, in the order of their bytes.',
    query: { prefix: 'what they begin with', after: 'the last key of the page before', limit: 'keys at most (100)' },
    answer: inFeature('kv', async (link, { query }) => {
      const limit = wholeNumber(query.limit, 'limit', 1, 10_000) ?? 100
      const parameters = [query.prefix ?? '', query.after ?? '', String(limit)]
      return `{"items":${await orEmpty(scan(link, parameters), '[]')}}`
    }),
  },
  {
    method: 'POST',
    path: '/kv/batch',
    summary: 'Reads, writes and removes keys in one transaction.',
    query: QUORUM,
    body: objectOf(
      {
        operations: {
          type: 'array',
          minItems: 1,
          maxItems: 10_000,
          items: objectOf(
            {
              op: { enum: ['get', 'put', 'delete'] },
              key: { type: 'string' },
              value: {},
              ttl: { type: 'integer', minimum: 1, maximum: TTL_MAX },
              if_ts: { type: 'integer', minimum: 0 },
            },
            'op',
            'key',
          ),
        },
      },
      'operations',
    ),
    example: {
      operations: [
        { op: 'put', key: 'a', value: 1 },
        { op: 'get', key: 'a' },
      ],
    },
    answer: inFeature('kv', async (link, call) => {
      const { operations } = call.body as { readonly operations: readonly Operation[] }
      const written = operations.flatMap(({ op, key }) => (op === 'get' ? [] : key))
      if (written.length > 0) return withQuorum(link, call, written, () => batch(link, operations))
      return (
        (await orEmpty(readBatch(link, operations), undefined)) ??
        `{"results":[${operations.map((each) => foundFor(each, undefined)).join(',')}]}`
      )
    }),
  },
  {
    method: 'GET',
    path: '/route',
    summary: 'The range of a key, the node that writes it (shard), and those that have it.',
    query: KEY,
    required: ['key'],
    answer: inOwnSession(async (link, call) => JSON.stringify(await routeOf(link, call))),
  },
]
