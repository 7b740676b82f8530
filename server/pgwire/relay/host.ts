/** What a relay needs of the client's connection. */
import type { Session } from '../../../sql/session/session.ts'
import type { FrameReader } from '../reader.ts'
import type { WireSink } from '../sink.ts'
import type { Output } from '../writer.ts'

export interface RelayHost {
  readonly session: Session
  readonly sink: WireSink
  readonly output: Output
  encodingChanged(name: string): void
  /** What comes before the next Sync is not answered: there was an error. */
  skip(): void
  /** The connection cannot go on. */
  terminate(error: Error): void
  /** Before a ReadyForQuery, once the session has state on the primary. */
  tellHolds(): void
  typeBehind: FrameReader['typeBehind']
}
