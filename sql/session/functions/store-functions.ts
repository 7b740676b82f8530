/** How values lie in the store and what the store is (manual 9.27 "Control Data Functions", 9.29 "Database Object Size Functions"). */
import { randomInt } from 'node:crypto'
import { systemKey } from '../../../storage/keys/map.ts'
import type { Kv } from '../../../storage/kv/kv.ts'
import { bound, type FunctionTable, scalar } from '../../types/function.ts'
import type { Int64, Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { SessionCallContext } from '../call-context.ts'
import { datumSize } from './datum-size.ts'
import { rowOfSession } from './session-function.ts'

const IDENTIFIER = systemKey('identifier')

/** As PostgreSQL makes it: the second it was made in above, chance below. From 2038 on it is negative. */
const newIdentifier = (): bigint =>
  BigInt.asIntN(64, (BigInt(Math.floor(Date.now() / 1000)) << 32n) | BigInt(randomInt(2 ** 32)))

/** When a store is opened for writing. It stays with the store, and with all copies of it. */
export function giveIdentifier(kv: Kv): void {
  if (kv.getState(IDENTIFIER) !== undefined) return
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64LE(newIdentifier())
  kv.putState(IDENTIFIER, bytes)
}

/** For a store that has none and is only read. */
let provisional: bigint | undefined

function systemIdentifier(kv: Kv): Int64 {
  const stored = kv.getState(IDENTIFIER)
  return stored === undefined ? (provisional ??= newIdentifier()) : Buffer.from(stored).readBigInt64LE()
}

/** Of version 15's pg_control and catalogs. */
const CONTROL_VERSION = 1300
const CATALOG_VERSION = 202209061

export const STORE_FUNCTIONS: FunctionTable = {
  pg_column_size: bound<[Value]>((call) => {
    const { catalog } = (call.context as SessionCallContext).host as Backend
    const type = call.argTypes[0]!
    return (value) => datumSize(catalog, type, value, call.ofColumn === true)
  }),
  // The store compresses its blocks, not values.
  pg_column_compression: scalar(() => null),

  ...rowOfSession('pg_control_system', (session) => [
    CONTROL_VERSION,
    CATALOG_VERSION,
    systemIdentifier(session.server.kv),
    session.server.startedAt,
  ]),
  ...rowOfSession('pg_control_init', (session) => [
    8,
    session.settings.number('block_size'),
    session.settings.number('segment_size'),
    session.settings.number('wal_block_size'),
    session.settings.number('wal_segment_size'),
    64,
    session.settings.number('max_index_keys'),
    1996,
    2048,
    true,
    session.settings.bool('data_checksums') ? 1 : 0,
  ]),
  ...rowOfSession('pg_control_recovery', () => ['0/0', 0, '0/0', '0/0', false]),
}
