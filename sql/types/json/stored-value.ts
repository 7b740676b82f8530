/**
 * A jsonb that was read from a row keeps its bytes, and makes its tree when somebody asks for all of it. Most statements take a few
 * members, print it or store it again, and each of these is several times quicker than making the tree.
 */
import { createByteWriter } from '../bytes.ts'
import { isHeapTight } from '../heap.ts'
import type { ByteWriter } from '../type.ts'
import { Jsonb, type JsonNode } from '../value.ts'
import { isScalar, printNode } from './node.ts'
import { ARRAY, NodeReader, OBJECT, readNode, writeNode } from './stored.ts'

/** A shorter one's tree costs no more than its copy. A longer one is printed with pauses for others. */
const BYTES_MIN = 24
const BYTES_MAX = 256 << 10
/** A search walks over the members before its key: after so many, the tree is cheaper. */
const SEARCHES_MAX = 6

/** The bytes of the one that was looked into last. */
const opened = createByteWriter()
let openedOf: StoredJsonb | undefined
const sought = createByteWriter()
const printed = createByteWriter()

export class StoredJsonb extends Jsonb {
  /** As Latin-1: a string lies in the heap, where its memory is counted. */
  readonly bytes: string
  #searches = 0
  #itemCount: number | undefined
  /** The last search: several paths often lead through one large member. */
  #key: string | undefined
  #found: JsonNode | undefined

  constructor(bytes: string) {
    super(null)
    this.tree = undefined
    this.bytes = bytes
  }

  #open(): NodeReader {
    if (openedOf !== this) {
      opened.reset()
      writeJsonb(this, opened)
      openedOf = this
    }
    return new NodeReader(opened.buffer, 0)
  }

  override get root(): JsonNode {
    return (this.tree ??= this.#open().read())
  }

  override get weight(): number {
    return super.weight + this.bytes.length
  }

  override get isObject(): boolean {
    return this.bytes.charCodeAt(0) === OBJECT
  }

  override member(key: string): JsonNode | undefined {
    if (!this.isObject || key.length > this.bytes.length) return undefined
    if (key === this.#key) return this.#found
    if (this.tree !== undefined || ++this.#searches > SEARCHES_MAX) return super.member(key)
    sought.reset()
    sought.text(key)
    const found = this.#open().member(sought.buffer, sought.length)
    // A sort holds all its documents, and would hold these trees too.
    if (found !== undefined && !isScalar(found) && isHeapTight()) return found
    this.#key = key
    this.#found = found
    return found
  }

  override get itemCount(): number | undefined {
    if (this.bytes.charCodeAt(0) !== ARRAY) return undefined
    return (this.#itemCount ??= this.#open().itemCount())
  }

  /** A second item is seldom the last one that is asked for, and may be the same again. */
  override item(index: number): JsonNode | undefined {
    return this.tree !== undefined || ++this.#searches > 1 ? super.item(index) : this.#open().item(index)
  }

  print(): string {
    printed.reset()
    this.#open().print(printed)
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
