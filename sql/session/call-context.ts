/** What functions may ask while a statement of this session runs. One object a session; its answers follow the session. */
import type { Oid } from '../../storage/keys/brand.ts'
import { databaseSpan, type KeySpan, tableSpan } from '../../storage/keys/map.ts'
import type { Kv, Scanner } from '../../storage/kv/kv.ts'
import { isOutOfReach } from '../../storage/range/errors.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import type { CatalogCallContext } from '../catalog/functions/call-context.ts'
import { nameLookup } from '../catalog/lookup.ts'
import { jsonCastOf, PAST_CASTS } from '../catalog/types/json-casts.ts'
import { domainCheck } from '../executor/expression/compile.ts'
import { alone, bindCall, callSite } from '../executor/expression/functions.ts'
import type { Wait } from '../executor/suspend.ts'
import type { Retry } from '../types/calls.ts'
import { type Notice, sqlError } from '../types/error.ts'
import type { CallInfo } from '../types/function.ts'
import { quoteJson } from '../types/json/node.ts'
import { OID } from '../types/oids.ts'
import type { Settings } from '../types/settings.ts'
import type { Transitions, TriggerEvent } from '../types/trigger.ts'
import type { NameLookup, Type } from '../types/type.ts'
import type { Int64, Row, Value } from '../types/value.ts'

import { seededRandom } from './seeded-random.ts'
import { EXTENSION_PATH } from './settings/own-parameter.ts'

const EPOCH_MS = Date.UTC(2000, 0, 1)
/** What the monotonic clock has to be given to show the time of day, in milliseconds since 2000. */
let offsetMs = Date.now() - EPOCH_MS - performance.now()

/** Microseconds since 2000-01-01 UTC. */
export const clockMicros = (): number => microsAt(performance.now())

/**
 * The same for a reading of the monotonic clock of just now: the system's clock, which counts milliseconds, and the
 * monotonic clock's share within one. It follows the system's clock when that is set, slewed, or went on while the machine slept.
 */
export function microsAt(monotonic: number): number {
  const wall = Date.now() - EPOCH_MS
  const now = Math.min(Math.max(offsetMs + monotonic, wall), wall + 0.999)
  offsetMs = now - monotonic
  return Math.round(now * 1000)
}

type SequenceState = ReturnType<CatalogCallContext['sequenceState']>

/** What the context asks of its session. */
export interface ContextHost {
  refreshCatalog?(): void
  readonly kv: Kv
  readonly catalog: Catalog
  readonly searchPath: readonly Oid[]
  readonly tempNamespace: Oid
  userOid: Oid
  isDefiner: boolean
  triggerDepth: number
  readonly isRestricted: boolean
  readonly settings: {
    readonly live: Settings
    readonly changes?: number
    get(name: string): string
    has?(name: string): boolean
  }
  readonly transactionStart: number
  readonly statementStart: number
  notice(notice: Notice): void
  checkInterrupts(): void
  sequenceLastValue(sequence: Oid): Int64 | null
  sequenceState(sequence: RelationRow): SequenceState
  runFunction(fn: Oid, call: CallInfo, args: readonly Value[]): Iterable<Value>
  callFunction(fn: Oid, call: CallInfo, args: readonly Value[]): Value
  callTrigger(fn: Oid, event: TriggerEvent): Generator<unknown, Row | undefined, undefined>
  /** For functions that have to wait (pg_sleep, pg_advisory_lock): see suspend.ts. */
  suspend(start: () => unknown, wait: Wait): unknown
}

/** The session's own functions find it here. */
export interface SessionCallContext extends CatalogCallContext {
  readonly host: ContextHost
}

/** Kept while the catalog is the same. */
interface DomainChecks {
  readonly catalog: Catalog | undefined
  readonly version: number
  readonly checks: Map<Oid, ReturnType<typeof domainCheck>>
}

export class SessionContext implements SessionCallContext {
  readonly host: ContextHost
  readonly names: NameLookup
  retry: Retry | undefined
  mustAnswer = false
  transitions: Transitions | undefined
  #seeded: (() => number) | undefined
  #domains: DomainChecks = { catalog: undefined, version: -1, checks: new Map() }

  constructor(host: ContextHost) {
    this.host = host
    this.names = nameLookup(this)
  }

  get settings(): Settings {
    return this.host.settings.live
  }
  get settingChanges(): number | undefined {
    return this.host.settings.changes
  }
  get shownWith(): Settings {
    return this.settings
  }
  get extensionPath(): string {
    return this.host.settings.get(EXTENSION_PATH)
  }
  get catalog(): Catalog {
    return this.host.catalog
  }
  newestCatalog(): Catalog {
    this.host.refreshCatalog?.()
    return this.host.catalog
  }
  get searchPath(): readonly Oid[] {
    return this.host.searchPath
  }
  get userOid(): Oid {
    return this.host.userOid
  }
  get isRestricted(): boolean {
    return this.host.isRestricted
  }
  get tempNamespace(): Oid {
    return this.host.tempNamespace
  }
  get transactionTimestamp(): number {
    return this.host.transactionStart
  }
  get statementTimestamp(): number {
    return this.host.statementStart
  }
  type(type: Oid): Type {
    return this.host.catalog.type(type)
  }
  clockTimestamp(): number {
    return clockMicros()
  }

  random(): number {
    return this.#seeded === undefined ? Math.random() : this.#seeded()
  }
  get isSeeded(): boolean {
    return this.#seeded !== undefined
  }
  setSeed(seed: number): void {
    this.#seeded = seededRandom(seed)
  }

  notice(severity: 'NOTICE' | 'WARNING' | 'INFO', code: string, message: string): void {
    this.host.notice({ severity, code, message, fields: {} })
  }
  checkInterrupts(): void {
    this.host.checkInterrupts()
  }
  runRoutine(fn: Oid, call: CallInfo, args: readonly Value[]): Iterable<Value> {
    return this.host.runFunction(fn, call, args)
  }
  callTrigger(fn: Oid, event: TriggerEvent): Generator<unknown, Row | undefined, undefined> {
    return this.host.callTrigger(fn, event)
  }
  asKeyAction<T>(owner: Oid, work: () => T): T {
    this.host.triggerDepth++
    try {
      return this.asUser(owner, work)
    } finally {
      this.host.triggerDepth--
    }
  }
  /** Does something as another role, as a SECURITY DEFINER function does. */
  asUser<T>(role: Oid, work: () => T): T {
    const { host } = this
    const { userOid, isDefiner } = host
    host.userOid = role
    host.isDefiner = true
    try {
      return work()
    } finally {
      host.userOid = userOid
      host.isDefiner = isDefiner
    }
  }
  callRoutine(fn: Oid, call: CallInfo, args: readonly Value[]): Value {
    return this.host.callFunction(fn, call, args)
  }
  jsonCast(type: Oid): ((value: Value) => string) | undefined {
    const row = jsonCastOf(this.catalog, type)
    if (row === undefined) return undefined
    const types = [type, OID.int4, OID.bool].slice(0, row.argTypes.length).map((each) => ({ type: each, typmod: -1 }))
    const more = [-1, true].slice(0, types.length - 1)
    // An aggregate's step cannot be repeated.
    const call = alone(this, bindCall(callSite(this.catalog, row.oid, types, OID.json), this))
    const { settings } = this.host
    return (value) => {
      if (settings.has?.(PAST_CASTS) === true && settings.get(PAST_CASTS) === 'on')
        return quoteJson(this.type(type).output(value, this))
      const text = call(value, ...more)
      if (text === null) throw sqlError('XX000', `function ${row.oid} returned NULL`)
      return text as string
    }
  }
  checkDomain(domain: Oid, value: Value): void {
    const { catalog } = this.host
    if (this.#domains.catalog !== catalog || this.#domains.version !== catalog.version)
      this.#domains = { catalog, version: catalog.version, checks: new Map() }
    const { checks } = this.#domains
    if (!checks.has(domain)) checks.set(domain, domainCheck(catalog, this, domain))
    checks.get(domain)?.(value)
  }

  relationBytes(relation: Oid): number {
    const row = this.catalog.relation(relation)
    if (row === undefined || row.storageId === 0) return 0
    const span = tableSpan(this.catalog.databaseOid, row.storageId)
    return this.host.kv.approximateBytes(span) || readBytes(this.host.kv, span)
  }
  databaseBytes(database: Oid): number {
    if (database !== this.catalog.databaseOid) return this.host.kv.approximateBytes(databaseSpan(database))
    let total = 0
    for (const row of this.catalog.relations())
      if (row.storageId !== 0) total += this.host.kv.approximateBytes(tableSpan(database, row.storageId))
    return total
  }
  sequenceLastValue(sequence: Oid): Int64 | null {
    return this.host.sequenceLastValue(sequence)
  }
  sequenceState(sequence: RelationRow): SequenceState {
    return this.host.sequenceState(sequence)
  }
}

const PAGE_ROWS = 1024

/** Where the store's estimate is none, as it is for rows within one block of a file: the bytes of the first ones. */
function readBytes(kv: Kv, span: KeySpan): number {
  const txn = kv.begin({ isolation: 'read-committed', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
  let scanner: Scanner | undefined
  try {
    txn.beginStatement()
    scanner = txn.scan(span)
    return scanner.next(PAGE_ROWS)?.bytes ?? 0
  } catch (error) {
    // The estimate does without such a range too.
    if (isOutOfReach(error)) return 0
    throw error
  } finally {
    scanner?.close()
    txn.rollback()
  }
}
