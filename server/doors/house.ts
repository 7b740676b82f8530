/** What lies behind all doors, made when the first client comes. */
import { PLACES_VERSION, versionOf } from '../../replication/transport/version.ts'
import { SqlError, sqlError } from '../../sql/types/error.ts'
import { Sagas } from '../sagas/sagas.ts'
import { Admission } from './admission.ts'
import type { DoorOptions } from './doors.ts'
import type { Link } from './link.ts'
import { type Caller, forFeature, forOwnSql, Pool } from './pool.ts'

export class House {
  readonly options: DoorOptions
  readonly #givenName: string
  readonly admission: Admission
  readonly pool: Pool
  readonly sagas: Sagas

  constructor(options: DoorOptions, givenName: string) {
    this.options = options
    this.#givenName = givenName
    this.admission = new Admission(options)
    this.pool = new Pool(options.listener)
    this.sagas = new Sagas(
      (caller, work) => this.inFeature('saga', caller, work),
      () => this.nodeName,
      () => Number(options.database.setting('max_connections')),
      options.log,
    )
  }

  /** What other nodes call this one, or would. */
  get nodeName(): string {
    return this.options.steering?.name ?? this.#givenName
  }

  /** A statement may be passed on to a node that knows nothing of ranges' places, nor has the functions about them. */
  get hasOlderNodes(): boolean {
    const members = this.options.steering?.shape.node?.members() ?? []
    return members.some((member) => versionOf(member) < PLACES_VERSION)
  }

  /** Not while it stops or changes its role, never as a witness, and in a distributed cluster only while a node leads. */
  get isReady(): boolean {
    const node = this.options.steering?.shape.node
    if (node?.distribution !== undefined && !node.nodes().some(({ state }) => state === 'leading')) return false
    return !this.options.listener.isClosing && this.options.database.superusers().length > 0
  }

  /** A session for the server's own statements on alopex.PREFIX…. Throws 42501 where they would run a lesser role's code as a superuser. */
  inFeature<T>(prefix: string, caller: Caller, work: (link: Link) => Promise<T>): Promise<T> {
    return this.pool.use(forFeature(forOwnSql(caller), prefix), work)
  }

  /** What the client is told. Anything but SqlError is a bug, and is logged. */
  told(thrown: unknown): SqlError {
    if (thrown instanceof SqlError) return thrown
    const message = `internal error: ${thrown instanceof Error ? thrown.message : String(thrown)}`
    this.options.log.error({ err: thrown }, message)
    return sqlError('XX000', message)
  }
}
