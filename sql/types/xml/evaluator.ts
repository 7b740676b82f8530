/**
 * The XPath library, fitted to a server. A path's work can grow with any power of the document's size, so each step and each
 * comparison looks up (deadline.ts); and a set of nodes knows its members, where the library would search them for each new one.
 */
import type { Node } from 'slimdom'
import { lookUp, passNode } from '../deadline.ts'
import { type NodeSet, type Step, xpath } from './libraries.cjs'

let isFitted = false

export function evaluator(): ReturnType<typeof xpath> {
  const library = xpath()
  if (isFitted) return library
  isFitted = true
  const { PathExpr, XNodeSet } = library
  const { applyStep, applySteps } = PathExpr
  PathExpr.applyStep = (step, context, node) => {
    lookUp()
    return upToPosition(step, context, node) ?? applyStep(step, context, node)
  }
  // The library would go on from a node once for each way that leads to it.
  PathExpr.applySteps = (steps, context, nodes) =>
    steps.reduce((from, step) => applySteps([step], context, from.length > 1 ? [...new Set(from)] : from), nodes)
  const { stringForNode } = XNodeSet.prototype
  XNodeSet.prototype.stringForNode = function (node) {
    passNode()
    return stringForNode.call(this, node)
  }
  XNodeSet.prototype.add = add
  return library
}

/** The first n nodes of a step such as `row[n]` or `preceding-sibling::*[n]`; undefined for other steps. */
function upToPosition({ axis, nodeTest, predicates }: Step, context: unknown, from: Node): Node[] | undefined {
  const { Step: axes, XNumber } = xpath()
  const position = predicates[0]?.filter
  if (!(position instanceof XNumber)) return undefined
  if (axis !== axes.CHILD && axis !== axes.FOLLOWINGSIBLING && axis !== axes.PRECEDINGSIBLING) return undefined
  const onward = axis === axes.PRECEDINGSIBLING ? 'previousSibling' : 'nextSibling'
  const found: Node[] = []
  let node = axis === axes.CHILD ? from.firstChild : from[onward]
  for (; node && found.length < position.num; node = node[onward]) if (nodeTest.matches(node, context)) found.push(node)
  return found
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
