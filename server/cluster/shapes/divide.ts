/**
 * Cell division: the primary pushes its store to a server that runs and is empty, and then takes it in as a replica. Each line is a
 * POST to /v1/mesh/ingest, as a superuser there:
 *
 *     {}                              would you?
 *     {files}                         a transfer begins (intake.ts); this answer and the next say which block is wanted
 *     {transfer, block, sum, data}    in order (../store/pieces.ts)
 *     {transfer, primary, token}      it joins, follows the log from where the store ends, and answers when it can be read
 *
 * Before the last of them the cluster knows nothing of the newcomer, so a failure leaves no member behind.
 */
import { request as plainRequest } from 'node:http'
import { request as secureRequest } from 'node:https'
import { sqlError } from '../../../sql/types/error.ts'
import { isLoopback } from '../../config/config.ts'
import { PIECE_MS } from '../store/copy.ts'
import { PIECE_BYTES, type Taker, type Wanted } from '../store/pieces.ts'

const WILLING_MS = 10_000
const ANSWER_BYTES_MAX = 64 * 1024

export interface Invitation {
  /** host:port, where PostgreSQL's clients connect. */
  readonly primary: string
  readonly token: string
  /** By which it has got the store. Without one, it fetches that. */
  readonly transfer?: string | undefined
}
export interface Division {
  readonly replica_agent_id: string
  readonly blocks_pushed: number
}

/** The cluster's side. */
export interface Parent {
  /** What is committed while `work` runs is in the log. */
  sharing<T>(work: () => Promise<T>): Promise<T>
  /** Gives the number of pieces that were sent. */
  give(taker: Taker): Promise<number>
  invite(): Promise<Invitation>
}

export async function divide(
  endpoint: string,
  token: string | undefined,
  isCareless: boolean,
  becomeParent: () => Promise<Parent>,
): Promise<Division & { readonly endpoint: string }> {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    throw sqlError('22023', 'endpoint must be http://host:port or https://host:port')
  if (token !== undefined && !/^[!-~]+$/.test(token)) throw sqlError('22023', 'token is no token')
  if (url.protocol === 'http:' && !isLoopback(url.hostname.replace(/^\[|\]$/g, '')) && !isCareless)
    throw sqlError('22023', 'an endpoint on another machine must have https', {
      detail: 'What it is sent lets a node into the cluster.',
    })
  const { is_empty, takes_blocks } = await post(url, token, {}, WILLING_MS)
  if (is_empty !== true) throw noNewcomer(url, 'it is no Alopex')
  const parent = await becomeParent()
  return parent.sharing(async () => {
    const taker = new DistantTaker(url, token)
    // An earlier release fetches the store.
    const pushed = takes_blocks === true ? await parent.give(taker) : undefined
    const joined = await post(url, token, { ...(await parent.invite()), transfer: taker.transfer })
    const blocks_pushed = pushed ?? Number(joined.blocks_pushed)
    return { replica_agent_id: String(joined.replica_agent_id), blocks_pushed, endpoint }
  })
}

class DistantTaker implements Taker {
  transfer: string | undefined
  readonly #url: URL
  readonly #token: string | undefined
  #left = 0

  constructor(url: URL, token: string | undefined) {
    this.#url = url
    this.#token = token
  }

  readonly begin: Taker['begin'] = (files) => {
    this.#left = files.reduce((sum, { bytes }) => sum + Math.ceil(bytes / PIECE_BYTES), 0)
    return this.#send({ files })
  }
  readonly take: Taker['take'] = ({ block, sum, bytes }) =>
    this.#send({ transfer: this.transfer, block, sum, data: bytes?.toString('base64') })

  async #send(body: object): Promise<Wanted | undefined> {
    const { transfer, wanted } = await post(this.#url, this.#token, body, PIECE_MS)
    this.transfer = String(transfer)
    if (wanted === null) return undefined
    if (typeof wanted !== 'object' || this.#left-- === 0) throw noNewcomer(this.#url, 'it is no Alopex')
    return wanted as Wanted
  }
}

const noNewcomer = ({ origin }: URL, why: string, code = '08001') =>
  sqlError(code, `${origin} cannot become a replica: ${why}`)

async function post(
  url: URL,
  token: string | undefined,
  body: object,
  limitMs?: number,
): Promise<Readonly<Record<string, unknown>>> {
  // Not fetch: that gives up after five minutes, and catching up takes as long as it takes.
  const request = url.protocol === 'https:' ? secureRequest : plainRequest
  const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) }
  const limit = limitMs !== undefined && { signal: AbortSignal.timeout(limitMs) }
  const [status, text] = await new Promise<[number, string]>((resolve, reject) => {
    const fail = ({ code, name, message }: NodeJS.ErrnoException): void => {
      const other = code?.startsWith('HPE_') === true ? 'that is no HTTP port' : message
      const why = name === 'AbortError' ? `no answer in ${limitMs! / 1000} s` : other
      reject(noNewcomer(url, code === 'ECONNREFUSED' ? 'connection refused' : why))
    }
    const sent = request(new URL('/v1/mesh/ingest', url), { method: 'POST', headers, agent: false, ...limit })
    sent.on('response', (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (chunk: string) => {
        if ((text += chunk).length > ANSWER_BYTES_MAX) sent.destroy(new Error('the answer is too long'))
      })
      response.on('error', fail).on('end', () => resolve([response.statusCode!, text]))
    })
    sent.on('error', fail).setSocketKeepAlive(true, WILLING_MS)
    sent.end(JSON.stringify(body))
  })
  const answer = objectIn(text)
  if (status === 200) return answer
  // Of what is no Alopex only the status is told.
  const { code, message } = (answer.error ?? {}) as { readonly code?: unknown; readonly message?: unknown }
  const said = typeof code === 'string' && typeof message === 'string' ? `: ${message.slice(0, 500)}` : ''
  throw noNewcomer(url, `it answered ${status}${said}`, status < 500 && said !== '' ? '55000' : '08001')
}

function objectIn(text: string): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(text)) as Record<string, unknown>
  } catch {
    return {}
  }
}
