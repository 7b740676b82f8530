/**
 * The database that clients see while the one behind it is opened anew: then they are told to come again. Other nodes come in as
 * one of its superusers.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type {
  ConnectOptions,
  Database,
  DatabaseFigures,
  MaybePromise,
  Role,
  Session,
} from '../../../sql/session/session.ts'
import { MOVED_TO } from '../../../sql/session/settings/cluster.ts'
import type { Layer } from '../../../sql/session/settings/settings.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import { oid } from '../../../storage/keys/brand.ts'
import { inMaintenanceDatabase, MAINTENANCE_DATABASE } from '../../maintenance-database.ts'
import {
  CLIENT_DATABASE,
  CLIENT_DEFAULTS,
  CLIENT_LOGIN,
  CLIENT_PID,
  CLIENT_USER,
  type Entrance,
} from '../members/entrance.ts'

const EXPECT_MS = 2000
/** Whatever the defaults of a database or role say, a node that is asked by another answers itself, and as a superuser. */
const OWN_SETTINGS = Object.entries({ role: 'none', 'alopex.read_from': 'nearest', 'alopex.max_staleness': '-1' })

export class Switchboard implements Database {
  #current: Database | undefined
  readonly #setting: (name: string) => string
  /** undefined: a server on its own, which no node asks. */
  entrance: Entrance | undefined

  /** There never is a database: why not. */
  absence: SqlError | undefined

  /** `setting` answers while there is no database. */
  constructor(setting: (name: string) => string) {
    this.#setting = setting
  }

  set current(database: Database | undefined) {
    this.#current = database
  }
  get #ready(): Database {
    if (this.#current !== undefined) return this.#current
    if (this.absence !== undefined) throw this.absence
    throw sqlError('57P03', 'the database system is starting up', { severity: 'FATAL' })
  }

  expect(user: string, database: string): Promise<void> | undefined {
    const isComing = this.entrance?.isNode(user) ? undefined : this.#current?.expect?.(user, database)
    // Without a primary nothing newer comes: then what is here decides.
    return isComing && Promise.race([isComing.catch(() => {}), sleep(EXPECT_MS, undefined, { ref: false })])
  }
  role(name: string): Role | undefined {
    return this.entrance?.isNode(name) ? this.entrance.role(name) : this.#ready.role(name)
  }
  superusers(): readonly Role[] {
    return this.#current?.superusers() ?? []
  }
  connect(options: ConnectOptions): MaybePromise<Session> {
    if (!this.entrance?.isNode(options.user)) return this.#ready.connect(options)
    const user = this.#ready.superusers().find(({ canLogin }) => canLogin)
    if (user === undefined) throw sqlError('28000', 'there is no superuser that may log in', { severity: 'FATAL' })
    this.entrance.admit(options.user)
    const client = options.parameters.get(CLIENT_USER)
    if (client === undefined) {
      // Nodes ask each other in a database that may have moved away, or been dropped. They cannot always come again for
      // another: a token is spent, and the rules of --hba may name only this one.
      const parameters = new Map([...OWN_SETTINGS, ...options.parameters]).set(MOVED_TO, '')
      const own = { ...options, user: user.name, parameters }
      const named = options.database === MAINTENANCE_DATABASE ? undefined : options.database
      return inMaintenanceDatabase((database) => this.#ready.connect({ ...own, database }), named)
    }
    const parameters = new Map(
      [...options.parameters].filter(
        ([name]) => ![CLIENT_USER, CLIENT_PID, CLIENT_DATABASE, CLIENT_LOGIN, CLIENT_DEFAULTS].includes(name),
      ),
    )
    const pid = options.parameters.get(CLIENT_PID)
    const database = options.parameters.get(CLIENT_DATABASE)
    const login = options.parameters.get(CLIENT_LOGIN)
    const defaults = options.parameters.get(CLIENT_DEFAULTS)
    return this.#ready.connect({
      ...options,
      parameters,
      user: decodeURIComponent(client),
      isPassedOn: true,
      ...(pid && { callerPid: Number(pid) }),
      ...(database && { callerDatabase: oid(Number(database)) }),
      ...(login && { callerLogin: oid(Number(login)) }),
      ...(defaults && { defaults: JSON.parse(Buffer.from(defaults, 'base64').toString()) as Layer[] }),
    })
  }
  cancel(pid: number, secret: number): boolean {
    return this.#current?.cancel(pid, secret) ?? false
  }
  get sessions(): number {
    return this.#current?.sessions ?? 0
  }
  figures(): readonly DatabaseFigures[] {
    return this.#current?.figures() ?? []
  }
  clusterFigures(): ReturnType<NonNullable<Database['clusterFigures']>> {
    return this.#current?.clusterFigures?.()
  }
  trustedTables(schema: string, name: string): ReturnType<NonNullable<Database['trustedTables']>> {
    return this.#current?.trustedTables?.(schema, name) ?? []
  }
  setting(name: string): string {
    return this.#current?.setting(name) ?? this.#setting(name)
  }
  async close(graceMs: number): Promise<void> {
    await this.#current?.close(graceMs)
  }
}
