/**
 * How nodes prove themselves where clients connect: by SCRAM, as roles that only this file knows. A member's password follows from
 * the cluster's secret; a newcomer from another machine has one that was made for it, and that lets it in once, or a node's
 * certificate of the authority that this server was given (--tls-ca).
 *
 *     alopex-cli replication add ─▶ invite ─▶ 4f1c….kP2x… ─▶ alopex-server --token ─▶ admit ─▶ it gets the cluster's secret
 */
import { createHmac, randomBytes } from 'node:crypto'
import { NODE_SUBJECT } from '../../../replication/transport/certificate.ts'
import { makeScramVerifier } from '../../../sql/session/scram-verifier.ts'
import type { Role } from '../../../sql/session/session.ts'
import { sqlError } from '../../../sql/types/error.ts'

export interface Login {
  readonly user: string
  readonly password: string
}

/** No role of a database is called so: the slash keeps it apart. */
const MEMBER = NODE_SUBJECT
/** For whom a member comes, in its start-up packet: a client that it has let in. */
export const CLIENT_USER = 'alopex.client_user'
export const CLIENT_PID = 'alopex.client_pid'
/** JSON in base64. To an earlier release it is a setting without a meaning. */
export const CLIENT_DEFAULTS = 'alopex.client_defaults'
/** Its OID. An earlier release keeps it as a setting, and its RESET ALL would fail on an unknown one that begins with `alopex.`. */
export const CLIENT_DATABASE = 'alopex_client.database'
/** The OID of its login, named so for the same reason. */
export const CLIENT_LOGIN = 'alopex_client.login'
const INVITED_MS = 3_600_000

export const memberLogin = (secret: Buffer): Login => ({
  user: MEMBER,
  password: createHmac('sha256', secret).update('a member of the cluster').digest('base64url'),
})

/** undefined: that is no token. */
export function tokenLogin(token: string): Login | undefined {
  const [, id, password] = /^([0-9a-f]{8})\.([\w-]{32})$/.exec(token) ?? []
  return id === undefined ? undefined : { user: `${MEMBER}/${id}`, password: password! }
}

interface Invitation {
  readonly verifier: string
  readonly until: number
}

export class Entrance {
  readonly #member: string
  /** By user. */
  readonly #invitations = new Map<string, Invitation>()
  /** Who came in and has not joined yet. */
  readonly #admitted = new Set<string>()

  constructor(secret: Buffer) {
    // Stretching guards passwords that can be guessed. This one is 256 random bits, and is proved for every session that is passed on.
    this.#member = makeScramVerifier(memberLogin(secret).password, undefined, 1)
  }

  /** A token. */
  invite(): string {
    const token = `${randomBytes(4).toString('hex')}.${randomBytes(24).toString('base64url')}`
    const { user, password } = tokenLogin(token)!
    this.#invitations.set(user, { verifier: makeScramVerifier(password), until: Date.now() + INVITED_MS })
    return token
  }

  isNode(user: string): boolean {
    return user === MEMBER || user.startsWith(`${MEMBER}/`)
  }

  /** What the password is compared with. */
  role(user: string): Role | undefined {
    const invitation = this.#invitations.get(user)
    const password = user === MEMBER ? this.#member : invitation?.verifier
    if (password === undefined) return undefined
    const validUntil = invitation === undefined ? undefined : new Date(invitation.until)
    return {
      oid: 0,
      name: user,
      canLogin: true,
      superuser: true,
      password,
      validUntil,
      connectionLimit: -1,
      mustProve: true,
    } as Role
  }

  /** It has proved itself. A token is spent. */
  admit(user: string): void {
    if (user !== MEMBER && !this.#invitations.delete(user))
      throw sqlError('28P01', `password authentication failed for user "${user}"`, { severity: 'FATAL' })
    this.#admitted.add(user)
  }

  /** Whether a node came in as this user, and has not joined since. All with a certificate come as one user, also at once. */
  joins(user: string): boolean {
    return user === MEMBER ? this.#admitted.has(user) : this.#admitted.delete(user)
  }
}
