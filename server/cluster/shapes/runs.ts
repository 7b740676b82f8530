/**
 * Peers send each other a row once. One that is started on an older copy of its folder would never get back what it has forgotten, and would
 * use names of writes and values of sequences a second time. So each notes its starts, and how far it has seen each of the others come.
 *
 *     run 1 ──▶ run 2 ──▶ run 3 ── seen here ──▶        the folder
 *                  └────▶ run 3' ──▶                    its copy has never been there
 *
 * Progress counts the changes of rows that a node has recorded or received. It tells a copy that was made in the midst of a run.
 */
import type { Run, Runs, Sighting } from '../members/identity.ts'

const RUNS_KEPT = 100

/** What a peer says of itself. */
export interface Told extends Runs {
  readonly progress: number
}

/** It takes the place of a run in which nothing has happened: a copy that is started again and again must not outlive the proof against it. */
export function withNewRun(runs: Runs, id: string, progress: number): Runs {
  const kept = runs.own.length > 1 && runs.own.at(-1)!.progress === progress ? runs.own.slice(0, -1) : runs.own
  return { ...runs, own: [...kept, { number: (kept.at(-1)?.number ?? 0) + 1, id, progress }].slice(-RUNS_KEPT) }
}

/** A run in which nothing has happened yet does not count: a copy that was started by mistake has then done no harm. */
export function sightingOf({ own, progress }: Told): Sighting | undefined {
  const run = own.findLast((each) => each.progress < progress) ?? own[0]
  return run && { ...run, progress }
}

/** A sighting that is older than all runs that are kept proves nothing. */
export function hasBeenAt({ own, progress }: Told, seen: Sighting | undefined): boolean {
  if (seen === undefined || seen.number < (own[0]?.number ?? 0)) return true
  const numbered = (number: number): Run | undefined => own.find((run) => run.number === number)
  return numbered(seen.number)?.id === seen.id && seen.progress <= (numbered(seen.number + 1)?.progress ?? progress)
}
