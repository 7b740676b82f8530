/** A file of the engine's as a script: compressed, in base64. So every bundler and web server takes it along. */
import { decompress } from 'lzma1'

export type Pack = () => Promise<{ readonly default: string }>

export async function bytesOf(pack: Pack): Promise<Uint8Array> {
  return decompress(Uint8Array.from(atob((await pack()).default), (letter) => letter.charCodeAt(0)))
}
