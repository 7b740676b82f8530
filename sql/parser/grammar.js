/**
 * One instance of PostgreSQL's grammar (libpg-query as WebAssembly): a text to its tree, written as JSON. Plain JavaScript, so
 * that a thread can run it as it is (thread.js); its types are in grammar.d.ts.
 */
import { findJunk } from './junk.js'
import { disguiseLaterWords } from './later-words.js'
import { tokensOf } from '../types/text/tokens.js'

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export const openGrammar = (factory, compiled) =>
  factory({
    instantiateWasm(imports, done) {
      const instance = new WebAssembly.Instance(compiled, imports)
      done(instance, compiled)
      return instance.exports
    },
  })

/** The tree's text, or what is wrong with the statement. Anything thrown means that the instance is lost. */
export function readTree(module, sql) {
  const junk = findJunk(sql)
  let tree = treeOf(module, sql)
  let text = sql
  if (tree.message?.startsWith(`syntax error at or near "'`) && sql.includes('--'))
    tree = treeOf(module, (text = withoutLineComments(sql)))
  if (tree.message?.startsWith('syntax error') && /\bjson\b/i.test(sql)) {
    const other = treeOf(module, text, true)
    if (typeof other === 'string' || other.position > tree.position) tree = other
  }
  if (junk === undefined) return tree
  const isBefore = typeof tree !== 'string' && tree.position > 0 && tree.position < junk.position
  return isBefore ? tree : { ...junk, isJunk: true }
}

/** A string goes on in the next line, also behind a comment, which libpg-query misses. Trees tell places in bytes. */
function withoutLineComments(sql) {
  let text = ''
  let end = 0
  for (const token of tokensOf(sql)) {
    if (!token.text.startsWith('--')) continue
    text += sql.slice(end, token.at) + ' '.repeat(encoder.encode(token.text).length)
    end = token.at + token.text.length
  }
  return text + sql.slice(end)
}

function treeOf(module, sql, isAnyJson = false) {
  if (sql.includes('\0')) return { message: 'invalid byte sequence for encoding "UTF8": 0x00', position: 0 }
  const disguised = disguiseLaterWords(sql, isAnyJson)
  const capacity = sql.length * 3 + 1
  const text = module._malloc(capacity)
  let result = 0
  try {
    const { written } = encoder.encodeInto(disguised?.sql ?? sql, module.HEAPU8.subarray(text, text + capacity))
    module.HEAPU8[text + written] = 0
    result = module._wasm_parse_query_raw(text)
    const words = new Int32Array(module.HEAPU8.buffer)
    const tree = words[result >> 2]
    const failure = words[(result + 8) >> 2]
    if (failure !== 0) {
      const at = failure >> 2
      const message = module.UTF8ToString(words[at])
      return { message: disguised?.reveal(message) ?? message, position: words[at + 4] }
    }
    const heap = module.HEAPU8
    const json = decoder.decode(heap.subarray(tree, heap.indexOf(0, tree)))
    return disguised?.reveal(json) ?? json
  } finally {
    if (result !== 0) module._wasm_free_parse_result(result)
    module._free(text)
  }
}
