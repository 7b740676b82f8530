/** The parameters of a server that has others around it. */

import { REPLICAS_MAX, REPLICAS_USUAL } from '../../catalog/descriptors/placement-options.ts'
import { sqlError } from '../../types/error.ts'
import type { SettingDefinition } from './definitions.ts'
import { ownParameter } from './own-parameter.ts'

/** All nodes have agreed on it: ALTER SYSTEM asks the primary, and no file says otherwise. */
export const AGREED_PARAMETER = 'alopex.replication'

/** What a client takes from one node to another, to read there what it has written here. */
export const SESSION_TOKEN = 'alopex.session_token'

/** Of a database: where its clients are sent, as host:port, or MOVING. */
export const MOVED_TO = 'alopex.moved_to'
/** It lets nobody in, and its new server does not have everything yet. */
export const MOVING = 'moving'
/** The application_name of the command that moves it. */
export const MOVER = 'alopex-cluster migrate'

/** Off in a restored copy, whose sagas and subscriptions are still its original's. */
export const RESUME_WORK = 'alopex.resume_work'
/** A restore sets it: the original may have ended those sagas since, either way. */
export const HOLD_SAGAS_BEFORE = 'alopex.hold_sagas_before'

export function checkHoldTime(value: string): string {
  const time = new Date(value)
  if (value === '' || (time.getTime() >= 0 && time.toISOString() === value)) return value
  throw sqlError('22023', `invalid value for parameter "${HOLD_SAGAS_BEFORE}": "${value}"`, {
    hint: 'Write a time like 2026-01-02T03:04:05.000Z, or nothing.',
  })
}

export const KV_SHARDS = 'alopex.kv_shards'
/** Each is a range, and a cluster has room for few. */
export const KV_SHARDS_MAX = 64

/** In a distributed cluster ALTER SYSTEM sets these for all nodes at once. */
export const SHARDING = {
  balance: 'alopex.balance',
  delay: 'alopex.balance_delay',
  deadTimeout: 'alopex.dead_timeout',
  rangeSize: 'alopex.range_size',
  rangeWrites: 'alopex.range_writes',
  replicas: 'alopex.replication_factor',
} as const
export const SHARDING_NAMES: readonly string[] = Object.values(SHARDING)

export const CLUSTER_PARAMETERS: readonly SettingDefinition[] = [
  ownParameter(AGREED_PARAMETER, 'enum', 'semi-sync', 'Sets which nodes must have a commit before it is answered.', {
    values: ['sync', 'semi-sync', 'async'],
    context: 'sighup',
  }),
  ownParameter(
    'alopex.alone_timeout',
    'integer',
    '300000',
    'Sets how long an asynchronous primary goes on when too few nodes are there to elect another one.',
    { unit: 'ms', min: 0, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(
    'alopex.disk_timeout',
    'integer',
    '15000',
    'Sets how long a node waits for its disk before it leaves its work to the others.',
    { unit: 'ms', min: 0, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(SHARDING.balance, 'bool', 'on', 'Lets a distributed cluster split, merge and move its ranges.', {
    context: 'sighup',
  }),
  ownParameter(
    SHARDING.delay,
    'integer',
    '60000',
    'Sets how long the load of a new or moved range is watched before it counts.',
    { unit: 'ms', min: 0, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(
    'alopex.cluster_timeout',
    'integer',
    '10000',
    'Sets how long a statement waits for a primary, or for the nodes to agree on a change.',
    { unit: 'ms', min: 1000, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(
    SHARDING.deadTimeout,
    'integer',
    '300000',
    'Sets how long a node may be out of reach before its ranges are copied to others.',
    { unit: 'ms', min: 3000, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(
    KV_SHARDS,
    'integer',
    '16',
    'Sets into how many partitions a distributed cluster hashes a new table alopex.kv.',
    { min: 1, max: KV_SHARDS_MAX },
  ),
  ownParameter(
    'alopex.max_replica_read',
    'integer',
    '3600000',
    'Sets how long the primary keeps old row versions for one snapshot on a replica.',
    { unit: 'ms', min: 1000, max: 2147483647, context: 'sighup' },
  ),
  ownParameter(
    'alopex.max_staleness',
    'integer',
    '-1',
    'Sets how old what a replica shows may be; -1 is any age, 0 the newest.',
    { unit: 'ms', min: -1, max: 2147483647 },
  ),
  ownParameter(MOVED_TO, 'string', '', 'Refuses connections to a database, and names its new server.', {
    context: 'superuser',
  }),
  ownParameter(SESSION_TOKEN, 'string', '', 'Shows the newest commit seen; set elsewhere, as much is seen there.', {}),
  ownParameter('alopex.pass_writes', 'bool', 'on', 'Passes what a replica cannot do itself on to the primary.', {}),
  ownParameter(SHARDING.rangeSize, 'integer', '65536', 'Sets the size above which a range is split.', {
    unit: 'kB',
    min: 64,
    max: 2147483647,
    context: 'sighup',
  }),
  ownParameter(SHARDING.rangeWrites, 'integer', '2500', 'Sets the writes a second above which a range is split.', {
    min: 10,
    max: 2147483647,
    context: 'sighup',
  }),
  ownParameter(HOLD_SAGAS_BEFORE, 'string', '', 'Holds the undecided sagas that were begun before this time.', {
    context: 'sighup',
  }),
  ownParameter(RESUME_WORK, 'bool', 'on', 'Runs the subscriptions and unfinished sagas that the store holds.', {
    context: 'sighup',
  }),
  ownParameter('alopex.read_from', 'enum', 'nearest', 'Sets which node answers queries.', {
    values: ['primary', 'replica', 'nearest'],
  }),
  ownParameter(
    SHARDING.replicas,
    'integer',
    `${REPLICAS_USUAL}`,
    'Sets how many nodes of a distributed cluster hold a range.',
    {
      min: 1,
      max: REPLICAS_MAX,
      context: 'sighup',
    },
  ),
  ownParameter(
    'alopex.sync_timeout',
    'integer',
    '10000',
    'Sets how long commits wait for a replica that does not answer.',
    { unit: 'ms', min: 100, max: 2147483647, context: 'sighup' },
  ),
]
