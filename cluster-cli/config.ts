/** What `alopex-cli config check` finds: what the server would say at its start, without starting it. */
import { ConfigError, readWhatIsRight } from '../server/config/config.ts'
import { wrongSettings } from '../server/config/configuration.ts'

/** Throws ConfigError, which names every wrong line, the first one first. */
export function checkFile(file: string, version: string): void {
  const mistakes: string[] = []
  const config = readWhatIsRight(['--config', file], {}, version, mistakes)
  if (!('text' in config)) mistakes.push(...wrongSettings(config))
  const lineOf = (mistake: string): number => Number(/:(\d+): /.exec(mistake)?.[1] ?? 0)
  if (mistakes.length > 0) throw new ConfigError(mistakes.sort((one, other) => lineOf(one) - lineOf(other)).join('\n'))
}
