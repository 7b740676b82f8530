/** How many cores the process may use: those it is allowed to run on, and no more than its control group's quota is worth. And how many of them are free. */
import { readFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'

export const THREADS_MAX = 64
export const AUTO_THREADS_MAX = 16

/** A reading that is older says nothing about now. */
const READING_MS_MAX = 1000

const ownCores = (): number => Math.min(availableParallelism(), coresOfQuota(contentOf))

export const autoThreads = (): number => Math.min(ownCores(), AUTO_THREADS_MAX)

/**
 * Gives what says how many cores were idle since it was last asked, of the machine's and of the process's own; 0 after a pause.
 * `waitingMs`: the processor time so far in which the process has only waited.
 */
export function freeCoresMeter(waitingMs: () => number): () => number {
  let cores: number | undefined
  let last = { at: Number.NEGATIVE_INFINITY, idleMs: 0, usedMs: 0 }
  return () => {
    const { user, system } = process.cpuUsage()
    const before = last
    const waited = waitingMs()
    last = { at: performance.now(), idleMs: idleMs() + waited, usedMs: (user + system) / 1000 - waited }
    const ms = last.at - before.at
    if (ms > READING_MS_MAX) return 0
    cores ??= ownCores()
    return Math.min((last.idleMs - before.idleMs) / ms, cores - (last.usedMs - before.usedMs) / ms)
  }
}

/** Of all the machine's cores. On Linux `cpus()` would also ask each for its frequency, which can take milliseconds. */
function idleMs(): number {
  const ticks = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/.exec(contentOf('/proc/stat'))
  if (ticks === null) return cpus().reduce((sum, { times }) => sum + times.idle, 0)
  return (Number(ticks[1]) + Number(ticks[2])) * 10
}

/** The tightest quota of the process's group and those above it, in whole cores; Infinity without one. `read` gives '' for no file. */
export function coresOfQuota(read: (file: string) => string): number {
  const names = (/^0::(.*)$/m.exec(read('/proc/self/cgroup'))?.[1] ?? '').split('/').filter((name) => name !== '')
  const quotas = [
    ...Array.from({ length: names.length + 1 }, (_, depth) =>
      read(['/sys/fs/cgroup', ...names.slice(0, depth), 'cpu.max'].join('/')).split(' '),
    ),
    // The first version of control groups.
    [read('/sys/fs/cgroup/cpu/cpu.cfs_quota_us'), read('/sys/fs/cgroup/cpu/cpu.cfs_period_us')],
  ]
  const cores = quotas.map(([quota, period]) => Number(quota) / Number(period)).filter((share) => share > 0)
  return Math.ceil(Math.min(...cores))
}

function contentOf(file: string): string {
  try {
    return readFileSync(file, 'utf8')
  } catch (error) {
    if (!['ENOENT', 'ENOTDIR', 'EACCES', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? ''))
      throw error
    return ''
  }
}
