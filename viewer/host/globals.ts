/** What Node has without an import: esbuild puts these names into each file that uses them. */
export { Buffer } from './buffer.ts'

export const process = {
  env: {} as Record<string, string>,
  argv: [] as string[],
  execArgv: [] as string[],
  version: '',
  versions: {} as Record<string, string>,
  platform: 'browser',
  arch: 'wasm',
  pid: 1,
  constrainedMemory: (): number => 0,
  nextTick: (run: () => void): void => queueMicrotask(run),
}

const { port1, port2 } = new MessageChannel()
const waiting: (() => void)[] = []
port1.onmessage = () => waiting.shift()?.()

/** After what the event loop has waiting, sooner than a timer. */
export function setImmediate(run: () => void): { unref(): void } {
  waiting.push(run)
  port2.postMessage(undefined)
  return { unref() {} }
}
export const clearImmediate = (): void => {}

/** With Node's `unref`. The browser takes it for its number. */
const timer = (id: unknown): object => ({
  valueOf: () => id,
  unref() {
    return this
  },
})
export const setTimeout = (run: (...given: unknown[]) => void, ms?: number, ...given: unknown[]): object =>
  timer(globalThis.setTimeout(run, ms, ...given))
export const setInterval = (run: () => void, ms: number): object => timer(globalThis.setInterval(run, ms))
