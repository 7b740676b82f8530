/**
 * The command `alopex-cli`: administration of one server, beside what SQL can do.
 *
 *     alopex-cli backup  FOLDER [-h host] [-p port] [-U user]     of a running server; again into the same folder: only what is new
 *     alopex-cli backup  FOLDER --follow                          and all that is committed from then on
 *     alopex-cli verify  FOLDER                                   reads a backup and compares its checksums
 *     alopex-cli verify  --ledger [--tip HASH]                    the same for a database's ledger
 *     alopex-cli token create | list | revoke                     bearer tokens for HTTP and gRPC
 *     alopex-cli restore FOLDER DATA                              makes a data folder for alopex-server --data
 *     alopex-cli restore --from FOLDER --to DATA --at TIME        as it was then
 *     alopex-cli list    FOLDER
 *     alopex-cli export --to FILE [--from DATA]                   tables as Parquet, CSV or JSON lines, of a folder or a server
 *     alopex-cli import FILE [--to DATA]                          and back
 *     alopex-cli config check [FILE]                               which lines of alopex.toml are wrong
 *     alopex-cli replication status | enable | add | switchover | promote | lost | remove    the nodes around a primary
 *     alopex-cli sharding enable | disable | status                whether a distributed cluster balances itself
 *     alopex-cli store | sync | peers                              a folder that works offline and merges with peers
 *     alopex-cli snapshot create [--out FILE] [--tables …]         a file for viewers in browsers
 *     alopex-cli snapshot view FILE
 */

import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander'
import type pg from 'pg'
import { withProgress } from '../server/transfer/progress.ts'
import { Archive, BackupError } from './backup/archive.ts'
import { keepNewest } from './backup/keep.ts'
import { showTime } from './backup/moment.ts'
import { verifyBackup } from './backup/restore.ts'
import { restoreChosen } from './backup/restore-chosen.ts'
import { byName, readSources, showSource } from './backup/sources.ts'
import { takeBackup } from './backup/take.ts'
import { ofLacking, warnOfFolder } from './backup/warnings.ts'
import { addSharding } from './distributed/sharding.ts'
import { verifyLedger } from './ledger.ts'
import { endWithReader, explained, size } from './printing.ts'
import { enableReplicas } from './replication/enable.ts'
import {
  addNode,
  lostChanges,
  printLost,
  printStatus,
  promote,
  removeNode,
  replicationStatus,
  switchOver,
} from './replication/replication.ts'
import { addSync } from './sync.ts'
import { addTokens } from './tokens.ts'
import { addTransfer } from './transfer/transfer.ts'

const { version } = createRequire(import.meta.url)('../package.json') as { version: string }

export interface Server {
  readonly host?: string
  readonly port?: number
  readonly username?: string
  readonly dbname?: string
  readonly keep?: number
}

interface RestoreOptions {
  readonly from?: string
  readonly to?: string
  readonly backup?: string
  readonly at?: string
}

interface VerifyOptions {
  readonly backup?: string
  readonly ledger?: true
  readonly tip?: string
}

interface SnapshotOptions {
  readonly out: string
  readonly tables?: readonly string[]
  readonly from?: string
}

export async function main(args: readonly string[]): Promise<void> {
  const program = commands()
  endWithReader()
  try {
    await program.parseAsync(args.length === 0 ? ['--help'] : args, { from: 'user' })
  } catch (error) {
    if (error instanceof CommanderError) process.exitCode = error.exitCode
    else {
      for (const line of explained(error).split('\n')) process.stderr.write(`alopex-cli: ${line}\n`)
      process.exitCode = 1
    }
  }
}

function commands(): Command {
  const program = new Command('alopex-cli')
    .description('Administers an Alopex server, beside what SQL can do (psql -h localhost -p 5432 -d alopex).')
    .version(version)
    .exitOverride()
    .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'alopex-cli: ')) })
  const revision = ['-b, --backup <name>', 'which one (the newest)'] as const

  /** How to reach the server, as psql takes it. */
  const connecting = (command: Command, database = 'postgres'): Command =>
    command
      .helpOption('--help', 'show this')
      .option('-h, --host <host>', 'host or socket folder (PGHOST, localhost)')
      .option('-p, --port <port>', 'port (PGPORT, 5432)', count)
      .option(
        '-U, --username <name>',
        'a superuser, or a role with REPLICATION (PGUSER, postgres); its password: PGPASSWORD or ~/.pgpass',
      )
      .option('-d, --dbname <name>', `database to connect to (PGDATABASE, ${database})`)

  connecting(program.command('backup'))
    .description(
      'Backs up a running server, all databases. Into a folder that has backups, only what is new is copied.',
    )
    .argument('<folder>', 'where backups are kept')
    .option('--keep <number>', 'keep so many backups of this server or cluster, and take older ones away', count)
    .addOption(
      new Option(
        '--follow',
        'keep all that is committed from then on too, until it is ended: for restore --at',
      ).conflicts('keep'),
    )
    .action(async (folder: string, server: Server & { readonly follow?: true }) => {
      const archive = new Archive(folder)
      if (server.follow === true) {
        const { followServer } = await import('./backup/follow.ts')
        await followServer(archive, connectionOf(server), say)
      }
      const before = await archive.names()
      const taken = await withProgress((progress) => takeBackup(archive, connectionOf(server), progress))
      say(`backup ${taken.name}: ${size(taken.bytes)} in ${taken.files} files, ${size(taken.copiedBytes)} of it copied`)
      await warnOfFolder(archive, taken.name, warn)
      if (taken.mayLackCommits)
        warn(`${ofLacking(taken.name)}${server.keep === undefined ? '' : '. Older backups stay'}`)
      else if (server.keep !== undefined) {
        const gone = await keepNewest(archive, taken.name, before, server.keep, warn)
        if (gone > 0) say(`${gone} older ${gone === 1 ? 'backup was' : 'backups were'} taken away`)
      }
    })

  connecting(program.command('verify'), 'alopex')
    .description("Reads a backup and compares its checksums; or a running server's ledger, and its hashes.")
    .argument('[folder]', 'where backups are kept')
    .option(...revision)
    .addOption(new Option('--ledger', 'the table alopex.ledger, from its first record on').conflicts('backup'))
    .addOption(new Option('--tip <hash>', 'a hash noted earlier, which must be in it').implies({ ledger: true }))
    .action(async (folder: string | undefined, { backup, ledger, tip, ...server }: Server & VerifyOptions) => {
      if ((folder === undefined) === (ledger === undefined))
        throw new BackupError('say what to verify: either a folder of backups, or --ledger')
      if (folder === undefined) {
        const database = server.dbname ?? process.env.PGDATABASE ?? 'alopex'
        say(await verifyLedger({ ...connectionOf(server), database }, tip))
        return
      }
      const { name, files, bytes, reachMs, gap } = await withProgress((progress) =>
        verifyBackup(new Archive(folder), backup, progress),
      )
      say(`backup ${name} is whole: ${size(bytes)} in ${files} files`)
      if (reachMs !== undefined) say(`the changes after it are whole until ${showTime(reachMs)}`)
      if (gap === 'loss')
        throw new BackupError('later changes lie behind a gap, and no backup follows it: take a new one')
      if (gap === 'break') warn('later changes lie behind a gap: they cannot be restored from this backup')
    })

  program
    .command('restore')
    .description('Makes a data folder of a backup, for alopex-server --data.')
    .argument('[folder]', 'where backups are kept')
    .argument('[data]', 'the new data folder: not there yet, or empty')
    .option('--from <folder>', 'the same as the first argument')
    .option('--to <data>', 'the same as the second one')
    .option(...revision)
    .option(
      '--at <time>',
      "the store as it was then, like '2026-01-02 03:04' (here) or with a zone; with -b, that backup's server",
    )
    .action(async (first: string | undefined, second: string | undefined, options: RestoreOptions) => {
      const places = [first, second].filter((each) => each !== undefined)
      const folder = options.from ?? places.shift()
      const data = options.to ?? places.shift()
      if (folder === undefined || data === undefined || places.length > 0)
        throw new BackupError('say where the backups are, and where the data folder is to be: restore FOLDER DATA')
      const held = await restoreChosen(new Archive(folder), data, options, warn)
      say(
        `${held} If its original still runs subscriptions, it needs -c alopex.resume_work=off.\nStart it with: alopex-server --data ${quoted(data)}`,
      )
    })

  program
    .command('list')
    .description('Lists the backups of a folder.')
    .argument('<folder>')
    .action(async (folder: string) => {
      if (!existsSync(folder)) throw new BackupError(`there is no folder ${folder}`)
      const { sources, unreadable } = await readSources(new Archive(folder))
      for (const listed of sources.flat().sort(byName)) {
        const {
          name,
          backup: { files, server, mayLackCommits },
        } = listed
        const whose = sources.length > 1 ? `  ${showSource(sources.find((each) => each.includes(listed))!)}` : ''
        say(
          `${name}  ${size(files.reduce((sum, file) => sum + file.bytes, 0)).padStart(9)}  ${server.split(' on ')[0]}${whose}${mayLackCommits === true ? '  may lack commits' : ''}`,
        )
      }
      if (unreadable.length > 0) throw new BackupError(unreadable.join('\n'))
    })

  addTransfer(program, connecting, connectionOf)
  addTokens(program, connecting, connectionOf)
  addSharding(program, connecting, connectionOf)
  addSync(program)

  program
    .command('config')
    .description('The configuration file of alopex-server.')
    .command('check')
    .description('Names every wrong line, or says that the file is right.')
    .argument('[file]', 'TOML', 'alopex.toml')
    .action(async (file: string) => {
      // Loaded for this alone: it knows every setting.
      const { checkFile } = await import('./config.ts')
      checkFile(file, version)
      say(`${file} is right`)
    })

  const snapshot = program
    .command('snapshot')
    .description('One file that is only read: in a browser, or from a web server.')
  snapshot
    .command('view')
    .description('Shows a snapshot in a browser: its tables, SQL, plots, the nearest vectors.')
    .argument('<file>')
    .option('-p, --port <port>', 'where the page is served, for this machine only (a free one)', count)
    .action(async (file: string, { port = 0 }: { readonly port?: number }) => {
      const { viewSnapshot } = await import('./snapshot/view.ts')
      const { address } = await viewSnapshot(file, port)
      say(`${address}  (Ctrl+C ends it)`)
    })
  connecting(snapshot.command('create'))
    .description('Writes a database, or some of its tables, into a file for viewers. Passwords stay out of it.')
    .option('--out <file>', 'the file', 'snapshot.alopex')
    .option('--tables <names...>', 'only these, as name or schema.name; * stands for any letters')
    .option('--from <folder>', 'of a data folder instead of a running server')
    .action(async ({ out, tables = [], from, ...server }: Server & SnapshotOptions) => {
      const { createSnapshot } = await import('./snapshot/snapshot.ts')
      const connection = { ...connectionOf(server), database: server.dbname ?? process.env.PGDATABASE ?? 'alopex' }
      const made = await createSnapshot({ out, tables, from: from ?? connection, database: connection.database })
      say(
        `${out}: ${size(made.bytes)}, ${made.tables} ${made.tables === 1 ? 'table' : 'tables'} of ${connection.database}`,
      )
    })

  const replication = program.command('replication').description('The nodes of a cluster, asked of any of them.')
  connecting(replication.command('status'))
    .description('Who is there, who leads, and how far the others are.')
    .option('--json', 'for programs')
    .option('--watch', 'again every second')
    .action(async ({ json, watch, ...server }: Server & { readonly json?: true; readonly watch?: true }) => {
      const look = async (): Promise<string> => {
        const status = await replicationStatus(connectionOf(server))
        return json === true ? JSON.stringify(status) : printStatus(status)
      }
      if (watch !== true) {
        say(await look())
        return
      }
      // On a screen in place of what was there; what cannot be reached now may be there again in a moment.
      const clear = process.stdout.isTTY && json !== true ? '\u001b[H\u001b[J' : ''
      for (;;) {
        say(clear + (await look().catch((error: unknown) => `alopex-cli: ${explained(error)}`)))
        await new Promise((resolve) => setTimeout(resolve, 1000))
      }
    })
  connecting(replication.command('enable'))
    .description(
      'Sees to it that there are so many replicas: starts them here, or prints the commands for other machines.',
    )
    .requiredOption('--replicas <number>', 'how many', count)
    .action(({ replicas, ...server }: Server & { readonly replicas: number }) =>
      enableReplicas(connectionOf(server), replicas, say),
    )
  connecting(replication.command('add'))
    .description('Prints the command that makes another machine a replica.')
    .action(async (server: Server) => {
      const command = await addNode(connectionOf(server))
      process.stderr.write(
        command.includes('--token')
          ? 'Type this on the new machine, within an hour; it works once:\n'
          : 'Type this on the same machine (a primary that was started with --host takes others too):\n',
      )
      say(command)
    })
  connecting(replication.command('switchover'))
    .description('Makes a replica the primary, without a lost commit.')
    .option('--to <node>', 'which one (any that has everything)')
    .action(async ({ to, ...server }: Server & { readonly to?: string }) => {
      say(printStatus(await switchOver(connectionOf(server), to)))
    })
  connecting(replication.command('promote'))
    .description('Makes a replica the primary, also when the old one cannot be asked.')
    .argument('[node]', 'which one (the one that is asked)')
    .option('--force', 'though the old primary may have answered what this node lacks')
    .action(async (node: string | undefined, { force, ...server }: Server & { readonly force?: true }) => {
      say(await promote(connectionOf(server), node, force === true))
    })
  connecting(replication.command('lost'))
    .description(
      'Shows what a replaced primary had answered and no other node has: rows, and SQL that makes them again.',
    )
    .option('--json', 'for programs')
    .action(async ({ json, ...server }: Server & { readonly json?: true }) => {
      const { lost, silent } = await lostChanges(connectionOf(server))
      for (const name of silent) process.stderr.write(`${name} could not be asked\n`)
      if (json) say(JSON.stringify(lost))
      else if (lost.length > 0) say(printLost(lost))
      else if (silent.length === 0) process.stderr.write('nothing was lost\n')
      if (silent.length > 0)
        process.stderr.write('what a former primary has lost is known only once it has been started again\n')
    })
  connecting(replication.command('remove'))
    .description('Takes a node out of the cluster; ask the primary.')
    .argument('<node>')
    .action(async (node: string, server: Server) => {
      await removeNode(connectionOf(server), node)
      say(`${node} was removed: end its server, its folder can go`)
    })
  return program
}

const connectionOf = (server: Server, database = server.dbname ?? process.env.PGDATABASE): pg.ClientConfig => ({
  host: server.host ?? process.env.PGHOST ?? 'localhost',
  ...(server.port === undefined ? {} : { port: server.port }),
  user: server.username ?? process.env.PGUSER ?? 'postgres',
  ...(database !== undefined && { database }),
})

const say = (line: string): void => void process.stdout.write(`${line}\n`)

const warn = (line: string): void => void process.stderr.write(`alopex-cli: ${line}\n`)

function count(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('It must be a number from 1 on.')
  return Number(text)
}

/** For a shell. */
const quoted = (text: string): string => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`)
