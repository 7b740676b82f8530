/**
 * The table in SCORES.md outlives the cache: new scores are written over it, and the other cells stay. The first score of a row is
 * PostgreSQL's, of which the others are shares; when that changes, a cell that stays says what it was a share of.
 */

export interface Row {
  readonly name: string
  readonly what: string
  /** One for each target; undefined where there is no new one. */
  readonly scores: readonly (string | undefined)[]
}

const TABLE = /^\| suite .*\n(\|.*\n)*/m
const NOT_RUN = 'not run'

export function withScores(page: string, targets: readonly string[], rows: readonly Row[]): string {
  const [head = [], ...written] = (TABLE.exec(page)?.[0] ?? '').split('\n').map(cellsOf)
  const before = (name: string, target: string): string =>
    written.find((cells) => cells[0] === name)?.[head.indexOf(target)] ?? NOT_RUN
  const lines = rows.map(({ name, what, scores }) => {
    const whole = before(name, targets[0]!)
    const isOtherWhole = scores[0] !== undefined && scores[0] !== whole
    const kept = (cell: string): string => (isOtherWhole ? cell.replace(/^\d+(?=,|$)/, `$& of ${whole}`) : cell)
    return [name, what, ...targets.map((target, at) => scores[at] ?? kept(before(name, target)))]
  })
  const table = [['suite', 'what', ...targets], ['---', '---', ...targets.map(() => '---:')], ...lines]
  return page.replace(TABLE, () => table.map((cells) => `| ${cells.join(' | ')} |\n`).join(''))
}

const cellsOf = (line: string): string[] =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim())
