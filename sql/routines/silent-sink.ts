/** Where the results of statements go that run inside another one: nowhere. Only notices and reports reach the client. */

import type { Backend } from '../session/backend.ts'
import type { Sink } from '../session/session.ts'
import { sqlError } from '../types/error.ts'

/** `where`: what the statements are part of, for errors. */
export const silentSink = (session: Backend, where = 'an SQL function'): Sink => ({
  fields: () => {},
  row: () => {},
  flow: () => undefined,
  commandComplete: () => {},
  emptyQuery: () => {},
  portalSuspended: () => {},
  notice: (notice) => session.notice(notice),
  parameterStatus: (name, value) => session.sink?.parameterStatus(name, value),
  notification: (pid, channel, payload) => session.sink?.notification(pid, channel, payload),
  copyIn: () => {
    throw sqlError('0A000', `cannot COPY to/from client in ${where}`)
  },
  copyOut: () => {},
  copyData: () => {},
  copyDone: () => {},
})

/** For a worker, which has no client: passed on to its session, reports would come back here without end. */
export const workerSink = (session: Backend): Sink => ({
  ...silentSink(session),
  notice() {},
  parameterStatus() {},
  notification() {},
})
