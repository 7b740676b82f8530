/** Three nodes of a distributed cluster that cuts its tables as they are written, and puts each new range on other nodes. */
import { startCluster, type TestServer } from './server.ts'

export interface TinyRanges {
  /** A cut is made at every so many keys. */
  readonly rows: number
  /** With fewer than three the coordinator lacks ranges. */
  readonly holders: number
  readonly args: readonly string[]
}

/** The balancer is told to leave ranges where they are put. */
export const startTinyCluster = ({ rows, holders, args }: TinyRanges): Promise<TestServer[]> =>
  startCluster(3, {
    env: { ALOPEX_TEST_RANGE_ROWS: `${rows}`, ALOPEX_TEST_RANGE_HOLDERS: `${holders}` },
    args: ['-c', 'alopex.balance=off', '-c', `alopex.replication_factor=${holders}`, ...args],
  })
