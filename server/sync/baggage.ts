/**
 * What a row takes along to its new key (replication/sync/key-changes.ts) is in the copy of the key under which it was last recorded.
 * The outbox leads there, also over several changes. That copy may soon be another row's, as in a swap: so whoever records a row that
 * has left first writes its baggage into the entry of its arrival.
 */
import type { Note } from '../../replication/sync/copy.ts'
import { type Baggage, baggageOf } from '../../replication/sync/key-changes.ts'
import { copyOf, idOf, type RowName, readCopies, readNotes, type StoredCopy, type StoredNote } from './books.ts'
import type { Step } from './ledger.ts'
import type { Table } from './table.ts'

/** Of a row whose key was changed to `key`, by the entry `id` of the outbox. */
export interface Departure {
  readonly key: string
  readonly id: number
  readonly baggage: Baggage
}

/** For rows that are loaded together, before any of them is saved. */
export class Moves {
  readonly #step: Step
  readonly #copies: Map<string, readonly StoredCopy[]>
  readonly #notes: Map<string, readonly StoredNote[]>
  readonly #known: Set<string>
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

  async departures(table: Table, key: string, notes: readonly StoredNote[]): Promise<readonly Departure[]> {
    const departures: Departure[] = []
    for (const { operation, columns, id } of notes) {
      const baggage = operation === 'delete' && columns !== null ? await this.#heldBefore(table, key, id) : undefined
      if (baggage !== undefined) departures.push({ key: columns![0]!, id, baggage })
    }
    return departures
  }

  async #broughtBy(table: Table, { id, columns, found }: StoredNote): Promise<Baggage | undefined> {
    if (columns === null) return undefined
    if (found !== null) return found as unknown as Baggage
    if (!this.#brought.has(id)) this.#brought.set(id, await this.#heldBefore(table, columns[0]!, id))
    return this.#brought.get(id)
  }

  async #heldBefore(table: Table, key: string, id: number): Promise<Baggage | undefined> {
    const name = { table: table.name, key }
    // Always awaited: a long chain would fill the stack.
    await this.#read(name)
    const notes = this.#notes.get(idOf(name))?.filter((note) => note.id <= id) ?? []
    // It is recorded, and has left nothing.
    if (!notes.some(({ operation }) => operation === 'delete')) return undefined
    const arrival = notes.findLast(({ operation }) => operation === 'insert')
    if (arrival !== undefined) return await this.#broughtBy(table, arrival)
    const stored = this.#copies.get(idOf(name))?.[0]
    return stored && baggageOf(copyOf(stored), table.rules, table.except)
  }

  async #read(name: RowName): Promise<void> {
    if (this.#known.has(idOf(name))) return
    this.#known.add(idOf(name))
    for (const [id, notes] of await readNotes(this.#step, [name])) this.#notes.set(id, notes)
    if (!this.#notes.has(idOf(name))) return
    for (const [id, copies] of await readCopies(this.#step, [name])) this.#copies.set(id, copies)
  }
}

export async function sendAhead({ sql }: Step, table: string, { key, id, baggage }: Departure): Promise<void> {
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
