/** Which of the files in a data folder are the store's own. */
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { ConfigError } from './config/config.ts'

/** What the engine and a database make in their folder. People keep other things there: certificates, settings, backups. */
const MADE_BY_STORE = [
  /^(?:CURRENT|IDENTITY|LOCK|LOG|LOG\.old\.\d+|MANIFEST-\d+|OPTIONS-\d+(?:\.dbtmp)?|\d{6,}\.(?:sst|log|dbtmp)(?:\.trash)?)$/,
  /^(?:synced-\d+-\d+|.+\.ingest|reserve|vector|checkpoints\.tmp|incoming\.tmp|sync-mark|backup-marks)$/,
]

export const isMadeByStore = (name: string): boolean => MADE_BY_STORE.some((pattern) => pattern.test(name))

/** Of a path that a command is about to write over. */
export function refuseStoreFile(path: string): void {
  const [folder, name] = [dirname(path), basename(path)]
  if ((isMadeByStore(name) || name === 'node.json') && existsSync(join(folder, 'CURRENT')))
    throw new ConfigError(`${name} is one of the store's own names in the data folder ${folder}: choose another`)
}
