/**
 * The function call message, with which libpq's lo_* functions read and write large objects: one value for one function. Here it
 * is the SELECT of that function, and its only row.
 */
import type { Format, Session, Sink } from '../../sql/session/session.ts'
import { createByteWriter, type ResettableByteWriter } from '../../sql/types/bytes.ts'
import { type Notice, sqlError } from '../../sql/types/error.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Oid } from '../../storage/keys/brand.ts'

export interface FunctionCall {
  readonly function: Oid
  readonly formats: readonly Format[]
  readonly values: readonly (Buffer | null)[]
  readonly resultFormat: Format
  readonly encode: ResettableByteWriter['encode']
}

/** No client can give a statement this name. */
const NAME = '\0function call'

/** Keeps the value; what is said beside it goes to the client. */
class Receiver implements Sink {
  value: Value = null
  readonly #client: Sink
  constructor(client: Sink) {
    this.#client = client
  }
  row([value]: readonly Value[]): void {
    this.value = value!
  }
  fields(): void {}
  flow(): undefined {}
  commandComplete(): void {}
  emptyQuery(): void {}
  portalSuspended(): void {}
  notice(notice: Notice): void {
    this.#client.notice(notice)
  }
  parameterStatus(name: string, value: string): void {
    this.#client.parameterStatus(name, value)
  }
  notification(pid: number, channel: string, payload: string): void {
    this.#client.notification(pid, channel, payload)
  }
  // A function has no COPY.
  copyIn(): never {
    throw sqlError('0A000', 'COPY in a function call')
  }
  copyOut(): void {}
  copyData(): void {}
  copyDone(): void {}
}

/** The function's answer in the format that was asked for; null is NULL. */
export async function callFunction(session: Session, sink: Sink, call: FunctionCall): Promise<Uint8Array | null> {
  const receiver = new Receiver(sink)
  // Those of a call that has failed.
  forget(session)
  await session.parseCall(NAME, call.function)
  await session.bind(NAME, NAME, call.formats, call.values, [call.resultFormat])
  const { fields } = await session.describePortal(NAME)
  await session.execute(NAME, 0, receiver)
  const { value } = receiver
  const type = fields![0]!.type
  const to = createByteWriter()
  to.encode = call.encode
  if (value !== null) {
    if (call.resultFormat === 1) type.send(value, to, session.typeContext)
    else to.text(type.output(value, session.typeContext))
  }
  forget(session)
  await session.sync(sink)
  return value === null ? null : to.toBuffer()
}

function forget(session: Session): void {
  session.closePortal(NAME)
  session.closeStatement(NAME)
}
