/** `npx` in a checkout runs its install scripts: they build nothing that is there. The builders are stood in for, and note their names. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')
const BUILDERS = [
  'storage/engine/native/build.cjs',
  'server/native/build.cjs',
  'server/packaging/prepare.js',
  'viewer/build.js',
]
const BUILT = [
  'storage/engine/native/build/Release/engine.node',
  'server/native/build/Release/pump.node',
  'viewer/built/viewer.js',
]

test('npx builds only a checkout that was never built', () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-npx-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const put = (path: string, text: string) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  for (const path of BUILDERS) put(path, `console.log('${path}')`)
  for (const path of ['server/packaging/install.cjs', 'server/bin/node-release.cjs'])
    cpSync(join(ROOT, path), join(folder, path))
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const builders = (command: string): string[] =>
    ['install', 'prepare'].flatMap((event) => {
      const env = { ...process.env, npm_command: command, npm_lifecycle_event: event }
      return execFileSync('sh', ['-c', scripts[event]], { cwd: folder, env, encoding: 'utf8' }).match(/.+/g) ?? []
    })
  expect(builders('exec')).toEqual(BUILDERS)
  for (const path of BUILT) put(path, '')
  expect(builders('exec')).toEqual([])
  expect(builders('ci')).toEqual(BUILDERS)
})
