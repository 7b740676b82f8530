/**
 * The part of the protocol that short statements use, for a connection that is lent (borrower.ts). What has come is answered as a
 * whole, or not at all: errors, COPY and all the rest are known only to the sessions' thread.
 */
import { needsSession } from '../../sql/embedded/mirrors.ts'
import type { Borrowed, StandIn } from '../../sql/embedded/stand-in.ts'
import type { Format } from '../../sql/session/session.ts'
import { createByteWriter } from '../../sql/types/bytes.ts'
import type { Row, Value } from '../../sql/types/value.ts'
import {
  BIND,
  DESCRIBE,
  EXECUTE,
  NO_FORMATS,
  PARSE,
  PORTAL,
  QUERY,
  readFormats,
  readOids,
  STATEMENT,
  SYNC,
  TERMINATE,
} from '../pgwire/frontend.ts'
import * as messages from '../pgwire/messages.ts'
import { Body } from '../pgwire/reader.ts'
import type { RowShape } from '../pgwire/row.ts'
import { rowShape } from '../pgwire/sink.ts'

/** Of the answers to what has come together. */
const ANSWER_BYTES_MAX = 256 * 1024
const HEADER_BYTES = 5

let out = createByteWriter()
const body = new Body()

/** Whether these are whole messages, of which the last is a Sync or a Query. */
export function isComplete(chunk: Buffer, start: number, end: number): boolean {
  let type = 0
  for (let at = start; at < end;) {
    if (end - at < HEADER_BYTES) return false
    type = chunk[at]!
    const next = at + 1 + chunk.readInt32BE(at + 1)
    if (next < at + HEADER_BYTES || next > end || type === TERMINATE) return false
    at = next
  }
  return type === SYNC || type === QUERY
}

interface Portal {
  readonly statement: Borrowed
  readonly parameters: readonly Value[]
  /** undefined: it gives no rows. */
  readonly shape: RowShape | undefined
}

export class Answers {
  /** How many of the bytes come before the last ReadyForQuery; and how many hold even if the commit fails. */
  beforeReady = 0
  beforeCommit = 0
  readonly #standIn: StandIn
  /** The unnamed one, between Bind and Execute; and the shape of the rows that are being written. */
  #portal: Portal | undefined
  #shape: RowShape | undefined

  constructor(standIn: StandIn) {
    this.#standIn = standIn
  }

  /** To messages that are complete; valid until the next call on this thread. Throws where the session has to answer. */
  to(chunk: Buffer, start: number, end: number): { readonly buffer: Buffer; readonly length: number } {
    if (out.length > ANSWER_BYTES_MAX) out = createByteWriter()
    out.reset()
    this.#portal = undefined
    let isOpen = false
    for (let at = start; at < end;) {
      const type = chunk[at]!
      const next = at + 1 + chunk.readInt32BE(at + 1)
      // A Sync on its own is no transaction; a Query would end that of the messages before it. Work is entered up to one Sync.
      if (isOpen ? type === QUERY : type === SYNC || this.#standIn.hasWork) needsSession()
      body.open(chunk, at + HEADER_BYTES, next)
      this.#answer(type)
      body.finish()
      isOpen = type !== QUERY && type !== SYNC
      at = next
    }
    return out
  }

  #answer(type: number): void {
    if (type === BIND) this.#bind()
    else if (type === EXECUTE) this.#execute()
    else if (type === SYNC) this.#sync()
    else if (type === DESCRIBE) this.#describe()
    else if (type === PARSE) this.#parse()
    else if (type === QUERY) this.#query()
    else needsSession()
  }

  #query(): void {
    const { statement, parameters } = this.#standIn.query(body.string())
    const shape = statement.fields && rowShape(statement.fields, NO_FORMATS)
    if (shape !== undefined) out.bytes(shape.description)
    this.#run({ statement, parameters, shape }, 0)
    this.#ready()
  }

  #parse(): void {
    if (body.name() !== '') needsSession()
    this.#standIn.parse(body.string(), readOids(body))
    messages.parseComplete(out)
  }

  #bind(): void {
    if (body.name() !== '') needsSession()
    const statement = this.#standIn.bound(body.name())
    const formats = readFormats(body)
    const count = body.uint16()
    if (count !== statement.types.length || !fits(formats, count)) needsSession()
    const parameters: Value[] = []
    for (let i = 0; i < count; i++) {
      const length = body.int32()
      const bytes = length === -1 ? null : body.bytes(length)
      parameters.push(this.#standIn.parameter(statement.types[i]!, bytes, messages.formatOf(formats, i)))
    }
    const resultFormats = readFormats(body)
    const { fields } = statement
    if (!fits(resultFormats, fields?.length ?? 0)) needsSession()
    this.#portal = { statement, parameters, shape: fields && rowShape(fields, resultFormats) }
    this.#standIn.madePortal(statement, resultFormats)
    messages.bindComplete(out)
  }

  #describe(): void {
    const kind = body.byte()
    const name = body.name()
    if (kind === STATEMENT) {
      const { offer, fields } = this.#standIn.named(name)
      messages.parameterDescription(out, offer.parameterTypes)
      describeRows(fields && rowShape(fields, NO_FORMATS))
    } else if (kind === PORTAL && name === '' && this.#portal !== undefined) describeRows(this.#portal.shape)
    else needsSession()
  }

  #execute(): void {
    const portal = this.#portal
    if (body.name() !== '' || portal === undefined) needsSession()
    this.#portal = undefined
    this.#run(portal, Math.max(body.int32(), 0))
  }

  #run({ statement, parameters, shape }: Portal, maxRows: number): void {
    this.#shape = shape
    const rows = this.#standIn.run(statement, parameters, maxRows, this.#row)
    const { tag } = statement.offer
    this.beforeCommit = out.length
    if (maxRows > 0 && rows === maxRows && shape !== undefined) messages.portalSuspended(out)
    else messages.commandComplete(out, rows === 1 && tag === 'SELECT' ? 'SELECT 1' : `${tag} ${rows}`)
  }

  readonly #row = (row: Row): void => {
    this.#shape!.write(out, row, this.#standIn.context)
    if (out.length > ANSWER_BYTES_MAX) needsSession()
  }

  #sync(): void {
    // In a block it may be executed later.
    if (this.#portal !== undefined && this.#standIn.isInBlock) needsSession()
    this.beforeCommit = out.length
    this.#ready()
  }

  #ready(): void {
    this.#portal = undefined
    this.#standIn.synced()
    this.beforeReady = out.length
    messages.readyForQuery(out, this.#standIn.isInBlock ? 'T' : 'I')
  }
}

function describeRows(shape: RowShape | undefined): void {
  if (shape === undefined) messages.noData(out)
  else out.bytes(shape.description)
}

/** None, one for all, or one each. */
const fits = (formats: readonly Format[], count: number): boolean => formats.length <= 1 || formats.length === count
