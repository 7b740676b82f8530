/**
 * The prepared statements of a client whose messages are answered on two nodes. Each is known where it was sent to; where one is missing
 * its Parse is sent again, and the answer to that kept from the client. It has to take and give there what it did at first
 * (sql/session/nodes/signature.ts).
 */
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import type { Reach } from '../../../sql/session/nodes/reach.ts'
import { SIGNATURE } from '../../../sql/session/nodes/signature.ts'
import type { MaybePromise, Session, Signature } from '../../../sql/session/session.ts'
import { standardized, withBackslashesDoubled } from '../../../sql/types/text/backslashes.ts'
import type { Oid } from '../../../storage/keys/brand.ts'
import { CLOSE, PARSE } from '../frontend.ts'
import type { Doubts } from './doubts.ts'
import { HEADER, message, typeList, typesOf, unnamedParse } from './frames.ts'

interface Prepared {
  readonly parse: Buffer
  readonly sql: string
  /** standard_conforming_strings as it was then, if the text has a backslash. */
  readonly hadStandardStrings: boolean | undefined
  isHere: boolean
  isThere: boolean
  /** Its Parse has reached a node. It does not where none can be asked, and no longer counts once it is undone. */
  wasSent: boolean
  /** What had the name when the client sent this: it stays if this fails. */
  replaces: Prepared | undefined
  reach?: Reach
  /** Of a named one, once it is not only here. A node of an earlier release tells none. */
  signature?: Signature | undefined
}

/** The session on the other node. */
interface There {
  readonly doubts: Doubts
  /** The number of the batch that a message joins now. */
  batch(): number
  /** That batch has begun, and may have failed. */
  maySkip(): boolean
  /** The client has sent a Bind behind the present message. */
  isBindNext(): boolean
  /** By the client's encoding. */
  encode(text: string): Buffer
  write(bytes: Buffer): void
}

export class RelayedStatements {
  readonly #session: Session
  readonly #passage: Passage
  readonly #there: There
  readonly #prepared = new Map<string, Prepared>()
  /** What the last message that was answered here may have deallocated, or failed to prepare. */
  #doomed: readonly (readonly [string, Prepared])[] = []
  /** Closed by the client, and known on the primary still. */
  readonly #toClose = new Set<string>()

  constructor(session: Session, passage: Passage, there: There) {
    this.#session = session
    this.#passage = passage
    this.#there = there
  }

  get isEmpty(): boolean {
    return this.#prepared.size === 0
  }
  get hasDoomed(): boolean {
    return this.#doomed.length > 0
  }

  get(name: string | undefined): Prepared | undefined {
    return name === undefined ? undefined : this.#prepared.get(name)
  }

  isElsewhere(statement: string): boolean {
    return this.#prepared.get(statement)?.isHere === false
  }

  /** The unnamed statement, of a Parse that it has not seen. */
  parsedHere(sql: string, types: readonly Oid[]): void {
    if (this.#passage.isOfPrimary) return
    const prepared = this.keep('', unnamedParse(sql, types), sql)
    prepared.isHere = prepared.wasSent = true
  }

  /** A Query ends it, wherever either of them runs. */
  forgetUnnamed(): void {
    if (this.#prepared.delete('')) this.#session.closeStatement('')
  }

  /** The same message may be looked at twice. */
  keep(name: string, parse: Buffer, sql: string): Prepared {
    const before = this.#prepared.get(name)
    if (before?.parse === parse) return before
    const hadStandardStrings = sql.includes('\\') ? this.#hasStandardStrings : undefined
    let replaces = lastSent(before)
    if (before !== undefined) before.replaces = undefined
    // A function has deallocated it.
    if (replaces?.isHere === true && !this.#passage.hasParsed(name)) {
      if (replaces.isThere) this.#toClose.add(name)
      replaces = undefined
    }
    const prepared = { parse, sql, hadStandardStrings, isHere: false, isThere: false, wasSent: false, replaces }
    this.#prepared.set(name, prepared)
    return prepared
  }

  get #hasStandardStrings(): boolean {
    return this.#session.reportedParameters.get('standard_conforming_strings') === 'on'
  }

  /** A statement that is parsed a second time has to mean what it did the first. */
  #textNow({ hadStandardStrings, sql }: Prepared): string {
    if (hadStandardStrings === undefined || hadStandardStrings === this.#hasStandardStrings) return sql
    if (hadStandardStrings) return withBackslashesDoubled(sql)
    return standardized(sql, { isStandard: false, allowsEscapedQuote: true }).text
  }

  #parseNow(known: Prepared): Buffer {
    const { parse, signature } = known
    const from = parse.indexOf(0, HEADER) + 1
    const to = parse.indexOf(0, from)
    const sql = this.#textNow(known)
    const text = sql === known.sql ? parse.subarray(from, to) : this.#there.encode(sql)
    const types = signature === undefined ? parse.subarray(to + 1) : typeList(signature.parameterTypes)
    return message(PARSE, Buffer.concat([parse.subarray(HEADER, from), text, Buffer.of(0), types]))
  }

  // ── On this node ───────────────────────────────────────────────────────────────────────────────────────────────

  /** `name`: of the statement that the message is about; `reach`: of what it runs. */
  beforeAnswerHere(type: number, name: string | undefined, reach: Reach | undefined): MaybePromise<void> {
    // DEALLOCATE wants to find what the client has prepared, wherever that is.
    if (reach?.deallocates !== undefined) this.#doom(this.#named(reach.deallocates), name)
    const known = this.get(name)
    if (type === PARSE) this.#beforeParseHere(name!, known!)
    // Beside a DEALLOCATE, empty statements stand in for those that are not here.
    const executes = reach?.deallocates === undefined ? (reach ?? known?.reach)?.executes : undefined
    if (executes === undefined) return type === PARSE ? undefined : this.#parseHere(name)
    return this.#parseAllHere(type === PARSE ? executes : [...executes, name])
  }

  async #parseAllHere(names: readonly (string | undefined)[]): Promise<void> {
    for (const name of names) await this.#parseHere(name)
  }

  #parseHere(name: string | undefined): MaybePromise<void> {
    const known = this.get(name)
    if (known === undefined || known.isHere) return
    const arrived = (): void => {
      known.isHere = true
    }
    const types = known.signature?.parameterTypes ?? typesOf(known.parse)
    const parsed = this.#session.parse(name!, this.#textNow(known), types, known.signature?.rowsDigest)
    return parsed === undefined ? arrived() : parsed.then(arrived)
  }

  /** The client's Close is answered here. */
  close(name: string): void {
    if (this.#prepared.get(name)?.isThere === true) this.#toClose.add(name)
    this.#prepared.delete(name)
  }

  /** A name that is taken on either node is refused, and what has it stays. The unnamed statement ends even if this fails. */
  #beforeParseHere(name: string, fresh: Prepared): void {
    fresh.isHere = fresh.wasSent = true
    if (name === '') this.#session.closeStatement(name)
    const kept = name === '' ? fresh : (fresh.replaces ?? fresh)
    this.#prepared.set(name, kept)
    this.#doom([[name, kept]])
  }

  /** Empty statements stand in for those that are not here, but for the one that is about to run. */
  #doom(statements: readonly (readonly [string, Prepared])[], running?: string): void {
    this.#doomed = statements
    for (const [name, { isHere }] of statements) if (!isHere && name !== running) void this.#session.parse(name, '', [])
  }

  #named(names: 'all' | readonly string[]): readonly (readonly [string, Prepared])[] {
    return [...this.#prepared].filter(([name]) => name !== '' && (names === 'all' || names.includes(name)))
  }

  /** Those that the session has lost. The other node drops its own before its next statement. */
  forgetDoomed(): void {
    for (const [name, { isHere, isThere }] of this.#doomed) {
      if (!this.#passage.hasParsed(name)) {
        this.#prepared.delete(name)
        if (isThere) this.#toClose.add(name)
      } else if (!isHere) this.#session.closeStatement(name)
    }
    this.#doomed = []
  }

  // ── On the other node ──────────────────────────────────────────────────────────────────────────────────────────

  /** The session there is a new one. */
  forgetThere(): void {
    for (const prepared of this.#prepared.values()) prepared.isThere = false
    this.#toClose.clear()
  }

  forgetUnnamedThere(): void {
    const unnamed = this.#prepared.get('')
    if (unnamed !== undefined) unnamed.isThere = false
  }

  /** Its portal was described here and will run there: even the unnamed statement has to give the same columns. */
  pinSignature(name: string): void {
    const prepared = this.#prepared.get(name)!
    prepared.signature ??= this.#session.signatureOf?.(name)
  }

  /** Of those that were closed or lost here. */
  sendCloses(): void {
    if (this.#toClose.size > 0) for (const closed of [...this.#toClose]) this.#closeThere(closed)
  }

  /** SQL's EXECUTE also finds the statements that a driver has prepared. */
  sendExecuted(names: readonly string[], isBeforeQuery: boolean): void {
    for (const name of names) {
      const known = this.get(name)
      if (known?.isThere === false) this.#parseThere(name, known, false, isBeforeQuery)
    }
  }

  beforeSending(type: number, name: string | undefined, reach: Reach | undefined): void {
    const known = this.get(name)
    if (type === CLOSE) {
      const undo = this.#forget(known === undefined ? [] : [[name!, known]])
      this.#there.doubts.add({ batch: this.#there.batch(), isForClient: true, undo }, known !== undefined)
    } else if (known !== undefined && (type === PARSE || !known.isThere)) this.#parseThere(name!, known, type === PARSE)
    // An earlier one may be left there.
    else if (known === undefined && name === '') this.#closeThere(name)
    if (reach?.deallocates === 'all') this.#deallocateThere('all')
    else if (reach?.deallocates !== undefined) for (const gone of reach.deallocates) this.#deallocateThere([gone])
  }

  #deallocateThere(names: 'all' | readonly [string]): void {
    const gone = this.#named(names)
    for (const [name, { isThere }] of gone) if (!isThere) this.#takeNameThere(name)
    const tags = names === 'all' ? ['DEALLOCATE ALL', 'DISCARD ALL'] : ['DEALLOCATE']
    this.#there.doubts.add({ batch: this.#there.batch(), tags, isForClient: true, undo: this.#forget(gone) })
  }

  /** Gives what brings them back. */
  #forget(statements: readonly (readonly [string, Prepared])[]): () => void {
    for (const [name, prepared] of statements) {
      this.#prepared.delete(name)
      this.#closeHere(name, prepared)
    }
    return () => {
      for (const [name, prepared] of statements) {
        if (this.#prepared.has(name)) continue
        this.#prepared.set(name, prepared)
        if (!prepared.isThere) this.#toClose.add(name)
      }
    }
  }

  #closeHere(name: string, prepared: Prepared): void {
    this.#keepSignature(name, prepared)
    if (prepared.isHere) this.#session.closeStatement(name)
    prepared.isHere = false
  }

  #keepSignature(name: string, prepared: Prepared): void {
    if (prepared.isHere && name !== '') prepared.signature ??= this.#session.signatureOf?.(name)
  }

  /** By an empty statement. */
  #takeNameThere(name: string): void {
    this.#closeThere(name)
    this.#there.write(message(PARSE, this.#there.encode(`${name}\0\0\0\0`)))
    this.#there.doubts.add({ batch: this.#there.batch(), isForClient: false, undo() {} })
  }

  #closeThere(name: string): void {
    this.#toClose.delete(name)
    if (name === '') this.forgetUnnamedThere()
    this.#there.write(message(CLOSE, this.#there.encode(`S${name}\0`)))
    this.#there.doubts.add({ batch: this.#there.batch(), isForClient: false, undo: () => this.#toClose.add(name) })
  }

  /** `isForClient`: its own Parse follows, and is to be refused if the name is taken. */
  #parseThere(name: string, prepared: Prepared, isForClient: boolean, isBeforeQuery = false): void {
    const replaces = isForClient ? prepared.replaces : undefined
    if (replaces !== undefined) this.#closeHere(name, replaces)
    if (replaces?.isThere === false && name !== '') {
      this.#takeNameThere(name)
      this.#toClose.add(name)
    }
    // The primary sends its token between batches, in a Query, after which the unnamed statement is parsed again.
    const mayBeParsedAgain = name !== '' || (isForClient && this.#passage.isOfPrimary && !this.#there.isBindNext())
    if (mayBeParsedAgain || prepared.signature !== undefined) {
      this.#keepSignature(name, prepared)
      this.#there.write(message(CLOSE, Buffer.from(`P${SIGNATURE}${prepared.signature?.rowsDigest ?? ''}\0`)))
      this.#there.doubts.add({ batch: this.#there.batch(), isForClient: false, undo() {} })
    }
    if (!isForClient) this.#there.write(this.#parseNow(prepared))
    prepared.isThere = prepared.wasSent = true
    const learn = (signature: Signature): void => {
      prepared.signature = signature
    }
    const maySkip = this.#there.maySkip()
    const undo = (): void => {
      prepared.isThere = false
      if (!isForClient) return
      prepared.wasSent = false
      prepared.replaces = name !== '' || maySkip ? replaces : undefined
      if (this.#prepared.get(name) === prepared) this.takeBack(name)
    }
    // The next batch need not wait where it finds the right unnamed statement there either way.
    const isAwaited = name !== '' || !isForClient || (maySkip && replaces?.isThere !== true)
    this.#there.doubts.add({ batch: this.#there.batch(), isForClient, isBeforeQuery, undo, learn }, isAwaited)
  }

  /** Of a Parse that has had no effect. */
  takeBack(name: string): void {
    const before = lastSent(this.#prepared.get(name)?.replaces)
    if (before === undefined) this.#prepared.delete(name)
    else this.#prepared.set(name, before)
  }
}

/** That one, or what stays in its place. */
function lastSent(newest: Prepared | undefined): Prepared | undefined {
  let prepared = newest
  while (prepared?.wasSent === false) prepared = prepared.replaces
  return prepared
}
