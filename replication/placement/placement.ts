/**
 * The planner of a distributed cluster: from a picture of its nodes and ranges to the next few steps, each with a reason that a person
 * can read. It keeps no memory of earlier plans, so whoever coordinates next goes on from what is there.
 *
 * It comes to rest, because no rule spoils what one before it has reached:
 *
 *     repair, drain     no copy on a node that is dead, removed or leaving
 *     split, merge      ranges of one wish each, neither too large nor needlessly small
 *     fit               as many copies as wanted, as far apart as can be
 *     shareCopies       counts of copies grow more even       tradeCopies    the counts stay, the coordinator's ranges grow busier
 *     shareLeads        the same of leads                     tradeLeads
 */
import { Board } from './board.ts'
import { drain, fit, repair } from './copies.ts'
import { merge, split } from './cuts.ts'
import type { Picture, Step } from './picture.ts'
import { shareCopies, shareLeads, tradeCopies, tradeLeads } from './shares.ts'
import { Rings } from './spread.ts'

type Rule = (board: Board, rings: Rings) => void

const DUTIES: readonly Rule[] = [repair, drain]
const RULES: readonly Rule[] = [...DUTIES, split, merge, fit, shareCopies, tradeCopies, shareLeads, tradeLeads]

export type Planner = (picture: Picture) => readonly Step[]

export function createPlanner(): Planner {
  const rings = new Rings()
  return (picture) => {
    const board = new Board(picture)
    rings.follow(board)
    for (const rule of picture.isBalancing ? RULES : DUTIES) if (!board.isFull) rule(board, rings)
    return board.steps
  }
}
