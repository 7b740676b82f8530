/** COPY's bytes through a client of node-postgres, held back where the other side is slower. */
import { once } from 'node:events'
import pg from 'pg'

/** What node-postgres' types leave out. */
interface CopyConnection {
  readonly stream: NodeJS.EventEmitter & {
    readonly writableNeedDrain: boolean
    pause(): void
    resume(): void
  }
  sendCopyFromChunk(chunk: Uint8Array): void
  endCopyFrom(): void
  sendCopyFail(reason: string): void
}
interface CopyHandlers {
  handleCopyInResponse(connection: CopyConnection): void
  handleCopyData(message: { readonly chunk: Buffer }, connection: CopyConnection): void
}

/** Bytes that wait for their reader before the server has to. */
const WAITING_BYTES_MAX = 1 << 20

/** Runs the statement with other handlers than node-postgres' own, which refuse to copy. Gives the count of rows. */
function run(client: pg.ClientBase, text: string, handlers: Partial<CopyHandlers>): Promise<number> {
  return new Promise((resolve, reject) => {
    const query = new pg.Query(text, (error, result) => {
      if (error instanceof Error) reject(error)
      else resolve((result as unknown as pg.QueryResult).rowCount ?? 0)
    })
    client.query(Object.assign(query, handlers))
  })
}

/** The pieces of COPY … TO STDOUT. */
export async function* copyOut(client: pg.ClientBase, text: string): AsyncGenerator<Buffer, number> {
  let pieces: Buffer[] = []
  let bytes = 0
  let wake = (): void => {}
  let resume = (): void => {}
  let isOver = false
  const copied = run(client, text, {
    handleCopyData({ chunk }, { stream }) {
      if (isOver) return
      // node-postgres uses the memory again.
      pieces.push(Buffer.from(chunk))
      bytes += chunk.length
      if (bytes > WAITING_BYTES_MAX) {
        stream.pause()
        resume = () => stream.resume()
      }
      wake()
    },
  })
  const ended = copied.then(
    () => true,
    () => true,
  )
  try {
    for (let isLast = false; !isLast;) {
      if (pieces.length === 0) {
        const more = new Promise<boolean>((resolve) => {
          wake = () => resolve(false)
        })
        isLast = await Promise.race([more, ended])
      }
      const taken = pieces
      pieces = []
      bytes = 0
      yield* taken
      resume()
    }
    return await copied
  } finally {
    isOver = true
    resume()
    await ended
  }
}

/** Gives the pieces to COPY … FROM STDIN. When they end in an error, nothing is copied and that is thrown. */
export async function copyIn(
  client: pg.ClientBase,
  text: string,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<number> {
  let isOver = false
  let broken: unknown
  let end = (): void => {}
  const ended = new Promise<void>((resolve) => {
    end = resolve
  })
  const give = async (connection: CopyConnection): Promise<void> => {
    try {
      for await (const piece of pieces) {
        if (isOver) return
        connection.sendCopyFromChunk(piece)
        if (connection.stream.writableNeedDrain) await Promise.race([once(connection.stream, 'drain'), ended])
      }
      // Once the statement has failed, an end would be taken for that of the next COPY.
      if (!isOver) connection.endCopyFrom()
    } catch (error) {
      broken = error
      if (!isOver) connection.sendCopyFail((error as Error).message)
    }
  }
  try {
    return await run(client, text, { handleCopyInResponse: (connection) => void give(connection) })
  } catch (error) {
    throw broken ?? error
  } finally {
    isOver = true
    end()
  }
}
