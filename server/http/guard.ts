/**
 * Keeps web pages out. A browser on this machine is trusted like psql, and any page can make it send requests:
 *
 *     to http://localhost:7475          Origin or Sec-Fetch-Site tells that another site asks; and JSON, PUT and DELETE need a
 *                                       permission (CORS) that is never given
 *     to a name of the page's own,      Host tells it. Under a name that is not known to be this server's, only TLS or a token
 *     which leads to 127.0.0.1 now      is believed
 */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { TLSSocket } from 'node:tls'
import { type Config, hostsOf } from '../config/config.ts'
import { PROXY_HEADERS } from '../doors/admission.ts'
import { HttpError } from './errors.ts'

export const namesOf = ({ host, advertise }: Config): ReadonlySet<string> =>
  new Set(['localhost', hostname(), ...hostsOf(host), advertise?.host ?? 'localhost'].map((name) => name.toLowerCase()))

/** Throws 403. True: its token has to be right, whatever it asks for. */
export function guard({ headers, socket }: IncomingMessage, names: ReadonlySet<string>): boolean {
  const { host = '', origin, 'sec-fetch-site': site } = headers
  const isOwn = origin === undefined || origin === `http://${host}` || origin === `https://${host}`
  if (!isOwn || (site !== undefined && site !== 'none' && site !== 'same-origin'))
    throw new HttpError(403, '28000', 'requests of other web pages are refused')
  const [, address, name] = /^(?:\[(.+)\]|([^:]+))(?::\d+)?$/.exec(host) ?? []
  const called = (address ?? name ?? '').toLowerCase()
  const isKnown = isIP(called) === 0 ? names.has(called) : !isDisguised(called)
  if (isKnown || socket instanceof TLSSocket) return false
  if (/^bearer /i.test(headers.authorization ?? '')) return true
  throw new HttpError(
    403,
    '28000',
    'this server is not known under the name in Host',
    'Use a token or TLS, or give the name by --advertise.',
  )
}

/** 0.0.0.0, :: and ::ffff:… lead to this machine, though a browser may take them for public and not say who asks. */
function isDisguised(address: string): boolean {
  if (isIP(address) === 4) return address === '0.0.0.0'
  const url = `http://[${address}]`
  return !URL.canParse(url) || /^\[::(?:ffff:.*)?\]$/.test(new URL(url).hostname)
}

export const isForwarded = ({ headers }: IncomingMessage): boolean =>
  PROXY_HEADERS.some((name) => headers[name] !== undefined)
