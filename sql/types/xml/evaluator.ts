/**
 * The XPath library, fitted to a server. A path's work can grow with any power of the document's size, so each step and each
 * comparison looks up (deadline.ts); and a set of nodes knows its members, where the library would search them for each new one.
 */
import type { Attr, Node } from 'slimdom'
import { lookUp, passNode } from '../deadline.ts'
import { entryOf } from '../entry.ts'
import { float8ToText } from '../number/float-text.ts'
import { charLength, sliceChars } from '../text/chars.ts'
import { type NodeSet, type PathFunction, type Step, xpath } from './libraries.cjs'

let isFitted = false

export function evaluator(): ReturnType<typeof xpath> {
  const library = xpath()
  if (isFitted) return library
  isFitted = true
  const { NodeTest, PathExpr, Step: axes, XNodeSet, XNumber } = library
  const { applyStep, applySteps } = PathExpr
  PathExpr.applyStep = (step, context, node) => {
    lookUp()
    // The library's `.` does not find a namespace.
    if (step.axis === axes.SELF && step.nodeTest.type === NodeTest.NODE) return [node]
    return upToPosition(step, context, node) ?? ofAxis(step, applyStep(step, context, node))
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
  XNumber.prototype.numberFormat = NUMBER
  XNumber.prototype.toString = function () {
    return numberText(this.num)
  }
  return library
}

/** To XPath a namespace declaration is no attribute, and a name or `*` means elements on all axes but those two. */
function ofAxis({ axis, nodeTest }: Step, nodes: Node[]): Node[] {
  const { Step: axes, NodeTest } = xpath()
  if (axis === axes.ATTRIBUTE) return nodes.filter((node) => (node as Attr).namespaceURI !== XMLNS)
  const beginsWithSelf = axis === axes.SELF || axis === axes.ANCESTORORSELF || axis === axes.DESCENDANTORSELF
  if (!beginsWithSelf || nodeTest.type === NodeTest.NODE) return nodes
  return nodes.filter((node) => !('ownerElement' in node))
}
const XMLNS = 'http://www.w3.org/2000/xmlns/'

/** libxml2, and so PostgreSQL, reads an exponent too. */
const NUMBER = /^[ \t\r\n]*-?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?[ \t\r\n]*$/

/** Fractions are rounded as libxml2 rounds them: 0.1 + 0.2 is 0.3. Whole numbers keep all their digits. */
export function numberText(n: number): string {
  if (Number.isInteger(n) || !Number.isFinite(n)) return String(n)
  const size = Math.abs(n)
  if (size < 1e-5) return float8ToText(n, 0)
  return String(Number(n.toPrecision(size >= 1 && size < 10 ? 16 : 15)))
}

const FUNCTIONS: Readonly<Record<string, PathFunction>> = {
  // The library's calls a text `#text`.
  'local-name'({ contextNode }, ...args) {
    if (args.length > 1) throw new Error('Invalid number of arguments')
    const name = (args[0] === undefined ? contextNode : (args[0] as NodeSet).first())?.nodeName ?? ''
    return name.startsWith('#') ? '' : name.slice(name.indexOf(':') + 1)
  },
  // These count characters, where the library's count UTF-16 units.
  'string-length'({ contextNode }, ...args) {
    if (args.length > 1) throw new Error('Invalid number of arguments')
    return charLength(args[0]?.stringValue() ?? xpath().XNodeSet.prototype.stringForNode(contextNode))
  },
  substring(_, ...args) {
    const [text, start, length] = args
    if (text === undefined || start === undefined || args.length > 3) throw new Error('Invalid number of arguments')
    const first = Math.round(start.numberValue())
    const end = length === undefined ? Infinity : first + Math.round(length.numberValue())
    const from = Math.max(first, 1)
    return from < end ? sliceChars(text.stringValue(), from - 1, end - 1) : ''
  },
}

export const ownFunction = (name: string, namespace: string): PathFunction | undefined =>
  namespace === '' ? entryOf(FUNCTIONS, name) : undefined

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
