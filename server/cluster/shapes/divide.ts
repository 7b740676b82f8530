/**
 * Cell division: a server that runs and is empty is made a replica by one call at the cluster.
 *
 *     cluster ── POST /v1/mesh/ingest {} ──────────────▶ newcomer     would you?
 *     cluster ── POST /v1/mesh/ingest {primary, token} ▶ newcomer     it joins, takes its copy, and answers when it can be read
 */
import { request as plainRequest } from 'node:http'
import { request as secureRequest } from 'node:https'
import { sqlError } from '../../../sql/types/error.ts'
import { isLoopback } from '../../config.ts'

const WILLING_MS = 10_000
const ANSWER_BYTES_MAX = 64 * 1024

export interface Invitation {
  /** host:port, where PostgreSQL's clients connect. */
  readonly primary: string
  readonly token: string
}
export interface Division {
  readonly replica_agent_id: string
  readonly blocks_pushed: number
}

export async function divide(
  endpoint: string,
  token: string | undefined,
  isCareless: boolean,
  invite: () => Promise<Invitation>,
): Promise<Division & { readonly endpoint: string }> {
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    throw sqlError('22023', 'endpoint must be http://host:port or https://host:port')
  if (token !== undefined && !/^[!-~]+$/.test(token)) throw sqlError('22023', 'token is no token')
  if (url.protocol === 'http:' && !isLoopback(url.hostname.replace(/^\[|\]$/g, '')) && !isCareless)
    throw sqlError('22023', 'an endpoint on another machine must have https', {
      detail: 'What it is sent lets a node into the cluster.',
    })
  if ((await post(url, token, undefined)).is_empty !== true) throw noNewcomer(url, 'it is no Alopex')
  const { replica_agent_id, blocks_pushed } = await post(url, token, await invite())
  return { replica_agent_id: String(replica_agent_id), blocks_pushed: Number(blocks_pushed), endpoint }
}

const noNewcomer = ({ origin }: URL, why: string, code = '08001') =>
  sqlError(code, `${origin} cannot become a replica: ${why}`)

async function post(
  url: URL,
  token: string | undefined,
  invitation: Invitation | undefined,
): Promise<Readonly<Record<string, unknown>>> {
  // Not fetch: that gives up after five minutes, and a copy takes as long as it takes.
  const request = url.protocol === 'https:' ? secureRequest : plainRequest
  const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) }
  const limit = invitation === undefined && { signal: AbortSignal.timeout(WILLING_MS) }
  const [status, text] = await new Promise<[number, string]>((resolve, reject) => {
    const fail = ({ code, message }: NodeJS.ErrnoException): void =>
      reject(noNewcomer(url, code === 'ECONNREFUSED' ? 'connection refused' : message))
    const sent = request(new URL('/v1/mesh/ingest', url), { method: 'POST', headers, agent: false, ...limit })
    sent.on('response', (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (chunk: string) => {
        if ((text += chunk).length > ANSWER_BYTES_MAX) sent.destroy(new Error('the answer is too long'))
      })
      response.on('error', fail).on('end', () => resolve([response.statusCode!, text]))
    })
    sent.on('error', fail).setSocketKeepAlive(true, WILLING_MS)
    sent.end(JSON.stringify(invitation ?? {}))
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
