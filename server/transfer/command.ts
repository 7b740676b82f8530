/** `alopex-server import --from FILE`: tables into the store that a server has, or will have. It ends when they are there. */
import { Command, CommanderError } from 'commander'
import { ConfigError } from '../config/config.ts'
import { importTables } from './import.ts'
import { importInto } from './place.ts'
import { progressOn } from './progress.ts'

interface Options {
  readonly from: string
  readonly data: string
  readonly dbname: string
  readonly append?: true
}

export async function importHere(args: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
  const command = new Command('alopex-server import')
    .description('Reads tables from what alopex-cli export wrote, or from any Parquet file.')
    .requiredOption('--from <file>', 'a file, or a folder of files')
    .option(
      '--data <folder>',
      'where the store is (./data); a server that has it open takes the rows',
      env.ALOPEX_DATA ?? './data',
    )
    .option('-d, --dbname <name>', 'database', 'alopex')
    .option('--append', 'the tables are there: only rows are added')
    .exitOverride()
    .configureOutput({ outputError: () => {} })
  try {
    command.parse(args, { from: 'user' })
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error
    if (error.exitCode === 0) return
    throw new ConfigError(error.message.replace(/^error: /, ''))
  }
  const { from, data, dbname, append } = command.opts<Options>()
  const { tables, rows, warnings } = await importInto({ folder: data, database: dbname }, (client) =>
    importTables(client, { from, append: append === true }, progressOn(process.stderr)),
  )
  for (const warning of warnings ?? []) process.stderr.write(`warning: ${warning}\n`)
  process.stdout.write(
    `${rows} ${rows === 1 ? 'row' : 'rows'} of ${tables} ${tables === 1 ? 'table' : 'tables'} are in ${data}\n`,
  )
}
