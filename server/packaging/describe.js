/** The types of what programs import, and those that these name: a program's compiler needs no others. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT } from './addon-sources.js'

/** Exports say their types, so each file is read alone. */
export async function describe(entries, folder) {
  const { API, ModuleKind, ScriptTarget } = await import('typescript/sync')
  using compiler = new API()
  const compilerOptions = { declaration: true, isolatedDeclarations: true, verbatimModuleSyntax: true, target: ScriptTarget.ES2025, module: ModuleKind.NodeNext }
  rmSync(folder, { recursive: true, force: true })
  const files = new Set(entries)
  for (const file of files) {
    const source = readFileSync(join(ROOT, file), 'utf8')
    const { outputText, diagnostics } = compiler.transpileDeclaration(source, { fileName: file, reportDiagnostics: true, compilerOptions })
    for (const { text } of diagnostics ?? []) throw new Error(`${file}: ${text}`)
    // TypeScript 7.1 writes a member that a symbol names twice.
    const once = outputText.replace(/^( +readonly \[Symbol\..*\n)((?: .*\n)*?)\1/m, '$2$1')
    // A program without @types/pg can do without the pool's type.
    const own = once.replace(/^import .* from 'pg';$/m, '// @ts-ignore\n$&')
    // TypeScript no longer reads @types/node unless it is named.
    const ofNode = /\bBuffer\b/.test(own) ? '/// <reference types="node" />\n' : ''
    const text = `${ofNode}${own.includes('asyncDispose') ? '/// <reference lib="esnext.disposable" />\n' : ''}${own}`
    const described = join(folder, file.replace(/\.ts$/, '.d.ts'))
    mkdirSync(dirname(described), { recursive: true })
    writeFileSync(described, text)
    for (const [, named] of text.matchAll(/from '(\..*?)'/g)) files.add(join(dirname(file), named))
  }
}
