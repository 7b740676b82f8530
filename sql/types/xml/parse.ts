/**
 * Whether a text is well-formed XML, and its tree. The parser reads nothing but the text: an external DTD is ignored, an external
 * entity stands for nothing, and entities that expand a text out of proportion are an error.
 */
import type { Document } from 'slimdom'
import { passNode } from '../deadline.ts'
import { SqlError, sqlError } from '../error.ts'
import { checkHeap } from '../heap.ts'
import { dom } from './libraries.cjs'
import { declared } from './markup.ts'

export const NODE = { element: 1, attribute: 2, text: 3, cdata: 4, instruction: 7, comment: 8, document: 9 } as const

/** The libraries' messages go on to quote the input. */
export const reasonOf = (error: unknown): string => (error as Error).message.split('\n', 1)[0]!

let isFitted = false

/** The library does not pause, and a few hundred bytes of entities keep it busy for seconds: it looks up at each attribute and text. */
function parser(): ReturnType<typeof dom> {
  const library = dom()
  if (isFitted) return library
  isFitted = true
  const { hasAttributeNS } = library.Element.prototype
  library.Element.prototype.hasAttributeNS = function (namespace, name) {
    passNode()
    return hasAttributeNS.call(this, namespace, name)
  }
  const { createTextNode } = library.Document.prototype
  library.Document.prototype.createTextNode = function (text) {
    passNode()
    return createTextNode.call(this, text)
  }
  return library
}

/** And at each entity, where it compares the length so far with this, its own default. */
const AT_ENTITIES = {
  entityExpansionThreshold: {
    valueOf() {
      passNode()
      return 1 << 22
    },
  } as number,
}

const NODE_BYTES = 400
const SHORT_MAX = 1 << 16

/** The library builds a tree of up to a hundred times the text's size. */
function checkRoom(xml: string): void {
  if (xml.length <= SHORT_MAX) return
  let nodes = 0
  for (const starts = /<|=["']/g; starts.test(xml);) nodes++
  checkHeap(nodes * NODE_BYTES)
}

/** What is wrong with it; undefined when nothing is. As in PostgreSQL, prefixes need not be declared. */
export function flawOf(xml: string, isDocument: boolean): string | undefined {
  const { body } = declared(xml)
  const { parseXmlDocument, parseXmlFragment } = parser()
  if (/^<\?xml\s/.test(body)) return 'invalid XML declaration'
  checkRoom(xml)
  try {
    if (hasDoctype(body)) {
      parseXmlDocument(body, AT_ENTITIES)
      return undefined
    }
    const { childNodes, childElementCount } = parseXmlFragment(body, {
      ...AT_ENTITIES,
      resolveNamespacePrefix: (prefix) => prefix || undefined,
    })
    const hasText = childNodes.some(
      ({ nodeType, nodeValue }) => nodeType === NODE.cdata || (nodeType === NODE.text && /\S/.test(nodeValue!)),
    )
    return isDocument && (hasText || childElementCount !== 1) ? 'A document has exactly one root element.' : undefined
  } catch (error) {
    if (error instanceof SqlError) throw error
    return reasonOf(error)
  }
}

function hasDoctype(body: string): boolean {
  let at = 0
  for (const [skipped] of body.matchAll(/\s+|<!--.*?-->|<\?.*?\?>/gsy)) at += skipped.length
  return body.startsWith('<!DOCTYPE', at)
}

/** The text itself. Throws 2200M, 2200N. */
export function wellFormed(xml: string, isDocument: boolean): string {
  const detail = flawOf(xml, isDocument)
  if (detail === undefined) return xml
  throw isDocument
    ? sqlError('2200M', 'invalid XML document', { detail })
    : sqlError('2200N', 'invalid XML content', { detail })
}

export function documentOf(xml: string): Document {
  const { parseXmlDocument } = parser()
  checkRoom(xml)
  try {
    return parseXmlDocument(declared(xml).body, AT_ENTITIES)
  } catch (error) {
    if (error instanceof SqlError) throw error
    throw sqlError('2200M', 'could not parse XML document', { detail: reasonOf(error) })
  }
}
