/** `alopex-cli export` and `import`: tables as files, out of a store's folder or a server and into one. */
import { statSync } from 'node:fs'
import { type Command, Option } from 'commander'
import type pg from 'pg'
import type { Server } from '../alopex-cli.ts'

interface Exporting extends Server {
  readonly from?: string
  readonly to: string
  readonly format?: 'parquet' | 'csv' | 'jsonl'
  readonly table?: readonly string[]
}
export interface TextOptions {
  readonly table?: string
  readonly encoding?: string
  readonly separator?: string
  readonly decimal?: 'point' | 'comma'
  readonly dates?: 'dmy' | 'mdy' | 'ymd'
  readonly header?: boolean
  readonly yes?: true
  readonly append?: true
}
interface Importing extends Server, TextOptions {
  readonly from?: string
  readonly to?: string
  readonly dialect?: 'mysql' | 'mariadb'
}

const DATABASE = 'alopex'
const OF_TEXT_ALONE = ['encoding', 'separator', 'decimal', 'header'] as const
const counted = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`

export function addTransfer(
  program: Command,
  connecting: (command: Command, database: string) => Command,
  connectionOf: (server: Server) => pg.ClientConfig,
): void {
  /** Loaded for these alone: the whole engine is behind them. */
  const load = async () => {
    const place = await import('../../server/transfer/place.ts')
    const { exportTables } = await import('../../server/transfer/export.ts')
    const { untilHeld } = await import('../../server/transfer/hold-tables.ts')
    const { importTables } = await import('../../server/transfer/import.ts')
    const { progressOn } = await import('../../server/transfer/progress.ts')
    const { leftByExport } = await import('../migrate/left-behind.ts')
    return { ...place, untilHeld, exportTables, importTables, leftByExport, progress: progressOn(process.stderr) }
  }
  const whereOf = (folder: string | undefined, server: Server) => {
    const database = server.dbname ?? process.env.PGDATABASE ?? DATABASE
    return folder === undefined ? { server: { ...connectionOf(server), database } } : { folder, database }
  }

  connecting(program.command('export'), DATABASE)
    .description('Writes tables as files: one table as a file, several as a folder of files.')
    .requiredOption('--to <file>', 'a name that ends in .parquet, .csv or .jsonl')
    .option('--from <folder>', 'the data folder of a program or a server; without it, a running server is asked')
    .option('--table <name...>', 'these alone')
    .addOption(new Option('--format <format>', 'whatever the name ends in').choices(['parquet', 'csv', 'jsonl']))
    .action(async ({ from, to, format, table, ...server }: Exporting) => {
      const { exportTables, leftByExport, progress, requireStore, untilHeld, withClient } = await load()
      const { BEHIND, hasCaughtUp } = await import('../replication/catch-up.ts')
      if (from !== undefined) requireStore(from)
      const options = { to, ...(format && { format }), ...(table && { tables: table }) }
      const { tables, rows, left, unreadSequences, invalidIndexes, required, isUnsteady, warnings } = await withClient(
        whereOf(from, server),
        async (client) => ({
          ...(await untilHeld(client, () => exportTables(client, options, progress))),
          left: table === undefined ? await leftByExport(client) : [],
        }),
        async (client) => {
          if (from !== undefined || (await hasCaughtUp(client))) return
          process.stderr.write(`warning: the export may lack commits: ${BEHIND}\n`)
          // Its transaction would go to the primary.
          await client.query('set alopex.pass_writes = off')
        },
      )
      process.stdout.write(`${counted(rows, 'row')} of ${counted(tables, 'table')} are in ${to}\n`)
      for (const warning of warnings ?? []) process.stderr.write(`warning: ${warning}\n`)
      if (left.length > 0) process.stderr.write(`not exported: ${left.join(', ')}. pg_dump takes them along\n`)
      if (isUnsteady === true)
        process.stderr.write('warning: definitions kept changing during the export: check that it imports\n')
      for (const name of required ?? [])
        process.stderr.write(`not exported: ${name}, which has to be there before an import\n`)
      for (const name of invalidIndexes ?? [])
        process.stderr.write(`not exported: the index ${name}, which is invalid\n`)
      for (const name of unreadSequences ?? [])
        process.stderr.write(`not exported: the position of ${name}, which takes SELECT on it. It will begin anew\n`)
    })

  connecting(program.command('import'), DATABASE)
    .description(
      'Reads tables from what export wrote, from any Parquet or JSON file, and from CSV and other text as people save it.',
    )
    .argument('[file]')
    .option('--from <file>', 'the same')
    .option('--to <folder>', 'the data folder, made where there is none; without it, a running server is asked')
    .option('--append', 'the tables are there: only rows are added')
    .option('--table <name>', 'the table that a file goes into; of a folder, the one that is wanted')
    .option('--encoding <name>', 'its character set: utf-8, utf-16le, windows-1252 …')
    .option('--separator <character>', 'between its cells; tab for a tab')
    .addOption(new Option('--decimal <mark>', 'in its numbers').choices(['point', 'comma']))
    .addOption(new Option('--dates <order>', 'what comes first in 01/02/26').choices(['dmy', 'mdy', 'ymd']))
    .option('--header', 'its first full row is a header, even with numbers or repeated names')
    .option('--no-header', 'its first row is no header')
    .option('-y, --yes', 'load without asking')
    .addOption(
      new Option(
        '--dialect <name>',
        "the file is a dump of MySQL or MariaDB; its database's name, unless -d says another",
      ).choices(['mysql', 'mariadb']),
    )
    .action(async (file: string | undefined, options: Importing, command: Command) => {
      const from = options.from ?? file
      if (from === undefined) command.error("error: missing required argument 'file'")
      const where = whereOf(options.to, options)
      if (options.to !== undefined) (await import('../../server/transfer/place.ts')).tellOfNewStore(options.to)
      if (options.dialect !== undefined) {
        if (options.table !== undefined) command.error('error: a dump is loaded whole: leave out --table')
        const { importDump } = await import('./import-dump.ts')
        await importDump(from, (database) =>
          whereOf(options.to, database === undefined ? options : { dbname: database, ...options }),
        )
        return
      }
      if (isText(from)) {
        const { importText } = await import('./import-text.ts')
        await importText(from, where, options)
        return
      }
      const { table, dates, append } = options
      for (const name of OF_TEXT_ALONE)
        if (options[name] !== undefined)
          process.stderr.write(`warning: --${name} is for a single file of text, and has no effect here\n`)
      const { importInto, importTables, progress } = await load()
      const { tables, rows, warnings } = await importInto(where, (client) =>
        importTables(
          client,
          { from, append: append === true, ...(table !== undefined && { table }), ...(dates && { dates }) },
          progress,
        ),
      )
      process.stdout.write(`${counted(rows, 'row')} of ${counted(tables, 'table')} were read\n`)
      for (const warning of warnings ?? []) process.stderr.write(`warning: ${warning}\n`)
    })
}

/** One that export wrote lies in a folder, which says what belongs to it. */
const isText = (path: string): boolean =>
  /\.(?:csv|tsv|tab|txt)(?:\.gz)?$/i.test(path) && !(statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false)
