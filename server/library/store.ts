/** Opens the database behind the library: of a folder as the server does, or in memory. */
import { devNull } from 'node:os'
import { resolve } from 'node:path'
import { openDatabase } from '../../sql/embedded/database.ts'
import { registerForeignTables } from '../../sql/foreign/foreign.ts'
import type { Layer } from '../../sql/session/settings/settings.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { type Config, readConfig } from '../config/config.ts'
import { ServerConfiguration } from '../config/configuration.ts'
import { connectForeign } from '../foreign-link.ts'
import { memoryLeft } from '../limits/memory.ts'
import { receiveVisitors } from '../listening/visitors.ts'
import { createLog } from '../monitoring/log.ts'
import type { Topology } from '../serve.ts'
import { openTopology } from '../topology.ts'
import type { DatabaseOptions } from './config.ts'
import { Wakefulness } from './wakefulness.ts'

export const MEMORY = ':memory:'
/** A program's own output is its own: only what an operator has to know is written to stderr. */
const LOG_LEVEL = 'error'

export interface Store extends Topology {
  /** None in memory, where no guest comes. */
  readonly wakefulness?: Wakefulness
}

/** `leave` is called while a server asks for the folder. */
export function openStore(options: DatabaseOptions, leave: () => void): Promise<Store> {
  return options.path === MEMORY ? openMemory(options.settings, createLog(LOG_LEVEL)) : openFolder(options, leave)
}

async function openFolder({ path, settings }: DatabaseOptions, leave: () => void): Promise<Store> {
  const log = createLog(LOG_LEVEL)
  const said = [...settings].flatMap(([name, value]) => ['-c', `${name}=${value}`])
  const args = ['--data', path, '--config', devNull, '--log-level', LOG_LEVEL, ...said]
  const config = { ...(readConfig(args, {}, '') as Config), isProgram: true }
  const { database, flush, close } = await openTopology(config, log, new ServerConfiguration(config, log))
  const visitors = receiveVisitors(resolve(path), database, log, leave)
  const wakefulness = new Wakefulness(visitors.hasGuests)
  visitors.onGuest = wakefulness.look
  return {
    database,
    wakefulness,
    async close(graceMs) {
      const end = performance.now() + graceMs
      // A guest that is turned away now finds the store by itself.
      log.level = 'silent'
      await visitors.close(graceMs)
      wakefulness.close()
      log.level = LOG_LEVEL
      await flush?.().catch((error: Error) => log.error(`the next start will replay the log: ${error.message}`))
      // Background work that is cut off would be logged as FATAL. A failure to close is thrown.
      log.level = 'silent'
      await close(Math.max(0, end - performance.now()))
    },
  }
}

async function openMemory(said: ReadonlyMap<string, string>, log: ReturnType<typeof createLog>): Promise<Topology> {
  const engine = openMemoryEngine()
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine), memoryLeft })
  const settings = [...said].map(([name, value]): Layer => [name, value, { source: 'command line' }])
  registerForeignTables(connectForeign)
  const database = await openDatabase(kv, { osUser: 'alopex', settings, log })
  return {
    database,
    async close(graceMs) {
      // As with a folder.
      log.level = 'silent'
      await database.close(graceMs)
      await kv.close()
      await engine.close()
    },
  }
}
