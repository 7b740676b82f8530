/** The names in a data folder: the store's, the node's, and all others, which are people's. */
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { ConfigError } from './config/config.ts'

/** There while a folder is being copied anew: what is in it is not whole. While the old store is being set aside, it says where. */
export const UNFINISHED = 'unfinished-copy'
/** Before a time: a store whose last commits the others have not. */
export const ASIDE = 'replaced-'
export const SETTINGS = 'alopex.auto.toml'
/** Says which process has the folder while the store is closed for a copy (cluster/store/claim.ts). */
export const CLAIM = 'claimed-by'
/** Where other processes ask for the store (server/listening/visitors.ts). */
export const VISITORS = 'visitors'
/** Of the node, not of its store. */
const STAYS: ReadonlySet<string> = new Set(['node.json', UNFINISHED, SETTINGS, CLAIM, VISITORS])

/** What the engine and a database make in their folder. People keep other things there: certificates, settings, backups. */
const MADE_BY_STORE = [
  /^(?:CURRENT|IDENTITY|LOCK|LOG|LOG\.old\.\d+|MANIFEST-\d+|OPTIONS-\d+(?:\.dbtmp)?|\d{6,}\.(?:sst|log|dbtmp)(?:\.trash)?)$/,
  /^(?:synced-\d+-\d+|.+\.ingest|reserve|vector|checkpoints\.tmp|incoming\.tmp|sync-mark|backup-marks)$/,
]

const isMadeByStore = (name: string): boolean => MADE_BY_STORE.some((pattern) => pattern.test(name))

/** Of a file that arrives. */
export const isOfStore = (name: string): boolean => !STAYS.has(name) && !name.startsWith(ASIDE)
/** What has to make way for another store. */
export const storeFiles = async (folder: string): Promise<readonly string[]> =>
  (await readdir(folder)).filter(isMadeByStore)

/** Of a path that a command is about to write over. */
export function refuseStoreFile(path: string): void {
  const [folder, name] = [dirname(path), basename(path)]
  if ((isMadeByStore(name) || STAYS.has(name)) && existsSync(join(folder, 'CURRENT')))
    throw new ConfigError(`${name} is one of the store's own names in the data folder ${folder}: choose another`)
}
