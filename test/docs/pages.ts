/** The pages that are written for people: the manual, and the READMEs of the source folders. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../support/project.ts'

export const read = (page: string): string => readFileSync(join(ROOT, page), 'utf8')

const below = (folder: string): string[] =>
  readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter(({ name }) => !['build', 'built', 'prebuilt', 'node_modules'].includes(name))
    .flatMap((entry) => [`${folder}/${entry.name}`, ...(entry.isDirectory() ? below(`${folder}/${entry.name}`) : [])])

export const FOLDERS = ['server', 'sql', 'storage', 'replication', 'viewer', 'cluster-cli', 'test', 'docs']
/** Their files and folders, from the root, without what is built. */
export const PATHS = FOLDERS.flatMap(below)
export const MANUAL = ['README.md', ...PATHS.filter((path) => /^docs\/[^/]+\.md$/.test(path))]
export const PAGES = [...MANUAL, ...PATHS.filter((path) => path.endsWith('/README.md'))]
