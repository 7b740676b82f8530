/**
 * A jsonb that was read from a row keeps its bytes, and makes its tree when somebody asks for all of it. Most statements take a few
 * members, print it or store it again, and each of these is several times quicker than making the tree.
 */

import { createByteWriter } from '../bytes.ts'
import { type FunctionBody, scalar } from '../function.ts'
import { isHeapTight } from '../heap.ts'
import type { ByteWriter } from '../type.ts'
import { Jsonb, type JsonNode, type Value } from '../value.ts'
import { printNode } from './node.ts'
import { ARRAY, behindNode, NodeReader, OBJECT, readNode, writeNode } from './stored.ts'

/** A shorter one's tree costs no more than its copy. A longer one is printed with pauses for others. */
const BYTES_MIN = 24
const BYTES_MAX = 256 << 10
/** A search walks over the members before its key: after so many, the tree is cheaper. */
const SEARCHES_MAX = 6

/** A shorter member's tree costs no more than its copy and a search in that. */
const FIELD_BYTES_MIN = 96
/** Each step along a path copies what lies below it: after so many, that becomes a tree. */
const COPIES_MAX = 2

/** The bytes of the one that was looked into last, and of the last key. */
const opened = createByteWriter()
let openedOf: StoredJsonb | undefined
const sought = createByteWriter()
let soughtKey = ''
const printed = createByteWriter()

abstract class EncodedJsonb extends Jsonb {
  #searches = 0
  #copies = 0
  #itemCount: number | undefined
  /** The last search: several paths often lead through one large member. */
  #key: string | undefined
  #found: Jsonb | undefined

  constructor() {
    super(null)
    this.tree = undefined
  }

  protected abstract get tag(): number
  protected abstract get byteLength(): number
  protected abstract open(): NodeReader

  override get root(): JsonNode {
    return (this.tree ??= this.open().read())
  }

  override get weight(): number {
    return super.weight + this.byteLength + (this.#found?.weight ?? 0)
  }

  override get isObject(): boolean {
    return this.tag === OBJECT
  }

  override member(key: string): JsonNode | undefined {
    return this.tree === undefined ? this.#search(key, false)?.root : super.member(key)
  }

  override field(key: string): Jsonb | undefined {
    return this.tree === undefined ? this.#search(key, this.#copies < COPIES_MAX) : super.field(key)
  }

  #search(key: string, mayStayEncoded: boolean): Jsonb | undefined {
    if (!this.isObject || key.length > this.byteLength) return undefined
    if (key === this.#key) return this.#found
    if (++this.#searches > SEARCHES_MAX) return new Jsonb(this.root).field(key)
    if (key !== soughtKey) {
      sought.reset()
      sought.text((soughtKey = key))
    }
    const reader = this.open()
    if (!reader.seek(sought.buffer, sought.length)) return this.#remember(key, undefined)
    const { from, at } = reader
    const isContainer = from[at]! >= ARRAY
    const end = isContainer && mayStayEncoded ? behindNode(from, at) : at
    const found = end - at < FIELD_BYTES_MIN ? new Jsonb(reader.read()) : readJsonb(from, at, end)
    if (found instanceof EncodedJsonb) found.#copies = this.#copies + 1
    // A sort holds all its documents, and would hold these members too.
    return isContainer && isHeapTight() ? found : this.#remember(key, found)
  }

  #remember(key: string, found: Jsonb | undefined): Jsonb | undefined {
    this.#key = key
    this.#found = found
    return found
  }

  override get itemCount(): number | undefined {
    return this.tag === ARRAY ? (this.#itemCount ??= this.open().itemCount()) : undefined
  }

  /** A second item is seldom the last one that is asked for, and may be the same again. */
  override item(index: number): JsonNode | undefined {
    return this.tree !== undefined || ++this.#searches > 1 ? super.item(index) : this.open().item(index)
  }
}

/** It must not outlive its page. */
class JsonbInPage extends EncodedJsonb {
  readonly #page: Buffer
  readonly start: number
  readonly #end: number

  constructor(page: Buffer, start: number, end: number) {
    super()
    this.#page = page
    this.start = start
    this.#end = end
  }
  protected override get tag(): number {
    return this.#page[this.start]!
  }
  protected override get byteLength(): number {
    return this.#end - this.start
  }
  protected override open(): NodeReader {
    return new NodeReader(this.#page, this.start)
  }
}

/** With the documents that were looked into last: they remember what was found in them. */
interface Page {
  readonly bytes: Buffer
  last: JsonbInPage | undefined
  earlier: JsonbInPage | undefined
}
const stage = (bytes: Uint8Array): Page => ({ bytes: bytes as Buffer, last: undefined, earlier: undefined })

function documentAt(page: Page, start: number, end: number): Jsonb {
  if (page.last?.start === start) return page.last
  if (page.earlier?.start === start) return page.earlier
  page.earlier = page.last
  return (page.last = new JsonbInPage(page.bytes, start, end))
}

/** A function that looks into its first argument, and neither keeps nor returns it: a scan need not copy the document for it. */
export function lookingInto<Other extends Value>(look: (document: Jsonb, other: Other) => Value): FunctionBody {
  const run = (page: Page, start: number, end: number, other: Other) => look(documentAt(page, start, end), other)
  return scalar(look, { stored: { isFirstOnly: true, alwaysAnswers: true, stage, run } })
}

export class StoredJsonb extends EncodedJsonb {
  /** As Latin-1: a string lies in the heap, where its memory is counted. */
  readonly bytes: string

  constructor(bytes: string) {
    super()
    this.bytes = bytes
  }
  protected override get tag(): number {
    return this.bytes.charCodeAt(0)
  }
  protected override get byteLength(): number {
    return this.bytes.length
  }
  protected override open(): NodeReader {
    if (openedOf !== this) {
      opened.reset()
      writeJsonb(this, opened)
      openedOf = this
    }
    return new NodeReader(opened.buffer, 0)
  }

  print(): string {
    printed.reset()
    this.open().print(printed)
    return printed.buffer.toString('utf8', 0, printed.length)
  }
}

export const readJsonb = (from: Buffer, start: number, end: number): Jsonb =>
  end - start < BYTES_MIN || end - start > BYTES_MAX
    ? new Jsonb(readNode(from, start))
    : new StoredJsonb(from.latin1Slice(start, end))

export function writeJsonb(value: Jsonb, to: ByteWriter): void {
  if (value instanceof StoredJsonb) {
    const at = to.reserve(value.bytes.length)
    to.buffer.latin1Write(value.bytes, at)
  } else writeNode(value.root, to)
}

export const printJsonb = (value: Jsonb): string =>
  value instanceof StoredJsonb ? value.print() : printNode(value.root)
