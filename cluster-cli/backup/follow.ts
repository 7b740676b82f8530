/**
 * `alopex-cli backup --follow`: a backup, and from then on all that is committed, into the same folder. It may be stopped and
 * started at any time, and so may the server: where the copy left off the server goes on, for an hour. After a longer break it
 * begins with a new backup, and times in between cannot be restored. Each node of a cluster has changes of its own, so a new
 * primary means a new backup. One that is primary again also gives what was committed meanwhile.
 */

import { join } from 'node:path'
import pg from 'pg'
import { connectTo } from '../../server/connect.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { watchForSilence } from '../../server/transfer/changes/silence.ts'
import { type Timestamp, timestamp } from '../../storage/keys/brand.ts'
import { explained } from '../printing.ts'
import { addressOf } from '../replication/replication.ts'
import { tryLock } from '../turns.ts'
import { type Archive, BackupError } from './archive.ts'
import { ChangesGone, ChangeWriter, copyName, lastMoment } from './changes.ts'
import { newMark, storeIn } from './lineage.ts'
import { showMoment, showTime } from './moment.ts'
import { type Listed, ofMixedFolder, readSources } from './sources.ts'
import { clusterOf, SETTINGS, takeFrom } from './take.ts'
import { Timekeeper, type Timing } from './timing.ts'

/** That nothing was committed is written down so often. */
const QUIET_MS = 5000
const RETRY_MS = 1000
const CONNECT_MS = 20_000
/** Such a node says 57P03, as one that is starting does. */
const NEVER_SERVES = /^this node (?:is a witness|was removed)/
/** Two moments, and a batch without a write. */
const EMPTY_BYTES = 16 + 12

/** Goes on until there is an error that waiting does not mend. */
export const followServer = (
  archive: Archive,
  connection: pg.ClientConfig,
  say: (line: string) => void,
): Promise<never> =>
  inMaintenanceDatabase((database) => followIn(archive, { ...connection, database }, say), connection.database)

async function followIn(archive: Archive, connection: pg.ClientConfig, say: (line: string) => void): Promise<never> {
  /** Until a server has answered, the address may be wrong. */
  let wasThere = false
  /** Where a replica has said that the primary is: for the next try alone. */
  let primary: pg.ClientConfig | undefined
  /** Why it waits: each reason is said once in a break. */
  const told = new Set<string>()
  for (;;) {
    const config = {
      ...connection,
      ...primary,
      application_name: 'alopex-cli backup --follow',
      connectionTimeoutMillis: CONNECT_MS,
    }
    const isGiven = primary === undefined
    let client: pg.Client | undefined
    // When the connection breaks between two queries, the second says only that it cannot be sent.
    let broken: Error | undefined
    try {
      primary = undefined
      client = await connectTo(config)
      client.on('error', (error) => {
        broken ??= error
      })
      wasThere = true
      await watchForSilence(client, () => connectTo(config), { mustAnswer: true })
      await followAlone(archive, client, (line) => {
        told.clear()
        say(line)
      })
    } catch (thrown) {
      if (thrown instanceof ChangesGone) {
        say(`${thrown.message}: beginning again`)
        continue
      }
      const error = (thrown as Error).message.endsWith('is not queryable') ? (broken ?? thrown) : thrown
      const isReplica = error instanceof pg.DatabaseError && error.code === '0A000' && error.message.includes('replica')
      wasThere ||= error instanceof pg.DatabaseError
      if (isGiven && error instanceof pg.DatabaseError && NEVER_SERVES.test(error.message)) throw error
      if (!isReplica && (!wasThere || !isPassing(error))) throw error
      if (isReplica && client !== undefined) primary = await primaryOf(client)
      const reason = isReplica ? 'replica' : 'away'
      if (!told.has(reason))
        say(isReplica ? 'that is a replica: going to its primary' : `waiting for the server: ${explained(error)}`)
      told.add(reason)
      if (isReplica && primary === undefined && !told.has('leaderless')) {
        say('waiting for the cluster: it has no primary')
        told.add('leaderless')
      }
    } finally {
      await client?.end().catch(() => {}) // it may have broken
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  }
}

/** undefined: there is none just now. */
async function primaryOf(replica: pg.Client): Promise<pg.ClientConfig | undefined> {
  try {
    const { rows } = await replica.query<{ address: string }>("select address from alopex_nodes where role = 'primary'")
    return rows[0] && addressOf(rows[0].address)
  } catch (error) {
    if (isPassing(error)) return undefined
    throw error
  }
}

/** The server stops, starts, changes its primary or lacks connections or room, nothing answers there, or it has let changes go and a new backup is due. */
function isPassing(error: unknown): boolean {
  // The name has several addresses.
  if (error instanceof AggregateError) return error.errors.some(isPassing)
  const { code = '', syscall, message } = error as NodeJS.ErrnoException
  // Each further try at such a backup might fill the server's disk again.
  if (message.startsWith('could not begin the backup')) return false
  if (error instanceof pg.DatabaseError) return /^(?:57P|080|40001|53|55000)/.test(code)
  return (
    syscall === 'connect' ||
    syscall === 'getaddrinfo' ||
    /^E(?:CONNRESET|PIPE|TIMEDOUT|HOSTUNREACH|NETUNREACH)$/.test(code) ||
    /^Connection terminated|^timeout expired$/.test(message)
  )
}

/** A second command would move the first one's hold, and its file would seem to end the first one's. */
async function followAlone(archive: Archive, client: pg.Client, say: (line: string) => void): Promise<never> {
  // A store's name would take a checkpoint, for which the server may have no room.
  const { rows } = await client.query<{ run: string }>(
    "select concat(current_setting('port'), ' ', extract(epoch from pg_postmaster_start_time())) as run",
  )
  const unlock = await tryLock(join(archive.folder, rows[0]!.run))
  if (unlock === undefined)
    throw new BackupError(`another backup --follow of this server writes into ${archive.folder}`)
  return await follow(archive, client, say).finally(unlock)
}

async function follow(archive: Archive, client: pg.Client, say: (line: string) => void): Promise<never> {
  await client.query(SETTINGS)
  const name = await copyName(archive.folder)
  const timekeeper = new Timekeeper()
  const next: Next = async (after) => {
    const askedMs = Date.now()
    const { rows } = await client.query<{ piece: Buffer; clock: number }>(
      "select alopex_backup_changes($1, $2) as piece, date_part('epoch', clock_timestamp()) as clock",
      [name, after],
    )
    const { piece, clock } = rows[0]!
    return { piece, timing: timekeeper.answered(askedMs, clock * 1000, timestamp(piece.readDoubleLE(8))) }
  }
  const resumed = await goOn(archive, client, next, say)
  const { store, first } = resumed ?? (await begin(archive, client, next, say))
  const writer = new ChangeWriter(archive.folder, store, await newMark(client))
  let written = timestamp(first.piece.readDoubleLE(0))
  /** Of the last frame; undefined while that one awaits its end. */
  let last: Timing | undefined = first.timing
  // No time before the end of the first backup can be restored.
  const from = resumed !== undefined && last.clocks === 'agree' ? showMoment(written) : showTime(Date.now())
  say(`every commit from ${from} on is kept in ${archive.folder}; Ctrl+C ends it`)
  try {
    const noteCluster = await clusterWatch(archive, client, store, say)
    for (let answer = first; ;) {
      const { piece, timing } = answer
      const after = timestamp(piece.readDoubleLE(0))
      const upTo = timestamp(piece.readDoubleLE(8))
      const isDue =
        last?.clocks !== timing.clocks || (upTo > written && Math.abs(timing.seenMs - last.seenMs) >= QUIET_MS)
      if (piece.length > EMPTY_BYTES || isDue) {
        piece.writeDoubleLE(written, 0)
        await writer.add(piece, timing)
        last = upTo === 0 ? undefined : timing
        if (upTo !== 0) written = upTo
      }
      if (upTo !== 0) await noteCluster()
      answer = await next(upTo === 0 ? after : upTo)
    }
  } finally {
    await writer.close()
  }
}

/** Only a backup tells that a store has become a cluster's. Without one, the next primary would seem to be another server. */
async function clusterWatch(
  archive: Archive,
  client: pg.Client,
  store: string,
  say: (line: string) => void,
): Promise<() => Promise<void>> {
  const { sources } = await readSources(archive)
  let known = sources.flat().findLast(({ backup }) => backup.store === store)?.backup.cluster
  let askedAt = Number.NEGATIVE_INFINITY
  return async () => {
    if (performance.now() - askedAt < RETRY_MS) return
    askedAt = performance.now()
    const cluster = (await clusterOf(client))?.cluster
    if (cluster === undefined || cluster === known) return
    known = cluster
    // The changes matter more.
    await backUp(archive, client, say).catch(async (error: unknown) => {
      say(`the server has replicas now: take a backup. This one failed: ${explained(error)}`)
      await client.query('select alopex_backup_end()')
    })
  }
}

interface Start {
  readonly store: string
  readonly first: Answer
}
interface Answer {
  readonly piece: Buffer
  readonly timing: Timing
}
type Next = (after: Timestamp | null) => Promise<Answer>

/** Where the copy of the server's store has left off; undefined: there is none, or the server cannot go on there. */
async function goOn(
  archive: Archive,
  client: pg.Client,
  next: Next,
  say: (line: string) => void,
): Promise<Start | undefined> {
  const { sources } = await readSources(archive)
  const stores = storesOf(sources.flat())
  const store = (await storeIn(archive, client)) ?? (await storeAmong(stores, client))
  if (store === undefined || !stores.has(store)) return undefined
  const last = await lastMoment(archive.folder, store)
  if (last === undefined) return undefined
  let first: Answer
  try {
    first = await next(last)
  } catch (error) {
    if (!(error instanceof pg.DatabaseError) || error.code !== '55000') throw error
    say(
      `the server has no longer all changes since ${showMoment(last)}: times from then until the new backup are missing`,
    )
    return undefined
  }
  const source = sources.find((each) => storesOf(each).has(store))!
  let isDue = false
  // Else the newest backup would be one whose changes have ended, and --keep might take away the one that these follow.
  for (const other of storesOf(source))
    isDue ||= other !== store && ((await lastMoment(archive.folder, other)) ?? last) > last
  if (isDue) await backUp(archive, client, say)
  return { store, first }
}

const storesOf = (backups: readonly Listed[]): ReadonlySet<string> => new Set(backups.map(({ backup }) => backup.store))

/** For servers of earlier releases. */
async function storeAmong(stores: ReadonlySet<string>, client: pg.Client): Promise<string | undefined> {
  // Of one alone nothing need be asked: a server goes on only with a copy that it has begun.
  if (stores.size <= 1) return [...stores][0]
  const { rows } = await client.query<{ store: string }>('select store from alopex_backup_begin()')
  await client.query('select alopex_backup_end()')
  return rows[0]!.store
}

async function begin(archive: Archive, client: pg.Client, next: Next, say: (line: string) => void): Promise<Start> {
  // First, so that nothing is missing between the two.
  const first = await next(null)
  return { store: await backUp(archive, client, say), first }
}

/** Answers of which store it is. */
async function backUp(archive: Archive, client: pg.Client, say: (line: string) => void): Promise<string> {
  const { name, store } = await takeFrom(archive, client)
  say(`backup ${name}`)
  const mixed = await ofMixedFolder(archive, name)
  if (mixed !== undefined) say(mixed)
  return store
}
