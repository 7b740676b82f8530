/**
 * A drawn ctid does not tell its row's key. But whoever asks for one has nearly always just read it: `WHERE ctid IN (SELECT ctid … LIMIT n)`,
 * or postgres_fdw's UPDATE for each row. So a transaction keeps the keys of those that it has read, and is spared a scan.
 */
import type { Key } from '../../storage/keys/brand.ts'
import type { Txn } from '../../storage/kv/kv.ts'

const BYTES_MAX = 4 << 20
/** Beside its key. */
const ENTRY_BYTES = 48

class SeenCtids {
  readonly #ctids: number[] = []
  readonly #keys: Key[] = []
  /** Of the first `#mapped`: most are never asked for. */
  readonly #byCtid = new Map<number, Key>()
  #mapped = 0
  #bytes = 0

  add(ctid: number, key: Key): void {
    // A long scan pays for its first rows only.
    if (this.#bytes >= BYTES_MAX) return
    this.#bytes += key.length + ENTRY_BYTES
    this.#ctids.push(ctid)
    this.#keys.push(key)
  }

  /** After a scan for one that was not here: those of the next statement find room. */
  clearIfFull(): void {
    if (this.#bytes < BYTES_MAX) return
    this.#ctids.length = this.#keys.length = this.#mapped = this.#bytes = 0
    this.#byCtid.clear()
  }

  /** It may be of another table, and the row may have changed since. */
  keyOf(ctid: number): Key | undefined {
    for (; this.#mapped < this.#keys.length; this.#mapped++)
      this.#byCtid.set(this.#ctids[this.#mapped]!, this.#keys[this.#mapped]!)
    return this.#byCtid.get(ctid)
  }
}

const ofTransactions = new WeakMap<Txn, SeenCtids>()

export function seenCtids(txn: Txn): SeenCtids {
  let seen = ofTransactions.get(txn)
  if (seen === undefined) ofTransactions.set(txn, (seen = new SeenCtids()))
  return seen
}
