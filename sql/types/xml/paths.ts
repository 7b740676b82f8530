/** XPath 1.0 over documents: xpath(), XMLEXISTS and XMLTABLE (manual, 9.15.3). */
import { LRUCache } from 'lru-cache'
import type { Element, Node } from 'slimdom'
import { lookUp, passNode } from '../deadline.ts'
import { SqlError, sqlError } from '../error.ts'
import { type CallInfo, type FunctionTable, scalar, set } from '../function.ts'
import { float8ToText } from '../number/float-text.ts'
import { OID } from '../oids.ts'
import { ArrayValue, RecordValue, type Value } from '../value.ts'
import { type ColumnMode, grouped } from './catalog-rows.ts'
import { evaluator, numberText, ownFunction } from './evaluator.ts'
import { type CompiledPath, dom } from './libraries.cjs'
import { escapeText } from './markup.ts'
import { documentOf, NODE, reasonOf } from './parse.ts'

type Found = Node[] | string | number | boolean
type Namespaces = readonly (readonly Value[])[]

/** A literal; blanks that the library does not expect; a number with an exponent, which PostgreSQL takes and XPath 1.0 has not. */
const LOOSE =
  /("[^"]*"|'[^']*')|(?<!\s)\s+(?=\(|::)|(?<=\(|::|@)\s+|(?=[\d.])(?<![\w.\P{ASCII}]|[a-z_\P{ASCII}][\d.-]*-)(\d+\.?\d*|\.\d+)e([+-]?\d+)/giu

const tightened = (path: string): string =>
  path.replaceAll(LOOSE, (_, literal?: string, digits?: string, exponent?: string) => {
    if (digits === undefined) return literal ?? ''
    const number = Number(`${digits}e${exponent}`)
    return Number.isFinite(number)
      ? number.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 17 })
      : '(1 div 0)'
  })

const compiled = new LRUCache<string, CompiledPath>({
  max: 256,
  memoMethod(path) {
    try {
      return evaluator().parse(tightened(path))
    } catch (error) {
      throw sqlError('XX000', 'invalid XPath expression', { detail: reasonOf(error) })
    }
  },
})

const failed = (detail: string) => sqlError('XX000', 'could not create XPath object', { detail })

/** Evaluates paths in one document, from its root or from a node of it. */
function searcher(xml: string, given: Namespaces): (path: string, from?: Node) => Found {
  const document = documentOf(xml)
  const places = numbered(document)
  const { XNodeSet, XNumber, XBoolean } = evaluator()
  const namespaces = (prefix: string): string => {
    if (prefix === 'xml') return 'http://www.w3.org/XML/1998/namespace'
    const uri = given.findLast(([name]) => name === prefix)?.[1]
    if (uri === undefined) throw failed('Undefined namespace prefix')
    return uri as string
  }
  return (path, node = document) => {
    try {
      const result = compiled.memo(path).evaluate({ node, namespaces, functions: ownFunction })
      if (result instanceof XNumber) return result.numberValue()
      if (result instanceof XBoolean) return result.booleanValue()
      if (!(result instanceof XNodeSet)) return result.stringValue()
      return result.toUnsortedArray().sort((a, b) => (places.get(a) ?? 0) - (places.get(b) ?? 0))
    } catch (error) {
      throw error instanceof SqlError ? error : failed(reasonOf(error))
    }
  }
}

const PRECEDING = 2
const FOLLOWING = 4

/**
 * The nodes' places in document order. Fits the tree to XPath on the way: two nodes are compared by their places and not by a walk,
 * and the attribute axis, which reads `item`, finds attributes.
 */
function numbered(document: Node): ReadonlyMap<Node, number> {
  const places = new Map<Node, number>()
  function compare(this: Node, other: Node): number {
    return places.get(other)! < places.get(this)! ? PRECEDING : FOLLOWING
  }
  const visit = (node: Node): void => {
    passNode()
    places.set(node, places.size)
    node.compareDocumentPosition = compare
    if (node.nodeType === NODE.element) Object.assign((node as Element).attributes, { item }).forEach(visit)
    node.childNodes.forEach(visit)
  }
  visit(document)
  return places
}

function item(this: Element['attributes'], at: number): object {
  return this[at]!
}

function markupOf(node: Node): string {
  if (node.nodeType === NODE.document) return node.childNodes.map((each) => `${markupOf(each)}\n`).join('')
  const isMarkup = [NODE.element, NODE.cdata, NODE.instruction, NODE.comment].some((type) => type === node.nodeType)
  // A bare carriage return would be read as a line feed.
  return isMarkup ? dom().serializeToWellFormedString(node).replaceAll('\r', '&#13;') : escapeText(node.nodeValue ?? '')
}

function search(path: string, xml: string, namespaces = ArrayValue.of([])): Found {
  const { elements, dimensions } = namespaces
  if (dimensions.length > 0 && (dimensions.length !== 2 || dimensions[1] !== 2))
    throw sqlError('22000', 'invalid array for XML namespace mapping', {
      detail: 'The array must be two-dimensional with length of the second axis equal to 2.',
    })
  if (elements.includes(null)) throw sqlError('22004', 'neither namespace name nor URI may be null')
  if (path === '') throw sqlError('22000', 'empty XPath expression')
  return searcher(xml, grouped(elements, 2))(path)
}

const selected = scalar((path: string, xml: string, namespaces: ArrayValue) => {
  const found = search(path, xml, namespaces)
  if (Array.isArray(found)) return ArrayValue.of(found.map(markupOf))
  return ArrayValue.of([typeof found === 'number' ? float8ToText(found, 1) : escapeText(String(found))])
})
const exists = scalar((path: string, xml: string, namespaces: ArrayValue) => {
  const found = search(path, xml, namespaces)
  return !Array.isArray(found) || found.length > 0
})

const NUMBERS: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8, OID.float4, OID.float8, OID.numeric])

/** What a column's input function is given; undefined when the path found nothing. */
function columnText(found: Found, type: number): string | undefined {
  if (typeof found === 'boolean' && NUMBERS.has(type)) return String(Number(found))
  if (typeof found === 'number') return numberText(found)
  if (!Array.isArray(found)) return type === OID.xml ? escapeText(String(found)) : String(found)
  const [first, second] = found
  if (first === undefined) return undefined
  if (type === OID.xml) return found.map(markupOf).join('')
  if (second !== undefined) throw sqlError('21000', 'more than one value returned by column XPath expression')
  return (
    first.textContent ??
    first.nodeValue ??
    first.childNodes.find(({ nodeType }) => nodeType === NODE.element)?.textContent ??
    ''
  )
}

function checkedPath(path: string | null, of: 'row' | 'column'): string {
  if (path === null) throw sqlError('22004', `${of} filter expression must not be null`)
  if (path === '') throw sqlError('22000', `${of} path filter must not be empty string`)
  return path
}

function* tableRows({ columns, context }: CallInfo, args: readonly Value[]): Iterable<Value> {
  const [rowPath, xml, count, ...rest] = args as [string | null, string | null, number, ...Value[]]
  if (xml === null) return
  const namespaces = grouped(rest.slice(0, 2 * count), 2)
  for (const [prefix, uri] of namespaces) {
    if (uri === null) throw sqlError('22004', 'namespace URI must not be null')
    if (prefix === null) throw sqlError('0A000', 'DEFAULT namespace is not supported')
  }
  const definitions = grouped(rest.slice(2 * count), 4) as [string, ColumnMode, string | null, Value][]
  const types = columns!.map(({ type }) => type)
  const find = searcher(xml, namespaces)
  const rows = find(checkedPath(rowPath, 'row'))
  for (const [ordinal, node] of (Array.isArray(rows) ? rows : []).entries()) {
    lookUp()
    const values = definitions.map(([name, mode, path, otherwise], i) => {
      if (mode === 'ordinality') return ordinal + 1
      const { type, typmod } = columns![i]!
      const text = columnText(find(checkedPath(path, 'column'), node), type)
      const value = text === undefined ? otherwise : context.type(type).input(text, typmod, context)
      if (value === null && mode === 'not null') throw sqlError('22004', `null is not allowed in column "${name}"`)
      return value
    })
    yield new RecordValue(values, types)
  }
}

export const XPATH_FUNCTIONS: FunctionTable = {
  xpath: selected,
  'xpath(text,xml)': selected,
  xmlexists: exists,
  xpath_exists: exists,
  'xpath_exists(text,xml)': exists,
  alopex_xml_table: set(
    (call) =>
      (...args: Value[]) =>
        tableRows(call, args),
  ),
}
