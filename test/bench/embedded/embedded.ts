/**
 * `npm run bench -- embedded [quick] [rows | vectors]`: the library, Parquet and the viewer, as the package carries them. A full run
 * writes its table into docs/performance.md; `quick` takes a tenth of the data.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeResults } from '../results.ts'
import { type Figure, ROOT } from './measure.ts'
import { rowFigures } from './rows.ts'
import { vectorFigures } from './vectors.ts'

const PARTS = Object.entries({ rows: rowFigures, vectors: vectorFigures })

export async function benchEmbedded(words: readonly string[]): Promise<void> {
  execFileSync('npm', ['run', '--silent', 'prepare'], { cwd: ROOT, stdio: 'inherit' })
  const named = PARTS.filter(([name]) => words.includes(name))
  const folder = mkdtempSync(join(tmpdir(), 'alopex-bench-'))
  const lines = [
    `${new Date().toISOString().slice(0, 10)}, Node ${process.versions.node}, ${cpus().length} cores (${cpus()[0]?.model.trim()}).\n`,
    '| work | measured | figure | floor | aim |  |',
    '| --- | --- | ---: | ---: | ---: | ---: |',
  ]
  try {
    for (const [, figures] of named.length === 0 ? PARTS : named)
      for await (const figure of figures(folder, words.includes('quick') ? 0.1 : 1)) {
        lines.push(lineOf(figure))
        console.log(lines.at(-1))
      }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
  if (words.length === 1) writeResults('performance', 'embedded', lines.join('\n'))
}

function lineOf({ work, measured, value, unit, floor, aim }: Figure): string {
  const isMoreBetter = aim > floor
  const reaches = (bound: number): boolean => (isMoreBetter ? value >= bound : value <= bound)
  const shown = (number: number): string => `${Number(number.toPrecision(3))} ${unit}`.trim()
  const bounds = [floor, aim].map((bound) => `${isMoreBetter ? '≥' : '≤'} ${shown(bound)}`)
  const verdict = reaches(aim) ? 'aim' : reaches(floor) ? 'floor' : 'below'
  return `| ${[work, measured, shown(value), ...bounds, verdict].join(' | ')} |`
}
