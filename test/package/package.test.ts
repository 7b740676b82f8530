/**
 * The package as others get it: packed, installed into a folder with a space in its name, started by a user whom the system
 * does not know and who may write nothing but the store. Nothing is compiled, and no registry is asked.
 */
import { execFile, execFileSync, spawn } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { Client } from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { http } from '../support/doors.ts'
import { grpcClient, rowsOf } from '../support/grpc.ts'
import type { TestServer } from '../support/server.ts'

const ROOT = join(import.meta.dirname, '../..')
/** No such user: a container's. Only root can become somebody else. */
const STRANGER = process.getuid?.() === 0 ? { uid: 54_321, gid: 54_321 } : {}
const folder = mkdtempSync(join(tmpdir(), 'alopex-package-'))
const home = join(folder, 'my näw application')
const installed = join(home, 'node_modules', 'alopex')

/** What npm says of the tests' own run must not reach the npm that is tested. */
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith('npm_')))
const npm = (cwd: string, ...args: string[]) => promisify(execFile)('npm', args, { cwd, env, maxBuffer: 1 << 26 })

interface Packed {
  readonly filename: string
  readonly unpackedSize: number
  readonly files: readonly { readonly path: string }[]
}
let packed: Packed

beforeAll(async () => {
  chmodSync(folder, 0o755)
  mkdirSync(home)
  writeFileSync(join(home, 'package.json'), '{ "private": true }')
  await npm(ROOT, 'run', 'prepare')
  const { stdout } = await npm(ROOT, 'pack', '--ignore-scripts', '--json', '--pack-destination', folder)
  packed = Object.values(JSON.parse(stdout) as Record<string, Packed>)[0]!
  await npm(home, 'install', '--offline', '--no-audit', '--no-fund', join(folder, packed.filename))
}, 300_000)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

test('it holds what runs, and nothing else', () => {
  const paths = packed.files.map(({ path }) => path)
  expect(paths.filter((path) => /(^|\/)test\/|\.(ts|cc|h|o|a|map)$/.test(path) && !path.endsWith('.d.ts'))).toEqual([])
  expect(readdirSync(join(home, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual(['alopex'])
  expect(packed.unpackedSize).toBeLessThan(50_000_000)
})

/** Make writes down what each object was compiled from: all of it must come along to where it is compiled anew. */
test('it carries every source that its addons are compiled from', () => {
  const carried = new Set(
    execFileSync('tar', ['-tzf', join(installed, 'server/built/addon-sources.tar.gz')], { encoding: 'utf8' }).split(
      '\n',
    ),
  )
  const used = ['storage/engine/native/build', 'server/native/build'].flatMap((build) => {
    const objects = readdirSync(join(ROOT, build, 'Release/.deps'), { recursive: true, encoding: 'utf8' })
    const rules = objects.filter((name) => name.endsWith('.o.d'))
    return rules.flatMap((name) =>
      [...readFileSync(join(ROOT, build, 'Release/.deps', name), 'utf8').matchAll(/^(\.\.\/\S+):$/gm)].map((match) =>
        relative(ROOT, resolve(ROOT, build, match[1]!)),
      ),
    )
  })
  // What make used once may be gone since.
  const present = used.filter((name) => existsSync(join(ROOT, name)))
  const sources = present.filter((name) => /^(storage|server|node_modules)\/(?!.*\/build\/)/.test(name))
  expect(sources).toContain('node_modules/rocksdb/deps/rocksdb/rocksdb/db/db_impl/db_impl.h')
  expect(sources.filter((name) => !carried.has(`./${name}`))).toEqual([])
})

test("the installation keeps V8's code, and later runs find that it fits", () => {
  expect(packed.files.filter(({ path }) => path.endsWith('.code'))).toEqual([])
  const check = `const { runScript } = require('./server/bin/kept-code.cjs')
for (const name of ['server-main-ts', 'server-library-alopex-ts'])
  runScript(require.resolve('./server/built/' + name + '.cjs'), require, () => console.log(name, 'has no code'))
console.log('ran')`
  expect(execFileSync(process.execPath, ['-e', check], { cwd: installed, encoding: 'utf8' })).toBe('ran\n')
})

test("in a world of its own, as jest makes one, the library's values belong to that world", () => {
  const program = `const { readFileSync } = require('node:fs'), { createRequire } = require('node:module'), { dirname } = require('node:path')
const vm = require('node:vm')
const world = vm.createContext(), own = vm.runInContext('globalThis.global = globalThis', world)
for (const name of Object.getOwnPropertyNames(globalThis)) if (!(name in own)) world[name] = globalThis[name]
function load(file) {
  const real = createRequire(file), module = { exports: {} }
  const inside = Object.assign((name) => (name.endsWith('.cjs') ? load(real.resolve(name)) : real(name)), { resolve: real.resolve })
  const run = vm.compileFunction(readFileSync(file, 'utf8'), ['module', 'exports', 'require', '__dirname'], { parsingContext: world })
  run(module, module.exports, inside, dirname(file))
  return module.exports
}
const { Database } = load(require.resolve('alopex'))
async function main() {
  await using db = await Database.open('./worlds')
  const [{ v }] = await db.query('select $1::vector::text as v', [new Float32Array([1, 2])])
  const owning = "require('alopex').Database.open('./shared').then((db) => { console.log(); process.stdin.resume().on('end', () => db.close()) })"
  const owner = require('node:child_process').spawn(process.execPath, ['-e', owning], { stdio: ['pipe', 'pipe', 'inherit'] })
  await require('node:events').once(owner.stdout, 'data')
  try {
    await using shared = await Database.open('./shared')
    console.log(Database instanceof vm.runInContext('Function', world), v, await shared.execute('create table t as select 1'))
  } finally {
    owner.stdin.end()
  }
}
main()`
  const env = { ...process.env, FORCE_COLOR: '0' }
  expect(execFileSync(process.execPath, ['-e', program], { cwd: home, env, encoding: 'utf8' })).toBe('true [1,2] 1\n')
})

test('the library works while a test mocks the timers, and now() follows its date', () => {
  const program = `const { Database } = require('alopex'), { mock } = require('node:test')
mock.timers.enable({ now: Date.UTC(2041, 0, 1) })
globalThis.queueMicrotask = () => {}
async function main() {
  await using db = await Database.open('./mocked')
  await db.execute('create table t as select g from generate_series(1, 20000) g')
  const slept = await db.query('select pg_sleep(0.01), now(), count(*)::int from t')
  const endless = db.query('set statement_timeout = 50; select pg_sleep(1000)')
  return [slept[0].now.toISOString(), slept[0].count, await endless.catch(({ code }) => code)]
}
main().then((seen) => console.log(seen.join()))`
  const said = execFileSync(process.execPath, ['-e', program], { cwd: home, encoding: 'utf8', timeout: 60_000 })
  expect(said).toBe('2041-01-01T00:00:00.000Z,20000,57014\n')
})

test('each command answers', () => {
  for (const command of ['alopex-server', 'alopex-cli', 'alopex-cluster']) {
    const said = execFileSync(join(home, 'node_modules/.bin', command), ['--help'], { encoding: 'utf8' })
    expect(said).toContain(`Usage: ${command}`)
  }
})

/** Compiles a program against the package's types and runs it. */
function outputOf(program: string): string {
  writeFileSync(join(home, 'use.mts'), program)
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  const types = ['--types', 'node', '--typeRoots', join(ROOT, 'node_modules/@types')]
  const options = ['--module', 'nodenext', '--strict', ...types, join(home, 'use.mts')]
  execFileSync(process.execPath, [compiler, ...options], { cwd: home, stdio: 'inherit' })
  return execFileSync(process.execPath, ['use.mjs'], { cwd: home, encoding: 'utf8' })
}

test('programs import alopex/replication, with its types', () => {
  const program = `import { GrpcTransport, HashRing, RaftNode } from 'alopex/replication'
const transport = new GrpcTransport({ secret: 'ours', addresses: { 1: { host: '127.0.0.1', port: 0 } } })
await transport.open(1, () => {})
await transport.close(1)
const ring = new HashRing(150)
for (const node of ['node-1', 'node-2']) ring.addNode(node)
const nodes: string[] = ring.getNodes('user:123', 3)
const leads: boolean = new RaftNode({ nodeId: 1, peers: [2, 3] }).isLeader()
console.log(nodes.length, leads)
`
  expect(outputOf(program)).toBe('2 false\n')
  const required = "console.log(typeof require('alopex/replication').RaftNode)"
  expect(execFileSync(process.execPath, ['-e', required], { cwd: home, encoding: 'utf8' })).toBe('function\n')
})

test('programs open the database themselves, with types', () => {
  const program = `import { Config, Database } from 'alopex'
const db = await Database.open(Config.default().path('./data'))
await db.execute('CREATE TABLE docs (id text, vec vector(2))')
await db.execute('INSERT INTO docs VALUES ($1, $2)', ['a', [1, 2]])
const near: { id: string }[] = await db.query<{ id: string }>('SELECT id FROM docs ORDER BY vec <=> $1', [[1, 2]])
console.log(near[0]!.id)
`
  expect(outputOf(program)).toBe('a\n')
  const required =
    "require('alopex').Database.open('./data').then((db) => db.query('SELECT id FROM docs')).then(console.log)"
  expect(execFileSync(process.execPath, ['-e', required], { cwd: home, encoding: 'utf8' })).toBe("[ { id: 'a' } ]\n")
})

function example(name: string, ...args: string[]): string {
  cpSync(join(ROOT, 'docs/examples', name), join(home, name))
  return execFileSync(process.execPath, [name, ...args], { cwd: home, encoding: 'utf8' })
}

test('the retrieval example puts the passage that answers first', () => {
  writeFileSync(
    join(home, 'facts.txt'),
    'Bread rises with yeast.\n\nArctic foxes hunt lemmings.\n\nTides follow the moon.\n',
  )
  expect(example('rag.mjs', 'What do foxes hunt?', 'facts.txt').split('\n\n')[1]).toBe(
    '[facts.txt] Arctic foxes hunt lemmings.',
  )
  expect(example('rag.mjs', 'What do tides follow?').split('\n\n')[1]).toBe('[facts.txt] Tides follow the moon.')
})

test('the example of two nodes merges their notes; alopex/sync has types, and no engine of its own', () => {
  const note = '[{"id":"trip","title":"Porto","likes":5,"tags":["sun","wine"]}]\n'
  expect(example('two-nodes.mjs')).toBe(`${note}${note}title: kept Porto, lost Lisbon\n`)
  const program = `import { Database } from 'alopex'
import { Client, ClientOptions } from 'alopex/sync'
const client = new Client(ClientOptions.memory('a'))
await client.open()
const size: number = (await client.syncState()).value().outboxSize
console.log(size, client.database instanceof Database)
await client.close()
`
  expect(outputOf(program)).toBe('0 true\n')
})

test('the notes example watches what another run of it adds', async () => {
  expect(example('notes.mjs', 'add', 'feed the foxes')).toBe('1\tfeed the foxes\n')
  const watcher = spawn(process.execPath, ['notes.mjs', 'watch'], { cwd: home })
  const lines = createInterface({ input: watcher.stdout })[Symbol.asyncIterator]()
  try {
    expect((await lines.next()).value).toBe('1\tfeed the foxes')
    const added = example('notes.mjs', 'add', 'buy bread')
    await lines.next()
    expect(`${(await lines.next()).value}\n`).toBe(added)
  } finally {
    watcher.kill('SIGKILL')
  }
  expect(example('notes.mjs', 'find', 'buying')).toMatch(/^\d+\tbuy bread\n$/)
})

test("a program's own tests open it under vitest", () => {
  const program = `import { Database } from 'alopex'
test('a query', async () => {
  const db = await Database.open(':memory:')
  expect(await db.query('SELECT $1::vector AS v', [new Float32Array([1, 2])])).toEqual([{ v: [1, 2] }])
  await db.close()
}, 0)`
  writeFileSync(join(home, 'own.test.ts'), program)
  const args = [
    join(ROOT, 'node_modules/vitest/vitest.mjs'),
    'run',
    '--globals',
    '--reporter=json',
    '--outputFile=own.json',
  ]
  execFileSync(process.execPath, args, { cwd: home })
  expect(JSON.parse(readFileSync(join(home, 'own.json'), 'utf8')).numPassedTests).toBe(1)
})

test('a stranger who may write nothing but the store starts it, and all parts of it are there', async () => {
  const store = join(folder, 'störe')
  mkdirSync(store)
  chmodSync(store, 0o777)
  const args = [join(installed, 'server/bin/alopex-server.js'), '--port', '0', '--data', join(store, 'data')]
  const server = spawn(process.execPath, args, { cwd: '/', env: { PATH: process.env.PATH }, ...STRANGER })
  const ended = new Promise((resolve) => server.once('exit', resolve))
  let said = ''
  for (const output of [server.stdout, server.stderr]) output.on('data', (chunk: Buffer) => (said += chunk))
  try {
    const port = await new Promise<number>((resolve, reject) => {
      server.stdout.on('data', () => {
        const ready = / is ready on \S+?:(\d+)/.exec(said)
        if (ready !== null) resolve(Number(ready[1]))
      })
      void ended.then(() => reject(new Error(`the server ended: ${said}`)))
    })
    const client = new Client({ host: '127.0.0.1', port, user: 'alopex', database: 'alopex' })
    await client.connect()
    // Data files of the catalog, the socket pump, the threads of vector indexes.
    const tables = await client.query('SELECT count(*)::int AS n FROM information_schema.tables')
    expect(tables.rows[0].n).toBeGreaterThan(100)
    await client.query(`CREATE TABLE items (embedding vector(3));
      INSERT INTO items SELECT ARRAY[n, n % 7, n % 11]::vector FROM generate_series(1, 4000) n;
      CREATE INDEX ON items USING hnsw (embedding vector_l2_ops)`)
    const nearest = await client.query(`SELECT embedding FROM items ORDER BY embedding <-> '[20,6,9]' LIMIT 1`)
    expect(nearest.rows[0].embedding).toBe('[20,6,9]')
    await client.end()
    // What is loaded with a door's first client, and the .proto files.
    const doors = { readyLine: said } as TestServer
    expect((await http(doors, 'GET /v1/tables/items?limit=1')).json.row_count).toBe(1)
    const grpc = grpcClient(doors)
    expect(await rowsOf(grpc, 'select 1').finally(() => grpc.close())).toEqual([['1']])
    expect(said).not.toContain('not built')
  } finally {
    server.kill('SIGTERM')
    await ended
  }
  expect(server.exitCode).toBe(0)
})
