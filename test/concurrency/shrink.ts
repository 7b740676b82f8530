/** The smallest program that still fails: sessions, statements, rows and tables are taken away while it does. */
import type { Program } from './program.ts'

export async function shrink(program: Program, stillFails: (smaller: Program) => Promise<boolean>): Promise<Program> {
  let best = program
  for (let isSmaller = true; isSmaller;) {
    isSmaller = false
    // After a success the next candidates are made from the smaller program, from the same place on.
    for (let at = 0; ;) {
      const next = [...candidates(best)][at]
      if (next === undefined) break
      if (await stillFails(next)) {
        best = next
        isSmaller = true
      } else at++
    }
  }
  return best
}

/** The large steps first. */
function* candidates(program: Program): Iterable<Program> {
  const { setUp, steps, lastLook } = program
  if (lastLook.length > 0) yield { ...program, lastLook: [] }
  for (let count = steps.length >> 1; count > 0; count >>= 1) yield { ...program, steps: steps.slice(0, -count) }
  for (const session of new Set(steps.map((step) => step.session)))
    yield { ...program, steps: steps.filter((step) => step.session !== session) }
  for (const i of steps.keys()) yield { ...program, steps: steps.toSpliced(i, 1) }
  // A transaction's begin and end go together.
  for (const [i, { session, sql }] of steps.entries()) {
    if (!sql.startsWith('begin')) continue
    const end = steps.findIndex(
      (step, at) => at > i && step.session === session && /^(commit|rollback)$/.test(step.sql),
    )
    if (end > 0) yield { ...program, steps: steps.filter((_, at) => at !== i && at !== end) }
    if (sql !== 'begin') yield { ...program, steps: steps.with(i, { session, sql: 'begin' }) }
  }
  for (const i of lastLook.keys()) yield { ...program, lastLook: lastLook.toSpliced(i, 1) }
  for (const i of setUp.keys()) yield { ...program, setUp: setUp.toSpliced(i, 1) }
  for (const [i, sql] of setUp.entries()) {
    for (const shorter of shorterSetUp(sql)) yield { ...program, setUp: setUp.with(i, shorter) }
  }
  for (const [i, { session, sql }] of steps.entries()) {
    for (const shorter of shorterStatement(sql)) yield { ...program, steps: steps.with(i, { session, sql: shorter }) }
  }
}

function* shorterSetUp(sql: string): Iterable<string> {
  if (sql.startsWith('insert')) {
    const rows = sql.match(/\([^()]*\)/g) ?? []
    if (rows.length < 2) return
    const head = sql.slice(0, sql.indexOf('('))
    for (const i of rows.keys()) yield head + rows.toSpliced(i, 1).join(', ')
  } else if (sql.startsWith('create table')) {
    for (const [part] of sql.matchAll(
      /, (check|unique) \(.*?\)(?=[,)])| (unique|default 1)| on (delete|update) (cascade|set \w+|restrict)| deferrable initially deferred/g,
    ))
      yield sql.replace(part, '')
  }
}

function* shorterStatement(sql: string): Iterable<string> {
  for (const [part] of sql.matchAll(/ returning \*$| order by id(?= for)| and v < \d+| and v = \d+/g))
    yield sql.replace(part, '')
}
