/**
 * What a row takes along to its new key (replication/sync/key-changes.ts) is in the copy of the key under which it was last recorded.
 * The outbox leads there, also over several changes. That copy may soon be another row's, as in a swap: so whoever records a row that
 * has left first writes its baggage into the entry of its arrival.
 */
import type { Copy, Note } from '../../replication/sync/copy.ts'
import { afterDdl, type Baggage, baggageOf } from '../../replication/sync/key-changes.ts'
import { isThere } from '../../replication/sync/values.ts'
import { copyOf, idOf, noteOf, type RowName, readCopies, readNotes, type StoredCopy, type StoredNote } from './books.ts'
import type { Step } from './ledger.ts'
import type { Table } from './table.ts'

/** Of a row that has gone to this key or partition, by the entry `id` of the outbox. */
export interface Departure extends RowName {
  readonly id: number
  readonly baggage: Baggage
}

/** Of a row under a key that it has left since. It came with an `arrival`, or was there before these entries. */
interface Stay {
  readonly copy?: Copy | undefined
  readonly arrival?: StoredNote
  readonly changes: StoredNote[]
  readonly departure: StoredNote
}

/** For rows that are loaded together, before any of them is saved. */
export class Moves {
  readonly #step: Step
  readonly #copies: Map<string, readonly StoredCopy[]>
  readonly #notes: Map<string, readonly StoredNote[]>
  readonly #known: Set<string>
  readonly #stays = new Map<string, readonly Stay[]>()
  /** By the entry of the arrival. */
  readonly #brought = new Map<number, Baggage | undefined>()

  constructor(
    step: Step,
    names: readonly RowName[],
    copies: ReadonlyMap<string, readonly StoredCopy[]>,
    notes: ReadonlyMap<string, readonly StoredNote[]>,
  ) {
    this.#step = step
    this.#known = new Set(names.map(idOf))
    this.#copies = new Map(copies)
    this.#notes = new Map(notes)
  }

  /** Of the row that has come last to the key whose entries these are; undefined: nothing. */
  async brought(table: Table, notes: readonly StoredNote[]): Promise<Baggage | undefined> {
    const arrival = notes.findLast(({ operation }) => operation === 'insert')
    return arrival && (await this.#broughtBy(table, arrival))
  }

  async departures(table: Table, key: string): Promise<readonly Departure[]> {
    const departures: Departure[] = []
    for (const stay of this.#staysAt({ table: table.name, key })) {
      const { columns, id } = stay.departure
      const baggage = columns === null ? undefined : await this.#heldAfter(table, stay)
      if (baggage !== undefined) departures.push({ ...otherEnd(table, columns!), id, baggage })
    }
    return departures
  }

  async #broughtBy(table: Table, { id, columns, found }: StoredNote): Promise<Baggage | undefined> {
    if (columns === null) return undefined
    if (found !== null) return found as unknown as Baggage
    if (this.#brought.has(id)) return this.#brought.get(id)
    const former = otherEnd(table, columns)
    // Always awaited: a long chain would fill the stack.
    await this.#read(former)
    // Without one it is recorded, and has left nothing.
    const stay = this.#staysAt(former).findLast(({ departure }) => departure.id < id)
    this.#brought.set(id, stay && (await this.#heldAfter(await this.#tableOf(former, table), stay)))
    return this.#brought.get(id)
  }

  /** A partition that a row has left may sync no more. */
  async #tableOf({ table }: RowName, otherwise: Table): Promise<Table> {
    return (await this.#step.tables()).get(table) ?? otherwise
  }

  async #heldAfter(table: Table, { copy, arrival, changes, departure }: Stay): Promise<Baggage | undefined> {
    const { rules, except } = table
    const baggage = arrival ? await this.#broughtBy(table, arrival) : copy && baggageOf(copy, rules, except)
    const held = afterDdl(baggage, changes.map(noteOf), rules)
    // Another partition may sync other columns.
    return held && departure.columns?.length === 2 ? { ...held, unseen: [] } : held
  }

  #staysAt(name: RowName): readonly Stay[] {
    const id = idOf(name)
    if (!this.#stays.has(id)) this.#stays.set(id, staysIn(this.#notes.get(id) ?? [], this.#copies.get(id)?.[0]))
    return this.#stays.get(id)!
  }

  async #read(name: RowName): Promise<void> {
    if (this.#known.has(idOf(name))) return
    this.#known.add(idOf(name))
    for (const [id, notes] of await readNotes(this.#step, [name])) this.#notes.set(id, notes)
    if (!this.#notes.has(idOf(name))) return
    for (const [id, copies] of await readCopies(this.#step, [name])) this.#copies.set(id, copies)
  }
}

const otherEnd = ({ name }: Table, [key, table = name]: readonly string[]): RowName => ({ table, key: key! })

/** Under a deferrable key a row may come before the one that is there has left. Then the earlier one is taken to leave first. */
function staysIn(notes: readonly StoredNote[], stored: StoredCopy | undefined): readonly Stay[] {
  if (!notes.some(({ operation, columns }) => operation === 'delete' && columns !== null)) return []
  const recorded = stored && copyOf(stored)
  const copy = recorded !== undefined && isThere(recorded.shown) ? recorded : undefined
  const first = notes.find(({ operation }) => operation !== 'check')!
  const wasThere = first.operation !== 'insert' || copy !== undefined
  const present: Omit<Stay, 'departure'>[] = wasThere ? [{ copy, changes: [] }] : []
  const stays: Stay[] = []
  for (const note of notes)
    if (note.operation === 'insert') present.push({ arrival: note, changes: [] })
    else if (note.operation !== 'delete' && note.operation !== 'expire') present.at(-1)?.changes.push(note)
    else stays.push({ changes: [], ...present.shift(), departure: note })
  return stays
}

export async function sendAhead({ sql }: Step, { table, key, id, baggage }: Departure): Promise<void> {
  const entries = "table_name = $1 AND key = $2 AND stage = 'new'"
  await sql.execute(
    `UPDATE alopex_sync.outbox SET found = $4::text::jsonb WHERE ${entries}
       AND id = (SELECT min(id) FROM alopex_sync.outbox WHERE table_name = $1 AND key = $2 AND id > $3 AND operation = 'insert')`,
    [table, key, id, JSON.stringify(baggage)],
  )
}

/** The last insert gets what was counted. */
export function withCarried(notes: readonly Note[], baggage: Baggage | undefined): readonly Note[] {
  if (baggage === undefined) return notes
  const inserted = notes.findLast(({ operation }) => operation === 'insert')
  return notes.map((note) => (note === inserted ? { ...note, carried: new Map(baggage.counted) } : note))
}
