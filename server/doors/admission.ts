/**
 * Who a request is, by the rules that hold on the wire. Each request is asked anew, so a changed password or rule holds at once.
 *
 *     Authorization: Bearer <token>       the token's role
 *     Authorization: Basic <role:password>  checked against the role's SCRAM verifier
 *     neither                             the role that the client's certificate names, else alopex
 */
import { createHmac, randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { LRUCache } from 'lru-cache'
import { makeScramVerifier } from '../../sql/session/scram-verifier.ts'
import type { Role } from '../../sql/session/session.ts'
import { type SqlError, sqlError } from '../../sql/types/error.ts'
import { matchesPlain } from '../auth/authenticate.ts'
import { certifiedName } from '../auth/certificate.ts'
import { type HbaRule, matchHba, plainAddress } from '../auth/hba.ts'
import { isTokenOf, roleOfToken } from '../auth/token.ts'
import { isLoopback } from '../config/config.ts'
import { encryptionOf } from '../pgwire/handshake.ts'
import type { DoorOptions } from './doors.ts'
import type { Caller } from './pool.ts'

const USUAL = 'alopex'
const PASSWORD_BYTES_MAX = 1024

/** A request with one of these has been passed on. */
export const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-real-ip', 'via'] as const

export interface Claim {
  readonly socket: Socket
  readonly application: string
  readonly authorization: string | undefined
  readonly database: string | undefined
  /** A proxy has passed it on: that it comes from this machine says nothing. */
  readonly isForwarded: boolean
}

type Proof =
  | { readonly kind: 'none'; readonly user: string }
  | { readonly kind: 'token' | 'password'; readonly user: string; readonly secret: string }

/** What a socket's last request was told by the rules: looking through them costs as much as a point query. */
interface Matched {
  readonly rules: readonly HbaRule[]
  readonly rule: HbaRule | undefined
  readonly caller: Caller
}

export class Admission {
  readonly #options: DoorOptions
  readonly #matched = new WeakMap<Socket, Matched>()
  /** Passwords that were right, by a keyed hash with their verifier: deriving a key takes milliseconds. */
  readonly #proven = new LRUCache<string, true>({ max: 1000 })
  readonly #key = randomBytes(32)
  #nobody: string | undefined

  constructor(options: DoorOptions) {
    this.#options = options
  }

  /** Throws 28P01 where another secret would help, 28000 where none would. */
  async admit(claim: Claim): Promise<Caller> {
    try {
      return await this.#admit(claim)
    } catch (error) {
      const { code, message } = error as SqlError
      if (code === '28000' || code === '28P01')
        this.#options.log.warn({ address: claim.socket.remoteAddress }, `${claim.application}: ${message}`)
      throw error
    }
  }

  async #admit(claim: Claim): Promise<Caller> {
    const { database, listener } = this.#options
    const { socket } = claim
    const shown = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined
    const certified = certifiedName(shown, listener.keys?.authorities ?? [])
    // It means to be somebody else than the superuser.
    if (shown !== undefined && certified === undefined && claim.authorization === undefined)
      throw sqlError('28000', "the client's certificate is not trusted, or names no role")
    const proof = proofOf(claim.authorization, certified ?? USUAL)
    const { user } = proof
    // Nodes of a cluster come under such names, and by the wire only.
    if (user.startsWith('alopex/')) throw refused(proof)
    const { rule, caller } = this.#match(claim, user)
    if (rule === undefined || rule.method === 'reject') {
      const what = rule === undefined ? 'no pg_hba.conf entry' : 'pg_hba.conf rejects connection'
      const how = caller.encryption === undefined ? 'no encryption' : 'SSL encryption'
      throw sqlError(
        '28000',
        `${what} for host "${caller.address}", user "${user}", database "${caller.database}", ${how}`,
      )
    }
    const coming = database.expect?.(user, caller.database)
    if (coming !== undefined) await coming
    const role = database.role(user)
    const isCertified = certified === user && (rule.method === 'cert' || rule.line === 0)
    if (rule.method === 'cert' && !isCertified)
      throw sqlError('28000', `certificate authentication failed for user "${user}"`)
    const isOpen = rule.method === 'trust' || (rule.method === 'default' && role?.password === undefined)
    if (proof.kind !== 'token' && (isCertified || (isOpen && !claim.isForwarded))) {
      // The session opens only when the body has come. By then the role might be there, with a password.
      if (role === undefined) throw sqlError('28000', `role "${user}" does not exist`)
      return caller
    }
    if (proof.kind === 'none') throw refused(proof)
    const mayBeSeen = caller.encryption === undefined && !isLoopback(caller.address!)
    if (mayBeSeen && rule.method !== 'password' && !this.#options.config.insecureListen)
      throw sqlError('28000', 'passwords and tokens from other machines are taken over TLS only')
    const isRight =
      proof.kind === 'token'
        ? isTokenOf(role?.settings ?? [], proof.secret, Date.now())
        : await this.#isPasswordOf(role, proof.secret)
    if (!isRight || (role?.validUntil !== undefined && role.validUntil.getTime() < Date.now())) throw refused(proof)
    return caller
  }

  #match({ socket, application, database = USUAL }: Claim, user: string): Matched {
    const rules = this.#options.listener.hba
    const last = this.#matched.get(socket)
    if (last?.rules === rules && last.caller.user === user && last.caller.database === database) return last
    if (socket.remoteAddress === undefined) throw sqlError('08006', 'connection to client lost')
    const address = plainAddress(socket.remoteAddress)
    const caller = { user, database, address, port: socket.remotePort, application, ...encryptionOf(socket) }
    const rule = matchHba(rules, { address, user, database, encrypted: socket instanceof TLSSocket })
    const matched = { rules, rule, caller }
    this.#matched.set(socket, matched)
    return matched
  }

  async #isPasswordOf(role: Role | undefined, password: string): Promise<boolean> {
    if (password === '' || Buffer.byteLength(password) > PASSWORD_BYTES_MAX) return false
    // A name that nobody has takes as long as any other.
    const stored = role?.password ?? (this.#nobody ??= makeScramVerifier(randomBytes(32).toString('hex')))
    const mark = createHmac('sha256', this.#key).update(`${role?.name}\0${stored}\0${password}`).digest('base64')
    if (this.#proven.get(mark) === true) return true
    const isRight = await matchesPlain(stored, role?.name ?? '', password)
    if (isRight) this.#proven.set(mark, true)
    return isRight
  }
}

function proofOf(authorization: string | undefined, otherwise: string): Proof {
  if (authorization === undefined) return { kind: 'none', user: otherwise }
  const [, scheme = '', text = ''] = /^(\w+) +(\S+)$/.exec(authorization) ?? []
  if (scheme.toLowerCase() === 'bearer') {
    const user = roleOfToken(text)
    if (user === undefined) throw sqlError('28P01', 'this is no token of alopex-cli token create')
    return { kind: 'token', user, secret: text }
  }
  const pair = scheme.toLowerCase() === 'basic' ? Buffer.from(text, 'base64').toString() : ''
  const colon = pair.indexOf(':')
  if (colon < 1)
    throw sqlError('28P01', 'authorization must be Bearer with a token, or Basic with a role and its password')
  return { kind: 'password', user: pair.slice(0, colon), secret: pair.slice(colon + 1) }
}

const refused = ({ kind, user }: Proof): SqlError =>
  sqlError(
    '28P01',
    kind === 'none' ? 'a token or a password is required' : `${kind} authentication failed for user "${user}"`,
  )
