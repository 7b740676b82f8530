/**
 * Brings a suite into the cache, mostly from Debian. What runs it is installed, which needs root. Its own packages are only unpacked, so that
 * no application sets itself up; they are asked for through lists of the cache's own, which name sources too.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Origin {
  /** Packages to install. */
  readonly needs: readonly string[]
  /** A source package, whose makers' archive is unpacked. */
  readonly source?: string
  /** Packages to unpack. */
  readonly unpacked?: readonly string[]
  /** Instead, packages of conda-forge with their versions, for which micromamba has to be there. */
  readonly conda?: readonly string[]
}

const RELEASE = 'bookworm'
const KEYS = '/usr/share/keyrings/debian-archive-keyring.gpg'
/** Where apt has no lists of that release. */
const ARCHIVE = 'http://deb.debian.org/debian'

/** Returns the folder of its files. */
export function obtain(cache: string, { needs, source, unpacked = [], conda }: Origin): string {
  install(needs)
  if (conda !== undefined) return fromConda(cache, conda)
  const folder = join(cache, 'packages', source ?? unpacked[0] ?? 'installed')
  if (existsSync(folder)) return folder
  const partial = `${folder}.partial`
  rmSync(partial, { recursive: true, force: true })
  mkdirSync(partial, { recursive: true })
  if (source !== undefined)
    run(partial, 'apt-get', ...ownLists(cache), 'source', '--tar-only', '--download-only', source)
  if (unpacked.length > 0) run(partial, 'apt-get', ...ownLists(cache), 'download', ...unpacked)
  for (const file of readdirSync(partial)) {
    if (file.endsWith('.deb')) run(partial, 'dpkg', '--extract', file, '.')
    if (/\.orig\.tar\.\w+$/.test(file)) run(partial, 'tar', '--extract', '--strip-components=1', '--file', file)
  }
  renameSync(partial, folder)
  return folder
}

/** What is there stays as it is. Another apt may be at work. */
function install(needs: readonly string[]): void {
  const isThere = (name: string): boolean =>
    /^Status: \w+ ok installed$/m.test(spawnSync('dpkg', ['--status', name], { encoding: 'utf8' }).stdout)
  const missing = needs.filter((name) => !isThere(name))
  if (missing.length > 0)
    run('/', 'apt-get', 'install', '--yes', '--no-install-recommends', '-o', 'DPkg::Lock::Timeout=600', ...missing)
}

/** An environment cannot be moved, so a file says that it is whole. */
function fromConda(cache: string, names: readonly string[]): string {
  const folder = join(cache, 'packages', names[0]!.replace('=', '-'))
  const mark = join(folder, 'whole')
  if (existsSync(mark)) return folder
  rmSync(folder, { recursive: true, force: true })
  run('/', 'micromamba', 'create', '--yes', '--prefix', folder, '--channel', 'conda-forge', ...names)
  writeFileSync(mark, '')
  return folder
}

function ownLists(cache: string): string[] {
  const folder = join(cache, 'apt')
  const options = [
    `Dir::Etc::sourcelist=${folder}/sources.list`,
    'Dir::Etc::sourceparts=-',
    `Dir::State::lists=${folder}/lists`,
    `Dir::Cache=${folder}`,
  ].flatMap((option) => ['-o', option])
  if (existsSync(join(folder, 'pkgcache.bin'))) return options
  mkdirSync(join(folder, 'lists/partial'), { recursive: true })
  const debian = `[signed-by=${KEYS}] ${mirror()} ${RELEASE} main`
  writeFileSync(join(folder, 'sources.list'), `deb ${debian}\ndeb-src ${debian}\n`)
  run(folder, 'apt-get', ...options, 'update')
  return options
}

/** The one that apt is set up with. */
function mirror(): string {
  const wanted = ['Created-By: Packages', 'Origin: Debian', `Codename: ${RELEASE}`, 'Component: main']
  const found = execFileSync('apt-get', ['indextargets', '--format', '$(REPO_URI)', ...wanted], { encoding: 'utf8' })
  return found.split('\n')[0] || ARCHIVE
}

function run(cwd: string, program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd, env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }, stdio: 'pipe' })
}
