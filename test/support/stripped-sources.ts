/**
 * Node.js itself loads the sources that tests import, from a copy without types. Vitest's own loader asks for each module apart, in
 * every test file, and puts a getter behind each imported name.
 *
 *     sql/parser/parser.ts → node_modules/.cache/stripped/<checkout>/sql/parser/parser.mjs, with a source map
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join, relative, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { crc32 } from 'node:zlib'
import { type Plugin as BuildPlugin, build } from 'esbuild'
import type { Plugin } from 'vitest/config'

const { ROOT, writeWhole } = createRequire(import.meta.url)('../../server/bin/script-file.cjs')
/** Checkouts that share their node_modules must not test each other's sources. */
const COPY = join(ROOT, 'node_modules/.cache/stripped', `${crc32(ROOT)}`)
const FOLDERS = ['server', 'sql', 'storage', 'replication', 'cluster-cli']

const sources = new Set(
  FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => /(?<!\.d)\.ts$/.test(name))
      .map((name) => join(ROOT, folder, name)),
  ),
)
const copyOf = (source: string) => join(COPY, relative(ROOT, source)).replace(/\.ts$/, '.mjs')

const eachByItself: BuildPlugin = {
  name: 'each by itself',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\./ }, ({ path, resolveDir }) => {
      const file = resolve(resolveDir, path)
      return { path: sources.has(file) ? copyOf(file) : file, external: true }
    })
    onLoad({ filter: /\.ts$/ }, async ({ path }) => ({
      loader: 'ts',
      contents: (await readFile(path, 'utf8'))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href))
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path))),
    }))
  },
}

export const strippedSources: Plugin = {
  name: 'stripped sources',
  enforce: 'pre',
  async config() {
    const { outputFiles } = await build({
      write: false,
      entryPoints: [...sources],
      outbase: ROOT,
      outdir: COPY,
      outExtension: { '.js': '.mjs' },
      bundle: true,
      packages: 'external',
      platform: 'node',
      target: 'node26',
      format: 'esm',
      sourcemap: true,
      sourcesContent: false,
      plugins: [eachByItself],
    })
    // Another run may be reading them.
    const changed = outputFiles.filter(
      ({ path, contents }) => !existsSync(path) || !readFileSync(path).equals(contents),
    )
    for (const { path, contents } of changed) await writeWhole(path, contents)
  },
  resolveId(path, importer) {
    const file = resolve(dirname(importer ?? ROOT), path)
    return sources.has(file) ? copyOf(file) : undefined
  },
}
