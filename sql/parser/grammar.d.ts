/** What emscripten's factory gives, as far as it is used here. */
export interface Grammar {
  HEAPU8: Uint8Array
  UTF8ToString(pointer: number): string
  _malloc(bytes: number): number
  _free(pointer: number): void
  _wasm_parse_query_raw(text: number): number
  _wasm_free_parse_result(result: number): void
  _wasm_normalize_query(text: number): number
  _wasm_free_detailed_result(result: number): void
}
export type GrammarFactory = (options: {
  instantiateWasm(
    imports: WebAssembly.Imports,
    done: (instance: WebAssembly.Instance, module: WebAssembly.Module) => void,
  ): object
}) => Promise<Grammar>

/** What is wrong with a text. */
export interface Failure {
  readonly message: string
  /** Characters from 1, or 0 when unknown. */
  readonly position: number
  /** Found by junk.js: always 42601. */
  readonly isJunk?: true
}

export function openGrammar(factory: GrammarFactory, compiled: WebAssembly.Module): Promise<Grammar>
/** The tree's text, or what is wrong with the statement. Anything thrown means that the instance is lost. */
export function readTree(grammar: Grammar, sql: string): string | Failure
