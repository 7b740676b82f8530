/** One of the server's other threads: opens the store that the process has open already, and runs what it is sent (workers.ts). */
import { parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { serveFragments } from '../../sql/embedded/fragments.ts'
import { Mirrors } from '../../sql/embedded/mirrors.ts'
import type { Order } from '../../sql/executor/exchange/messages.ts'
import { shareHeaps } from '../../sql/types/heap.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { readerAt } from '../../storage/kv/reader.ts'
import { serveLoans } from './borrower.ts'
import { packageVersion, type ThreadData } from './workers.ts'

export async function serveThread(): Promise<void> {
  const { path, spillFolder, reports, answers, bell, heaps, line, version: running } = workerData as ThreadData
  const version = packageVersion()
  if (running !== version) throw new Error(`version ${version} was installed while ${running} runs: restart the server`)
  shareHeaps(heaps)
  const local = openRocksEngine({ path })
  const engine = line === undefined ? local : (await import('../cluster/far/line.ts')).threadEngineOver(local, line)
  const mirrors = new Mirrors({
    readerAt: (snapshot, ahead) => readerAt(engine, snapshot, ahead),
    report: (report) => reports.postMessage(report, report.kind === 'rows' ? [report.rows.buffer as ArrayBuffer] : []),
    answer() {
      while (Atomics.exchange(bell, 0, 0) === 0) Atomics.wait(bell, 0, 0)
      return receiveMessageOnPort(answers)!.message as unknown
    },
  })
  mirrors.furnishThread(spillFolder)
  const [jobs, loans] = [serveFragments(mirrors, { sliceMs: 4, staysInProcess: true }), serveLoans(mirrors)]
  parentPort!.on('message', (order: Order) => ('job' in order ? jobs(order) : loans(order)))
  mirrors.host.report({ kind: 'ready' })
}
