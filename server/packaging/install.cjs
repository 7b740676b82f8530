/**
 * npm's `install`: sees to it that there are compiled addons.
 *
 *     a checkout                      compiles them (minutes, once; after a change only what changed)
 *     the package, on a machine       nothing to do: they came along
 *       that its addons fit
 *     the package, anywhere else      compiles the sources that it carries, once
 *
 * The package is then run once (first-run.js), which halves later starts.
 * Nothing of the first two needs this script to run: the package also works after `npm install --ignore-scripts`.
 */
'use strict'
require('../bin/node-release.cjs')
const { execFileSync, spawnSync } = require('node:child_process')
const fs = require('node:fs')
const os = require('node:os')
const path = require('node:path')

const ROOT = path.join(__dirname, '..', '..')
const ADDONS = [
  { folder: 'storage/engine/native', name: 'engine' },
  { folder: 'server/native', name: 'pump' },
]
const FIRST_RUN_MS_MAX = 120_000

/** In a process of its own: what does not fit this machine may end it. */
function loads(file) {
  return fs.existsSync(file) && spawnSync(process.execPath, ['-e', `require(${JSON.stringify(file)})`]).status === 0
}

function compile(root) {
  for (const { folder } of ADDONS) {
    const { status } = spawnSync(process.execPath, [path.join(root, folder, 'build.cjs')], { stdio: 'inherit' })
    if (status !== 0) process.exit(1)
  }
}

function compileSources() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'alopex-addons-'))
  try {
    execFileSync('tar', ['-xzf', path.join(ROOT, 'server/built/addon-sources.tar.gz'), '-C', folder])
    compile(folder)
    for (const { folder: addon, name } of ADDONS) {
      const release = path.join(addon, 'build/Release')
      fs.mkdirSync(path.join(ROOT, release), { recursive: true })
      fs.copyFileSync(path.join(folder, release, `${name}.node`), path.join(ROOT, release, `${name}.node`))
    }
  } finally {
    fs.rmSync(folder, { recursive: true, force: true })
  }
}

/** Without the user's ALOPEX_ variables: they are meant for the real server. */
function runOnce(what) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'alopex-'))
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('ALOPEX_')))
  const args = [path.join(__dirname, 'first-run.js'), what, folder]
  const { status, stderr } = spawnSync(process.execPath, args, { env, timeout: FIRST_RUN_MS_MAX, killSignal: 'SIGKILL' })
  fs.rmSync(folder, { recursive: true, force: true })
  if (status !== 0) throw new Error(String(stderr))
}

function preparePackage() {
  const machine = `${process.platform}-${process.arch}`
  if (!ADDONS.every(({ folder, name }) => loads(path.join(ROOT, folder, 'prebuilt', machine, `${name}.node`)))) {
    console.log(`alopex: no compiled addon fits this machine (${machine}): compiling, which takes some minutes`)
    compileSources()
  }
  for (const what of ['server', 'library']) {
    try {
      runOnce(what)
    } catch (error) {
      console.log(`alopex: the ${what} could not be run once, so its first start will be slower\n${error.message}`)
    }
  }
}

/** `npx` in a checkout links it and runs its scripts, with npm 10 before each command. `prepare` in package.json looks out for that too. */
const isOnlyLinked =
  process.env.npm_command === 'exec' &&
  process.env.npm_lifecycle_event === 'install' &&
  ADDONS.every(({ folder, name }) => fs.existsSync(path.join(ROOT, folder, 'build/Release', `${name}.node`)))

if (!fs.existsSync(path.join(ROOT, 'storage/engine/native/build.cjs'))) preparePackage()
else if (!isOnlyLinked) compile(ROOT)
