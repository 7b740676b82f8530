/** Brings one record to the ledger of a target, by POST /v1/ledger. Its key makes a second try harmless. */
import { request as plainRequest } from 'node:http'
import { request as secureRequest } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { A_WITNESS } from '../../sql/session/nodes/cluster.ts'

const ANSWER_MS = 10_000
const ANSWER_BYTES_MAX = 64 * 1024
/** Before the second and the third try. */
const PAUSES_MS = [200, 800]

export interface Target {
  readonly url: string
  readonly database: string | null
  readonly token: string | null
  /** A superuser wrote it. Any other is sent as by a proxy, so that no target trusts it for its address. */
  readonly is_vouched: boolean
}

export type Delivery =
  | { readonly kind: 'written'; readonly hash: string }
  /** It is certain that the target has not taken it. */
  | { readonly kind: 'refused'; readonly error: string }
  | { readonly kind: 'unknown'; readonly error: string }

/** `insists`: tries again after a refusal too. */
export async function deliver(target: Target, record: object, insists: boolean): Promise<Delivery> {
  let delivery = await post(target, record)
  for (const pause of PAUSES_MS) {
    if (delivery.kind === 'written' || (delivery.kind === 'refused' && !insists)) break
    await sleep(pause)
    const next = await post(target, record)
    delivery = next.kind === 'refused' ? { ...next, kind: delivery.kind } : next
  }
  return delivery
}

function post({ url, database, token, is_vouched }: Target, record: object): Promise<Delivery> {
  if (!URL.canParse(url)) return Promise.resolve({ kind: 'refused', error: 'target_agent_url is no URL' })
  const address = new URL('/v1/ledger', url)
  if (database !== null) address.searchParams.set('database', database)
  const isSecure = address.protocol === 'https:'
  return new Promise((resolve) => {
    let isConnected = false
    const fail = ({ code, name, message }: NodeJS.ErrnoException): void => {
      const error =
        code === 'ECONNREFUSED'
          ? 'connection refused'
          : name === 'AbortError'
            ? `no answer in ${ANSWER_MS / 1000} s`
            : message
      resolve({ kind: isConnected ? 'unknown' : 'refused', error })
    }
    const headers = {
      'content-type': 'application/json',
      ...(token !== null && { authorization: `Bearer ${token}` }),
      ...(!is_vouched && { via: '1.1 alopex-saga' }),
    }
    const options = { method: 'POST', headers, agent: false, signal: AbortSignal.timeout(ANSWER_MS) }
    const request = (isSecure ? secureRequest : plainRequest)(address, options, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk
        if (text.length > ANSWER_BYTES_MAX) request.destroy(new Error('the answer is too long'))
      })
      response.on('error', fail).on('end', () => resolve(deliveryOf(response.statusCode!, text)))
    })
    request.on('socket', (socket) =>
      socket.once(isSecure ? 'secureConnect' : 'connect', () => {
        isConnected = true
      }),
    )
    // Without a listener the request would end with neither an answer nor an error.
    request.on('upgrade', ({ statusCode }, socket) => {
      socket.destroy()
      resolve(deliveryOf(statusCode!, ''))
    })
    request.on('error', fail).end(JSON.stringify(record))
  })
}

/** Of what is no Alopex only the status is told. */
function deliveryOf(status: number, text: string): Delivery {
  const hash = /^\{"record_hash":"([0-9a-f]{64})"\}$/.exec(text)?.[1]
  if (status === 200 && hash !== undefined) return { kind: 'written', hash }
  const message = /^\{"error":\{"code":"\w{5}","message":"((?:[^"\\\0]|\\[^\0]){0,500})/
    .exec(text)?.[1]
    ?.replace(/\\(["\\])/g, '$1')
  const why = message ?? (status < 300 ? 'it gave no record_hash, as a ledger would' : undefined)
  const error = `the target answered ${status}${why === undefined ? '' : `: ${why}`}`
  const isRefused = (status >= 300 && status < 500) || message === A_WITNESS
  return { kind: isRefused ? 'refused' : 'unknown', error }
}
