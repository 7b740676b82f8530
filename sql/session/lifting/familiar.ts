/**
 * A string of several statements has to be free of syntax errors before its first one runs. Where each of them is familiar, that is
 * known without the grammar, which would take a third of the time:
 *
 *     begin; set local app.tenant = 7; select … where id = 7; commit
 *
 * The cut at semicolons need not know every kind of quote: a wrong one leaves a piece that is no statement, so not a familiar one.
 */
import type { Node } from '@pgsql/types'
import { LRUCache } from 'lru-cache'
import { parseAtOnce } from '../../parser/parser.ts'
import type { StatementCache } from '../statement-cache.ts'
import { shapeOf } from './shape.ts'

export interface Piece {
  readonly text: string
  readonly node: Node
  /** The tree is that of a query like this one: its literals and places may differ. */
  readonly isBorrowed?: boolean
}

const STRING_MAX = 8000
const PIECES = /(?:[^;']+|'[^']*'?)+/g
/** Their errors name no place, so they can be parsed apart. */
const CONTROL = /^(?:begin|start|commit|end|rollback|savepoint|release|set|reset)\b/i
const controls = new LRUCache<string, Node>({ max: 200 })

/** Undefined: the string has to be parsed. */
export function familiarPieces(sql: string, cache: StatementCache): Piece[] | undefined {
  // Only a line comment can be cut and still leave a statement.
  if (sql.length > STRING_MAX || !sql.includes(';') || sql.includes('--')) return undefined
  const texts = (sql.match(PIECES) ?? []).map((text) => text.replace(/^[ \t\r\n]+/, '')).filter((text) => text !== '')
  if (texts.length < 2) return undefined
  const pieces: Piece[] = []
  for (const text of texts) {
    const isBorrowed = !CONTROL.test(text)
    const node = isBorrowed ? keptTree(text, cache) : controlTree(text)
    if (node === undefined) return undefined
    pieces.push({ text, node, isBorrowed })
  }
  return pieces
}

function keptTree(text: string, cache: StatementCache): Node | undefined {
  const shape = shapeOf(text)
  const statement = (shape && cache.shapes.find(shape))?.statement ?? cache.simple.get(text)
  // ALTER CLUSTER is a query only when it stands alone.
  return statement?.isQuery === true && !/\balter\b/i.test(text) ? statement.node : undefined
}

function controlTree(text: string): Node | undefined {
  let node = controls.get(text)
  if (node === undefined) controls.set(text, (node = parseAtOnce(text)))
  return node
}
