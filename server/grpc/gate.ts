/** What a call passes before its message is read: admission by its metadata, and a time in which all of it must have come. */
import { type Metadata, ServerInterceptingCall, type ServerInterceptor, type StatusObject, status } from '@grpc/grpc-js'

const REQUEST_MS = 120_000
/** Of health and reflection, which ask nobody who he is. */
const PUBLIC_BYTES_MAX = 4096

/** `admit` gives the refusal, if there is one. It is asked for the calls of `service`. */
export const gate =
  (
    service: string,
    admit: (metadata: Metadata, peer: string) => Promise<StatusObject | undefined>,
  ): ServerInterceptor =>
  ({ path }, call) => {
    const isPublic = !path.startsWith(`/${service}/`)
    if (isPublic) limitMessages(call, PUBLIC_BYTES_MAX)
    const late = { code: status.DEADLINE_EXCEEDED, details: `the request has not come in ${REQUEST_MS / 1000} s` }
    const timer = setTimeout(() => call.sendStatus(late), REQUEST_MS).unref()
    return new ServerInterceptingCall(call, {
      start: (begin) =>
        begin({
          onReceiveMetadata: (metadata, next) => {
            if (isPublic) next(metadata)
            else
              void admit(metadata, call.getPeer()).then((refusal) =>
                refusal === undefined ? next(metadata) : call.sendStatus(refusal),
              )
          },
          onReceiveHalfClose: (next) => {
            clearTimeout(timer)
            next()
          },
          onCancel: () => clearTimeout(timer),
        }),
    })
  }

/** grpc-js has an option only for a whole server; these are the fields in which a call keeps it. */
function limitMessages(call: object, bytes: number): void {
  Object.assign(call, { maxReceiveMessageSize: bytes })
  Object.assign((call as { readonly decoder: object }).decoder, { maxReadMessageLength: bytes })
}
