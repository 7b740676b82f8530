/** A joined script means what its sources do, though it is read a byte to a character. */
import { writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Project, ROOT } from '../support/project.ts'

const require = createRequire(import.meta.url)

async function evaluated(expression: string, root = ROOT): Promise<unknown> {
  const { joined } = await import(join(ROOT, 'server/packaging/join.js'))
  const { runScript } = require(join(ROOT, 'server/bin/kept-code.cjs'))
  const source = join(new Project().folder, 'source.ts')
  writeFileSync(source, `export const value = ${expression}`)
  const { text } = await joined(source, { root: JSON.stringify(root) })
  writeFileSync(`${source}.cjs`, text)
  return runScript(`${source}.cjs`, require, () => {}).value
}

test.each(['/[€]/', 'String.raw`€`'])('%s, which would be misread, is not joined', async (expression) => {
  await expect(evaluated(expression)).rejects.toThrow('write € as \\u20ac')
})

test('strings and the path of a checkout may have any letters', async () => {
  expect(await evaluated(`'€' + alopexPath(alopexRoot)`, '/josé/🦊')).toBe('€/josé/🦊/')
})
