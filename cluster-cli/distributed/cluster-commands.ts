/** The commands of `alopex-cluster` that start, stop and ask the nodes of a distributed cluster. */

import { setTimeout as sleep } from 'node:timers/promises'
import { type Command, InvalidArgumentError, Option } from 'commander'
import type pg from 'pg'
import { MAINTENANCE_DATABASE } from '../../server/maintenance-database.ts'
import { Archive } from '../backup/archive.ts'
import { type Choice, restoreChosen } from '../backup/restore-chosen.ts'
import { check, printVerdict } from '../check/check.ts'
import { addressText, readFrom } from '../migrate/connections.ts'
import { migrate, undo } from '../migrate/migrate.ts'
import { explained } from '../printing.ts'
import { addNode, connected, readStatus } from '../replication/replication.ts'
import { distribute, LARGE_ROWS } from './distribute.ts'
import { joinArguments } from './join.ts'
import { LocalCluster, type LocalNode, NODES_MAX } from './local-cluster.ts'
import { clusterStatus, printClusterStatus, printRanges, readRanges, splitTable } from './ranges.ts'
import { firstAnswering, overFailovers } from './reach.ts'
import { addShapeCommands } from './shapes.ts'
import { decommission, drain, moveRange, undrain } from './sharding.ts'

const warn = (line: string): void => void process.stderr.write(`alopex-cluster: ${line}\n`)

const FOLDER = './cluster'
const SHARDS = 4
/** The exit code of `status` while a range lacks a member or a leader. */
const DEGRADED = 2

interface Place {
  readonly data?: string
  readonly host?: string
  readonly port?: number
  readonly username?: string
  readonly dbname?: string
  readonly json?: true
}
interface InitOptions extends Choice {
  readonly nodes: number
  readonly data: string
  readonly port: number
  readonly clusterPort: number
  readonly from?: string
  readonly shards?: number
  readonly username?: string
  readonly restore?: string
}

/** `serve` is given the arguments of a server that this process is to become. */
export function addClusterCommands(program: Command, serve: (args: readonly string[]) => void): void {
  const local = (name: string): Command =>
    program.command(name).option('--data <folder>', "the cluster's folder", FOLDER)
  local('init')
    .description(
      'Makes a distributed cluster on this machine, and leaves it running; or makes one of a running server.',
    )
    .option('--nodes <number>', 'how many', upTo(NODES_MAX), 3)
    .option('--port <port>', 'for clients of the first node; the others have the next ones', upTo(65_535), 5432)
    .option('--cluster-port <port>', 'the same for the nodes among themselves', upTo(65_535), 7000)
    .addOption(
      new Option('--from <host:port>', 'this server and its replicas become the nodes, while they serve').conflicts([
        'nodes',
        'data',
        'port',
        'clusterPort',
        'restore',
      ]),
    )
    .option('--restore <folder>', 'begin with the newest backup that alopex-cli backup has put there')
    .option('-b, --backup <name>', 'with --restore: that one instead')
    .option('--at <time>', 'with --restore: the store as it was then, by the changes that backup --follow has kept')
    .option(
      '--shards <number>',
      `with --from: ranges for each table of ${LARGE_ROWS} rows or more (${SHARDS})`,
      upTo(64),
    )
    .option('-U, --username <name>', 'with --from: as whom (PGUSER, postgres)')
    .action(async ({ data, nodes, port, clusterPort, from, shards, username, restore, ...choice }: InitOptions) => {
      if (restore === undefined && (choice.at ?? choice.backup) !== undefined)
        throw new Error('--at and --backup go with --restore')
      if (from !== undefined)
        return await distribute(readFrom(from, username ?? process.env.PGUSER ?? 'postgres'), shards ?? SHARDS, say)
      if (shards !== undefined) throw new Error('--shards goes with --from: a new cluster has no tables to cut')
      const fill =
        restore === undefined
          ? undefined
          : async (folder: string) => say(await restoreChosen(new Archive(restore), folder, choice, warn))
      const cluster = await LocalCluster.init(data, nodes, port, clusterPort, fill)
      sayStarted(cluster, cluster.nodes)
    })
  local('start')
    .description('Starts those of its nodes that do not run.')
    .action(({ data }: { readonly data: string }) =>
      LocalCluster.inTurn(data, async (cluster) => {
        const { started, removed } = await cluster.start()
        for (const { name } of removed)
          say(`${name} is a member no longer, and does not run; its folder can be deleted`)
        sayStarted(cluster, started)
      }),
    )
  local('stop')
    .description('Stops the nodes that init or start have started, and names those that go on running.')
    .action(({ data }: { readonly data: string }) =>
      LocalCluster.inTurn(data, async (cluster) => {
        const others = await cluster.others()
        const stopped = await cluster.stop()
        say(stopped.length === 0 ? 'no node was running' : `stopped ${stopped.map(({ name }) => name).join(', ')}`)
        for (const { name, address } of others)
          say(
            `${name} at ${address} has joined later, and goes on running: end it where it was started, by Ctrl+C or SIGTERM`,
          )
      }),
    )
  program
    .command('join')
    .description(
      'Runs a server that is a node of a cluster, until it is stopped. It takes the options of alopex-server.',
    )
    .requiredOption(
      '--seed <host:port>',
      'a node of the cluster, by either of its ports; status --join prints all it takes',
    )
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async ({ seed }: { readonly seed: string }, { args }: Command) =>
      serve(await joinArguments(seed, args, warn)),
    )
  addQuestions(program)
  addTasks(program)
  addShapeCommands<Place>({
    command: (name) => askingOf(program)(name, 'postgres'),
    ask: (place, work) => ofAnyNode(place, 'postgres', (at) => connected(at, work)),
  })
  addMigrate(program)
}

const askingOf =
  (program: Command) =>
  (name: string, database?: string): Command =>
    program
      .command(name)
      .helpOption('--help', 'show this')
      .option('--data <folder>', `ask a node of the cluster in this folder (${FOLDER}, if there is one)`)
      .option('-h, --host <host>', 'or this one (PGHOST, localhost)')
      .option('-p, --port <port>', 'its port (PGPORT, 5432)', upTo(65_535))
      .option('-U, --username <name>', 'as whom (PGUSER, postgres); the password: PGPASSWORD or ~/.pgpass')
      .option(
        '-d, --dbname <name>',
        database === undefined ? "database (as the source's)" : `database (PGDATABASE, ${database})`,
      )

function addQuestions(program: Command): void {
  const asking = askingOf(program)
  asking('status', 'postgres')
    .description('The nodes, their ranges and load, and what is being moved. Ends with 2 while a range lacks a node.')
    .option('--json', 'for programs')
    .option('--watch', 'again every second')
    .addOption(new Option('--join', 'print the command by which another node joins').conflicts(['json', 'watch']))
    .action(async (options: Place & { readonly watch?: true; readonly join?: true }) => {
      if (options.join) return say(await ofAnyNode(options, 'postgres', joinCommand))
      const look = async (): Promise<string> => {
        const status = await insisting(options, 'postgres', clusterStatus)
        if (options.watch !== true && status.under_replicated + status.without_leader > 0) process.exitCode = DEGRADED
        return options.json ? JSON.stringify(status) : printClusterStatus(status)
      }
      if (options.watch !== true) return say(await look())
      const clear = process.stdout.isTTY && !options.json ? '\u001b[H\u001b[J' : ''
      for (; ; await sleep(1000))
        say(clear + (await look().catch((error: unknown) => `alopex-cluster: ${explained(error)}`)))
    })
  asking('ranges', 'alopex')
    .description("A table's ranges, or all.")
    .argument('[table]')
    .option('--json', 'for programs')
    .action(async (table: string | undefined, options: Place) => {
      const ranges = await insisting(options, 'alopex', (at) => connected(at, (client) => readRanges(client, table)))
      say(options.json ? JSON.stringify(ranges) : printRanges(ranges))
    })
  asking('split', 'alopex')
    .description('Cuts a table, so that a range begins at this key.')
    .argument('<table>')
    .argument('<key...>', 'the columns of its primary key, or the first ones')
    .action(async (table: string, key: readonly string[], options: Place) => {
      const isMade = await ofAnyNode(options, 'alopex', (at) =>
        connected(at, (client) => splitTable(client, table, key)),
      )
      say(isMade ? 'a range begins there now' : 'a range begins there already')
    })
}

/** A server on its own is not made a primary by that. */
async function joinCommand(at: pg.ClientConfig): Promise<string> {
  await connected(at, readStatus)
  return await addNode(at, 'alopex-cluster join --seed')
}

function addTasks(program: Command): void {
  const asking = askingOf(program)
  asking('move', 'postgres')
    .description('Moves a range, and waits until it is there. It stays for an hour at least.')
    .argument('<range>', 'its number', upTo(Number.MAX_SAFE_INTEGER))
    .requiredOption('--to <node>', 'the node that is to lead it; or all its nodes, with commas, the leader first')
    .action(async (range: number, options: Place & { readonly to: string }) => {
      const nodes = options.to.split(',')
      say(await insisting(options, 'postgres', (at) => connected(at, (client) => moveRange(client, range, nodes))))
    })
  asking('drain', 'postgres')
    .description(
      'Moves off a node all ranges that others can take, and waits for that. It stays a member, and takes none.',
    )
    .argument('<node>', 'its name')
    .option('--undo', 'let it take ranges again')
    .action(async (name: string, options: Place & { readonly undo?: true }) => {
      if (options.undo)
        return say(await ofAnyNode(options, 'postgres', (at) => connected(at, (client) => undrain(client, name))))
      const kept = await insisting(options, 'postgres', (at) => drain(at, name, say))
      const rest = `${name} keeps ${kept} that no other node can take now: they move when one is there`
      say(kept === 0 ? `${name} has handed over all its ranges` : rest)
    })
  asking('decommission', 'postgres')
    .description('Drains a node and takes it out of the cluster for good, where three others stay.')
    .argument('<node>', 'its name')
    .action(async (name: string, options: Place) => {
      const id = await ofAnyNode(options, 'postgres', (at) => decommission(at, name, say))
      // However the cluster was reached, the node may be one that was started here.
      const folder = options.data ?? FOLDER
      const own = LocalCluster.isIn(folder) ? new LocalCluster(folder).memberOf(id, name) : undefined
      if (own !== undefined) await LocalCluster.inTurn(folder, (cluster) => cluster.forget(own))
      say(
        `${name} is a member no longer, ${own ? 'and does not run' : 'and can be stopped'}; its folder can be deleted`,
      )
    })
  asking('check', 'alopex')
    .description('Runs transactions through all nodes, in a schema of its own, and checks all that they saw.')
    .option('--time <seconds>', 'for how long', upTo(604_800), 60)
    .action(async (options: Place & { readonly time: number }) => {
      const at = await ofAnyNode(options, 'alopex', (node) => connected(node, async () => node))
      const stopping = new AbortController()
      for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort())
      let committed = 0
      let isWrong = false
      for await (const verdict of check(at, options.time, stopping.signal)) {
        say(printVerdict(verdict))
        committed += verdict.committed
        isWrong ||= verdict.anomalies.length > 0
      }
      if (isWrong) throw new Error('transactions saw what their isolation level does not allow')
      if (committed === 0) throw new Error('no transaction was committed: nothing is checked')
      say(`${committed} transactions: none that was acknowledged is lost, and none saw what its level forbids`)
    })
}

interface MigrateOptions extends Place {
  readonly from: string
  readonly live?: true
  readonly switch?: true
  readonly undo?: true
  readonly anew?: true
  readonly advertise?: string
}

function addMigrate(program: Command): void {
  askingOf(program)('migrate')
    .description('Fills this server or cluster from another Alopex server, or from PostgreSQL.')
    .requiredOption('--from <source>', 'host:port for all its databases, host:port/database, or a URL as psql takes it')
    .option('--live', 'then keep it current, until --switch; run again, it goes on where it was')
    .option('--switch', 'stop writes at the source, fetch the last changes, compare, and send its clients here')
    .option('--advertise <host:port>', 'the address that they are told (that of -h and -p)')
    .option('--anew', 'first empty the databases that an unfinished migration has filled')
    .addOption(
      new Option('--undo', 'the source takes writes again, and keeps no changes').conflicts(['live', 'switch', 'anew']),
    )
    .action(async (options: MigrateOptions) => {
      const named = readFrom(options.from, options.username ?? process.env.PGUSER ?? 'postgres')
      const from = { ...(options.dbname && { database: options.dbname }), ...named }
      if (options.undo) return await undo(from, say)
      const at = await anyNode(options, undefined)
      const node = await connected(at, async ({ port }) => ({ ...at, port }))
      const stopping = new AbortController()
      for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort())
      await migrate({
        goal: options.switch ? 'switch' : options.live ? 'live' : 'copy',
        from,
        to: { ...node, ...(options.dbname && { database: options.dbname }) },
        address: options.advertise ?? addressText(node),
        isAnew: options.anew === true,
        signal: stopping.signal,
        say,
      })
    })
}

/** Undefined: a node is named, or none of a folder is meant. */
function localClusterOf({ data, host, port }: Place): LocalCluster | undefined {
  const isNamed = (host ?? port) !== undefined
  if (isNamed && data !== undefined) throw new Error('either --data, or -h and -p')
  if (data !== undefined) return new LocalCluster(data)
  if (isNamed || !LocalCluster.isIn(FOLDER)) return undefined
  const variable = ['PGHOST', 'PGPORT'].find((name) => process.env[name])
  if (variable === undefined) return new LocalCluster(FOLDER)
  if (!hasNamedVariable)
    process.stderr.write(`alopex-cluster: ${variable} says whom to ask; for the cluster here: --data ${FOLDER}\n`)
  hasNamedVariable = true
  return undefined
}
let hasNamedVariable = false

/** `database`: where nobody names another. */
async function ofAnyNode<T>(place: Place, database: string, ask: (at: pg.ClientConfig) => Promise<T>): Promise<T> {
  const usual = database === MAINTENANCE_DATABASE ? undefined : database
  return await ask(await anyNode(place, place.dbname ?? process.env.PGDATABASE ?? usual))
}

/** Of a folder's nodes, the first that answers. */
async function anyNode(place: Place, database: string | undefined): Promise<pg.ClientConfig> {
  const { PGHOST, PGUSER = 'postgres' } = process.env
  const as = { user: place.username ?? PGUSER, ...(database !== undefined && { database }) }
  const cluster = localClusterOf(place)
  if (cluster === undefined) {
    const named = { ...as, host: place.host ?? (PGHOST || 'localhost'), ...(place.port && { port: place.port }) }
    return await firstAnswering([named])
  }
  const noneRuns = new Error(`no node of the cluster runs: alopex-cluster start --data ${place.data ?? FOLDER}`)
  const nodes = cluster.nodes.map((node) => ({ ...as, ...cluster.candidateOf(node) }))
  return await firstAnswering(nodes, noneRuns)
}

/** The same for what may be asked twice: it outlasts a change of the coordinator. */
const insisting: typeof ofAnyNode = (...args) => overFailovers(() => ofAnyNode(...args))

export function sayStarted(cluster: LocalCluster, started: readonly LocalNode[]): void {
  if (started.length === 0) say('all nodes run already')
  for (const node of started) {
    const { host, port } = cluster.addressOf(node)
    say(`${node.name} runs as process ${cluster.pidOf(node)}: psql -h ${host} -p ${port} -U alopex -d alopex`)
  }
}

const say = (line: string): void => void process.stdout.write(`${line}\n`)

export const upTo =
  (most: number) =>
  (text: string): number => {
    if (!/^[1-9]\d*$/.test(text) || Number(text) > most)
      throw new InvalidArgumentError(`It must be a number from 1 to ${most}.`)
    return Number(text)
  }
