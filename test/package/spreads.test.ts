/** The joined scripts have their spreads rewritten by a pattern, which must not reach into a string. */
import { readdirSync, readFileSync } from 'node:fs'
import ts from 'typescript'
import { expect, test } from 'vitest'
import { LEADING_SPREAD } from '../../server/packaging/spreads.js'

const ROOT = new URL('../../', import.meta.url)

test('only object literals are rewritten', () => {
  const files = ['server', 'sql', 'storage', 'replication', 'cluster-cli']
    .flatMap((top) => readdirSync(new URL(top, ROOT), { recursive: true }).map((name) => `${top}/${name}`))
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.d.ts'))
  let literals = 0
  for (const file of files) {
    const text = readFileSync(new URL(file, ROOT), 'utf8')
    const places = new Set(Array.from(text.matchAll(LEADING_SPREAD), ({ index }) => index))
    if (places.size === 0) continue
    const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest)
    const visit = (node: ts.Node): void => {
      if (ts.isObjectLiteralExpression(node) && places.delete(node.getStart(source))) literals++
      node.forEachChild(visit)
    }
    visit(source)
    expect(Array.from(places, (at) => `${file}: ${text.slice(at, at + 40)}`)).toEqual([])
  }
  expect(literals).toBeGreaterThan(0)
})
