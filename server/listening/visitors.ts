/**
 * One process has a folder's store open. Others that open the folder are let in by it, over a socket that only exists once
 * somebody has asked; who may write in the folder may read the store anyway, so nobody is asked for a password. A server cannot be
 * a visitor: a program that has the store leaves it to the server, and comes back as one.
 *
 *     visitors/knock        touched by who wants in
 *     visitors/door         where the socket is (empty: beside it), told when it listens; what a dead process has left is found shut
 *     visitors/leave        touched by a server that wants the store
 *     visitors/stays        why the program does not leave it
 *     visitors/busy         why it has not left it yet
 *     visitors/program      a program has it: as which user, and where it sees it
 *     visitors/server-PID   a server has it, and will not leave
 */
import {
  existsSync,
  type FSWatcher,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  watch,
  writeFileSync,
} from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Database } from '../../sql/session/session.ts'
import { setAside } from '../../storage/engine/others-files.ts'
import { parseHba } from '../auth/hba.ts'
import { StoreLockedError } from '../config/config.ts'
import { HeldFolder } from '../config/held-folder.ts'
import type { Log } from '../monitoring/log.ts'
import { VISITORS } from '../store-files.ts'
import { createListener, type Listener } from './listener.ts'
import { isAnotherProcess } from './processes.ts'

/** Part of a socket's name, as clients want it. */
export const DOOR_PORT = 5432
const SOCKET = `.s.PGSQL.${DOOR_PORT}`
const PATH_BYTES_MAX = 100
const LOOK_AGAIN_MS = 20
const ASK_AGAIN_MS = 50
/** How long a server waits for a program to leave. */
const LEAVING_MS = 15_000
const SERVER = 'server-'

const visitorsOf = (store: string): string => join(store, VISITORS)
const holdsSocket = (folder: string): boolean => Buffer.byteLength(join(folder, SOCKET)) <= PATH_BYTES_MAX

/** A program can only be the guest of a server that has the same. */
interface Standpoint {
  readonly user: number | undefined
  readonly path: string
  /** Which file systems it sees, where the socket has to lie outside the folder. */
  readonly mounts: string | undefined
}

export interface Host {
  hasGuests(): boolean
  /** Is called when one has come. */
  onGuest?: () => void
  /** Those that were let in are sent away; a statement that runs has so long to finish. */
  close(graceMs: number): Promise<void>
}

/** For as long as this process has the store open. `leave`: this is a program, and a server asks for the store, again and again. */
export function receiveVisitors(store: string, database: Database, log: Log, leave?: () => void): Host {
  const folder = visitorsOf(store)
  const doors: Door[] = []
  let opening: Promise<void> | undefined
  let watcher: FSWatcher | undefined
  let held: HeldFolder | undefined
  // Another store may have taken this one's place.
  const isOwn = (): boolean => held?.isInPlace !== false
  const open = async (): Promise<void> => {
    // A socket may be removed, as by a cleaner of temporary files. Those who came in by it stay.
    const last = doors.at(-1)
    if (isOwn() && (last === undefined || !existsSync(last.socket)))
      doors.push(await openDoor(folder, database, log, () => host.onGuest?.()))
  }
  const knocked = (): void => {
    opening ??= open()
      .catch((error: Error) =>
        log.warn(`another process wants into ${store}, and could not be let in: ${error.message}`),
      )
      .finally(() => {
        opening = undefined
      })
  }
  try {
    if (!clearAway(folder)) log.error(`the store needs the name ${folder}: what had it is ${setAside(folder)} now`)
    mkdirSync(folder, { mode: 0o700 })
    held = new HeldFolder(folder)
    watcher = watch(folder, { persistent: false }, (_, name) => {
      if (name === 'knock') knocked()
      if (name === 'leave') leave?.()
    })
    watcher.on('error', () => {})
    if (leave === undefined) writeFileSync(join(folder, `${SERVER}${process.pid}`), '')
    else writeFileSync(join(folder, 'program'), JSON.stringify(standpointAt(store)))
  } catch (error) {
    log.info(`other processes cannot be let into ${store}: ${(error as Error).message}`)
  }
  let closing: Promise<void> | undefined
  const close = async (graceMs: number): Promise<void> => {
    watcher?.close()
    await opening
    await Promise.all(doors.map(({ listener }) => listener.close(graceMs)))
    if (isOwn()) clearAway(folder)
    held?.close()
  }
  const host: Host = {
    hasGuests: () => doors.some(({ listener }) => listener.connections > 0),
    close: (graceMs) => (closing ??= close(graceMs)),
  }
  return host
}

const CLEARINGS_MAX = 100

const OWN_NAMES = /^(knock|door|leave|stays|busy|program|server-\d+|\.s\.PGSQL\.\d+)$/

/** False: it stays, since it holds somebody's files, or a process of another user has left it. Somebody may knock in the midst of it. */
function clearAway(folder: string): boolean {
  for (let tries = 1; ; tries++)
    try {
      if (!lstatSync(folder).isDirectory() || !readdirSync(folder).every((name) => OWN_NAMES.test(name))) return false
      rmSync(folder, { recursive: true, force: true })
      return true
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') return true
      if (code === 'EACCES') return false
      if (code !== 'ENOTEMPTY' || tries === CLEARINGS_MAX) throw error
    }
}

interface Door {
  readonly listener: Listener
  readonly socket: string
}

async function openDoor(folder: string, database: Database, log: Log, onClient: () => void): Promise<Door> {
  const real = realpathSync(folder)
  const place = holdsSocket(real) ? real : await mkdtemp(join(tmpdir(), 'alopex-'))
  const hba = parseHba('local all all trust', folder)
  const listener = createListener({ database, log, hba, isBackground: true, onClient })
  const socket = join(place, SOCKET)
  await listener.listen({ path: socket })
  try {
    writeFileSync(join(folder, 'door'), place)
  } catch (error) {
    // On a full disk: the file is there and empty, which says the same.
    if (place === real) return { listener, socket }
    await listener.close(0)
    throw error
  }
  return { listener, socket }
}

/** The folder of a socket on which the process that has the store open answers; undefined when none does within `patienceMs`. */
export async function visit(store: string, patienceMs: number): Promise<string | undefined> {
  const folder = visitorsOf(store)
  for (let waited = 0; ; waited += LOOK_AGAIN_MS) {
    const place = await openedDoor(folder)
    if (place !== undefined || waited >= patienceMs) return place
    ifThere(() => writeFileSync(join(folder, 'knock'), ''))
    await sleep(LOOK_AGAIN_MS)
  }
}

/** For a server: `open`, and again while a program that has the store is asked to leave it. */
export async function takeOver<T>(
  store: string,
  log: Log,
  open: () => Promise<T>,
  patienceMs = LEAVING_MS,
): Promise<T> {
  const folder = visitorsOf(store)
  const read = (name: string): string | undefined => ifThere(() => readFileSync(join(folder, name), 'utf8'))
  let hasAsked = false
  for (let end: number | undefined; ; await sleep(ASK_AGAIN_MS)) {
    try {
      return await open()
    } catch (error) {
      if (!(error instanceof StoreLockedError) || hasServer(folder)) throw error
      const refusal = (why: string): Error => new StoreLockedError(`${error.message}, which does not let go${why}`)
      end ??= performance.now() + patienceMs
      const busy = hasAsked && read('busy')
      if (performance.now() > end) throw refusal(busy ? `: ${busy}` : '')
      const program = read('program')
      // It is still opening the store, or closing it.
      if (!program) continue
      const reason = difference(JSON.parse(program) as Standpoint, standpointAt(store)) ?? (hasAsked && read('stays'))
      if (reason) throw refusal(`: ${reason}`)
      if (!hasAsked) {
        log.info(`${error.message}: asking it to leave the store to this server`)
        for (const name of ['stays', 'busy']) rmSync(join(folder, name), { force: true })
      }
      hasAsked = true
      ifThere(() => writeFileSync(join(folder, 'leave'), ''))
    }
  }
}

export interface Refusal {
  readonly reason: string
  /** It may be over in a moment. */
  readonly isPassing: boolean
}

/** For a program: the server that has asked for the store gives up with this reason, at once or when its patience ends. */
export function decline(store: string, { reason, isPassing }: Refusal): void {
  const file = join(visitorsOf(store), isPassing ? 'busy' : 'stays')
  // Written again, it would be empty for a moment.
  if (ifThere(() => readFileSync(file, 'utf8')) !== reason) ifThere(() => writeFileSync(file, reason))
}

function standpointAt(store: string): Standpoint {
  const path = realpathSync(store)
  const mounts = holdsSocket(visitorsOf(path)) ? undefined : ifThere(() => readlinkSync('/proc/self/ns/mnt'))
  return { user: process.geteuid?.(), path, mounts }
}

function difference(program: Standpoint, server: Standpoint): string | undefined {
  if (program.user !== server.user) return `it is run by another user (${program.user})`
  if (program.path !== server.path) return `it sees the folder under another path (${program.path})`
  return program.mounts === server.mounts ? undefined : 'it sees other file systems than this server'
}

function hasServer(folder: string): boolean {
  const name = ifThere(() => readdirSync(folder))?.find((each) => each.startsWith(SERVER))
  return isAnotherProcess(Number(name?.slice(SERVER.length)))
}

/** Who has the store may not have come so far, or have just ended. */
function ifThere<T>(use: () => T): T | undefined {
  try {
    return use()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

async function openedDoor(folder: string): Promise<string | undefined> {
  const told = ifThere(() => readFileSync(join(folder, 'door'), 'utf8'))
  if (told === undefined) return undefined
  const place = told === '' ? folder : told
  return await new Promise((resolve) => {
    const probe = connect({ path: join(place, SOCKET) })
    probe.once('error', () => resolve(undefined))
    probe.once('connect', () => {
      probe.destroy()
      resolve(place)
    })
  })
}
