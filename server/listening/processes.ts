/** Whether the process whose number was left in a data folder still runs. */
export function isAnotherProcess(pid: number): boolean {
  // In a container each start has the same number.
  if (!(pid > 0) || pid === process.pid) return false
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
