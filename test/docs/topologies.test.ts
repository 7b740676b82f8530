/** From a program to a server to replicas by the commands that people type, with nothing added but ports. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LIMIT_MS } from '../support/cluster.ts'
import { Project, ROOT } from '../support/project.ts'
import { clientProgram, freePort } from '../support/server.ts'

const READY = ' is ready on '

test.skipIf(clientProgram('psql') === undefined)(
  'each topology grows out of the last',
  { timeout: LIMIT_MS },
  async () => {
    const project = new Project()
    await project.build('server/library/alopex.ts')
    writeFileSync(
      join(project.folder, 'embedded.js'),
      `import { Config, Database } from 'alopex'
    const db = await Database.open(Config.default().path('./embedded_data'))
    await db.execute('CREATE TABLE docs (id TEXT, vec VECTOR(384))')
    await db.execute('INSERT INTO docs VALUES ($1, $2)', ['a', Array(384).fill(0.5)])
    await db.close()`,
    )
    await project.run('node embedded.js')
    await project.run('alopex-cli export --from ./embedded_data --to ./export.parquet')
    await project.run('alopex-server import --from ./export.parquet')

    const [port, second] = [await freePort(), await freePort()]
    const psql = (at: number, text: string) =>
      project.run(`echo "${text}" | ${clientProgram('psql')} -h localhost -p ${at} -d alopex -XqAt -v ON_ERROR_STOP=1`)
    await project.start(`alopex-server --port ${port} --data ./data`, READY)
    await psql(port, 'CREATE TABLE products (id SERIAL PRIMARY KEY, name TEXT, embedding VECTOR(1536));')
    await project.start(`alopex-server --mode replica --primary localhost:${port} --port ${second}`, READY)
    expect(existsSync(join(project.folder, `data-${second}`))).toBe(true)
    const at = { PGHOST: 'localhost', PGPORT: port }
    const said = await project.run('alopex-cli replication enable --replicas 2', at)
    const [, third, pid] = /port (\d+): process (\d+)/.exec(said)!
    onTestFinished(() => void process.kill(Number(pid), 'SIGKILL'))
    expect(readFileSync(join(project.folder, `data-${third}.log`), 'utf8')).toContain(READY)
    await expect
      .poll(async () =>
        (await project.run('alopex-cli replication status', at)).match(/primary +leading|replica +streaming/g),
      )
      .toHaveLength(3)
    expect(await psql(Number(third), 'SELECT id, vector_dims(vec) FROM docs;')).toBe('a|384\n')
    const routed = `SET alopex.read_from = 'replica'; SELECT * FROM products WHERE id = 123;
    INSERT INTO products (name) VALUES ('New Product'); SELECT name, pg_is_in_recovery() FROM products;`
    await expect.poll(() => psql(port, `SET alopex.read_from = 'replica'; SELECT pg_is_in_recovery();`)).toBe('t\n')
    expect(await psql(port, routed)).toBe('New Product|t\n')
  },
)

test('the example of alopex/replication', async () => {
  const project = new Project()
  for (const entry of ['server/library/alopex.ts', 'replication/replication.ts']) await project.build(entry)
  cpSync(join(ROOT, 'docs/examples/replication.mjs'), join(project.folder, 'example.mjs'))
  expect(await project.run('node example.mjs')).toBe(
    'SET x = 1\n3 true\n7\n13\nCount: 7\nvalue false\nConcurrent events\nHappened after / Happened before\n',
  )
})
