/**
 * Extensions that are scripts, as PostgreSQL's packages bring them: pgTAP, for one. A folder has
 *
 *     pgtap.control               default_version = '1.2.0', comment, requires …
 *     pgtap--1.2.0.sql            makes that version
 *     pgtap--1.1.0--1.2.0.sql     makes it of an older one
 *
 * What needs a library in C is not among them: there is nothing to load it.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { sqlError } from '../../types/error.ts'

/** What a control file says. */
export interface ExtensionControl {
  readonly name: string
  readonly version: string
  readonly comment: string
  readonly requires: readonly string[]
  /** Where it has to be; undefined: anywhere. */
  readonly schema: string | undefined
  readonly isRelocatable: boolean
  /** Only a superuser may create it, unless it is trusted. */
  readonly isForSuperuser: boolean
  readonly isTrusted: boolean
}

export interface ExtensionFiles extends ExtensionControl {
  /** Of its scripts. */
  readonly folder: string
}

const SETTING = /^\s*(\w+)\s*=\s*(?:'((?:[^']|'')*)'|([^\s#]+))/

export function extensionFiles(path: string, name: string): ExtensionFiles | undefined {
  if (!/^[\w]([\w-]*\w)?$/.test(name) || name.includes('--')) return undefined
  const folder = path.split(':').find((each) => each !== '' && existsSync(join(each, `${name}.control`)))
  if (folder === undefined) return undefined
  const settings = new Map<string, string>()
  for (const line of readFileSync(join(folder, `${name}.control`), 'utf8').split('\n')) {
    const [, key, quoted, bare] = SETTING.exec(line) ?? []
    if (key !== undefined) settings.set(key, quoted?.replaceAll("''", "'") ?? bare ?? '')
  }
  const isOn = (key: string): boolean => /^(true|on|yes|1)$/i.test(settings.get(key) ?? '')
  const own = resolve(folder, '..', settings.get('directory') ?? resolve(folder))
  return {
    name,
    version: settings.get('default_version') ?? '',
    comment: settings.get('comment') ?? '',
    requires: (settings.get('requires') ?? '').split(',').flatMap((each) => each.trim() || []),
    schema: settings.get('schema'),
    isRelocatable: isOn('relocatable'),
    isForSuperuser: !settings.has('superuser') || isOn('superuser'),
    isTrusted: isOn('trusted'),
    folder: existsSync(own) ? own : folder,
  }
}

export interface Script {
  /** The one that it leads to. */
  readonly version: string
  readonly text: string
}

/** The scripts that lead to a version, in order: the fewest. `from` undefined: nothing is there yet. */
export function scriptsTo(
  { name, folder }: ExtensionFiles,
  from: string | undefined,
  to: string,
  files: readonly string[] = readdirSync(folder),
): readonly Script[] {
  const way = waysFrom(stepsOf(name, files), from).get(to)
  if (way !== undefined)
    return way.map(({ file, after }) => ({ version: after, text: readFileSync(join(folder, file), 'utf8') }))
  throw sqlError(
    '22023',
    from === undefined
      ? `extension "${name}" has no installation script nor update path for version "${to}"`
      : `extension "${name}" has no update path from version "${from}" to version "${to}"`,
  )
}

export const creatableVersions = ({ name, folder }: ExtensionFiles): string[] =>
  [...waysFrom(stepsOf(name, readdirSync(folder)), undefined).keys()].filter((version) => version !== undefined)

/** Each pair of versions, and those that an update passes: `1--2--3`, or null where there is no way. */
export function updatePaths({ name, folder }: ExtensionFiles): (string | null)[][] {
  const steps = stepsOf(name, readdirSync(folder))
  const versions = [...new Set(steps.flatMap(({ before, after }) => [before ?? after, after]))]
  return versions.flatMap((source) => {
    const ways = waysFrom(steps, source)
    const pathTo = (target: string) =>
      ways.get(target)?.reduce((path, { after }) => `${path}--${after}`, source) ?? null
    return versions.flatMap((target) => (target === source ? [] : [[source, target, pathTo(target)]]))
  })
}

interface Step {
  readonly file: string
  readonly before: string | undefined
  readonly after: string
}

const stepsOf = (name: string, files: readonly string[]): Step[] =>
  files
    .filter((file) => file.startsWith(`${name}--`) && file.endsWith('.sql'))
    .map((file) => {
      const [first, second] = file.slice(name.length + 2, -'.sql'.length).split('--')
      return { file, before: second === undefined ? undefined : first, after: second ?? first! }
    })

/** The shortest way to each version that can be reached. */
function waysFrom(steps: readonly Step[], from: string | undefined): ReadonlyMap<string | undefined, readonly Step[]> {
  const ways = new Map<string | undefined, readonly Step[]>([[from, []]])
  for (const [version, way] of ways)
    for (const step of steps) if (step.before === version && !ways.has(step.after)) ways.set(step.after, [...way, step])
  return ways
}

const LIBRARY = /MODULE_PATHNAME|\$libdir|language\s+'?c'?\b/i
export const needsLibrary = (scripts: readonly Script[]): boolean => scripts.some(({ text }) => LIBRARY.test(text))

/** What the folders have that can be created, but for what is `known`. */
export function listedExtensions(path: string, known: readonly string[]): readonly ExtensionFiles[] {
  const folders = path.split(':').filter((folder) => folder !== '' && existsSync(folder))
  const contents = new Map(folders.map((folder) => [folder, readdirSync(folder)]))
  const names = [...contents.values()].flat().flatMap((file) => /^(.*)\.control$/.exec(file)?.[1] ?? [])
  return [...new Set(names)]
    .flatMap((name) => (known.includes(name) ? [] : (extensionFiles(path, name) ?? [])))
    .filter((files) => {
      try {
        return !needsLibrary(scriptsTo(files, undefined, files.version, contents.get(files.folder)))
      } catch {
        // No script for the version that it says: it cannot be created.
        return false
      }
    })
}
