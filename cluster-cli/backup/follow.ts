/**
 * `alopex-cli backup --follow`: a backup, and from then on all that is committed, into the same folder. It may be stopped and
 * started at any time, and so may the server: where the copy left off the server goes on, for an hour. After a longer break it
 * begins with a new backup, and times in between cannot be restored.
 */
import pg from 'pg'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import type { Archive } from './archive.ts'
import { ChangeWriter, copyName, lastMoment } from './changes.ts'
import { showMoment } from './moment.ts'
import { takeFrom } from './take.ts'

/** That nothing was committed is written down so often. */
const QUIET_MS = 5000
const RETRY_MS = 1000
/** Two moments, and a batch without a write. */
const EMPTY_BYTES = 16 + 12

/** Goes on until there is an error that waiting does not mend. */
export async function followServer(
  archive: Archive,
  connection: pg.ClientConfig,
  say: (line: string) => void,
): Promise<never> {
  let wasThere = false
  for (let isAway = false; ; ) {
    const client = new pg.Client({ ...connection, application_name: 'alopex-cli backup --follow' })
    // What breaks the connection is also thrown by the query that runs.
    client.on('error', () => {})
    try {
      await client.connect()
      await follow(archive, client, (line) => {
        wasThere = true
        isAway = false
        say(line)
      })
    } catch (error) {
      if (!wasThere || !isPassing(error)) throw error
      if (!isAway) say(`waiting for the server: ${(error as Error).message}`)
      isAway = true
    } finally {
      await client.end().catch(() => {}) // it may never have begun
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** The server stops or starts, nothing answers there, or it has let changes go and a new backup is due. */
function isPassing(error: unknown): boolean {
  const { code, syscall, message } = error as NodeJS.ErrnoException
  if (error instanceof pg.DatabaseError) return code?.startsWith('57P') === true || code === '55000'
  return (
    syscall === 'connect' || code === 'ECONNRESET' || code === 'EPIPE' || message.startsWith('Connection terminated')
  )
}

async function follow(archive: Archive, client: pg.Client, say: (line: string) => void): Promise<never> {
  await client.query('set statement_timeout = 0; set idle_session_timeout = 0')
  const name = await copyName(archive.folder)
  const next = async (after: Timestamp | null): Promise<Buffer> => {
    const { rows } = await client.query<{ piece: Buffer }>('select alopex_backup_changes($1, $2) as piece', [
      name,
      after,
    ])
    return rows[0]!.piece
  }
  const { store, piece: first } = (await goOn(archive, next, say)) ?? (await begin(archive, client, next, say))
  const writer = new ChangeWriter(archive.folder, store)
  let written = timestamp(first.readDoubleLE(0))
  say(`every commit from ${showMoment(written)} on is kept in ${archive.folder}; Ctrl+C ends it`)
  try {
    for (let piece = first; ; ) {
      const after = timestamp(piece.readDoubleLE(0))
      const upTo = timestamp(piece.readDoubleLE(8))
      const isQuiet = piece.length <= EMPTY_BYTES && millisecondsOf(upTo) - millisecondsOf(written) < QUIET_MS
      if (!isQuiet) {
        piece.writeDoubleLE(written, 0)
        await writer.add(piece)
        if (upTo !== 0) written = upTo
      }
      piece = await next(upTo === 0 ? after : upTo)
    }
  } finally {
    await writer.close()
  }
}

interface Start {
  readonly store: string
  readonly piece: Buffer
}
type Next = (after: Timestamp | null) => Promise<Buffer>

/** Where the copy of the newest backup's store has left off; undefined: there is none, or the server cannot go on there. */
async function goOn(archive: Archive, next: Next, say: (line: string) => void): Promise<Start | undefined> {
  if ((await archive.names()).length === 0) return undefined
  const { store } = (await archive.read()).backup
  const last = await lastMoment(archive.folder, store)
  if (last === undefined) return undefined
  try {
    return { store, piece: await next(last) }
  } catch (error) {
    if (!(error instanceof pg.DatabaseError) || error.code !== '55000') throw error
    say(
      `the server has no longer all changes since ${showMoment(last)}: times from then until the new backup are missing`,
    )
    return undefined
  }
}

async function begin(archive: Archive, client: pg.Client, next: Next, say: (line: string) => void): Promise<Start> {
  // First, so that nothing is missing between the two.
  const piece = await next(null)
  const { name, store } = await takeFrom(archive, client)
  say(`backup ${name}`)
  return { store, piece }
}
