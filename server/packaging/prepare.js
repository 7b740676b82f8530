/**
 * Builds what the package carries (npm's `prepare`: before `npm pack`, after `npm ci`, and when it is installed from git):
 *
 *     server/built/<entry>.cjs             each program, joined into one script: the package needs no TypeScript and few packages
 *     server/built/{alopex,replication,sync}.cjs  what programs import as alopex, alopex/replication and alopex/sync, with their types under types/
 *     server/built/fastify.cjs …           what a door loads with its first client
 *     server/built/licences.txt            the licences of all that was joined
 *     server/built/addon-sources.tar.gz    for machines that no compiled addon fits: install.cjs compiles them
 *     …/native/prebuilt/<machine>/*.node   the addons compiled for this machine, beside those for others (compile-for.js)
 *
 * What `package.json` lists under `files` goes into the package; test/package checks that it runs.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { builtScript, writeWhole } from '../bin/script-file.cjs'
import { ADDONS, dropOutdated, layOutSources, putPrebuilt, ROOT, rocksdbFolder } from './addon-sources.js'
import { describe } from './describe.js'
import { joined, LATE } from './join.js'

const BUILT = join(ROOT, 'server', 'built')
const PROGRAMS = ['server/main.ts', 'server/threads/thread.ts', 'server/cluster/far/thread.ts', 'cluster-cli/programs.ts']
const ENGINE = 'server/library/alopex.ts'
/** The package's doors. CommonJS: `import` takes it too, names and all. */
const LIBRARIES = [ENGINE, 'replication/replication.ts', 'server/sync/sync.ts']

async function joinLibraries() {
  const files = new Set()
  for (const entry of LIBRARIES) {
    const isWrapped = entry === ENGINE
    const library = await joined(entry, { root: "require('node:path').join(__dirname, '..', '..')", isLibrary: true, isWrapped })
    if (isWrapped) await writeScript(entry, library.text)
    await writeWhole(join(BUILT, `${basename(entry, '.ts')}.cjs`), isWrapped ? doorTo(entry, library.text) : library.text)
    for (const file of library.files) files.add(file)
  }
  await describe(LIBRARIES, join(BUILT, 'types'))
  return files
}

async function writeScript(entry, text) {
  await writeWhole(builtScript(entry), text)
  rmSync(`${builtScript(entry)}.code`, { force: true })
}

/** Runs a large library with V8's kept code. `import` finds the names in the line that esbuild has written for it. */
function doorTo(entry, text) {
  const [names] = /0&&\s*\(\s*module\.\s*exports=\s*\{[^}]*\}\)/.exec(Buffer.from(text).toString('latin1'))
  const script = `require('node:path').join(__dirname, '${basename(builtScript(entry))}')`
  return `'use strict'\nmodule.exports = require('../bin/kept-code.cjs').runLibrary(${script}, require);\n${names}\n`
}

/** The packages' folders behind the joined files, in their order. */
const packagesOf = (files) =>
  [...new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []))].sort()

async function joinPrograms(files) {
  for (const entry of PROGRAMS) {
    const program = await joined(entry, { root: "require('node:path').dirname(require.resolve('./package.json'))" })
    await writeScript(entry, program.text)
    for (const file of program.files) files.add(file)
  }
  for (const [name, script] of LATE) {
    const late = await joined(name, { root: '__dirname' })
    await writeWhole(join(ROOT, script), late.text)
    for (const file of late.files) files.add(file)
  }
  return packagesOf([...files])
}

function licences(packages) {
  const rocksdb = join(rocksdbFolder(), 'deps/rocksdb/rocksdb')
  const parts = packages.map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8'))
    const file = readdirSync(join(ROOT, folder)).find((each) => /^(licen[cs]e|copying)/i.test(each))
    const text = file === undefined ? `Licence: ${license}` : readFileSync(join(ROOT, folder, file), 'utf8').trim()
    return `${name} ${version}\n\n${text}\n`
  })
  parts.push(`RocksDB, under the Apache licence\n\n${readFileSync(join(rocksdb, 'LICENSE.Apache'), 'utf8').trim()}\n`)
  parts.push(`Parts of RocksDB\n\n${readFileSync(join(rocksdb, 'LICENSE.leveldb'), 'utf8').trim()}\n`)
  const snowball = join(ROOT, 'sql/types/tsearch/snowball')
  parts.push(`Snowball's stemmers\n\n${readFileSync(join(snowball, 'LICENSE'), 'utf8').trim()}\n`)
  return parts.join(`\n${'-'.repeat(80)}\n\n`)
}

function packSources() {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-sources-'))
  try {
    layOutSources(folder)
    const file = join(BUILT, 'addon-sources.tar.gz')
    execFileSync('tar', ['-I', 'gzip -9', '-cf', `${file}.new`, '-C', folder, '.'])
    renameSync(`${file}.new`, file)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function copyAddons() {
  for (const addon of ADDONS) {
    const release = join(ROOT, addon, 'build/Release')
    for (const name of existsSync(release) ? readdirSync(release).filter((each) => each.endsWith('.node')) : [])
      putPrebuilt(addon, `${process.platform}-${process.arch}`, name)
  }
}

/** What an earlier state of the checkout has built would be packed too. */
function dropFormerScripts() {
  const wanted = [ENGINE, ...PROGRAMS].map(builtScript)
  for (const name of readdirSync(BUILT)) {
    const script = join(BUILT, basename(name, '.code'))
    if (script.endsWith('-ts.cjs') && !wanted.includes(script)) rmSync(join(BUILT, name), { force: true })
  }
}

mkdirSync(BUILT, { recursive: true })
writeFileSync(join(BUILT, 'licences.txt'), licences(await joinPrograms(await joinLibraries())))
dropFormerScripts()
packSources()
dropOutdated()
copyAddons()
