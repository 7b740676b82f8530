/**
 * Builds the package for browsers, `viewer/built/`: the page's part (viewer.js) and the worker's, with the engine. What the engine
 * takes of Node comes from `host/` instead, and its files come as scripts, so that every bundler and web server has them:
 *
 *     pack:grammar   PostgreSQL's grammar     pack:first   catalog rows that each query needs     pack:others   the rest, when asked for
 */
import { copyFileSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

import { describe } from '../server/packaging/describe.js'
import { deferredModule, withStandIns } from './deferred.js'
import { packed } from './packed.js'

const ROOT = join(dirname(fileURLToPath(import.meta.url)), '..')
const HOST = join(ROOT, 'viewer/host')
const DATA = join(ROOT, 'sql/catalog/data')
const OUT = join(ROOT, 'viewer/built')

/** Read when a snapshot is opened and a table queried. */
const FIRST = /^(pg_(aggregate|am|amop|amproc|authid|cast|class|collation|namespace|opclass|operator|opfamily|proc|type|range|database|tablespace)|settings|keywords|extensions)\.tsv$/

/** Files of the engine that have a host in their place. Imported with a question mark behind their name, they are themselves. */
const REPLACED = {
  'sql/parser/library.ts': 'grammar.ts',
  'sql/parser/parser-thread.ts': 'parser-thread.ts',
  'sql/ddl/ddl.ts': 'ddl.ts',
  'sql/types/rare.ts': 'rare.ts',
  'sql/types/tsearch/snowball/stemmers.js': 'stemmers.ts',
  'sql/types/vector/kernel-bytes.ts': 'kernel-bytes.ts',
  'sql/types/tsearch/stop-words.ts': 'stop-words.ts',
  'sql/executor/modify/modify.ts': 'table-operators.ts',
  'sql/types/datetime/zone-names.ts': 'zone-names.ts',
  'sql/session/threads/lending.ts': 'threads.ts',
  'sql/session/threads/parallel.ts': 'threads.ts',
  'sql/executor/exchange/threads.ts': 'threads.ts',
  'sql/session/nodes/passage.ts': 'passage.ts',
  'sql/session/lifting/familiar.ts': 'familiar.ts',
  'sql/session/backups.ts': 'backups.ts',
  'sql/catalog/own-routines/key-value.ts': 'scripts.ts',
  'sql/catalog/own-routines/ledger.ts': 'scripts.ts',
  'sql/catalog/own-routines/sagas.ts': 'scripts.ts',
  'sql/transfer/copy.ts': 'writing.ts',
  'sql/routines/do.ts': 'writing.ts',
  'sql/embedded/autoanalyze.ts': 'writing.ts',
  'sql/embedded/rules.ts': 'writing.ts',
  'sql/embedded/copied-indexes.ts': 'writing.ts',
  'sql/routines/routines.ts': 'routines.ts',
  'sql/routines/procedures.ts': 'routines.ts',
  'sql/vector/graphs.ts': 'graphs.ts',
  'sql/vector/live/live-index.ts': 'graphs.ts',
  'sql/vector/live/tenant-index.ts': 'graphs.ts',
  'sql/vector/spread/spread-index.ts': 'graphs.ts',
  'sql/vector/spread/keepers.ts': 'graphs.ts',
}

const filesOf = (folder) => readdirSync(join(ROOT, folder), { recursive: true }).filter((name) => /\.[jt]s$/.test(name))
/** Names that hosts want to know. */
const NAMES = {
  data: () => dataNames,
  ddl: () => [
    ...new Set(
      filesOf('sql/ddl').flatMap((name) =>
        Array.from(readFileSync(join(ROOT, 'sql/ddl', name), 'utf8').matchAll(/'(\w+Stmt)'/g), ([, tag]) => tag),
      ),
    ),
  ],
  stemmers: () =>
    Array.from(
      readFileSync(join(ROOT, 'sql/types/tsearch/snowball/stemmers.js'), 'utf8').matchAll(/^import (\w+)/gm),
      ([, name]) => name,
    ),
}

const isFirst = (name) => FIRST.test(name.replace('extensions/', ''))

const dataNames = ['', 'extensions/']
  .flatMap((folder) => readdirSync(join(DATA, folder)).map((name) => folder + name))
  .filter((name) => /\.\w+$/.test(name))

/** A table's columns one after the other, which compresses to a tenth less than its rows: host/data.ts turns them back. */
function packedText(name, text) {
  if (!name.endsWith('.tsv')) return text
  const rows = text.split('\n').map((line) => line.split('\t'))
  return rows[0].map((_, column) => rows.map((row) => row[column]))
}

function dataPack(names, more = []) {
  const texts = names.map((name) => [name, packedText(name, readFileSync(join(DATA, name), 'utf8'))])
  return packed(JSON.stringify(Object.fromEntries([...texts, ...more])))
}

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
const PACKS = {
  grammar: () => packed(readFileSync(join(ROOT, 'node_modules/libpg-query/wasm/libpg-query.wasm'))),
  first: () => dataPack(dataNames.filter(isFirst), [['package.json', JSON.stringify({ version })]]),
  others: () => dataPack(dataNames.filter((name) => !isFirst(name))),
}

const HOSTS = { 'node:buffer': 'buffer.ts', 'node:crypto': 'crypto.ts' }

/** A host's exports, and for each name that a source imports beside them a function that says what is missing. */
function hostOf(file) {
  const text = readFileSync(join(HOST, file), 'utf8')
  const own = new Set(Array.from(text.matchAll(/^export (?:const|function|class) (\w+)|^export \{ (\w+) \}/gm), ([, a, b]) => a ?? b))
  const absent = [...new Set(importedNames(file))].filter((name) => !own.has(name))
  return [
    `export * from './${file}'`,
    `const code = '${file === 'crypto.ts' ? '0A000' : 'ENOENT'}'`,
    "const absent = (what) => () => { throw Object.assign(new Error(`there is no ${what} in a browser`), { code }) }",
    ...absent.map((name) => `export const ${name} = absent('${name}')`),
  ].join('\n')
}

const sourcesIn = (folder) =>
  readdirSync(join(ROOT, folder), { recursive: true }).filter((name) => name.endsWith('.ts')).map((name) => join(ROOT, folder, name))

function* importedNames(file) {
  for (const source of ['sql', 'storage'].flatMap(sourcesIn)) {
    for (const [, names, from] of readFileSync(source, 'utf8').matchAll(/^import \{([^}]*)\} from '(node:[\w/]+)'/gm))
      if ((HOSTS[from] ?? 'node.ts') === file)
        for (const name of names.split(',')) if (/\w/.test(name) && !/^\s*type /.test(name)) yield name.trim().split(' as ')[0]
  }
}

const hosts = {
  name: 'hosts',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^pack:/ }, ({ path }) => ({ path: path.slice(5), namespace: 'pack' }))
    onLoad({ filter: /./, namespace: 'pack' }, async ({ path }) => ({ contents: await PACKS[path]() }))
    onResolve({ filter: /^deferred:/ }, () => ({ path: 'deferred', namespace: 'deferred' }))
    onLoad({ filter: /./, namespace: 'deferred' }, () => ({ contents: deferredModule(ROOT, sourcesIn('sql')), resolveDir: ROOT }))
    onResolve({ filter: /^names:/ }, ({ path }) => ({ path: path.slice(6), namespace: 'names' }))
    onLoad({ filter: /./, namespace: 'names' }, ({ path }) => ({ contents: `export default ${JSON.stringify(NAMES[path]())}` }))
    onResolve({ filter: /\?$/ }, ({ path, resolveDir }) => ({ path: join(resolveDir, path.slice(0, -1)), suffix: '?' }))
    onResolve({ filter: /^node:/ }, ({ path }) => ({ path: HOSTS[path] ?? 'node.ts', namespace: 'host' }))
    onLoad({ filter: /./, namespace: 'host' }, ({ path }) => ({ contents: hostOf(path), resolveDir: HOST }))
    onResolve({ filter: /saslprep/ }, () => ({ path: join(HOST, 'saslprep.ts') }))
    // The package makes its encoder also where it only decodes.
    onLoad({ filter: /lzma1\/lib\/encoder\.js$/ }, () => ({ contents: 'export class Encoder {}' }))
    onLoad({ filter: /\.[jt]s$/ }, ({ path, suffix }) => {
      const name = relative(ROOT, path)
      const other = suffix === '?' ? undefined : REPLACED[name]
      if (other !== undefined) return { contents: `export * from ${JSON.stringify(join(HOST, other))}`, resolveDir: HOST }
      // A source finds its files beside itself: their names are enough here.
      const text = readFileSync(path, 'utf8').replaceAll('import.meta.url', /^viewer/.test(name) ? 'import.meta.url' : `'file:///${name}'`)
      return { contents: name.startsWith('sql/') ? withStandIns(ROOT, path, text).text : text, loader: 'ts', resolveDir: dirname(path) }
    })
  },
}

export async function build(folder = OUT) {
  const { build: bundle, stop } = await import('esbuild')
  rmSync(folder, { recursive: true, force: true })
  const options = {
    absWorkingDir: ROOT,
    bundle: true,
    splitting: true,
    minify: true,
    platform: 'browser',
    format: 'esm',
    charset: 'utf8',
    target: 'es2022',
    outdir: folder,
    jsx: 'automatic',
    jsxImportSource: 'preact',
    inject: [join(HOST, 'globals.ts')],
    define: { global: 'globalThis' },
    plugins: [hosts],
    logLevel: 'error',
  }
  await bundle({ ...options, entryPoints: { viewer: 'viewer/viewer.ts', worker: 'viewer/worker.ts', page: 'viewer/page/page.tsx' } })
  copyFileSync(join(ROOT, 'viewer/page/index.html'), join(folder, 'index.html'))
  await stop()
  await describe(['viewer/viewer.ts'], join(folder, 'types'))
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await build()
