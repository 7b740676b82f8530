/** Sagas, and the ledger that their steps are written to. A saga is written down first, and goes on when its client goes away. */
import { sqlError } from '../../sql/types/error.ts'
import type { Link } from '../doors/link.ts'
import { wellFormed } from '../doors/statements.ts'
import { payloadOf } from '../sagas/payload.ts'
import { HttpError } from './errors.ts'
import { printJson } from './json.ts'
import { type Call, inFeature, objectOf, orEmpty, type Route, rereading, wholeNumber, writing } from './route.ts'
import { JsonRows } from './rows.ts'

const TEXT = { type: 'string' }
const FLAGS = { type: 'integer', minimum: 0, maximum: 255 }
const STEP = objectOf(
  { target_agent_url: TEXT, payload_b64: TEXT, payload: {}, flags: FLAGS, token: TEXT, database: TEXT },
  'target_agent_url',
)
const RECORDS = `select seq, at_ms, flags, key, undoes,
  pg_catalog.translate(pg_catalog.encode(payload, 'base64'), e'\\n', '') as payload_b64, previous_hash, record_hash from alopex.ledger`

interface LedgerRecord {
  readonly payload_b64: string
  readonly flags?: number
  readonly key?: string
  readonly undoes?: string
}

async function sagaOf(link: Link, id: string): Promise<string> {
  const saga = await orEmpty(rereading(() => link.value('select alopex.saga($1)', [id]))(), null)
  if (saga === null) throw new HttpError(404, '42704', `there is no saga "${id}"`)
  return saga
}

/**
 * Carries out the saga that `begin` has written down, and answers with its end; at once for Prefer: respond-async. Once it is written
 * down it will run, so no error is told: the client would begin it again.
 */
const running =
  (begin: (link: Link, call: Call) => Promise<string>) =>
  async (call: Call): Promise<string> => {
    const { house, caller, headers, query, reply } = call
    const id = await inFeature('saga', begin)(call)
    let answer = JSON.stringify({ id })
    try {
      if (!/\brespond-async\b/i.test(String(headers.prefer))) return await house.sagas.finish(caller, id)
      answer = await inFeature('saga', (link) => sagaOf(link, id))(call)
    } catch (error) {
      house.options.log.warn(`saga ${id} goes on without its client: ${house.told(error).message}`)
    }
    house.sagas.finishLater(caller, id)
    const search = query.database === undefined ? '' : `?database=${encodeURIComponent(query.database)}`
    reply.code(202).header('location', `/v1/saga/${encodeURIComponent(id)}${search}`)
    return answer
  }

export const SAGA_ROUTES: readonly Route[] = [
  {
    method: 'POST',
    path: '/v1/saga',
    summary:
      'Writes a record to the ledger of each target, in order; when one fails, the others are undone. Takes Idempotency-Key.',
    body: objectOf({ steps: { type: 'array', items: STEP, minItems: 1, maxItems: 100 } }, 'steps'),
    example: { steps: [{ target_agent_url: 'http://localhost:7475', payload_b64: 'gaF4AQ==', flags: 0 }] },
    answer: running(async (link, { body, headers, house }) => {
      const { steps } = body as { readonly steps: readonly Partial<LedgerRecord>[] }
      for (const { payload_b64 } of steps) if (payload_b64 !== undefined) payloadOf(payload_b64)
      const parameters = [printJson(steps), headers['idempotency-key']?.toString() ?? null, house.nodeName]
      return (await writing(link, 'sagas', () => link.value('select alopex.saga_start($1, $2, $3)', parameters)))!
    }),
  },
  {
    method: 'GET',
    path: '/v1/saga',
    summary: 'Sagas, the most recent first.',
    query: { limit: 'sagas at most (1000)', offset: 'sagas to leave out' },
    answer: inFeature('saga', async (link, { query }) => {
      const limit = wholeNumber(query.limit, 'limit', 1, 10_000) ?? 1000
      const offset = wholeNumber(query.offset, 'offset', 0, Number.MAX_SAFE_INTEGER) ?? 0
      const sql =
        'select alopex.saga(id) from (select id from alopex.sagas order by created_at_ms desc, number desc limit $1 offset $2) recent'
      const read = rereading(() => link.rows(sql, [String(limit), String(offset)]))
      return `{"sagas":[${(await orEmpty(read(), [])).join(',')}]}`
    }),
  },
  {
    method: 'GET',
    path: '/v1/saga/:id',
    summary: 'One saga with its steps.',
    answer: inFeature('saga', (link, { params }) => sagaOf(link, params.id!)),
  },
  {
    method: 'POST',
    path: '/v1/saga/:id/retry',
    summary: 'Goes on undoing a saga that has failed.',
    answer: running(async (link, { params }) => {
      await sagaOf(link, params.id!)
      await link.transaction(() => link.run('select alopex.saga_retry($1)', [params.id!]))
      return params.id!
    }),
  },
  {
    method: 'POST',
    path: '/v1/ledger',
    summary: 'Adds a record to the ledger; with a key only once.',
    body: objectOf({ payload_b64: TEXT, flags: FLAGS, key: TEXT, undoes: TEXT }, 'payload_b64'),
    example: { payload_b64: 'gaF4AQ==' },
    answer: inFeature('ledger', async (link, { body }) => {
      const { payload_b64, flags = 0, key, undoes } = body as LedgerRecord
      if (undoes !== undefined && flags !== 2) throw sqlError('22023', 'a record that undoes another has flags 2')
      const keys = [key, undoes].map((each) => (each === undefined ? null : wellFormed(each)))
      const parameters = [`\\x${payloadOf(payload_b64).toString('hex')}`, String(flags), ...keys]
      const hash = await writing(link, 'ledger', () =>
        link.value('select alopex.ledger_append($1, $2, $3, $4)', parameters),
      )
      return JSON.stringify({ record_hash: hash })
    }),
  },
  {
    method: 'GET',
    path: '/v1/ledger',
    summary: 'The records of the ledger, the oldest first.',
    query: {
      record_hash: 'only the record with this hash',
      after: 'the last seq of the page before',
      limit: 'records at most (100)',
    },
    answer: inFeature('ledger', async (link, { query }) => {
      const after = wholeNumber(query.after, 'after', 0, Number.MAX_SAFE_INTEGER) ?? 0
      const limit = wholeNumber(query.limit, 'limit', 1, 10_000) ?? 100
      const hashes = query.record_hash === undefined ? [] : [query.record_hash]
      const sql = `${RECORDS} where seq > $1 ${hashes.length === 0 ? '' : 'and record_hash = $3'} order by seq limit $2`
      const read = rereading(async () => {
        const rows = new JsonRows()
        await link.run(sql, [String(after), String(limit), ...hashes], rows)
        return rows.list
      })
      return `{"records":${await orEmpty(read(), '[]')}}`
    }),
  },
]
