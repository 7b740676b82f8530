/** The command `alopex-server`: options in, a serving process out. What the user can put right is one line on stderr and exit code 1. */
import { createRequire } from 'node:module'
import { SqlError } from '../sql/types/error.ts'
import { ConfigError, readConfig } from './config/config.ts'
import { serve } from './serve.ts'
import { avoidHugePages } from './socket-pump.ts'

const { version } = createRequire(import.meta.url)('../package.json') as { version: string }

export async function main(args: readonly string[]): Promise<void> {
  try {
    if (args[0] === 'import') {
      const { importHere } = await import('./transfer/command.ts')
      await importHere(args.slice(1), process.env)
      return
    }
    const config = readConfig(args, process.env, version)
    if ('text' in config) {
      process.stdout.write(config.text)
      return
    }
    if (/^(?:off|false|no|0)$/i.test(config.settings.get('huge_pages') ?? '')) avoidHugePages()
    // Loaded only when it is needed: --help and --version answer without the store's code.
    const { openTopology } = await import('./topology.ts')
    await serve(config, version, openTopology)
  } catch (error) {
    const expected = error instanceof ConfigError || error instanceof SqlError
    const text = expected ? error.message : ((error as Error).stack ?? String(error))
    process.stderr.write(`alopex-server: ${expected ? text.replaceAll('\n', '\nalopex-server: ') : text}\n`)
    process.exit(1)
  }
}
