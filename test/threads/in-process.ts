/** A database in this process with one more thread, which is made to take whatever it can. A test stands between the two. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { workerThreads } from '../../server/threads/workers.ts'
import { openDatabase } from '../../sql/embedded/database.ts'
import type { ThreadOptions } from '../../sql/executor/exchange/threads.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'

export async function openWithThread(
  threadsOf: (real: ThreadOptions) => ThreadOptions,
  settings: readonly (readonly [string, string])[] = [['force_parallel_mode', 'on']],
) {
  const path = mkdtempSync(join(tmpdir(), 'alopex-threads-'))
  const engine = openRocksEngine({ path })
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  const warnings: string[] = []
  const log = { info() {}, error() {}, warn: (_: object, message: string) => warnings.push(message) }
  const threads = threadsOf(workerThreads(1, { path, spillFolder: path }))
  const database = await openDatabase(kv, { osUser: 'me', settings, log, threads })
  const close = async () => {
    await database.close(0)
    await kv.close()
    await engine.close()
    rmSync(path, { recursive: true })
  }
  return { database, warnings, close }
}
