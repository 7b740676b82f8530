/** A command that is interrupted leaves no half of its work behind. */
import { rmSync } from 'node:fs'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const

/** The signal then ends the process as it would have. Gives what calls that off. */
export function removeOnSignal(folder: string): () => void {
  const spare = (): void => {
    for (const signal of SIGNALS) process.off(signal, remove)
  }
  const remove = (signal: NodeJS.Signals): void => {
    // First: a signal that goes to the process and to its group comes twice.
    rmSync(folder, { recursive: true, force: true, maxRetries: 2 })
    spare()
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.on(signal, remove)
  return spare
}
