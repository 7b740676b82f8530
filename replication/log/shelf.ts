/**
 * Memory for bytes that are kept long, and go in the order of their coming. An entry's data arrives as a view of something larger, a
 * slab of Node's pool or what a socket has read, and would keep all of that alive: 64 kB for a commit of a hundred bytes.
 */
const BOARD_BYTES = 16 << 10
/** What is longer has a buffer to itself. */
const SHARED_BYTES_MAX = 2 << 10
/** What is longer is most of its buffer, or shares that with entries beside it. */
const COPIED_BYTES_MAX = 256 << 10

export class Shelf {
  #free = Buffer.alloc(0)

  /** The same bytes, which keep little else alive. */
  put(data: Uint8Array): Uint8Array {
    const { length } = data
    if (length === 0 || length > COPIED_BYTES_MAX) return data
    const isShared = length <= SHARED_BYTES_MAX
    if (isShared && length > this.#free.length) this.#free = Buffer.allocUnsafeSlow(BOARD_BYTES)
    const place = isShared ? this.#free.subarray(0, length) : Buffer.allocUnsafeSlow(length)
    if (isShared) this.#free = this.#free.subarray(length)
    place.set(data)
    return place
  }
}
