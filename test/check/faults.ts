/**
 * One fault after the other strikes three nodes under load, and each time the history of what clients saw is checked, up to what all
 * nodes have at the end: nothing that was answered is missing, nothing was seen that was not kept, and the level held.
 *
 *     load ─▶ fault ─▶ load goes on without that node ─▶ it heals ─▶ load goes on ─▶ all nodes are read, and the history is checked
 *
 * Every arrow waits for transactions, none for a time.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { type Anomaly, anomalies, type Level } from '../../cluster-cli/check/list-append.ts'
import { FORMS, Lists, settings, TABLES } from '../../cluster-cli/check/lists.ts'
import type { Chance } from '../concurrency/random.ts'
import { brokenRules, Classics, EAST, WEST } from './classics.ts'
import { emptyDisk, fillDisk } from './disks.ts'
import type { Node, Nodes } from './nodes.ts'

type Heal = () => unknown
interface Fault {
  readonly name: string
  readonly isPossible?: (nodes: Nodes) => boolean
  strike(nodes: Nodes, node: Node, chance: Chance): Heal | Promise<Heal>
}

export const FAULTS: readonly Fault[] = [
  {
    name: 'kill',
    async strike(_, { server }) {
      await server.kill()
      return () => server.start()
    },
  },
  {
    name: 'pause',
    strike(_, { server }) {
      process.kill(server.pid, 'SIGSTOP')
      return () => process.kill(server.pid, 'SIGCONT')
    },
  },
  {
    name: 'partition',
    strike({ network }, { name }) {
      network.cut((from, to) => from === name || to === name)
      return () => network.heal()
    },
  },
  {
    name: 'deaf',
    strike({ network }, { name }) {
      network.cut((_, to) => to === name)
      return () => network.heal()
    },
  },
  {
    name: 'mute',
    strike({ network }, { name }) {
      network.cut((from) => from === name)
      return () => network.heal()
    },
  },
  {
    name: 'switchover',
    async strike(nodes, node) {
      // It refuses where it is no moment for it.
      await nodes.ask(node, 'select alopex_switchover(null)').catch(() => {})
      return () => {}
    },
  },
  {
    name: 'full disk',
    isPossible: ({ canFill }) => canFill,
    async strike(nodes, node) {
      fillDisk(node.folder)
      // More than the store holds in reserve. Whether it is taken depends on whose disk is full.
      const ballast = "create table ballast as select repeat('x', 100000) from generate_series(1, 120)"
      await nodes.ask(node, `drop table if exists ballast; ${ballast}`).catch(() => {})
      return () => emptyDisk(node.folder)
    },
  },
  {
    name: 'clock',
    isPossible: ({ canJump }) => canJump,
    strike(nodes, node, chance) {
      nodes.setClock(node, chance.pick([-86_400, -60, -2, 2, 60, 86_400]))
      return () => nodes.setClock(node, 0)
    },
  },
]

export interface Cycle {
  readonly number: number
  readonly fault: Fault
  readonly level: Level
  readonly policy: 'sync' | 'semi-sync'
  readonly chance: Chance
}

export interface Outcome {
  readonly node: string
  readonly wasPrimary: boolean
  readonly committed: number
  readonly unknown: number
  /** Snapshots of the bank and the counters, and calls of the register. */
  readonly looks: number
  readonly calls: number
  /** How long each part took: for a look at what is slow, never for a verdict. */
  readonly seconds: Readonly<Record<string, number>>
  /** Why something had to be tried again. */
  readonly heard: readonly string[]
  readonly found: readonly Anomaly[]
}

const SESSIONS = 6
const CLASSIC_SESSIONS = 2
/** Transactions between two events. */
const STRETCH = 40

export async function runCycle(nodes: Nodes, { number, fault, level, policy, chance }: Cycle): Promise<Outcome> {
  const schema = `cycle_${number}`
  const seconds: Record<string, number> = {}
  const heard = new Set<string>()
  let since = performance.now()
  const took = (part: string) => {
    const now = performance.now()
    seconds[part] = Math.round((now - since) / 100) / 10
    since = now
  }
  await succeed('making tables', heard, async () => {
    const primary = await nodes.primary()
    if (primary === undefined) throw new Error('there is no primary')
    await nodes.ask(primary, `alter system set alopex.replication = '${policy}'`)
    await nodes.ask(
      primary,
      `drop schema if exists cycle_${Math.abs(number - 1)}, ${schema} cascade; create schema ${schema}; set search_path = ${schema}; ${WEST}; ${TABLES}; ${EAST}`,
    )
  })
  took('tables')
  const setUp = `${settings(level)}; set search_path = ${schema}; set alopex.read_from = 'primary'`
  let isOver = false

  /** Half of the sessions go to the primary, the others to any node. */
  async function connect(session: number): Promise<pg.Client | undefined> {
    while (!isOver) {
      const node = session % 2 === 0 ? await nodes.primary() : chance.pick(nodes.all)
      const client = node && (await nodes.connect(node).catch(() => undefined))
      try {
        await client?.query(setUp)
        if (client !== undefined) return client
      } catch {
        client?.end().catch(() => {})
      }
      await sleep(200)
    }
    return undefined
  }
  const lists = new Lists({ forms: FORMS, chance, connect })
  const classics = new Classics({ chance, connect })
  const committed = () => lists.history.filter(({ outcome }) => outcome === 'committed').length
  const goOn = async (when: string) => {
    const enough = committed() + STRETCH
    await succeed(`going on ${when} (${fault.name})`, new Set(), async () => {
      if (committed() < enough && nodes.crashed === undefined)
        throw new Error(`${enough - committed()} transactions are missing`)
    })
    if (nodes.crashed !== undefined) throw new Error(`${nodes.crashed.name} has ended:\n${nodes.crashed.server.said}`)
  }

  const sessions = Array.from({ length: SESSIONS + CLASSIC_SESSIONS }, (_, session) =>
    (session < SESSIONS ? lists : classics).run(session, () => !isOver),
  )
  await goOn('at first')
  const primary = await nodes.primary()
  const node = primary !== undefined && chance.percent(60) ? primary : chance.pick(nodes.all)
  took('before')
  const heal = await fault.strike(nodes, node, chance)
  await goOn(`while it struck ${node.name}`)
  took('struck')
  await heal()
  took('healing')
  await goOn(`when ${node.name} was back`)
  took('healed')
  isOver = true
  await Promise.all(sessions)
  took('end')

  for (const each of nodes.all) {
    await succeed(`reading everything on ${each.name}`, heard, async () => {
      const client = await nodes.connect(each)
      try {
        await client.query(`set search_path = ${schema}; set alopex.max_staleness = 0`)
        await lists.readAll(client)
        await classics.readAll(client)
      } finally {
        client.end().catch(() => {})
      }
    })
  }
  took('reading')
  return {
    node: node.name,
    wasPrimary: node === primary,
    committed: committed(),
    unknown: lists.history.filter(({ outcome }) => outcome === 'unknown').length,
    looks: classics.accounts.length,
    calls: classics.register.length,
    seconds,
    heard: [...heard],
    found: [...anomalies(lists.history, level), ...brokenRules(classics)],
  }
}

/** Ends what hangs. */
const LIMIT_MS = 300_000

/** Again and again, until it does not fail: nodes may be without a primary for a while. */
async function succeed(what: string, heard: Set<string>, act: () => Promise<void>): Promise<void> {
  const since = performance.now()
  for (;;) {
    try {
      await act()
      return
    } catch (error) {
      heard.add(`${what}: ${(error as Error).message}`)
      if (performance.now() - since > LIMIT_MS) throw new Error(`${what} did not succeed in time`, { cause: error })
      await sleep(50)
    }
  }
}
