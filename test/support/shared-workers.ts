/**
 * A new process takes seconds to load the engine and to warm it up, which is more than most test files need for themselves. Those that
 * start no server and touch nothing of their process follow each other in one.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const TESTS = join(import.meta.dirname, '..')
/** Not those about what a process has once: its caches, its scheduler, the functions that a database has registered. */
const SHARING = /^(access|catalog|ddl|parser|planner|property|routines|scripts|types)\/.*\.test\.ts$/
const NEEDS_OWN =
  /executor\/fixture|mkdtemp|support\/(server|cluster|target|project|doors|chromium)|nodes\.ts|child_process|\bvi\.|process\.|\bgc\b|v8/

export const sharingFiles = (): string[] =>
  readdirSync(TESTS, { recursive: true, encoding: 'utf8' })
    .filter((name) => SHARING.test(name) && !NEEDS_OWN.test(readFileSync(join(TESTS, name), 'utf8')))
    .map((name) => `test/${name}`)
