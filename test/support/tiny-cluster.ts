/** Three nodes of a distributed cluster that cuts its tables as they are written, and puts each new range on other nodes. */
import { startCluster, type TestServer } from './server.ts'

export interface TinyRanges {
  /** A cut is made at every so many keys. */
  readonly rows: number
  /** With fewer than three the coordinator lacks ranges. */
  readonly holders: number
  readonly args: readonly string[]
}

/** The first one coordinates, also on a slow machine. The balancer leaves ranges where they are put. */
export function startTinyCluster({ rows, holders, args }: TinyRanges): Promise<TestServer[]> {
  return startCluster(3, {
    env: {
      ALOPEX_CONFIG: new URL('patient.toml', import.meta.url).pathname,
      ALOPEX_UNSAFE_NO_SYNC: '1',
      ALOPEX_TEST_RANGE_ROWS: `${rows}`,
      ALOPEX_TEST_RANGE_HOLDERS: `${holders}`,
    },
    args: ['-c', 'alopex.balance=off', '-c', `alopex.replication_factor=${holders}`, ...args],
  })
}

/** Its last node, which passes sessions on, and takes the others along when it is disposed of. */
export async function startAsOneServer(ranges: TinyRanges): Promise<TestServer> {
  const nodes = await startTinyCluster(ranges)
  const last = nodes.at(-1)!
  const disposeOfLast = last.dispose.bind(last)
  last.dispose = async () => {
    await Promise.all([disposeOfLast(), ...nodes.slice(0, -1).map((node) => node.dispose())])
  }
  return last
}
