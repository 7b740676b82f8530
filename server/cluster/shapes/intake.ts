/**
 * A store that is being pushed to this server (divide.ts). It is gathered beside the server's own, which stays open and untouched, and
 * takes its place only when it is whole and its cluster has let this node in. What has arrived outlives a crash of either side.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { SqlError, sqlError } from '../../../sql/types/error.ts'
import { fileErrorWords } from '../../../sql/types/file-error.ts'
import { isOfStore, SETTINGS } from '../../store-files.ts'
import { INCOMING } from '../store/copy.ts'
import { FolderTaker, type Piece, type StoreFile, type Wanted } from '../store/pieces.ts'

export interface Progress {
  readonly transfer: string
  /** null: it is whole. */
  readonly wanted: Wanted | null
}

const isFileName = (name: string): boolean =>
  name === SETTINGS || (/^\w[\w.-]{0,99}$/.test(name) && isOfStore(name) && name !== INCOMING)

export class Intake {
  readonly #folder: string
  #present: { readonly transfer: string; readonly taker: FolderTaker } | undefined
  #turn: Promise<unknown> = Promise.resolve()

  /** `data`: the server's folder. */
  constructor(data: string) {
    this.#folder = join(data, INCOMING)
  }

  /** Ends the transfer before it: its giver may be dead. */
  begin(files: readonly StoreFile[]): Promise<Progress> {
    const wrong = files.find(({ name }) => !isFileName(name))
    if (wrong !== undefined) throw sqlError('22023', `${JSON.stringify(wrong.name)} is no file of a store`)
    return this.#inTurn(async () => {
      this.#present = undefined
      await mkdir(this.#folder, { recursive: true, mode: 0o700 })
      // They may be another cluster's.
      await rm(join(this.#folder, SETTINGS), { force: true })
      const [transfer, taker] = [randomBytes(16).toString('hex'), new FolderTaker(this.#folder)]
      const wanted = (await taker.begin(files)) ?? null
      this.#present = { transfer, taker }
      return { transfer, wanted }
    })
  }

  take(transfer: string, piece: Piece): Promise<Progress> {
    return this.#inTurn(async () => ({ transfer, wanted: (await this.#takerOf(transfer).take(piece)) ?? null }))
  }

  /** Throws 55000 where it is not whole. Nothing is added afterwards. */
  finish(transfer: string): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#takerOf(transfer).isWhole) throw sqlError('55000', 'blocks of this transfer are missing')
      this.#present = undefined
    })
  }

  discard(): Promise<void> {
    return this.#inTurn(() => {
      this.#present = undefined
      return rm(this.#folder, { recursive: true, force: true })
    })
  }

  #takerOf(transfer: string): FolderTaker {
    if (this.#present?.transfer === transfer) return this.#present.taker
    throw sqlError('55000', 'this transfer is over: another one has begun, or the server was started again')
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work).catch((error: unknown) => {
      if (error instanceof SqlError) throw error
      this.#present = undefined
      const [code, words] = fileErrorWords(error)
      throw sqlError(code, `could not write to ${this.#folder}: ${words}`)
    })
    // Its caller hears of a failure.
    this.#turn = done.catch(() => {})
    return done
  }
}
