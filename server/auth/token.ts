/**
 * Bearer tokens, for HTTP and gRPC. A token is a second password of a role, and its hash is kept with the role, as a setting:
 *
 *     alopex.<role, base64url>.<id>.<secret>         ALTER ROLE app SET alopex_token.t<id> = '{"sha256": "<of the token>", …}'
 *
 * So whoever may change the password may make one, replicas and pg_dumpall have it, and it goes with its role. The secret has 256
 * random bits: its hash, which everybody can read, tells nothing.
 */
import { createHash, randomBytes } from 'node:crypto'

export interface TokenRecord {
  readonly sha256: string
  readonly name?: string | undefined
  /** ISO 8601. */
  readonly created_at?: string
  readonly expires_at?: string | undefined
}

export const TOKEN_SETTING = 'alopex_token.t'
const TOKEN = /^alopex\.([\w-]+)\.([0-9a-f]{8})\.[\w-]{43}$/

const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export function makeToken(role: string): { readonly id: string; readonly token: string; readonly sha256: string } {
  const id = randomBytes(4).toString('hex')
  const token = `alopex.${Buffer.from(role).toString('base64url')}.${id}.${randomBytes(32).toString('base64url')}`
  return { id, token, sha256: hashOf(token) }
}

/** Whose it claims to be. */
export function roleOfToken(token: string): string | undefined {
  const role = TOKEN.exec(token)?.[1]
  return role === undefined ? undefined : Buffer.from(role, 'base64url').toString()
}

/** A role's tokens by their ids, of its settings (name=value). One that was written by hand and wrongly matches no token. */
export function tokensOf(settings: readonly string[]): ReadonlyMap<string, TokenRecord> {
  const tokens = new Map<string, TokenRecord>()
  for (const setting of settings) {
    if (!setting.startsWith(TOKEN_SETTING)) continue
    const at = setting.indexOf('=')
    const id = setting.slice(TOKEN_SETTING.length, at)
    try {
      tokens.set(id, { sha256: '', ...JSON.parse(setting.slice(at + 1)) })
    } catch {
      tokens.set(id, { sha256: '', name: '(not JSON)' })
    }
  }
  return tokens
}

export function isTokenOf(settings: readonly string[], token: string, nowMs: number): boolean {
  const record = tokensOf(settings).get(TOKEN.exec(token)?.[2] ?? '')
  return record?.sha256 === hashOf(token) && (record.expires_at === undefined || Date.parse(record.expires_at) > nowMs)
}
