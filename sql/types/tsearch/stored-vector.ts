/**
 * A tsvector in a row, which is also its binary form:
 *
 *     i32 count | for each lexeme: its text, a zero byte, u16 count, u16 positions …
 *
 * One that was read keeps its bytes. An UPDATE of other columns stores them again as they are, and a search or a ranking makes only the
 * few lexemes that its query names.
 */
import { createByteWriter } from '../bytes.ts'
import { readShortText } from '../short-text.ts'
import type { ByteWriter } from '../type.ts'
import { type TsQuery, TsVector, type Words } from '../value.ts'
import { lexemesOf } from './query-tree.ts'

export const NO_POSITIONS: readonly number[] = []
/** A shorter one's lexemes cost no more than its copy. */
const BYTES_MIN = 64
/** A search walks over the lexemes before its last operand: beyond these, binary searches in the whole are cheaper. */
const SEARCHES_MAX = 4
const OPERANDS_MAX = 64
const ANY_BEGINNING: readonly Uint8Array[] = [Buffer.alloc(0)]

const opened = createByteWriter()

class StoredTsVector extends TsVector {
  /** As Latin-1: a string lies in the heap, where its memory is counted. */
  readonly bytes: string
  #searches = 0

  constructor(bytes: string) {
    super([], [])
    this.words = undefined
    this.bytes = bytes
  }

  read(wanted?: readonly Uint8Array[]): TsVector {
    opened.reset()
    writeVector(this, opened)
    return readWords(opened.buffer, 0, wanted)
  }

  override get lexemes(): Words['lexemes'] {
    return (this.words ??= this.read()).lexemes
  }

  override get positions(): Words['positions'] {
    return (this.words ??= this.read()).positions
  }

  override get weight(): number {
    return super.weight + this.bytes.length
  }

  narrowed(query: TsQuery): TsVector {
    if (this.words !== undefined || ++this.#searches > SEARCHES_MAX) return this
    const wanted = beginningsOf(query)
    return wanted.length > OPERANDS_MAX ? this : this.read(wanted)
  }
}

/** The vector, perhaps without the lexemes that the query does not name. */
export const narrowed = (vector: TsVector, query: TsQuery): TsVector =>
  vector instanceof StoredTsVector ? vector.narrowed(query) : vector

/** For one look at each of many vectors, which are not to keep their lexemes. */
export const wordsOf = (vector: TsVector): Words => (vector instanceof StoredTsVector ? vector.read() : vector)

const beginnings = new WeakMap<TsQuery, readonly Uint8Array[]>()

/** In the order of a vector's lexemes. A whole word has the zero byte that ends it. */
function beginningsOf(query: TsQuery): readonly Uint8Array[] {
  let known = beginnings.get(query)
  if (known === undefined) {
    known = lexemesOf(query)
      .map(({ text, prefix }) => Buffer.from(prefix ? text : `${text}\0`))
      .sort(Buffer.compare)
    beginnings.set(query, known)
  }
  return known
}

/** Zero: the lexeme at that place begins so. */
function compareBeginning(from: Buffer, at: number, beginning: Uint8Array): number {
  for (let i = 0; i < beginning.length; i++) if (from[at + i] !== beginning[i]) return from[at + i]! - beginning[i]!
  return 0
}

/** Only the lexemes that begin with one of `wanted`. Both are in order, and are walked side by side. */
function readWords(from: Buffer, start: number, wanted = ANY_BEGINNING): TsVector {
  const lexemes: string[] = []
  const positions: (readonly number[])[] = []
  let left = from.readInt32BE(start)
  let at = start + 4
  for (const beginning of wanted) {
    for (; left > 0; left--) {
      const order = compareBeginning(from, at, beginning)
      if (order > 0) break
      let zero = at
      while (from[zero]! > 0) zero++
      const count = (from[zero + 1]! << 8) | from[zero + 2]!
      if (order === 0) {
        lexemes.push(readShortText(from, at, zero))
        positions.push(count === 0 ? NO_POSITIONS : readPositions(from, zero + 3, count))
      }
      at = zero + 3 + 2 * count
    }
  }
  return new TsVector(lexemes, positions)
}

function readPositions(from: Buffer, start: number, count: number): number[] {
  const codes: number[] = new Array(count)
  for (let i = 0; i < count; i++) codes[i] = from.readUInt16BE(start + 2 * i)
  return codes
}

export const readVector = (from: Buffer, start: number, end: number): TsVector =>
  end - start < BYTES_MIN ? readWords(from, start) : new StoredTsVector(from.latin1Slice(start, end))

export function writeVector(vector: TsVector, to: ByteWriter): void {
  if (vector instanceof StoredTsVector) {
    const at = to.reserve(vector.bytes.length)
    to.buffer.latin1Write(vector.bytes, at)
    return
  }
  const { lexemes, positions } = vector
  to.int32(lexemes.length)
  lexemes.forEach((lexeme, i) => {
    to.text(lexeme)
    to.uint8(0)
    to.int16(positions[i]!.length)
    for (const code of positions[i]!) to.int16(code)
  })
}
