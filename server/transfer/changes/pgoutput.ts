/**
 * What PostgreSQL sends on a logical replication connection, as changes of known tables (its manual, 55.4 and 55.9; version 1 of
 * pgoutput). Transactions come whole, in the order of their commits:
 *
 *     w Begin · w Relation · w Insert, Update, Delete, Truncate … · w Commit · k (nothing else up to here) · w Begin …
 */
import { literal, quoted } from '../formats.ts'
import type { Change, PartialRow, Position } from './change.ts'
import type { Table } from './tables.ts'

/** A letter, two positions and a time. */
const DATA_HEAD_BYTES = 25

export const readPosition = (text: string): Position => {
  const [high, low] = text.split('/')
  return (BigInt(`0x${high}`) << 32n) + BigInt(`0x${low}`)
}
export const positionText = (at: Position): string => `${(at >> 32n).toString(16)}/${(at & 0xffff_ffffn).toString(16)}`

/** The command that begins all that, with the transactions that are committed after a position. */
export function startCommand(slot: string, publications: readonly string[], after: Position): string {
  const options = `proto_version '1', publication_names ${literal(publications.map(quoted).join(','))}`
  return `START_REPLICATION SLOT ${quoted(slot)} LOGICAL ${positionText(after)} (${options})`
}

/** All up to `safe` may be forgotten. `asks`: the server is to say at once how far it has come. */
export function statusUpdate(safe: Position, asks: boolean): Buffer {
  const message = Buffer.alloc(34)
  message.write('r')
  for (const at of [1, 9, 17]) message.writeBigUInt64BE(safe, at)
  message.writeBigInt64BE(BigInt(Date.now() - Date.UTC(2000, 0, 1)) * 1000n, 25)
  message[33] = Number(asks)
  return message
}

const isData = (message: Buffer, letter: string): boolean => message[DATA_HEAD_BYTES] === letter.charCodeAt(0)
export const isBegin = (message: Buffer): boolean => isData(message, 'B')
export const isCommit = (message: Buffer): boolean => isData(message, 'C')
/** Where the record of its commit begins. */
const commitOf = (begin: Buffer): Position => begin.readBigUInt64BE(DATA_HEAD_BYTES + 1)
/** Behind its letter, its flags and where its record begins. */
export const endOf = (commit: Buffer): Position => commit.readBigUInt64BE(DATA_HEAD_BYTES + 10)

/** It begins a transaction that was committed after this position, or says that the log has been read beyond it. */
export function isBeyond(message: Buffer, at: Position): boolean {
  if (message.toString('latin1', 0, 1) === 'k') return message.readBigUInt64BE(1) > at
  return isBegin(message) && commitOf(message) >= at
}

/** A table as the source describes it, before its first change and after DDL. */
export type Relation = Pick<Table, 'oid' | 'schema' | 'name' | 'columns' | 'key' | 'identity'>

export class Decoder {
  readonly #tableOf: (relation: Relation) => Table | undefined
  readonly #tables = new Map<number, Table | undefined>()
  #isInTransaction = false
  #commit: Position = 0n
  #bytes: Buffer = Buffer.alloc(0)
  #at = 0

  /** `tableOf` gives undefined for one whose changes are left out. */
  constructor(tableOf: (relation: Relation) => Table | undefined) {
    this.#tableOf = tableOf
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
        this.#commit = commitOf(message)
        return []
      case 'C':
        this.#isInTransaction = false
        return endOf(message)
      case 'R':
        this.#describe()
        return []
      case 'I':
      case 'U':
      case 'D': {
        const table = this.#table()
        return table === undefined ? [] : [this.#step(letter, table)]
      }
      case 'T': {
        const count = this.#number(4)
        this.#at++
        const tables = Array.from({ length: count }, () => this.#table() ?? []).flat()
        return tables.map((table) => ({ kind: 'truncate', table }))
      }
      case 'Y': // a type's name
      case 'O': // where a transaction was first committed
        return []
      default:
        throw new Error(`the source has sent a message of an unknown kind: ${JSON.stringify(letter)}`)
    }
  }

  #describe(): void {
    const [oid, schema, name] = [this.#number(4), this.#name(), this.#name()]
    const identity = this.#letter() as Table['identity']
    const key: string[] = []
    const columns = Array.from({ length: this.#number(2) }, () => {
      const [flags, column] = [this.#number(1), this.#name()]
      // Its type.
      this.#at += 8
      if (flags === 1 && identity !== 'f') key.push(column)
      return column
    })
    this.#tables.set(oid, this.#tableOf({ oid, schema, name, columns, key, identity }))
  }

  #step(letter: 'I' | 'U' | 'D', table: Table): Change {
    const isNew = this.#letter() === 'N'
    const first = this.#row()
    if (letter === 'I') return { kind: 'step', table, row: first }
    if (letter === 'D') return { kind: 'step', table, old: first }
    // The key has not changed.
    if (isNew) return { kind: 'step', table, old: first, row: first }
    this.#at++
    return { kind: 'step', table, old: first, row: this.#row() }
  }

  #table(): Table | undefined {
    const table = this.#tables.get(this.#number(4))
    return this.#commit < (table?.since ?? 0n) ? undefined : table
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
