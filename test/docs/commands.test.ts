/** Each command that the manual prints is one that its program's --help offers, with the options that are given to it. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../support/project.ts'
import { MANUAL, read } from './pages.ts'

const PROGRAMS: Record<string, string> = JSON.parse(read('package.json')).bin
const helps = new Map<string, string>()

function helpOf(command: readonly string[]): string {
  const name = command.join(' ')
  if (!helps.has(name)) {
    const args = [join(ROOT, PROGRAMS[command[0]!]!), ...command.slice(1), '--help']
    helps.set(name, execFileSync(process.execPath, args, { encoding: 'utf8' }))
  }
  return helps.get(name)!
}

/** What --help does not know of these words. */
function unknownIn([program, ...words]: readonly string[]): string[] {
  const command = [program!]
  for (const word of words) {
    if (!/^[a-z][a-z-]*$/.test(word)) break
    const offered = helpOf(command).split('\nCommands:\n')[1]
    if (offered === undefined && !(program === 'alopex-server' && word === 'import')) break
    if (offered !== undefined && !new RegExp(`^  ${word}\\b`, 'm').test(offered)) return [word]
    command.push(word)
  }
  // `join` hands further options to the server that it becomes.
  const help = helpOf(command) + (command[1] === 'join' ? helpOf(['alopex-server']) : '')
  const options = words.flatMap((word) => /^\[?(--?[a-zA-Z][a-z-]*)/.exec(word)?.[1] ?? [])
  return options.filter((option) => !new RegExp(`[ \`]${option}(?![a-z-])`).test(help))
}

test('commands and their options', { timeout: 600_000 }, () => {
  const lines = MANUAL.flatMap((page) =>
    [...read(page).matchAll(/(?<![\w/.-])alopex-(?:server|cli|cluster) [^`#\n]+/g)].map(([line]) => ({ page, line })),
  )
  expect(lines.length).toBeGreaterThan(50)
  const wrong = lines.flatMap(({ page, line }) =>
    unknownIn(line.trim().split(/ +/)).map((word) => `${page}: ${word} in ${line}`),
  )
  expect(wrong).toEqual([])
})
