/**
 * What PostgreSQL sends on a logical replication connection, as changes of known tables (its manual, 55.4 and 55.9; version 1 of
 * pgoutput). Transactions come whole, in the order of their commits:
 *
 *     w Begin · w Relation · w Insert, Update, Delete, Truncate … · w Commit · k (nothing else up to here) · w Begin …
 */
import { nameOf } from '../../server/transfer/formats.ts'
import type { Table } from './definitions.ts'
import { type Change, type PartialRow, type Position, redefined } from './source.ts'

/** A letter, two positions and a time. */
const DATA_HEAD_BYTES = 25

export const readPosition = (text: string): Position => {
  const [high, low] = text.split('/')
  return (BigInt(`0x${high}`) << 32n) + BigInt(`0x${low}`)
}
export const positionText = (at: Position): string => `${(at >> 32n).toString(16)}/${(at & 0xffff_ffffn).toString(16)}`

/** All up to `safe` may be forgotten. `asks`: the server is to say at once how far it has come. */
export function statusUpdate(safe: Position, asks: boolean): Buffer {
  const message = Buffer.alloc(34)
  message.write('r')
  for (const at of [1, 9, 17]) message.writeBigUInt64BE(safe, at)
  message.writeBigInt64BE(BigInt(Date.now() - Date.UTC(2000, 0, 1)) * 1000n, 25)
  message[33] = Number(asks)
  return message
}

export class Decoder {
  readonly #tables: ReadonlyMap<number, Table>
  #isInTransaction = false
  #bytes: Buffer = Buffer.alloc(0)
  #at = 0

  constructor(tables: readonly Table[]) {
    this.#tables = new Map(tables.map((table) => [table.oid, table]))
  }

  /** A position: all transactions before it have come. */
  read(message: Buffer): readonly Change[] | Position {
    if (message.toString('latin1', 0, 1) === 'k') return this.#isInTransaction ? [] : message.readBigUInt64BE(1)
    this.#bytes = message
    this.#at = DATA_HEAD_BYTES
    const letter = this.#letter()
    switch (letter) {
      case 'B':
        this.#isInTransaction = true
        return []
      case 'C':
        this.#isInTransaction = false
        // Behind its flags and where its record begins.
        return message.readBigUInt64BE(this.#at + 9)
      case 'R':
        this.#checkRelation()
        return []
      case 'I':
      case 'U':
      case 'D':
        return [this.#step(letter)]
      case 'T': {
        const count = this.#number(4)
        this.#at++
        return Array.from({ length: count }, () => ({ kind: 'truncate', table: this.#table() }))
      }
      case 'Y': // a type's name
      case 'O': // where a transaction was first committed
        return []
      default:
        throw new Error(`the source has sent a message of an unknown kind: ${JSON.stringify(letter)}`)
    }
  }

  #checkRelation(): void {
    // A partition's root is described too.
    const table = this.#tables.get(this.#number(4))
    if (table === undefined) return
    this.#name()
    this.#name()
    const identity = this.#letter()
    const columns = Array.from({ length: this.#number(2) }, () => {
      this.#at++
      const name = this.#name()
      this.#at += 8
      return name
    })
    if (columns.join('\0') !== table.columns.join('\0')) throw redefined(`${nameOf(table)} has other columns`)
    if (identity !== table.identity) throw redefined(`${nameOf(table)} has another replica identity`)
  }

  #step(letter: 'I' | 'U' | 'D'): Change {
    const table = this.#table()
    const isNew = this.#letter() === 'N'
    const first = this.#row()
    if (letter === 'I') return { kind: 'step', table, row: first }
    if (letter === 'D') return { kind: 'step', table, old: first }
    // The key has not changed.
    if (isNew) return { kind: 'step', table, old: first, row: first }
    this.#at++
    return { kind: 'step', table, old: first, row: this.#row() }
  }

  #table(): Table {
    const oid = this.#number(4)
    const table = this.#tables.get(oid)
    if (table === undefined) throw redefined(`it tells of a new table, with the oid ${oid}`)
    return table
  }

  #row(): PartialRow {
    return Array.from({ length: this.#number(2) }, () => {
      const kind = this.#letter()
      if (kind === 'n') return null
      if (kind === 'u') return undefined
      const length = this.#number(4)
      this.#at += length
      return this.#bytes.toString('utf8', this.#at - length, this.#at)
    })
  }

  #letter(): string {
    return String.fromCharCode(this.#number(1))
  }
  #number(bytes: number): number {
    this.#at += bytes
    return this.#bytes.readUIntBE(this.#at - bytes, bytes)
  }
  #name(): string {
    const from = this.#at
    this.#at = this.#bytes.indexOf(0, from) + 1
    return this.#bytes.toString('utf8', from, this.#at - 1)
  }
}
