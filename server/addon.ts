/** The server's native addon (native/), for the files that each know a part of it. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { addonFile } from '../storage/engine/addon-file.ts'

/** undefined where it is not built. Throws when there is one that cannot be loaded. */
export function loadAddon(): unknown {
  const file = addonFile(join(import.meta.dirname, 'native'), 'pump')
  return file === undefined ? undefined : createRequire(import.meta.url)(file)
}
