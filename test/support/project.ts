/** A folder in which `alopex` is installed, as far as programs and shells can tell: for examples, which run there as people type them. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { onTestFinished } from 'vitest'

export const ROOT = join(import.meta.dirname, '../..')

export class Project {
  readonly folder = mkdtempSync(join(tmpdir(), 'alopex-project-'))
  readonly #installed = join(this.folder, 'node_modules/alopex')
  readonly #running: ChildProcess[] = []
  readonly #env = {
    ...process.env,
    PATH: `${join(this.folder, 'node_modules/.bin')}:${process.env.PATH}`,
    NODE_PATH: join(ROOT, 'node_modules'),
    ALOPEX_HTTP_PORT: 'off',
    ALOPEX_GRPC_PORT: 'off',
  }

  /** It goes with the test. */
  constructor() {
    mkdirSync(join(this.folder, 'node_modules/.bin'), { recursive: true })
    mkdirSync(join(this.#installed, 'server/built'), { recursive: true })
    const manifest = readFileSync(join(ROOT, 'package.json'), 'utf8')
    writeFileSync(join(this.#installed, 'package.json'), manifest)
    writeFileSync(join(this.folder, 'package.json'), '{ "type": "module" }')
    symlinkSync(join(ROOT, 'server/bin'), join(this.#installed, 'server/bin'))
    for (const [name, file] of Object.entries<string>(JSON.parse(manifest).bin))
      symlinkSync(join(ROOT, file), join(this.folder, 'node_modules/.bin', name))
    onTestFinished(async () => {
      await Promise.all(this.#running.map(kill))
      rmSync(this.folder, { recursive: true, force: true })
    })
  }

  /** Joins one of the package's libraries, by its source. */
  async build(entry: string): Promise<void> {
    const { joined } = await import(join(ROOT, 'server/packaging/join.js'))
    const { text } = await joined(entry, { root: JSON.stringify(ROOT), isLibrary: true })
    writeFileSync(join(this.#installed, 'server/built', `${basename(entry, '.ts')}.cjs`), text)
  }

  /** What a line of the shell prints. Rejects when it fails. */
  run(line: string, env = {}): Promise<string> {
    return new Promise((resolve, reject) => {
      execFile('sh', ['-c', line], { cwd: this.folder, env: { ...this.#env, ...env } }, (error, out) =>
        error === null ? resolve(out) : reject(error),
      )
    })
  }

  /** Resolves when it has printed `ready`. */
  start(line: string, ready: string, env = {}): Promise<ChildProcess> {
    const child = spawn('sh', ['-c', `exec ${line}`], { cwd: this.folder, env: { ...this.#env, ...env } })
    this.#running.push(child)
    return new Promise((resolve, reject) => {
      let said = ''
      for (const output of [child.stdout, child.stderr])
        output.on('data', (chunk) => (said += chunk).includes(ready) && resolve(child))
      child.once('close', () => reject(new Error(`${line}: ${said}`)))
    })
  }
}

export async function kill(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit')
}
