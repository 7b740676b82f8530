/** Looks for subscriptions every second. What runs them is loaded with the first one. */

import { SUBSCRIPTION_SCHEMA, SUBSCRIPTION_TABLE } from '../../../sql/catalog/descriptors/subscription-schema.ts'
import type { Database } from '../../../sql/session/session.ts'
import { RESUME_WORK } from '../../../sql/session/settings/cluster.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Subscriptions } from './subscriptions.ts'

const LOOK_MS = 1000

export function watchSubscriptions(database: Database, log: Log): void {
  let running: Promise<Subscriptions> | undefined
  const look = async (): Promise<void> => {
    const found = database.trustedTables?.(SUBSCRIPTION_SCHEMA, SUBSCRIPTION_TABLE) ?? []
    const places = found.length > 0 && database.setting(RESUME_WORK) === 'on' ? found : []
    if (places.length > 0)
      running ??= import('./subscriptions.ts').then((loaded) => new loaded.Subscriptions(database, log))
    await (await running)?.look(places)
  }
  setInterval(() => {
    look().catch((error: Error) => log.warn(`could not look for subscriptions: ${error.message}`))
  }, LOOK_MS).unref()
}
