/**
 * Joins a program's sources and the packages they use into one script, with esbuild:
 *
 *     sources + packages → `joined` → node_modules/.cache/alopex/<entry>-<signature>.cjs   a checkout, at the first run after a change
 *                                   → server/built/<entry>.cjs                             the package, see prepare.js
 *
 * A source finds its data files and addons beside itself; `import.meta` would name the joined script, so each source's own
 * place is written in its stead.
 */
import { isAscii } from 'node:buffer'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CACHE, checkoutScript, noteJoined, ROOT, stampOf, writeWhole } from '../bin/script-file.cjs'

const SOURCES = ['server', 'sql', 'storage', 'replication', 'cluster-cli']
const NO_SOURCES = /\/native\/build$|^server\/built$/
/** Scripts that are kept: of this and of the last changes. */
const KEPT = 16
/** Packages that have files of their own to find: the package depends on them. */
export const APART = ['libpg-query']
/**
 * Packages that a door loads with its first client: 3 MB that no start should read. A checkout takes them from node_modules, the
 * package has a script of each, at this path from its root.
 */
export const LATE = new Map([
  ['fastify', './server/built/fastify.cjs'],
  ['@grpc/grpc-js', './server/built/grpc-js.cjs'],
  ['@grpc/proto-loader', './server/built/proto-loader.cjs'],
])

/** The script of a checkout, joined when a source has changed. */
export async function joinedForCheckout(entry, maps) {
  const paths = sourcePaths()
  const stamped = stampOf([...paths, join(ROOT, 'node_modules/esbuild/package.json')])
  const file = checkoutScript(entry, signature(paths, maps))
  if (!existsSync(file)) {
    const { text } = await joined(entry, { root: JSON.stringify(ROOT), maps, isCheckout: true })
    await writeWhole(file, text)
    await tidy()
  }
  if (!maps) await noteJoined(entry, file, stamped).catch(unlessReadOnly)
  return file
}

function unlessReadOnly(error) {
  if (!['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT'].includes(error.code)) throw error
}

/** With the file that names the packages' versions. */
function sourcePaths() {
  const walk = (folder) =>
    readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
      const name = `${folder}/${entry.name}`
      if (entry.isDirectory()) return NO_SOURCES.test(name) ? [] : walk(name)
      return /\.[jt]s$/.test(name) ? `${ROOT}/${name}` : []
    })
  return [...SOURCES.flatMap(walk), join(ROOT, 'package-lock.json')]
}

/** Changes when a source does: paths, sizes and times of all of them. */
function signature(paths, maps) {
  const hash = createHash('sha256').update(`${process.version} ${maps}`)
  for (const path of paths) {
    const { size, mtimeMs } = statSync(path)
    hash.update(`${path} ${size} ${mtimeMs}\n`)
  }
  return hash.digest('hex').slice(0, 16)
}

/**
 * Node's globals are behind getters, which would be called at each use. And a program's tests may mock timers, for which the engine would
 * wait for ever: they are taken as it is loaded, and from Node's own world, since jest can mock those of a test's world before that.
 */
const STRICT = `'use strict'
const { Buffer, process } = globalThis
const { performance, queueMicrotask, process: { nextTick: alopexNextTick } } = require('node:vm').runInThisContext('globalThis')
const { clearImmediate, clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = require('node:timers')`
/** Required, a wrapped script runs. As a script its value is the function, so that bin/kept-code.cjs has nothing to add to the text. */
const OPENING = `((run) => typeof arguments === 'object' ? run(module, exports, require, __dirname) : run)((function (module, exports, require, __dirname) {
${STRICT}`
const CLOSING = '}))'

/** The script's text, and the files it is made of. `root` is a JavaScript expression for the folder that holds `server/`. */
export async function joined(entry, { root, maps = false, isCheckout = false, isLibrary = false, isWrapped = !isLibrary && entry.endsWith('.ts') }) {
  const { build, stop } = await import('esbuild')
  const isOurs = entry.endsWith('.ts')
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [entry],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    target: 'node26',
    format: 'cjs',
    charset: 'ascii',
    // The text stays in memory. Names are kept, for stack traces.
    minifyWhitespace: true,
    lineLimit: 1000,
    external: APART,
    define: isOurs ? { 'process.nextTick': 'alopexNextTick' } : {},
    banner: {
      js: `${isWrapped ? OPENING : isOurs ? STRICT : ''}
const alopexRoot = require('node:url').pathToFileURL(require('node:path').join(${escaped(root)}, '/'))
const alopexUrl = (file) => new URL(file, alopexRoot).href
const alopexPath = require('node:url').fileURLToPath`,
    },
    footer: { js: isWrapped ? CLOSING : '' },
    // Maps cost 13 MB resident: stack traces name functions and the joined file's lines unless they are asked for.
    sourcemap: maps && 'inline',
    sourcesContent: false,
    plugins: [ownPlaces, realSleep, lateSaslprep, grammarScript, latePackages(isCheckout, isLibrary), ...(isLibrary ? [oneEngine] : [])],
    logLevel: 'error',
  })
  await stop()
  const [{ contents }] = outputFiles
  if (isWrapped) requireAscii(entry, contents)
  // What bin/kept-code.cjs knows the script by.
  const text = Buffer.concat([contents, Buffer.from(`// ${createHash('sha1').update(contents).digest('hex')}\n`)])
  return { text, files: Object.keys(metafile.inputs) }
}

const NOT_ASCII = /[^\0-\x7f]/g
const escaped = (text) => text.replace(NOT_ASCII, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/** bin/kept-code.cjs takes each byte for a character. esbuild escapes strings and names, but no patterns or tagged templates. */
function requireAscii(entry, contents) {
  if (isAscii(contents)) return
  const lines = Buffer.from(contents).toString().split('\n')
  const line = lines.find((each) => each.search(NOT_ASCII) >= 0)
  const [found] = /[^\0-\x7f]+/.exec(line)
  throw new Error(`The script of ${entry} must be ASCII: write ${found} as ${escaped(found)} in the source of\n${line}`)
}

/** A program finds their scripts from the root, a library beside itself. */
const latePackages = (isCheckout, isLibrary) => ({
  name: 'late packages',
  setup({ onResolve }) {
    const scriptOf = (name) => (isLibrary ? `./${basename(LATE.get(name))}` : LATE.get(name))
    onResolve({ filter: new RegExp(`^(${[...LATE.keys()].join('|')})$`) }, ({ path, importer }) =>
      importer.endsWith('.ts') ? { path: isCheckout ? path : scriptOf(path), external: true } : undefined,
    )
  },
})

/** It unpacks its tables when it is loaded, which takes 7 ms: that waits for the first password. */
const lateSaslprep = {
  name: 'late saslprep',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^@mongodb-js\/saslprep$/, namespace: 'file' }, ({ path }) => ({ path, namespace: 'late' }))
    onLoad({ filter: /./, namespace: 'late' }, ({ path }) => ({
      contents: `export default (...given) => require('${path}')(...given)`,
      resolveDir: ROOT,
    }))
  },
}

/** Mocks of timers replace this module's functions too. */
const realSleep = {
  name: 'real sleep',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:timers\/promises$/, namespace: 'file' }, ({ path }) => ({ path, namespace: 'as-loaded' }))
    onLoad({ filter: /./, namespace: 'as-loaded' }, ({ path }) => ({ contents: `module.exports = { ...require('${path}') }` }))
  },
}

const ownPlaces = {
  name: 'own places',
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const text = await readFile(path, 'utf8')
      const place = (file) => `alopexUrl(${JSON.stringify(relative(ROOT, file))})`
      const contents = text
        .replaceAll('import.meta.url', place(path))
        .replaceAll('import.meta.dirname', `alopexPath(${place(dirname(path))})`)
      return { loader: 'ts', contents }
    })
  },
}

/** The script of the parser's WebAssembly is joined too, so that V8's code for it is kept. */
const grammarScript = {
  name: "the grammar's script",
  setup({ onResolve }) {
    onResolve({ filter: /^libpg-query\/wasm\/libpg-query\.js$/ }, ({ path }) => ({ path: fileURLToPath(import.meta.resolve(path)) }))
  },
}

/** A library that is built on `alopex` loads the script beside it: a program that imports both has one engine. */
const oneEngine = {
  name: 'one engine',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.\/library\/alopex\.ts$/ }, () => ({ path: './alopex.cjs', external: true }))
  },
}

/** Removes the oldest scripts and their code. What is running has been read. */
async function tidy() {
  const scripts = readdirSync(CACHE).filter((name) => /\.[cm]js$/.test(name))
  // Another start may be tidying too.
  const ages = scripts.map((name) => [name, statSync(join(CACHE, name), { throwIfNoEntry: false })?.mtimeMs ?? 0])
  ages.sort((a, b) => b[1] - a[1])
  for (const [name] of ages.slice(KEPT))
    for (const each of [name, `${name}.code`]) await rm(join(CACHE, each), { force: true })
}
