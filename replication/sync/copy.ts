/**
 * One peer's copy of a row: its history, and those writes of it that the table shows. The two differ while a peer's change cannot be
 * applied. A local change overwrites only what was shown, so nothing is lost that nobody could have seen.
 *
 *     notes of the outbox + the row as it is ──record──▶ copy ◀──merge── a peer's history
 *                                                         └──targetOf──▶ what the host writes to the table ──▶ shownIn
 */
import { createHash } from 'node:crypto'
import {
  byName,
  byStrength,
  CLEARED,
  DROPPED,
  GONE,
  type History,
  isKeyMark,
  isMark,
  NO_HISTORY,
  nameOf,
  originOf,
  ROW,
  THERE,
  type Write,
} from './history.ts'
import {
  areEqual,
  elementsOf,
  isDecimal,
  isThere,
  isZero,
  itemsOf,
  lastReset,
  minus,
  plus,
  type Rule,
  scaleOf,
  times,
  type Values,
  valueIn,
  valuesOf,
  winnerOf,
  writesOf,
} from './values.ts'

export interface Copy {
  readonly history: History
  readonly shown: readonly Write[]
}
export const NO_COPY: Copy = { history: NO_HISTORY, shown: [] }

/** The columns that sync, without the key's. */
export type Rules = ReadonlyMap<string, Rule>

export interface Author {
  readonly writer: string
  readonly rank: number
  readonly now: number
}

/** The rank of a default that a new column has got: any write wins over it, and that is no conflict. */
export const DEFAULT_RANK = -2
/** The rank of what a dropped column held, or one that did not sync: it loses even to a default, and that is a conflict. */
export const DROPPED_RANK = -3

/** An entry of the outbox. Its row is read when it is recorded: triggers of triggers may note changes in another order than they had. */
export interface Note {
  /**
   * found: the row was there when its table began to sync, with `values`. check: the table's columns have changed.
   * expire: it was deleted when its time to live had run out.
   */
  readonly operation: 'insert' | 'update' | 'delete' | 'expire' | 'found' | 'check'
  readonly at: number
  /** Those that an update has changed. Of `found`: those that begin to sync or to be counters, unless all do. */
  readonly columns?: readonly string[]
  readonly values?: Values
  /** Of the delete and the insert that a changed key makes: the other one's. */
  readonly otherKey?: string
  /** Of such an insert: what was recorded under the other key. */
  readonly carried?: Values
  /** Of a check. */
  readonly alteration?: Alteration
}

/**
 * What DDL did to a column. Every peer does it for itself, so it is no new write: what was written is said again with the time
 * that it had, and whatever others did to the row meanwhile stays.
 */
export type Alteration =
  | { readonly kind: 'renamed'; readonly column: string; readonly to: string }
  /** `factor`: by which all values were multiplied; 1 where that is not known. `scale`: to which the new type rounds numbers. */
  | {
      readonly kind: 'converted'
      readonly column: string
      readonly value: string | null
      readonly factor: string
      readonly scale?: number
    }
  /** Its type prints the same value in another way, or a set's elements were converted in their places. Of a set, the note before has the row as it was. */
  | { readonly kind: 'respelled'; readonly column: string; readonly value: string | null }
  | { readonly kind: 'dropped'; readonly column: string }
  /** A peer may still have whatever was dropped. `column` is empty. */
  | { readonly kind: 'kept'; readonly column: string }
  /** Under the name of one that was dropped. */
  | { readonly kind: 'added'; readonly column: string; readonly value: string | null }

/** Makes writes of what happened to a row here. `current`: as the table has it; undefined when it is not there. */
export function record(
  copy: Copy,
  notes: readonly Note[],
  current: Values | undefined,
  rules: Rules,
  author: Author,
): Copy {
  const draft = new Draft(copy, author)
  let from = 0
  for (const [i, { values, alteration }] of notes.entries()) {
    if (alteration !== undefined)
      alter(
        draft,
        alteration,
        rulesBefore(notes.slice(i + 1), rules),
        notes[from - 1]?.values,
        notes[i + 1]?.alteration,
      )
    if (values === undefined) continue
    recordRow(draft, notes.slice(from, i + 1), values, rulesBefore(notes.slice(i + 1), rules))
    from = i + 1
  }
  const rest = notes.slice(from)
  if (current !== undefined) recordRow(draft, rest, current, rules)
  else if (isThere(draft.shown)) {
    const deleted = rest.findLast(({ operation }) => operation === 'delete')
    const changes = rest.filter(({ operation }) => operation !== 'check')
    if (changes.at(-1)?.operation === 'expire') expire(draft, changes)
    // It went unnoted, as with a table that was dropped and made again. That must not empty every peer's: it comes back.
    else if (deleted === undefined) draft.shown = []
    else draft.overwrite(ROW, GONE, deleted.at)
    if (deleted?.otherKey !== undefined) closeCounters(draft, rules)
  }
  const isInUse = (name: string): boolean => rules.has(name) && draft.shown.some(({ column }) => column === name)
  draft.remove(draft.writes.filter(({ column }) => column.startsWith(DROPPED) && isInUse(column.slice(DROPPED.length))))
  const isFilled = (name: string): boolean => rules.has(name) && draft.writes.some(({ column }) => column === name)
  draft.remove(
    draft.writes.filter(({ column }) => column.startsWith(CLEARED) && isFilled(column.slice(CLEARED.length))),
  )
  return draft.copy
}

/** The row goes, but any write that did not know of that wins, without a conflict. A change that no tick has seen deletes it as of its time. */
function expire(draft: Draft, changes: readonly Note[]): void {
  const written = changes.findLast(({ operation }) => operation !== 'expire')
  if (written !== undefined) draft.overwrite(ROW, GONE, written.at)
  else {
    draft.drop(({ column, value }) => column === ROW && value === THERE)
    draft.add({ column: ROW, kind: 'value', value: GONE, at: changes[0]!.at, rank: DEFAULT_RANK })
  }
}

/** A row starts under its new key with what was counted under the old one. Should the two be joined (spellings.ts), that counts once. */
function closeCounters(draft: Draft, rules: Rules): void {
  for (const [column, rule] of rules)
    if (rule === 'counter' && writesOf(draft.shown, column, 'count').length > 0)
      restartCounter(draft, column, valueIn(draft.shown, column) ?? null, 0, true)
}

/** As the columns had them then, and under their names of then. */
const rulesBefore = (notes: readonly Note[], rules: Rules): Rules =>
  notes.reduceRight((later, { operation, columns, alteration }) => {
    if (operation === 'found' && columns !== undefined) return beforeCounting(later, columns)
    // Another column has its name now.
    if (alteration?.kind === 'dropped' && rules.has(alteration.column))
      return new Map(later).set(alteration.column, rules.get(alteration.column)!)
    if (alteration?.kind !== 'renamed') return later
    const earlier = new Map(later)
    earlier.delete(alteration.column)
    // Counters and sets cannot be renamed.
    if (earlier.delete(alteration.to)) earlier.set(alteration.column, 'last writer')
    return earlier
  }, rules)

const beforeCounting = (rules: Rules, columns: readonly string[]): Rules =>
  new Map([...rules].map(([name, rule]) => [name, rule === 'counter' && columns.includes(name) ? 'last writer' : rule]))

/** `rules`: just after it. `before`: the row as it was last noted. A column that is renamed is first added under its new name. */
function alter(
  draft: Draft,
  alteration: Alteration,
  rules: Rules,
  before: Values | undefined,
  next?: Alteration,
): void {
  const { kind, column } = alteration
  const heir = next?.kind === 'renamed' && next.to === column ? next.column : undefined
  if (kind === 'dropped') markDropped(draft, column)
  else if (kind === 'kept') draft.remove(draft.writes.filter((write) => write.column.startsWith(DROPPED)))
  else if (kind === 'added') renew(draft, column, alteration.value, heir)
  else if (kind !== 'respelled') convert(draft, alteration, rules)
  else if (rules.get(column) !== 'set' || !respellSet(draft, column, before?.get(column), alteration.value))
    convert(draft, { ...alteration, kind: 'converted', factor: '1' }, rules)
}

/**
 * A drop takes nothing from peers that keep the column. It leaves a mark with the time of the last write that it dropped, which such
 * a peer removes. Where a mark still stands when the name is used again, the writes up to its time go.
 */
function markDropped(draft: Draft, column: string): void {
  const dropped = draft.shown.filter((write) => write.column === column)
  if (dropped.length === 0) return
  const at = dropped.reduce((latest, write) => Math.max(latest, write.at), 0)
  draft.shown = draft.shown.filter((write) => write.column !== column)
  draft.add({ column: DROPPED + column, kind: 'value', value: null, at, rank: DEFAULT_RANK })
}

/**
 * Only a write's own peer can give it up, by dropping the column while that shows it: no other knows whether the write was carried
 * over to `heir`, the column that takes the name, or was meant for the new column already. The rest stays as conflicts. Those name
 * their origins, so each ends when its peer does give it up.
 */
function renew(draft: Draft, column: string, value: string | null, heir: string | undefined): void {
  const marks = writesOf(draft.writes, DROPPED + column, 'value')
  if (marks.length === 0) return
  const until = Math.max(...marks.map(({ at }) => at))
  const { writes } = draft
  const dropped = writes.filter((write) => write.column === column && write.at <= until)
  const winner = winnerOf(writes, column)
  const isGivenUp = (write: Write): boolean =>
    (originOf(write).writer === draft.author.writer ||
      marks.some(({ writer, at }) => writer === originOf(write).writer && at >= write.at)) &&
    (write.kind !== 'value' || write.value === winner!.value) &&
    (heir === undefined || isCarriedOver(write, heir, writes))
  const kept = dropped.filter((write) => write.rank !== DEFAULT_RANK && !isGivenUp(write))
  draft.remove([...marks, ...dropped])
  draft.add({ column, kind: 'value', value, at: until + 1, rank: DEFAULT_RANK })
  // Counts and items are kept as what they came to.
  const held = valueIn(writes, column) ?? null
  for (const write of new Map(kept.map((each) => [nameOf(originOf(each)), each])).values()) {
    const lost = write.kind === 'value' && write.value !== winner!.value ? write.value : held
    draft.add({ column, kind: 'value', value: lost, at: write.at, rank: DROPPED_RANK, restates: originOf(write) })
  }
}

/**
 * Whether `heir` was filled by somebody who had seen the write, or not at all. Another peer has seen it if its update is the row's
 * last: one that it had not seen would still stand beside its own in the row's column.
 */
function isCarriedOver(write: Write, heir: string, writes: readonly Write[]): boolean {
  const fillings = writesOf(writes, heir, 'value').filter(({ rank, value }) => rank !== DEFAULT_RANK || value !== null)
  const isLast = (filling: Write): boolean =>
    writesOf(writes, ROW, 'value').length === 1 &&
    writes.every(({ column, rank, at }) => column === ROW || rank === DEFAULT_RANK || at <= filling.at)
  const hasSeen = (filling: Write): boolean =>
    filling.at >= write.at && (originOf(filling).writer === originOf(write).writer || isLast(filling))
  return fillings.length === 0 || fillings.some(hasSeen)
}

/** Says each item again as the element in its place, so that a peer's removal still holds. False: the arrays do not match. */
function respellSet(draft: Draft, column: string, before: string | null | undefined, after: string | null): boolean {
  const [from, to] = [elementsOf(before), elementsOf(after)]
  if (before === after || from === undefined || from.length !== to?.length) return false
  const spellings = new Map(from.map((element, i) => [element, to[i]!]))
  const respelled = (item: string): string => spellings.get(item) ?? item
  const start = elementsOf(winnerOf(draft.shown, column)?.value) ?? []
  if (start.length > 0) draft.restate(column, column, `{${start.map(respelled).join(',')}}`)
  // All of them, to keep their order.
  const items = writesOf(draft.shown, column, 'item').sort(byStrength)
  draft.remove(items)
  for (const item of new Map(items.map((each) => [nameOf(originOf(each)), each])).values())
    draft.add({ ...item, value: respelled(item.value!), restates: originOf(item) })
  return true
}

function convert(draft: Draft, alteration: Extract<Alteration, { kind: 'renamed' | 'converted' }>, rules: Rules): void {
  const { column } = alteration
  const shown = valueIn(draft.shown, column)
  if (shown === undefined) return
  if (alteration.kind === 'renamed') {
    if (rules.has(alteration.to)) draft.restate(column, alteration.to, shown)
    return
  }
  const [rule, { value, factor, scale }] = [rules.get(column), alteration]
  if (rule === undefined || !isThere(draft.shown)) return
  if (rule === 'counter' && isDecimal(shown) && isDecimal(value)) convertCounter(draft, column, value, factor, scale)
  else if (areEqual(rule, shown, value)) return
  else if (rule === 'set') writeSet(draft, column, value, winnerOf(draft.shown, column)?.at ?? 0, false)
  else if (rule === 'counter') restartCounter(draft, column, value, winnerOf(draft.shown, column)?.at ?? 0, true)
  else draft.restate(column, column, value)
}

/**
 * A count is scaled by a reset of the difference, which counts once however many peers make it, and gives way to the reset of a later
 * count. Each is rounded for itself, so that the column can hold whichever of them meet. The start takes what is left.
 */
function convertCounter(draft: Draft, column: string, value: string, factor: string, scale?: number): void {
  let start = value
  let isRounded = false
  for (const each of writesOf(draft.shown, column, 'count')) {
    const reset = lastReset(draft.shown, each)
    const counted = minus(each.value!, reset?.value ?? '0')
    const isChanged = factor !== '1' || (scale !== undefined && scale < scaleOf(counted))
    const scaled = isChanged ? times(counted, factor, scale ?? scaleOf(value)) : counted
    start = minus(start, scaled)
    isRounded ||= factor === '1' && !isZero(minus(scaled, counted))
    // Also one that comes to the same needs its reset: a peer's, of an earlier count, would be taken for it.
    if (!isChanged) continue
    draft.drop((write) => write.column === column && write.of?.writer === each.writer)
    const of = { writer: each.writer, serial: each.serial }
    const at = reset?.of?.serial === each.serial ? reset.at : each.at
    draft.add({ column, kind: 'reset', value: minus(each.value!, scaled), at, rank: 0, of })
  }
  if (!areEqual('counter', winnerOf(draft.shown, column)?.value, start)) draft.restate(column, column, start)
  if (isRounded) outdateOtherStarts(draft, column)
}

/**
 * An earlier release rounds no count, and says the start again with the whole difference. That must lose to the start here, which stays
 * a restatement all the same: a new write would outlive a peer's that has replaced the start.
 */
function outdateOtherStarts(draft: Draft, column: string): void {
  const winner = winnerOf(draft.shown, column)
  if (winner === undefined) return
  draft.remove([winner])
  draft.add({ ...winner, at: winner.at + 1, restates: originOf(winner) })
}

function recordRow(draft: Draft, notes: readonly Note[], values: Values, rules: Rules): void {
  const changes = notes.filter(({ operation }) => operation === 'insert' || operation === 'update')
  const inserted = changes.findLast(({ operation }) => operation === 'insert')
  const lastAt = (changes.at(-1) ?? notes.at(-1))?.at ?? draft.author.now
  const wasThere = isThere(draft.shown)
  const isNew = inserted !== undefined || !wasThere
  // A row that lost to a delete is a conflict. What it held stays one under the row that takes its place.
  const hadLost = !wasThere && writesOf(draft.shown, ROW, 'value').some(({ value }) => value === THERE)
  const isWritten = isNew || notes.some(({ operation }) => operation !== 'check')
  const last = notes.at(-1)
  // A delete and an insert between two ticks are how programs replace a row: no peer has seen it go.
  if (inserted !== undefined && !wasThere && !hadLost) clearUnseen(draft, rules)
  let isChanged = isNew || changes.length > 0
  for (const [column, rule] of rules) {
    const value = values.get(column)
    if (value === undefined) continue
    const shown = valueIn(draft.shown, column)
    const noted = changes.findLast((note) => note === inserted || note.columns?.includes(column) === true)
    const at = noted?.at ?? lastAt
    const carried = inserted?.carried?.get(column)
    if (!isNew && noted === undefined) {
      if (shown === undefined && value !== null) {
        const known = valueIn(draft.writes, column)
        if (known === undefined) draft.add({ column, kind: 'value', value, at, rank: DEFAULT_RANK })
        // It may be no default: the program could write it while it did not sync.
        if (
          last?.operation === 'found' &&
          last.columns?.includes(column) !== false &&
          rule === 'last writer' &&
          known !== value
        )
          draft.add({ column, kind: 'value', value, at, rank: DROPPED_RANK })
      }
      if (shown === undefined || areEqual(rule, shown, value)) continue
      // DDL has done it without a note, as in earlier releases, or a foreign key's action for a peer's change.
      if (!isWritten && rule === 'set' && respellSet(draft, column, shown, value)) continue
      if (!isWritten && rule === 'last writer' && draft.shown.every((w) => w.column !== column || w.kind === 'value')) {
        draft.restate(column, column, value)
        continue
      }
    }
    isChanged = true
    if (rule === 'last writer') draft.drop((write) => write.column === column && write.kind !== 'value')
    if (rule === 'last writer') draft.overwrite(column, value, at, hadLost)
    else if (rule === 'set') writeSet(draft, column, value, at, isNew)
    else if (last?.operation === 'found' && last.columns?.includes(column) === true)
      restartCounter(draft, column, value, at, true)
    else if (!isNew && isDecimal(shown) && isDecimal(value)) count(draft, column, minus(value, shown), at)
    else if (isDecimal(carried) && isDecimal(value)) {
      restartCounter(draft, column, carried, at, true)
      count(draft, column, minus(value, carried), at)
    } else restartCounter(draft, column, value, at, isNew && inserted === undefined)
    if (hadLost && rule !== 'last writer' && shown !== undefined) draft.keepAsLoser(column, shown)
  }
  if (isNew) draft.drop((write) => write.column === ROW)
  if (isChanged) draft.overwrite(ROW, THERE, lastAt)
}

/**
 * A new row does not inherit what a deleted one held in columns that this table lacks or does not take. A peer whose table still
 * has the old row learns from the marks which columns get their defaults.
 */
function clearUnseen(draft: Draft, rules: Rules): void {
  const shown = new Set(draft.shown.map(nameOf))
  const unseen = draft.writes.filter((write) => !shown.has(nameOf(write)) || !rules.has(write.column))
  // A peer's change is still to be applied: they may be of that row.
  if (unseen.some((write) => write.column === ROW && !shown.has(nameOf(write)))) return
  const columns = new Set(unseen.map(({ column }) => column).filter((column) => column !== ROW && !isMark(column)))
  for (const name of columns) {
    const held = unseen.filter(({ column }) => column === name)
    // A set's start stays through a peer's insert, and a writer's next count goes on from its last.
    draft.remove(held.filter(({ kind, value }) => kind === 'item' || (kind === 'value' && value !== '{}')))
    const counts = writesOf(held, name, 'count')
    for (const each of counts) {
      const reset = lastReset(draft.writes, each)
      if (reset?.of?.serial === each.serial && areEqual('counter', reset.value, each.value)) continue
      const of = { writer: each.writer, serial: each.serial }
      draft.add({
        column: name,
        kind: 'reset',
        value: each.value,
        at: Math.max(draft.author.now, each.at + 1),
        rank: 0,
        of,
      })
    }
    const blank = { kind: 'value', at: 0, rank: DEFAULT_RANK } as const
    if (counts.length > 0) draft.add({ ...blank, column: name, value: '0' })
    else if (!rules.has(name) && winnerOf(draft.writes, CLEARED + name) === undefined)
      draft.add({ ...blank, column: CLEARED + name, value: null })
  }
  draft.shown = draft.shown.filter((write) => shown.has(nameOf(write)))
}

function writeSet(draft: Draft, column: string, value: string | null, at: number, isNew: boolean): void {
  const items = itemsOf(value)
  const start = items === undefined ? value : '{}'
  itemizeStart(draft, column)
  if (winnerOf(draft.shown, column)?.value !== start) draft.overwrite(column, start, at)
  draft.drop(
    (write) => write.column === column && write.kind !== 'value' && (isNew || items?.has(write.value!) !== true),
  )
  const kept = writesOf(draft.shown, column, 'item')
  const known = new Set(kept.map((write) => write.value))
  const after = kept.reduce((latest, write) => Math.max(latest, write.at + 1), at)
  for (const item of items ?? [])
    if (!known.has(item)) draft.add({ column, kind: 'item', value: item, at: after, rank: 0 })
}

/**
 * What a column held before it became a set is one value. Its elements become items of a writer who is named after that value: every
 * peer makes the same ones, so that they are nobody's adding, and anybody can remove them.
 */
function itemizeStart(draft: Draft, column: string): void {
  const start = winnerOf(draft.shown, column)
  const elements = [...(itemsOf(start?.value) ?? [])]
  if (start === undefined || elements.length === 0) return
  const origin = originOf(start)
  const hash = createHash('sha256').update(JSON.stringify([nameOf(origin), column, start.value, start.at]))
  const items = elements.map((value) => ({ column, kind: 'item', value, at: start.at, rank: 0 }) as const)
  draft.addAs(`${origin.writer.split('/')[0]}/set_${hash.digest('hex').slice(0, 24)}`, items)
}

function count(draft: Draft, column: string, by: string, at: number): void {
  if (isZero(by)) return
  const own = draft.ownCount(column)
  if (own !== undefined) draft.remove([own])
  draft.add({ column, kind: 'count', value: plus(own?.value ?? '0', by), at, rank: 0 })
}

/** What was inserted counts, on each peer that inserts it. What was found, or had another key, is a start: two copies of a row do not add up. */
function restartCounter(draft: Draft, column: string, value: string | null, at: number, isFound: boolean): void {
  const others = writesOf(draft.shown, column, 'count').filter(({ writer }) => writer !== draft.author.writer)
  const own = draft.ownCount(column)
  for (const each of own === undefined ? others : [...others, own]) {
    const reset = lastReset(draft.shown, each)
    if (reset?.of?.serial === each.serial && areEqual('counter', reset.value, each.value)) continue
    draft.drop((write) => write.column === column && write.of?.writer === each.writer)
    const of = { writer: each.writer, serial: each.serial }
    draft.add({ column, kind: 'reset', value: each.value, at: Math.max(at, each.at + 1), rank: 0, of })
  }
  draft.drop((write) => write.column === column && write.kind === 'item')
  const counts = !isFound && isDecimal(value)
  draft.overwrite(column, counts ? '0' : value, at)
  if (counts) count(draft, column, value, at)
}

/** A copy while one writer changes it. */
export class Draft {
  readonly author: Author
  writes: readonly Write[]
  shown: readonly Write[]
  readonly #seen: Map<string, number>

  constructor({ history, shown }: Copy, author: Author) {
    this.author = author
    this.writes = [...history.writes]
    this.shown = [...shown]
    this.#seen = new Map(history.seen)
  }

  get copy(): Copy {
    return { history: { seen: this.#seen, writes: this.writes.toSorted(byName) }, shown: this.shown.toSorted(byName) }
  }

  add(content: Omit<Write, 'writer' | 'serial'>): void {
    const { writer } = this.author
    const serial = (this.#seen.get(writer) ?? 0) + 1
    this.#seen.set(writer, serial)
    const write = { ...content, writer, serial }
    for (const list of [this.writes, this.shown] as Write[][]) list.push(write)
  }

  /** All that `writer` ever writes. They are shown; a history that has seen them keeps those that it has. */
  addAs(writer: string, contents: readonly Omit<Write, 'writer' | 'serial'>[]): void {
    const writes = contents.map((content, i) => ({ ...content, writer, serial: i + 1 }))
    this.shown = [...this.shown.filter((write) => write.writer !== writer), ...writes]
    if (!this.#seen.has(writer)) this.writes = [...this.writes, ...writes]
    this.#seen.set(writer, writes.length)
  }

  remove(writes: readonly Write[]): void {
    if (writes.length === 0) return
    const names = new Set(writes.map(nameOf))
    this.writes = this.writes.filter((write) => !names.has(nameOf(write)))
    this.shown = this.shown.filter((write) => !names.has(nameOf(write)))
  }

  /** Of those that are shown. */
  drop(isDropped: (write: Write) => boolean): void {
    this.remove(this.shown.filter(isDropped))
  }

  /** Takes the place of the value that is shown. What had lost to that one stays a conflict, and loses to this one too. */
  overwrite(column: string, value: string | null, at: number, keepsWinner = false): void {
    const before = writesOf(this.shown, column, 'value')
    const winner = winnerOf(before, column)
    const isReplaced = (write: Write): boolean =>
      write.rank === DEFAULT_RANK || write.value === value || (!keepsWinner && write.value === winner!.value)
    this.remove(before.filter(isReplaced))
    const ranks = before.filter((write) => !isReplaced(write)).map(({ rank }) => rank)
    const after = before.reduce((latest, write) => Math.max(latest, write.at + 1), at)
    this.add({ column, kind: 'value', value, at: after, rank: Math.max(this.author.rank, ...ranks) })
  }

  /**
   * Says what is shown of the column `from` again, as `value` of the column `to`. It keeps its time and rank, and names its origin,
   * so that it gives way to a write which has replaced that elsewhere. What had lost to it still does.
   */
  restate(from: string, to: string, value: string | null): void {
    const before = writesOf(this.shown, from, 'value').sort(byStrength)
    const strongest = before.at(-1)
    const winner = strongest ?? { value, at: 0, rank: DEFAULT_RANK }
    const losers = before.filter((each) => each.value !== winner.value && each.rank !== DEFAULT_RANK)
    if (from === to) this.remove(before.filter((each) => !losers.includes(each)))
    else {
      this.drop(({ column, rank }) => column === from || (column === to && rank !== DROPPED_RANK))
      for (const loser of losers) this.add({ ...loser, column: to, restates: originOf(loser) })
    }
    const at = Math.max(winner.at, ...losers.map((each) => each.at + 1))
    if (strongest === undefined) this.add({ column: to, kind: 'value', value, at, rank: DEFAULT_RANK })
    // Equal ones too: one that was left out would seem overwritten.
    const equals = before.filter((each) => each.value === winner.value)
    for (const each of new Map(equals.map((equal) => [nameOf(originOf(equal)), equal])).values())
      this.add({ ...each, column: to, value, at: each === winner ? at : each.at, restates: originOf(each) })
  }

  keepAsLoser(column: string, value: string | null): void {
    const { at, rank } = winnerOf(this.shown, column)!
    this.add({ column, kind: 'value', value, at: at - 1, rank })
  }

  ownCount(column: string): Write | undefined {
    return writesOf(this.writes, column, 'count').find(({ writer }) => writer === this.author.writer)
  }
}

export interface Target {
  /** What the table should show; undefined: no row. Columns that nobody has written are left out. */
  readonly values: Values | undefined
  /** Those of the columns without a value that the row before this one had filled. */
  readonly cleared: readonly string[]
  /** Columns that have a value and are not among the rules. */
  readonly unknown: readonly string[]
  /** A column that a peer merges by another rule: the row cannot be shown. */
  readonly disputed: { readonly column: string; readonly rule: Rule } | undefined
}

const RULE_OF_KIND = { count: 'counter', reset: 'counter', item: 'set' } as const

export function targetOf({ history: { writes }, shown }: Copy, rules: Rules): Target {
  if (!isThere(writes)) return { values: undefined, cleared: [], unknown: [], disputed: undefined }
  const all = [...valuesOf(writes)]
  const known = new Set(shown.map(nameOf))
  const [disputed] = writes.flatMap((write) => {
    if (write.kind === 'value' || !rules.has(write.column) || known.has(nameOf(write))) return []
    const rule = RULE_OF_KIND[write.kind]
    return rule === rules.get(write.column) ? [] : [{ column: write.column, rule }]
  })
  return {
    values: new Map(all.filter(([column]) => rules.has(column))),
    cleared: writes
      .flatMap(({ column }) => (column.startsWith(CLEARED) ? [column.slice(CLEARED.length)] : []))
      .filter((name, i, names) => rules.has(name) && valueIn(writes, name) === undefined && names.indexOf(name) === i),
    unknown: all.filter(([column, value]) => value !== null && !rules.has(column)).map(([column]) => column),
    disputed,
  }
}

/**
 * A deleted row keeps its last values, and nobody can make those smaller. So it gives up the longest, if that frees so many bytes
 * and no change has lost to the delete.
 */
export function shrinkDeleted(copy: Copy, bytes: number, author: Author): Copy {
  const { writes } = copy.history
  if (writesOf(writes, ROW, 'value').some(({ value }) => value === THERE)) return copy
  const values = writes.filter(({ column, kind, value }) => column !== ROW && kind === 'value' && value !== null)
  const draft = new Draft(copy, author)
  let freed = 0
  for (const write of values.sort((a, b) => b.value!.length - a.value!.length)) {
    draft.remove([write])
    freed += Buffer.byteLength(JSON.stringify(write.value))
    if (freed >= bytes) return draft.copy
  }
  return copy
}

/** The copy once the table has its target. */
export const shownIn = ({ history }: Copy, rules: Rules): Copy => ({
  history,
  shown: history.writes.filter(({ column }) => column === ROW || rules.has(column) || isKeyMark(column)),
})
