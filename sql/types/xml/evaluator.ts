/**
 * The XPath library, fitted to a server. A path's work can grow with any power of the document's size, so each step and each
 * comparison looks up (deadline.ts); and a set of nodes knows its members, where the library would search them for each new one.
 */
import type { Node } from 'slimdom'
import { lookUp, passNode } from '../deadline.ts'
import { type NodeSet, xpath } from './libraries.cjs'

let isFitted = false

export function evaluator(): ReturnType<typeof xpath> {
  const library = xpath()
  if (isFitted) return library
  isFitted = true
  const { PathExpr, XNodeSet } = library
  const { applyStep } = PathExpr
  PathExpr.applyStep = (step, context, node) => {
    lookUp()
    return applyStep(step, context, node)
  }
  const { stringForNode } = XNodeSet.prototype
  XNodeSet.prototype.stringForNode = function (node) {
    passNode()
    return stringForNode.call(this, node)
  }
  XNodeSet.prototype.add = add
  return library
}

function add(this: NodeSet, node: Node): void {
  passNode()
  this.members ??= new Set()
  if (this.members.has(node)) return
  this.members.add(node)
  this.nodes.push(node)
  this.size++
  this.tree = null
}
