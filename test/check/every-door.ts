/**
 * Every door at once. Clients write through psql, a driver, HTTP, gRPC and the library on a node's folder, and a peer syncs with the
 * store, while three things go on side by side:
 *
 *     nodes are killed, stopped or handed over from, and their disks fill (as root)
 *     ranges are cut, merged and moved
 *     backups and snapshots are taken
 *
 * Then every node, backup and snapshot, and the peer, is compared with the books. The seed chooses what happens; when, the machine does.
 *
 *     node test/check/every-door.ts single|replicated|distributed [SECONDS] [SEED]
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Database } from '../../server/library/alopex.ts'
import { Client, ClientOptions, Peer } from '../../server/sync/sync.ts'
import { type Chance, chance } from '../concurrency/random.ts'
import type { TestServer } from '../support/server.ts'
import { ACCOUNTS, Books } from './books.ts'
import { askAt, driverDoor, freshAt, grpcDoor, httpDoor, libraryDoor, psqlDoor } from './clients.ts'
import { type Copy, compareCopy, takeCopy } from './copies.ts'
import { canMount, emptyDisk, fillDisk, mountDisk, unmountDisk } from './disks.ts'
import { namesOf, Site, topologyOf, untilWhole } from './site.ts'
import { atLast, compare, type Door, Findings, TABLES, Writer } from './workload.ts'

const topology = topologyOf(process.argv[2])
const [seconds = 120, seed = 1] = process.argv.slice(3).map(Number)
const names = namesOf(topology)
const PACE_MS = 150
const DISK_MB = 300
const SYNCED = 'alter table tallies set (alopex.sync = on)'
const TALLIES = "select string_agg(tallies::text, ' ' order by writer) from tallies"

const site = new Site(mkdtempSync(join(tmpdir(), 'alopex-doors-')))
const diskOf = (name: string): string => join(site.folder, name)
const disks = canMount(site.folder) ? names.map(diskOf) : []
process.on('exit', () => {
  disks.forEach(unmountDisk)
  rmSync(site.folder, { recursive: true, force: true, maxRetries: 5 })
})
for (const disk of disks) {
  mkdirSync(disk)
  mountDisk(disk, DISK_MB)
}

const findings = new Findings()
const began = performance.now()
const say = (line: string): void =>
  console.log(`${((performance.now() - began) / 1000).toFixed(0).padStart(4)} s  ${line}`)
const anyNode = (seeded: Chance): TestServer => site.node(seeded.pick(names))
/** A short run may leave some of it out. */
const happened: Record<string, number> = {}
function count(what: string): void {
  happened[what] = (happened[what] ?? 0) + 1
}
const aWhile = (seeded: Chance): Promise<void> => sleep(1000 + seeded.below(5000))

/** What faults may break off, but must not hang. */
async function attempt(what: string, act: () => Promise<unknown>): Promise<void> {
  try {
    await act()
    say(what)
  } catch (error) {
    const { message, hangs, code } = error as Error & { hangs?: boolean; code?: string }
    if (hangs === true || code?.startsWith('XX') === true)
      findings.add(`${what}: ${hangs === true ? 'hangs' : code} ${message}`)
    else say(`no ${what}: ${message}`)
  }
}

/** The store has room in reserve, which is used up too. */
async function fill(name: string): Promise<void> {
  fillDisk(diskOf(name))
  const ballast = "create table ballast as select repeat('x', 100000) from generate_series(1, 120)"
  await attempt('ballast', () => askAt(site.node(name), `drop table if exists ballast; ${ballast}`))
}

const FAULTS: Record<string, (name: string, seeded: Chance) => Promise<unknown>> = {
  async kill(name, seeded) {
    await site.node(name).kill()
    await aWhile(seeded)
    await site.node(name).start()
  },
  async restart(name) {
    const code = await site.node(name).stop()
    if (code !== 0) findings.add(`${name} has stopped with ${code}: ${site.node(name).said}`)
    await site.node(name).start()
  },
  ...(disks.length > 0 && {
    async 'full disk'(name: string, seeded: Chance) {
      await fill(name)
      await aWhile(seeded)
      emptyDisk(diskOf(name))
    },
    async 'kill on a full disk'(name: string, seeded: Chance) {
      await fill(name)
      await aWhile(seeded)
      await site.node(name).kill()
      await site.node(name).start()
      await aWhile(seeded)
      emptyDisk(diskOf(name))
    },
  }),
  ...(topology !== 'single' && {
    switchover: (name: string) => attempt('switchover', () => askAt(site.node(name), 'select alopex_switchover(null)')),
  }),
}

async function strike(seeded: Chance): Promise<void> {
  // The first node has guests.
  const [fault, name] = [seeded.pick(Object.keys(FAULTS)), seeded.pick(['a', ...names])]
  say(`${fault}: ${name}`)
  await FAULTS[fault]!(name, seeded)
  say(`${name} is well again`)
  count(fault)
  await Promise.all(writers.map((writer) => writer.goOn(3)))
  say(`longest pauses in ms: ${writers.map((writer) => `${writer.name} ${writer.takeTimes().pauseMs}`).join(', ')}`)
  for (const each of names) if (!site.node(each).running) throw new Error(`${each} has ended by itself`)
}

async function changeRanges(seeded: Chance): Promise<void> {
  const key = (1 + seeded.below(5)) * (ACCOUNTS / 6)
  const start = seeded.below(names.length)
  const holders = [...names, ...names].slice(start, start + (seeded.percent(25) ? 2 : 3))
  const text = seeded.pick([
    `select alopex_split('accounts', ${key})`,
    `select alopex_merge('accounts', ${key})`,
    `select alopex_split('entries_${key % 400 === 0 ? 0 : 1}', '${seeded.pick(Object.keys(DOORS))}')`,
    ...(topology === 'distributed'
      ? ["'accounts', 0", `'accounts', ${key}`, "'entries', 'http', 1"].map(
          (row) => `select alopex_move(range, '{${holders}}'::text[]) from alopex_route(${row})`,
        )
      : []),
  ])
  const node = anyNode(seeded)
  await attempt(text, () => askAt(node, text).then(() => count(/alopex_(\w+)/.exec(text)![1]!)))
}

const copies: Copy[] = []
async function copy(seeded: Chance): Promise<void> {
  const [kind, name] = [seeded.pick(['backup', 'snapshot'] as const), seeded.pick(names)]
  await attempt(`${kind} of ${name}`, async () => copies.push(await takeCopy(site, books, kind, site.node(name))))
  await sleep(10_000)
}

await site.startAll(topology)
await askAt(site.node('a'), `${TABLES}; ${SYNCED}`)
if (topology === 'distributed') await askAt(site.node('a'), `select alopex_split('accounts', ${ACCOUNTS / 2})`)
const program = await Database.open(site.node('a').folder)

const syncErrors = new Set<string>()
async function openSync(id: string, folder: string): Promise<Client> {
  const onError = ({ message }: Error) => void syncErrors.add(`${id}: ${message}`)
  const options = { enableTransport: true, transportPort: 0, syncIntervalMs: 500, retryIntervalMs: 500, onError }
  const client = new Client(Object.assign(ClientOptions.persistent(id, folder), options))
  ;(await client.open()).value()
  return client
}
const [gateway, peer] = [
  await openSync('store', site.node('a').folder),
  await openSync('peer', join(site.folder, 'peer')),
]
await peer.database.execute(`${TABLES}; ${SYNCED}`)
const { host, port } = (await peer.startTransport()).value()
;(await gateway.startTransport()).value()
;(await gateway.connect(new Peer('peer', host, port))).value()

const DOORS: Record<string, (node: TestServer) => Door | Promise<Door>> = {
  psql: psqlDoor,
  driver: (node) => driverDoor(node, 'begin'),
  serializable: (node) => driverDoor(node, 'begin isolation level serializable'),
  http: httpDoor,
  grpc: grpcDoor,
  library: () => libraryDoor(program),
}
const [books, peerBooks] = [new Books(), new Books()]
const common = { paceMs: PACE_MS, found: findings.add }
const writers = [
  ...Object.entries(DOORS).map(([name, open], at) => {
    const seeded = chance(100 * seed + at)
    return new Writer({ ...common, name, books, open: () => open(anyNode(seeded)) })
  }),
  new Writer({ ...common, name: 'peer', books: peerBooks, open: () => libraryDoor(peer.database) }),
]

try {
  const end = performance.now() + 1000 * seconds
  const loops = [strike, copy, ...(topology === 'replicated' ? [] : [changeRanges])].map(async (step, at) => {
    for (const seeded = chance(100 * seed + 50 + at); performance.now() < end; await aWhile(seeded)) await step(seeded)
  })
  await Promise.all(loops)
  say('no more faults')
  if (topology !== 'single') await untilWhole(site.node('a'))
  await Promise.all(writers.map((writer) => writer.goOn(2).then(() => writer.stop())))
  for (const kind of ['backup', 'snapshot'] as const) copies.push(await takeCopy(site, books, kind, site.node('a')))

  for (const name of names)
    findings.of(name, await atLast(() => freshAt(site.node(name), (ask) => compare(books, ask))))
  findings.of('the peer', await compare(peerBooks, libraryDoor(peer.database).ask))
  say('the nodes are compared')
  const synced = await gateway.wait({ timeoutMs: 60_000 })
  if (synced.isErr()) findings.add(`the peers do not come together: ${synced.error().message}`)
  const [here, there] = [
    await freshAt(site.node('a'), (ask) => ask(TALLIES)),
    await libraryDoor(peer.database).ask(TALLIES),
  ]
  if (here !== there) findings.add(`the store has ${here}, and the peer ${there}`)
  await Promise.all([gateway.close(), peer.close(), program.close()])
  await site.stop()
  say('the peer is compared, and all is stopped')
  for (const each of copies) findings.of(`${each.kind} ${each.name}`, await compareCopy(site, books, each))
} catch (error) {
  findings.add((error as Error).stack ?? String(error))
  console.log(site.describe())
}
for (const { name, heard } of writers) for (const [words, count] of heard) console.log(`${name}, ${count} × ${words}`)
for (const words of syncErrors) console.log(`sync, ${words}`)
console.log(JSON.stringify(happened))
console.log(`${JSON.stringify(books.counts())}; ${copies.length} backups and snapshots; ${findings.all.length} faults`)
process.exit(findings.all.length === 0 ? 0 : 1)
