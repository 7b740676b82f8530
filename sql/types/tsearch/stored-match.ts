/**
 * `vector @@ query` on the bytes of a stored vector (stored-vector.ts). A scan that makes a text of every lexeme first spends most
 * of its time on words that nobody asks for. Phrases and weights need positions, and are left to match.ts.
 */
import type { StoredBody } from '../function.ts'
import type { TsQuery, TsQueryNode } from '../value.ts'

type Test = (bytes: Uint8Array, start: number, end: number) => boolean

const tests = new WeakMap<TsQuery, Test | undefined>()

export const STORED_MATCH: StoredBody<Uint8Array> = {
  stage: (bytes) => bytes,
  run(bytes, start, end, query: TsQuery) {
    let test = tests.get(query)
    if (test === undefined && !tests.has(query)) tests.set(query, (test = query.root && testOf(query.root, 0)))
    return test?.(bytes, start, end)
  },
}

/** Each lexeme of a query goes through the whole vector: large queries are better off with a binary search. */
const DEPTH_MAX = 6

function testOf(node: TsQueryNode, depth: number): Test | undefined {
  if (node.kind === 'phrase' || depth > DEPTH_MAX) return undefined
  if (node.kind === 'lexeme') {
    const wanted = Buffer.from(node.prefix ? node.text : `${node.text}\0`)
    return node.weights === 0 ? (bytes, start, end) => holds(bytes, start, end, wanted) : undefined
  }
  if (node.kind === 'not') {
    const operand = testOf(node.operand, depth + 1)
    return operand && ((bytes, start, end) => !operand(bytes, start, end))
  }
  const [left, right] = [testOf(node.left, depth + 1), testOf(node.right, depth + 1)]
  if (left === undefined || right === undefined) return undefined
  return node.kind === 'and'
    ? (bytes, start, end) => left(bytes, start, end) && right(bytes, start, end)
    : (bytes, start, end) => left(bytes, start, end) || right(bytes, start, end)
}

/** Whether a lexeme, with its closing zero, begins with these bytes. */
function holds(bytes: Uint8Array, start: number, end: number, wanted: Uint8Array): boolean {
  for (let at = start + 4; at < end;) {
    let same = 0
    while (same < wanted.length && bytes[at + same] === wanted[same]) same++
    if (same === wanted.length) return true
    at += same
    while (bytes[at]! > 0) at++
    at += 3 + 2 * ((bytes[at + 1]! << 8) | bytes[at + 2]!)
  }
  return false
}
