/** What pg_dump shows of a database, it shows of its copy too; or the command that made the copy has named it. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { psql } from '../support/psql.ts'
import { clientProgram, postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 })

const [CARRIED, RIGHTS, NAMED] = readFileSync(new URL('every-attribute.sql', import.meta.url), 'utf8').split(
  /^-- Next.*/m,
)
const run = promisify(execFile)
const at = ({ host, port }: TestServer): string[] => ['-h', host, '-p', `${port}`, '-U', 'postgres']

async function command(name: string, ...args: string[]): Promise<string> {
  const program = join(import.meta.dirname, `../../cluster-cli/bin/${name}.js`)
  const { stdout, stderr } = await run(process.execPath, [program, ...args])
  return stdout + stderr
}
async function execute(server: TestServer, database: string, input: string): Promise<void> {
  const { code, err } = await psql(server, ['-q', '-v', 'ON_ERROR_STOP=1'], { database, input })
  if (code !== 0) throw new Error(err)
}
async function dump(server: TestServer, database: string): Promise<string> {
  const { stdout } = await run(clientProgram('pg_dump')!, [...at(server), '--schema-only', database])
  return stdout.replaceAll(/^(--|\\).*\n/gm, '')
}

describe.runIf(postgresBin()).each(['alopex', 'postgres'])('from %s', (kind) => {
  let source: TestServer
  let target: TestServer
  let folder: string
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'alopex-attributes-'))
    source = await (kind === 'alopex' ? startAlopex() : startPostgres())
    target = await startAlopex()
    await execute(source, 'alopex', CARRIED!)
  })
  afterAll(async () => {
    await Promise.all([source.dispose(), target.dispose()])
    rmSync(folder, { recursive: true })
  })
  /** Gives what export has said. Only Alopex writes Parquet. */
  async function exportTo(database: string, ...args: string[]): Promise<string> {
    const to = join(folder, `${database}.jsonl`)
    const said = await command('alopex-cli', 'export', ...at(source), '-d', 'alopex', '--to', to, ...args)
    await execute(target, 'postgres', `create database ${database}`)
    await command('alopex-cli', 'import', to, ...at(target), '-d', database)
    return said
  }
  const migrateTo = (database: string): Promise<string> =>
    command(
      'alopex-cluster',
      'migrate',
      '--from',
      `${source.host}:${source.port}/alopex`,
      ...at(target),
      '-d',
      database,
    )

  test('an export has every attribute', async () => {
    expect(await exportTo('imported')).not.toContain('not exported')
    expect(await dump(target, 'imported')).toBe(await dump(source, 'alopex'))
  })

  test('what the target has made for the schema stays as it is', async () => {
    await execute(target, 'postgres', 'create database ready')
    const own = "create collation loose (locale = 'C'); create text search configuration bare_french (copy = simple)"
    await execute(target, 'ready', own)
    await command('alopex-cli', 'import', join(folder, 'imported.jsonl'), ...at(target), '-d', 'ready')
    expect(await dump(target, 'ready')).toMatch(/loose \(provider = libc.*FOR word WITH simple;/s)
    expect(await dump(target, 'ready')).not.toContain('stems')
  })

  test('a partition that is exported alone keeps its key, check and indexes', { tags: 'slow' }, async () => {
    await exportTo('alone', '--table', 'early', 'base')
    expect(await dump(target, 'alone')).toMatch(/parted_id_check CHECK.*early_pkey PRIMARY KEY.*INDEX own_name/s)
  })

  test('a migration has owners, rights and policies too', { tags: 'slow' }, async () => {
    await execute(source, 'alopex', RIGHTS!)
    expect(await migrateTo('migrated')).not.toContain('not carried')
    expect(await dump(target, 'migrated')).toBe(await dump(source, 'alopex'))
  })

  test('an export names what only policies use', { tags: 'slow' }, async () => {
    expect(await exportTo('unguarded')).toContain('not exported: collations, text search configurations, owners')
  })

  test('the rest is named, and is in the way of nothing', { tags: 'slow' }, async () => {
    await execute(source, 'alopex', NAMED!)
    const named = [
      'foreign tables, foreign servers and wrappers, rules, aggregates, range types, base and shell types, operators, casts, collations',
      'text search configurations, text search dictionaries, publications, event triggers',
      'that columns are only inherited (their tables declare them too)',
      // Alopex accepts these, and does not keep them.
      ...(kind === 'postgres' ? ['compression methods, toast parameters'] : []),
      'grantors other than the owner, rights on built-in functions and tables, default privileges',
    ].join(', ')
    expect(await migrateTo('lacking')).toContain(`not carried over: ${named}\n`)
    expect(await exportTo('lacking_more')).toContain(`not exported: ${named}, owners, rights, row-level security.`)
  })
})
