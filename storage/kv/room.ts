/** How many bytes a transaction may write. It has some anyway, and asks for more in steps, so that memory is looked at seldom. */
import type { WriteBuffer } from '../mvcc/write-buffer.ts'
import { KvError } from '../range/errors.ts'
import type { LocalKv } from './open-kv.ts'

const FREE_BYTES = 32 << 20
const STEP_BYTES = 4 << 20
/** One that writes more beside what it drops, as when a table is written anew, does not count as making room. */
export const BESIDE_REMOVALS_BYTES = 1 << 20
const tooLarge = (message: string) => new KvError({ kind: 'too-large' }, message)

export const firstRoom = ({ txnBytesMax }: LocalKv): number => Math.min(FREE_BYTES, txnBytesMax)

/** For at least `bytes` in all. Throws where the limit or the memory does not allow them. */
export function moreRoom(store: LocalKv, writes: WriteBuffer, room: number, bytes: number): number {
  const { txnBytesMax, memoryLeft, engine } = store
  if (bytes > txnBytesMax) throw tooLarge(`a transaction's writes exceed ${txnBytesMax} bytes`)
  if (memoryLeft() < bytes - room) writes.unload((each) => engine.unload(each))
  if (memoryLeft() < bytes - room)
    throw tooLarge(`there is no memory left for a transaction that has written ${room} bytes`)
  return Math.min(bytes + STEP_BYTES, txnBytesMax)
}
