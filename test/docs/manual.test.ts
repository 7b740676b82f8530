/** What the manual lists is what there is: links, paths, flags, settings. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { readConfig } from '../../server/config/config.ts'
import { allSettings } from '../../sql/session/settings/definitions.ts'
import { settingEffect } from '../../sql/session/settings/effects.ts'
import { ROOT } from '../support/project.ts'
import { FOLDERS, PAGES, PATHS, read } from './pages.ts'

/** As forges make them of headings. */
const anchorsOf = (page: string): string[] =>
  [...read(page).matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replaceAll(/[^\p{L}\d\s-]/gu, '')
      .replaceAll(' ', '-'),
  )

test.each([...PAGES, 'CHANGELOG.md'])('links of %s lead somewhere', (page) => {
  for (const [, target] of read(page).matchAll(/\]\((?!https?:)([^)]*)\)/g)) {
    const [file, anchor] = target!.split('#')
    const path = file === '' ? page : join(dirname(page), file!)
    expect(existsSync(join(ROOT, path)), `${target} in ${page}`).toBe(true)
    if (anchor !== undefined) expect(anchorsOf(path), `${target} in ${page}`).toContain(anchor)
  }
})

/** A source is named by its whole path or by the end of it, and so is a folder. */
test.each(PAGES)('the files that %s names are there', (page) => {
  const sources = read(page).match(/(?<![\w./*-])(?:[\w-]+\/)*\w[\w.-]*\.(?:ts|cc|cjs)\b/g) ?? []
  const fromRoot = read(page).match(new RegExp(`(?<=\`)(?:${FOLDERS.join('|')})/[\\w/.-]*\\w(?=/?\`)`, 'g')) ?? []
  const isThere = (name: string) => PATHS.some((path) => `/${path}`.endsWith(`/${name}`))
  expect([...sources, ...fromRoot].filter((name) => !isThere(name))).toEqual([])
})

test('every option of --help is listed, and no other', () => {
  const answered = readConfig(['--help'], {}, '0')
  const offered = 'text' in answered ? [...answered.text.matchAll(/--([a-z-]+)/g)].map(([, name]) => name!) : []
  const listed = read('docs/configuration.md')
  for (const name of new Set(offered))
    if (!['help', 'version', 'set'].includes(name)) expect(listed).toContain(`\`--${name}`)
  const table = listed.slice(listed.indexOf('## Options'), listed.indexOf("## PostgreSQL's settings"))
  for (const [, name] of table.matchAll(/^\| `--([a-z-]+)/gm)) expect(offered).toContain(name)
})

test('settings that work', () => {
  const page = read('docs/configuration.md')
  const section = page.slice(page.indexOf('### Settings that work'), page.indexOf('### Settings of vector'))
  const listed = [...section.matchAll(/`(\w+)`/g)].map(([, name]) => name!)
  const working = [...allSettings()]
    .filter((setting) => settingEffect(setting).effect === 'works' && !setting.name.includes('.'))
    .map(({ name }) => name)
  const notInShowAll = ['role', 'session_authorization']
  expect(listed.sort()).toEqual([...working, ...notInShowAll].sort())
})
