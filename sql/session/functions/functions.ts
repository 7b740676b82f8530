/** Functions that ask the session or the server: installSessionFunctions() puts them among the other function bodies. */
import { install } from '../../types/function.ts'
import { ACTIVITY_FUNCTIONS } from './activity-functions.ts'
import { BACKUP_FUNCTIONS } from './backup-functions.ts'
import { CLUSTER_FUNCTIONS } from './cluster-functions.ts'
import { EVENT_TRIGGER_FUNCTIONS } from './event-trigger-functions.ts'
import { INDEX_FUNCTIONS } from './index-functions.ts'
import { LARGE_OBJECT_FUNCTIONS } from './large-object-functions.ts'
import { LOCK_FUNCTIONS } from './lock-functions.ts'
import { PROGRESS_FUNCTIONS } from './progress-functions.ts'
import { RANGE_FUNCTIONS } from './range-functions.ts'
import { ROUTE_FUNCTION } from './route-function.ts'
import { SEQUENCE_FUNCTIONS } from './sequence-functions.ts'
import { SERVER_FUNCTIONS } from './server-functions.ts'
import { SETTING_FUNCTIONS } from './setting-functions.ts'
import { SHARDING_FUNCTIONS } from './sharding-functions.ts'
import { SPREAD_FUNCTIONS } from './spread-functions.ts'
import { STATISTICS_FUNCTIONS } from './statistics-functions.ts'
import { STORE_FUNCTIONS } from './store-functions.ts'
import { TRANSACTION_FUNCTIONS } from './transaction-functions.ts'
import { VECTOR_FUNCTIONS } from './vector-functions.ts'

export function installSessionFunctions(): void {
  for (const table of [
    SERVER_FUNCTIONS,
    EVENT_TRIGGER_FUNCTIONS,
    SETTING_FUNCTIONS,
    SEQUENCE_FUNCTIONS,
    LARGE_OBJECT_FUNCTIONS,
    LOCK_FUNCTIONS,
    INDEX_FUNCTIONS,
    STATISTICS_FUNCTIONS,
    ACTIVITY_FUNCTIONS,
    VECTOR_FUNCTIONS,
    PROGRESS_FUNCTIONS,
    BACKUP_FUNCTIONS,
    CLUSTER_FUNCTIONS,
    RANGE_FUNCTIONS,
    SHARDING_FUNCTIONS,
    ROUTE_FUNCTION,
    SPREAD_FUNCTIONS,
    TRANSACTION_FUNCTIONS,
    STORE_FUNCTIONS,
  ])
    install(table)
}
