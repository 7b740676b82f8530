/**
 * A session whole, as a client has it: the two protocols over the one thing that runs statements.
 *
 *     query          → simple-query.ts   ─┐
 *     parse … sync   → extended-query.ts ─┴→ run.ts → steps → sink          waits.ts: what has to wait
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { sqlError } from '../types/error.ts'
import { quoteIdent } from '../types/text/quote.ts'
import { Backend } from './backend.ts'
import { ExtendedQuery } from './extended-query.ts'
import { digestOf } from './nodes/signature.ts'
import { Runner } from './run.ts'
import type { Runs } from './runs.ts'
import {
  A_LISTEN,
  type Field,
  type Format,
  type Lendable,
  type MaybePromise,
  type Session,
  type Signature,
  type Sink,
} from './session.ts'
import { SimpleQuery } from './simple-query.ts'

export class ClientSession extends Backend implements Session {
  readonly runner: Runs = new Runner(this)
  readonly extended: ExtendedQuery = new ExtendedQuery(this)
  readonly #simple = new SimpleQuery(this)

  /** Roles, their rights and their settings are in the catalog too. */
  readonly #firstVersion = this.catalog.version

  renew(): boolean {
    if (this.transaction.block !== 'idle') return false
    // Also of one that is about to end: that may take a commit, and the next request would find them taken.
    this.kv.unlockSessionAll(this.pid)
    const isUsed =
      this.isInterrupted ||
      this.catalog.version !== this.#firstVersion ||
      !this.settings.isUntouched ||
      this.tempNamespace !== 0 ||
      this.prepared.size > (this.prepared.has('') ? 1 : 0) ||
      this.portals.named.size > 0 ||
      this.onDiscard.length + this.onEnd.length > 0 ||
      this.context.isSeeded ||
      this.server.backups.isUsedBy(this.pid)
    if (isUsed) return false
    this.sequences.discard()
    return true
  }

  holds(): string | undefined {
    const { tempNamespace } = this
    // First: it keeps a guest program running.
    if (this.onDiscard.length > 0) return A_LISTEN
    if (this.portals.named.size > 0) return 'an open cursor'
    if (
      tempNamespace !== 0 &&
      [...this.catalog.ownAll('relation')].some(({ namespace }) => namespace === tempNamespace)
    )
      return 'a temporary table'
    this.mayHoldLocks &&= this.kv.locks().some(({ pid }) => pid === this.pid)
    if (this.mayHoldLocks) return 'an advisory lock'
    // Last: a live query may take a session that has nothing else.
    return this.settings.hasOwnValues ? 'changed settings' : undefined
  }

  offer(connection: Lendable): number {
    return this.server.lender?.offer(this, connection) ?? 0
  }

  query(sql: string, sink: Sink): MaybePromise<void> {
    return this.#simple.query(sql, sink)
  }
  parse(name: string, sql: string, parameterTypes: readonly Oid[], rowsDigest?: string): MaybePromise<void> {
    return this.extended.parse(name, sql, parameterTypes, rowsDigest)
  }
  signatureOf(name: string): Signature | undefined {
    const known = this.prepared.get(name)
    return known && { parameterTypes: known.types, rowsDigest: digestOf(known.fields) }
  }
  bind(
    portal: string,
    name: string,
    formats: readonly Format[],
    values: readonly (Buffer | null)[],
    resultFormats: readonly Format[],
  ): MaybePromise<void> {
    return this.extended.bind(portal, name, formats, values, resultFormats)
  }
  parseCall(name: string, fn: Oid): MaybePromise<void> {
    const row = this.catalog.function(fn)
    if (row === undefined) throw sqlError('42883', `function with OID ${fn} does not exist`)
    if (row.returnsSet || row.kind !== 'f')
      throw sqlError('0A000', `cannot call function "${row.name}" via fastpath interface`)
    const schema = this.catalog.namespace(row.namespace)!.name
    const parameters = row.argTypes.map((_, i) => `$${i + 1}`).join(', ')
    return this.parse(name, `SELECT ${quoteIdent(schema)}.${quoteIdent(row.name)}(${parameters})`, row.argTypes)
  }
  parameterCount(name: string): number | undefined {
    return this.prepared.get(name)?.types.length
  }
  describeStatement(name: string): MaybePromise<{ parameters: readonly Oid[]; fields: readonly Field[] | undefined }> {
    return this.extended.describeStatement(name)
  }
  describePortal(name: string): MaybePromise<{ fields: readonly Field[] | undefined; formats: readonly Format[] }> {
    return this.extended.describePortal(name)
  }
  execute(name: string, maxRows: number, sink: Sink, mayBeFollowed = false): MaybePromise<void> {
    return this.extended.execute(name, maxRows, sink, mayBeFollowed)
  }
  closeStatement(name: string): void {
    this.extended.closeStatement(name)
  }
  closePortal(name: string): void {
    this.extended.closePortal(name)
  }
  sync(sink: Sink): MaybePromise<void> {
    return this.extended.sync(sink)
  }
}
