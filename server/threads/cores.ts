/** How many cores the process may use: those it is allowed to run on, and no more than its control group's quota is worth. */
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'

export const THREADS_MAX = 64
export const AUTO_THREADS_MAX = 16

export const autoThreads = (): number => Math.min(availableParallelism(), coresOfQuota(contentOf), AUTO_THREADS_MAX)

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
    if (!['ENOENT', 'ENOTDIR', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return ''
  }
}
