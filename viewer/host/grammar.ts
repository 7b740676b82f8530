/** PostgreSQL's grammar in a browser, in place of sql/parser/library.ts: whoever imports the parser has waited for `openGrammar`. */
import loaded from 'libpg-query/wasm/libpg-query.js'
import type { GrammarFactory } from '../../sql/parser/grammar.js'
import { bytesOf, type Pack } from './pack.ts'

export const factory = loaded as GrammarFactory
export const factoryFile = ''
export let compiled: WebAssembly.Module

export async function openGrammar(pack: Pack): Promise<void> {
  compiled = await WebAssembly.compile((await bytesOf(pack)) as Uint8Array<ArrayBuffer>)
}
