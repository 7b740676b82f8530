/** `alopex-cli import --dialect mysql`: a dump of MySQL or MariaDB, and what of it was left out. */
import { databaseOf, loadDump } from '../../server/transfer/mysql/load.ts'
import { importInto, makeDatabase, type Where } from '../../server/transfer/place.ts'
import { progressOn } from '../../server/transfer/progress.ts'

export async function importDump(path: string, whereOf: (database: string | undefined) => Where): Promise<void> {
  const where = whereOf(await databaseOf(path))
  await makeDatabase(where)
  const { tables, rows, left } = await importInto(where, (client) => loadDump(client, path, progressOn(process.stderr)))
  for (const { line, reason } of left) process.stderr.write(`line ${line}: ${reason}\n`)
  const database = 'server' in where ? where.server.database : where.database
  process.stdout.write(`${rows} rows of ${tables} tables are in the database ${database}\n`)
  if (left.some(({ isData }) => isData === true)) process.exitCode = 1
}
