/**
 * The values that a session's configuration parameters (GUCs, definitions.ts) have, in layers:
 *
 *     boot value < server (flags, file) < database < role < connection < SET (session) < SET LOCAL (transaction)
 *
 * SET inside a transaction is undone when it rolls back; SET LOCAL always ends with it.
 */

import { parseDateStyle, parseIntervalStyle } from '../../types/datetime/session.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import { DEFAULT_SETTINGS, type Settings } from '../../types/settings.ts'
import { defaultVectorSettings, type VectorSettings } from '../../vector/settings.ts'
import { checkCustom, REPORTED, type SettingDefinition, settingDefinition, unrecognized } from './definitions.ts'
import { DISABLED_RULES } from './planner.ts'
import { QUICK, type QuickSettings } from './quick.ts'
import { TRIGRAM_FIELDS } from './trigram.ts'
import { asStored, canonical, shown } from './values.ts'
import { VECTOR_FIELDS } from './vector.ts'

/** Settings that literals are read under: with the same values a bound literal means the same. */
const OF_LITERALS: ReadonlySet<string> = new Set([
  'DateStyle',
  'TimeZone',
  'timezone_abbreviations',
  'IntervalStyle',
  'array_nulls',
  'transform_null_equals',
  'xmloption',
  'standard_conforming_strings',
])
/** What texts mean and how values are shown: these must not depend on the node that answers. */
export const OF_MEANING: ReadonlySet<string> = new Set([
  ...OF_LITERALS,
  ...Object.keys(TRIGRAM_FIELDS),
  'search_path',
  'default_text_search_config',
  'bytea_output',
  'extra_float_digits',
  'xmlbinary',
])
const ISOLATION = 'default_transaction_isolation'
/** Sessions share kept statements only where they agree in these: what plans are chosen by, and what texts are read by. */
const isOfPlans = (name: string): boolean => name.startsWith('enable_') || OF_PLANS.has(name)
const OF_PLANS: ReadonlySet<string> = new Set([
  DISABLED_RULES,
  'standard_conforming_strings',
  'backslash_quote',
  // quote_ident and AT TIME ZONE of constants are computed while planning.
  'quote_all_identifiers',
  'timezone_abbreviations',
  'session_replication_role',
  'alopex.replica_checks_keys',
  'alopex.replica_replays',
  'alopex.replica_syncs',
])

/** One number for equal texts, in all sessions: they share bound statements. */
const numbers = new Map<string, number>()
function numberOfText(text: string): number {
  let number = numbers.get(text)
  if (number === undefined) numbers.set(text, (number = numbers.size))
  return number
}

/** Where a value was said, as pg_settings tells it. */
export interface Place {
  readonly source:
    | 'default'
    | 'environment variable'
    | 'configuration file'
    | 'command line'
    | 'database'
    | 'user'
    | 'database user'
    | 'client'
    | 'override'
  readonly file?: string
  readonly line?: number
  /** The session has a half on another node: no reload changes it. */
  readonly isFixed?: true
}
/** Those of the whole server: a reload may change them. */
const OF_SERVER: ReadonlySet<Place['source']> = new Set([
  'default',
  'environment variable',
  'configuration file',
  'command line',
])
const OF_CATALOG: ReadonlySet<Place['source']> = new Set(['database', 'user', 'database user'])
export type Layer = readonly [name: string, value: string, place?: Place]

interface Base {
  readonly value: string
  readonly place: Place
}
const FROM_FILE: Place = { source: 'configuration file' }

interface Undo {
  readonly name: string
  readonly before: string | undefined
  readonly local: boolean
  /** Grows from one to the next, also where a rollback has freed their places. */
  readonly serial: number
  /** On the last of those that have set a paused call's clauses back: takes them away again, for that call alone. */
  resume?: (own: ReadonlyMap<string, string>) => Leave | undefined
}

/** By name, a call's SET clauses that it has overridden for good: by which SET, at which mark, and what the clause had replaced. */
export type Overridden = Map<string, { readonly set: Undo; readonly at: number; readonly outer: Undo }>

/** Ends a stretch under SET clauses. `pauses`: the call will go on, and may yet roll back to a mark that it has taken. */
export type Leave = (failed: boolean, pauses?: boolean) => void

/** A SET, or without a value a RESET. */
export interface SettingChange {
  readonly name: string
  readonly value: string | undefined
  readonly local: boolean
}

/** The values of one session. */
export class SessionSettings {
  /** Kept up to date for input and output functions; the object stays the same. */
  readonly live: { -readonly [K in keyof Settings]: Settings[K] } = { ...DEFAULT_SETTINGS }
  readonly quick: QuickSettings = {
    statementTimeoutMs: 0,
    logMinDurationMs: -1,
    logsDurations: false,
    logSpilledBytes: Number.POSITIVE_INFINITY,
    logStatement: 'none',
    idleSessionMs: 0,
    idleInTransactionMs: 0,
    workMemBytes: 4 << 20,
    tracksCounts: true,
    spillBytesMax: Number.POSITIVE_INFINITY,
    quotesAll: false,
    allowsEscapedQuote: true,
    searchPath: '',
    defaultIsolation: 'read committed',
    defaultReadOnly: false,
    defaultDeferrable: false,
    trackFunctions: 'none',
    gatherCost: 1000,
    forcesGather: false,
  }
  /** The object stays the same. */
  readonly vector: VectorSettings = defaultVectorSettings()
  /** Equal in sessions (and at times) whose settings give literals the same meaning. */
  epoch = 0
  /** Equal where plans are chosen alike. */
  planning = ''
  /** Grows whenever a value may have changed. */
  changes = 0
  readonly #base = new Map<string, Base>()
  readonly #values = new Map<string, string>()
  /** Names of one's own, which stay known once they were set. Undefined: no SET is in force. */
  readonly #custom = new Map<string, string | undefined>()
  #undo: Undo[] = []
  #serial = 0
  #onReport: (name: string, before: string) => void = () => {}
  /** Values that are not kept here but asked for (transaction_isolation …). */
  readonly computed = new Map<
    string,
    { readonly get: () => string; readonly set: (value: string, isReset: boolean) => void }
  >()

  /** `layers`: weakest first; these are what RESET goes back to. */
  constructor(layers: Iterable<Layer>) {
    for (const [name, value, place = FROM_FILE] of layers) {
      const definition = settingDefinition(name)
      if (definition === undefined) {
        if (!name.includes('.')) throw unrecognized(name)
        this.#custom.set(name.toLowerCase(), undefined)
        this.#base.set(name.toLowerCase(), { value, place })
        continue
      }
      this.#base.set(definition.name, { value: this.#ofLayer(definition, value), place })
      this.#applied(definition.name)
    }
    for (const name of Object.keys(QUICK)) QUICK[name]!(this.quick, this.get(name))
    this.epoch = this.#literalsRead()
  }

  /**
   * Takes the whole server's settings anew; what is nearer (database, role, client, SET) stays. `mayChange`: others keep their
   * value, as those that a session has for life.
   */
  reload(layers: Iterable<Layer>, mayChange: (definition: SettingDefinition) => boolean): void {
    const next = new Map<string, Layer>()
    for (const layer of layers) next.set(settingDefinition(layer[0])?.name ?? layer[0].toLowerCase(), layer)
    for (const name of new Set([...this.#base.keys(), ...next.keys()])) {
      const definition = settingDefinition(name)
      const base = this.#base.get(name)
      if (name === 'role' || (definition !== undefined && !mayChange(definition))) continue
      if (base !== undefined && (base.place.isFixed || !OF_SERVER.has(base.place.source))) continue
      const layer = next.get(name)
      if (definition === undefined) {
        this.#reloadCustom(name, layer)
        continue
      }
      const before = this.get(name)
      if (layer === undefined) this.#base.delete(name)
      else this.#base.set(name, { value: this.#ofLayer(definition, layer[1]), place: layer[2] ?? FROM_FILE })
      this.#changed(definition, before)
    }
  }

  #ofLayer(definition: SettingDefinition, value: string): string {
    return canonical(definition, asStored(definition.name, value), this.live)
  }

  #reloadCustom(name: string, layer: Layer | undefined): void {
    this.changes++
    if (!this.#custom.has(name)) this.#custom.set(name, undefined)
    if (layer === undefined) this.#base.delete(name)
    else this.#base.set(name, { value: layer[1], place: layer[2] ?? FROM_FILE })
  }

  /** Called when `role` or `session_authorization` has another value: set, or as it was before. */
  identityChanged: () => void = () => {}
  /** The qualified name of a text search configuration in the session's database, if there is one. */
  resolveSearchConfig: (name: string) => string | undefined = (name) => name
  /** `before`: its value until now. */
  onReport(listener: (name: string, before: string) => void): void {
    this.#onReport = listener
  }

  /** The canonical text; throws 42704. */
  get(name: string): string {
    const definition = settingDefinition(name)
    if (definition === undefined) {
      const lower = name.toLowerCase()
      if (!this.#custom.has(lower)) throw unrecognized(name)
      return this.#custom.get(lower) ?? this.#base.get(lower)?.value ?? ''
    }
    const computed = this.computed.get(definition.name)
    if (computed !== undefined) return computed.get()
    return this.#values.get(definition.name) ?? this.resetValue(definition)
  }
  has(name: string): boolean {
    return settingDefinition(name) !== undefined || this.#custom.has(name.toLowerCase())
  }
  show(name: string): string {
    const definition = settingDefinition(name)
    return definition === undefined ? this.get(name) : shown(definition, this.get(name))
  }
  number(name: string): number {
    return Number(this.get(name))
  }
  bool(name: string): boolean {
    return this.get(name) === 'on'
  }
  resetValue(definition: SettingDefinition): string {
    return this.#base.get(definition.name)?.value ?? definition.boot
  }
  /** Where its present value comes from. */
  place({
    name,
  }: SettingDefinition): Place | { readonly source: 'session'; readonly file?: never; readonly line?: never } {
    return this.#values.has(name) ? { source: 'session' } : (this.#base.get(name)?.place ?? { source: 'default' })
  }
  /** What the client and its statements have set, for a session elsewhere that is to be like this one. */
  *ofSession(): Iterable<readonly [name: string, value: string]> {
    const last: (readonly [string, string])[] = []
    for (const name of new Set([...this.#base.keys(), ...this.#values.keys()])) {
      const definition = settingDefinition(name)
      if (definition === undefined || (definition.context !== 'user' && definition.context !== 'superuser')) continue
      const { source } = this.place(definition)
      if ((source !== 'session' && source !== 'client' && name !== 'role') || this.computed.has(name)) continue
      // As somebody else one may set less.
      const isIdentity = name === 'role' || name === 'session_authorization'
      if (isIdentity) last.push([name, this.get(name)])
      else yield [name, this.get(name)]
    }
    for (const name of this.#custom.keys()) yield [name, this.get(name)]
    yield* last.sort(([a], [b]) => (a < b ? 1 : -1))
  }
  /** All is as the layers said. Who has taken on another role once has `is_superuser` among the values for good. */
  get isUntouched(): boolean {
    if (this.#values.size > 0) return false
    for (const name of this.#custom.keys()) if (this.#base.get(name)?.value !== this.get(name)) return false
    return true
  }
  /** A SET is in force. The traces that SET LOCAL and RESET leave do not count. */
  get hasOwnValues(): boolean {
    return (
      [...this.#values.keys()].some((name) => name !== 'is_superuser') ||
      [...this.#custom].some(([name, value]) => value !== undefined && value !== (this.#base.get(name)?.value ?? ''))
    )
  }
  /** What the client asked for when it connected: RESET goes back to it. */
  *ofStart(): Iterable<readonly [name: string, value: string]> {
    for (const [name, { value, place }] of this.#base) if (place.source === 'client') yield [name, value]
  }
  /** Before the session gets a half on another node, whose files may say otherwise. A replica has its primary's meaning already. */
  fixMeaning(isOnPrimary: boolean): void {
    // Where this node asks for no level, the other may.
    const isStrict = (this.#base.get(ISOLATION)?.value ?? 'read committed') !== 'read committed'
    for (const name of [...(isOnPrimary ? OF_MEANING : []), ...(isStrict ? [ISOLATION] : [])]) {
      const { value, place } = this.#base.get(name) ?? {
        value: settingDefinition(name)!.boot,
        place: { source: 'default' },
      }
      if (OF_SERVER.has(place.source)) this.#base.set(name, { value, place: { ...place, isFixed: true } })
    }
  }
  /** What its database and role had set at the login, and what is fixed. */
  *defaults(): Iterable<Layer> {
    for (const [name, { value, place }] of this.#base)
      if (place.isFixed || OF_CATALOG.has(place.source)) yield [name, value, place]
  }
  *customNames(): Iterable<string> {
    yield* this.#custom.keys()
  }

  /** A custom setting has been used in this session's half on another node. */
  declareCustom(name: string): void {
    if (this.has(name)) return
    this.changes++
    this.#custom.set(name, '')
  }

  /** SET, or with undefined RESET. `local`: until the transaction ends. Throws 42704, 22023, 55P02, 42501. */
  set(name: string, value: string | undefined, local: boolean, isPrivileged: boolean): void {
    const definition = settingDefinition(name)
    if (definition === undefined) {
      const lower = name.toLowerCase()
      checkCustom(name)
      this.changes++
      this.#remember(lower, this.#custom.get(lower), local)
      this.#custom.set(lower, value)
      return
    }
    checkContext(definition, isPrivileged)
    const computed = this.computed.get(definition.name)
    if (computed !== undefined) {
      computed.set(value === undefined ? definition.boot : canonical(definition, value, this.live), value === undefined)
      return
    }
    let text = value === undefined ? undefined : canonical(definition, value, this.live)
    if (value !== undefined && definition.name === 'default_text_search_config') {
      text = this.resolveSearchConfig(value)
      if (text === undefined) throw sqlError('22023', `invalid value for parameter "${definition.name}": "${value}"`)
    }
    this.#remember(definition.name, this.#values.get(definition.name), local)
    const before = this.get(definition.name)
    if (text === undefined) this.#values.delete(definition.name)
    else this.#values.set(definition.name, text)
    this.#changed(definition, before)
  }

  /** Sets without asking for permission and without undo: what the session itself changes. */
  force(name: string, value: string): void {
    const definition = settingDefinition(name)
    if (definition === undefined) throw unrecognized(name)
    const before = this.get(definition.name)
    this.#values.set(definition.name, value)
    this.#changed(definition, before)
  }

  /** The present value becomes what RESET goes back to: for one that only a session can check. */
  adopt(name: string, place: Place = FROM_FILE): void {
    this.#base.set(name, { value: this.get(name), place })
    this.#values.delete(name)
  }

  resetAll(): void {
    for (const name of [...this.#values.keys()]) {
      const definition = settingDefinition(name)!
      if (['role', 'session_authorization', 'is_superuser', 'transaction_isolation'].includes(definition.name)) continue
      this.set(name, undefined, false, true)
    }
    for (const name of [...this.#custom.keys()]) this.set(name, undefined, false, true)
  }

  // -- transactions

  mark(): number {
    return this.#undo.length
  }
  /** What the transaction has set, in order: a mark is a place in this list. */
  ofTransaction(): SettingChange[] {
    const values = new Map<string, string | undefined>([...this.#values, ...this.#custom])
    const changes: SettingChange[] = []
    for (const { name, before, local } of this.#undo.toReversed()) {
      changes.push({ name, value: values.get(name), local })
      values.set(name, before)
    }
    return changes.reverse()
  }
  get hasUncommitted(): boolean {
    return this.#undo.length > 0
  }
  /** ROLLBACK TO: undoes what was set since. */
  undoTo(mark: number): void {
    while (this.#undo.length > mark) this.#restore(this.#undo.pop()!)
  }
  /**
   * Sets what a function's SET clauses say. The answer sets them back, and only them, when the function rests or ends; after an
   * error everything since. `own` then has what the function goes on with. Those that it set for good are left alone, until
   * an EXCEPTION clause takes that back. After a pause, the same `own` goes on at the place in the list where it was, if nothing has
   * been set since: so pauses do not make the list grow.
   */
  enter(own: Map<string, string>, overridden?: Overridden): Leave {
    const resumed = this.#undo.at(-1)?.resume?.(own)
    if (resumed !== undefined) return resumed
    const isWhole = (overridden?.size ?? 0) === 0
    const mark = this.mark()
    for (const [name, value] of own)
      if (overridden?.has(name) !== true) this.set(name, asStored(name, value), true, true)
    const entered = this.#undo.slice(mark)
    let serial = this.#serial
    const leave: Leave = (failed, pauses = false) => {
      const isAsEntered = this.#undo.length === mark + entered.length && this.#undo.at(-1) === entered.at(-1)
      if (failed || (isAsEntered && !pauses)) {
        this.undoTo(mark)
        return
      }
      const inside = this.mark()
      this.#setBack(own, overridden, entered, serial)
      if (!pauses || !isWhole || this.mark() === inside) return
      this.#undo.at(-1)!.resume = (clauses) => {
        if (clauses !== own) return undefined
        this.undoTo(inside)
        serial = this.#serial
        return leave
      }
    }
    return leave
  }
  /** By further entries, so that marks stay valid. `serial`: the last one before the function's stretch. */
  #setBack(
    own: Map<string, string>,
    overridden: Overridden | undefined,
    entered: readonly Undo[],
    serial: number,
  ): void {
    // A rollback may have gone back to before the mark.
    const since = this.#undo.slice(this.#undo.findLastIndex((each) => each.serial <= serial) + 1)
    for (const name of own.keys()) {
      const earlier = overridden?.get(name)
      if (earlier !== undefined && this.#undo[earlier.at] === earlier.set) continue
      overridden?.delete(name)
      const known = settingDefinition(name)?.name ?? name.toLowerCase()
      const outer = earlier?.outer ?? entered.find((each) => each.name === known)
      if (outer === undefined) continue
      own.set(name, this.get(name))
      const set = since.find((each) => each.name === known && !each.local)
      if (set !== undefined) {
        overridden?.set(name, { set, at: this.#undo.lastIndexOf(set), outer })
        continue
      }
      this.#remember(known, (settingDefinition(name) === undefined ? this.#custom : this.#values).get(known), true)
      this.#restore(outer)
    }
  }
  commit(): void {
    if (this.#undo.length === 0) return
    // A SET after SET LOCAL is what stays.
    const locals = new Map<string, Undo>()
    for (const undo of this.#undo)
      if (!undo.local) locals.delete(undo.name)
      else if (!locals.has(undo.name)) locals.set(undo.name, undo)
    this.#undo = []
    for (const undo of locals.values()) this.#restore(undo)
  }
  rollback(): void {
    this.undoTo(0)
  }

  #remember(name: string, before: string | undefined, local: boolean): void {
    this.#undo.push({ name, before, local, serial: ++this.#serial })
  }
  #restore(undo: Undo): void {
    const definition = settingDefinition(undo.name)
    if (definition === undefined) {
      this.changes++
      this.#custom.set(undo.name, undo.before)
      return
    }
    const before = this.get(definition.name)
    if (undo.before === undefined) this.#values.delete(definition.name)
    else this.#values.set(definition.name, undo.before)
    this.#changed(definition, before)
  }

  #changed(definition: SettingDefinition, before: string): void {
    this.changes++
    const now = this.get(definition.name)
    // Set to the value it had is set all the same.
    this.#vectorChanged(definition.name)
    if (now === before) return
    this.#applied(definition.name)
    if (definition.reported) this.#onReport(definition.name, before)
  }

  #applied(name: string): void {
    if (OF_LITERALS.has(name)) this.epoch = this.#literalsRead()
    if (isOfPlans(name)) this.#choosing(name)
    QUICK[name]?.(this.quick, this.get(name))
    this.#vectorChanged(name)
    const threshold = TRIGRAM_FIELDS[name]
    if (threshold !== undefined)
      this.live.trigramThresholds = { ...this.live.trigramThresholds, [threshold]: this.number(name) }
    switch (name) {
      case 'role':
      case 'session_authorization':
        this.identityChanged()
        break
      case 'DateStyle':
        Object.assign(this.live, parseDateStyle(this.get(name), this.live))
        break
      case 'TimeZone':
        this.live.timeZone = this.get(name)
        break
      case 'IntervalStyle':
        this.live.intervalStyle = parseIntervalStyle(this.get(name))
        break
      case 'bytea_output':
        this.live.byteaOutput = this.get(name) as Settings['byteaOutput']
        break
      case 'client_encoding':
        this.live.clientEncoding = this.get(name)
        break
      case 'default_text_search_config':
        this.live.textSearchConfig = this.get(name)
        break
      case 'session_replication_role':
      case 'alopex.replica_checks_keys':
      case 'alopex.replica_replays':
        this.live.isReplica = this.get('session_replication_role') === 'replica'
        this.live.checksForeignKeys = !this.live.isReplica || this.bool('alopex.replica_checks_keys')
        this.live.isReplaying = this.live.isReplica && this.bool('alopex.replica_replays')
        break
      case 'alopex.replica_syncs':
        this.live.syncsReplays = this.bool(name)
        break
      case 'timezone_abbreviations':
        this.live.zoneAbbreviations = this.get(name)
        break
      case 'xmloption':
        this.live.xmlOption = this.get(name)
        break
      case 'xmlbinary':
        this.live.xmlBinary = this.get(name)
        break
      case 'array_nulls':
        this.live.arrayNulls = this.bool(name)
        break
      case 'standard_conforming_strings':
        this.live.standardStrings = this.bool(name)
        break
      case 'transform_null_equals':
        this.live.nullEquals = this.bool(name)
        break
      case 'extra_float_digits':
        this.live.extraFloatDigits = this.number(name)
        break
      default:
        break
    }
  }

  #vectorChanged(name: string): void {
    VECTOR_FIELDS[name]?.(this.vector, this.get(name), this.#values.has(name) || this.#base.has(name))
  }

  #literalsRead(): number {
    return numberOfText([...OF_LITERALS].map((each) => this.get(each)).join('\n'))
  }
  #choosing(name: string): void {
    const changed = this.planning.split(';').filter((each) => each !== '' && !each.startsWith(`${name}=`))
    const value = this.get(name)
    if (value !== settingDefinition(name)!.boot) changed.push(`${name}=${value}`)
    this.planning = changed.sort().join(';')
  }

  reported(): Map<string, string> {
    const all = new Map<string, string>()
    for (const name of REPORTED) {
      if (settingDefinition(name) !== undefined) all.set(name, this.get(name))
    }
    return all
  }
}

/** Not to be written by ALTER SYSTEM: they belong to a transaction or a session, or say where the files are. */
const NOT_OF_SYSTEM: ReadonlySet<string> = new Set(
  `config_file data_directory role session_authorization transaction_deferrable transaction_isolation
   transaction_read_only`.split(/\s+/),
)
/**
 * What ALTER SYSTEM may write: the name as it is known. One of the user's own is written only if the session has met it, as in
 * PostgreSQL 15. Throws 42704, 55P02, 22023.
 */
export function checkSystemSetting(name: string, value: string | undefined, session: SessionSettings): string {
  const definition = settingDefinition(name)
  if (!session.has(name)) throw unrecognized(name)
  if (definition !== undefined && (definition.context === 'internal' || NOT_OF_SYSTEM.has(definition.name)))
    throw sqlError('55P02', `parameter "${definition.name}" cannot be changed`)
  if (definition !== undefined && value !== undefined) canonical(definition, value, DEFAULT_SETTINGS)
  if (value?.includes('\n')) throw sqlError('22023', 'parameter value for ALTER SYSTEM must not contain a newline')
  return definition?.name ?? name.toLowerCase()
}

export function checkContext(
  definition: SettingDefinition,
  isPrivileged: boolean,
  when: 'now' | 'connecting' = 'now',
): void {
  const denied = (): SqlError => sqlError('42501', `permission denied to set parameter "${definition.name}"`)
  switch (definition.context) {
    case 'internal':
      throw sqlError('55P02', `parameter "${definition.name}" cannot be changed`)
    case 'postmaster':
      throw sqlError('55P02', `parameter "${definition.name}" cannot be changed without restarting the server`)
    case 'sighup':
      throw sqlError('55P02', `parameter "${definition.name}" cannot be changed now`)
    case 'backend':
    case 'superuser-backend':
      if (when !== 'connecting')
        throw sqlError('55P02', `parameter "${definition.name}" cannot be set after connection start`)
      if (definition.context === 'superuser-backend' && !isPrivileged) throw denied()
      break
    case 'superuser':
      if (!isPrivileged) throw denied()
      break
    case 'user':
      break
  }
}
