/** Bytes as a script, for host/pack.ts. LZMA saves a quarter over gzip; it takes seconds, so results are kept between builds. */
import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { compress } from 'lzma1'
import { writeWhole } from '../server/bin/script-file.cjs'

const LEVEL = 5

export async function packed(contents) {
  const name = createHash('sha256').update(contents).digest('hex')
  const file = fileURLToPath(new URL(`../node_modules/.cache/alopex-viewer/${name}.lzma`, import.meta.url))
  if (!existsSync(file)) await writeWhole(file, compress(Buffer.from(contents), LEVEL))
  return `export default "${readFileSync(file, 'base64')}"`
}
