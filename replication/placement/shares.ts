/**
 * The rules that give each node its share of the copies, and of the leads. Shares are counted in ranges: splits and merges keep those
 * alike in size, and a count does not waver as an estimate of bytes does.
 *
 * The coordinator gets no more than its share either, but the busiest ranges: it trades a quiet one for one that is at least twice as
 * busy. A trade changes nobody's count, so no other rule undoes it.
 */
import { type Board, counted, least, type Seat, takesCopy, takesLead } from './board.ts'
import { loadOf, type RangeFacts, USUAL_WISH } from './picture.ts'
import { costOf } from './spread.ts'

/** Of the emptiest nodes in each region, so many are offered a fuller one's ranges. */
const TAKERS_A_REGION = 4
/** Requests a second that a trade has to gain. */
const GAIN_MIN = 20
/** So many of the busiest ranges are looked at for a trade. */
const TRADES_TRIED = 16

/** A difference that is worth a step: two, and a fiftieth of the share. */
const gapOf = (board: Board, total: number): number => 2 + Math.floor(total / board.usable.length / 50)

export function shareCopies(board: Board): void {
  const gap = gapOf(
    board,
    board.usable.reduce((sum, { copies }) => sum + copies, 0),
  )
  const regions = new Map<string, Seat[]>()
  for (const seat of board.usable) regions.get(seat.region)?.push(seat) ?? regions.set(seat.region, [seat])
  const emptiest = (): Seat[] =>
    [...regions.values()]
      .flatMap((seats) => seats.sort(byCopies).filter(takesCopy).slice(0, TAKERS_A_REGION))
      .sort(byCopies)
  let takers = emptiest()
  for (let givers = board.usable; givers.length > 0;)
    givers = givers
      .toSorted((a, b) => byCopies(b, a))
      .filter((giver) => {
        const hasGiven =
          !board.isFull && takers.some((taker) => giver.copies - taker.copies >= gap && giveCopy(board, giver, taker))
        if (hasGiven) takers = emptiest()
        return hasGiven
      })
}

const byCopies = (a: Seat, b: Seat): number => a.copies - b.copies

function giveCopy(board: Board, giver: Seat, taker: Seat): boolean {
  const { coordinator } = board
  const forLoad = Number(giver === coordinator) - Number(taker === coordinator)
  const forBytes = giver.bytes > taker.bytes ? -1 : 1
  const range = least(
    giver.held.filter((each) => mayGo(board, each, giver, taker)),
    (a, b) => forLoad * (loadOf(a) - loadOf(b)) || forBytes * (a.bytes - b.bytes),
  )
  if (range === undefined) return false
  const reason = `${giver.name} holds ${counted(giver.copies, 'range')}, ${taker.name} ${taker.copies}`
  moveCopy(board, range, giver, taker, reason)
  return true
}

/** Its holders would suit it no worse. */
function mayGo(board: Board, range: RangeFacts, from: Seat, to: Seat): boolean {
  const { wish = USUAL_WISH, holders } = range
  if (wish.ringKey !== undefined || holders.includes(to.id) || holders.length !== board.copiesFor(range)) return false
  const seats = board.seatsOf(holders)
  return costOf(wish, to, seats, from) <= costOf(wish, from, seats) && board.isCalm(range)
}

function moveCopy(board: Board, range: RangeFacts, from: Seat, to: Seat, reason: string): void {
  board.place('move', range, [...board.seatsOf(range.holders).filter((seat) => seat !== from), to], reason)
}

export function tradeCopies(board: Board): void {
  const { coordinator } = board
  const quiet = coordinator.held.filter(({ isYoung }) => !isYoung).sort((a, b) => loadOf(a) - loadOf(b))
  for (const busy of busiest(board, loadOf, ({ holders }) => !holders.includes(coordinator.id))) {
    if (!board.hasRoomFor(2) || !takesCopy(coordinator)) return
    for (const other of board.seatsOf(busy.holders)) {
      if (!takesCopy(other) || !mayGo(board, busy, other, coordinator)) continue
      const given = quiet.find((each) => isWorth(busy, each, loadOf) && mayGo(board, each, coordinator, other))
      if (given === undefined) continue
      const reason = `it takes ${counted(loadOf(busy), 'request')} a second, and ${coordinator.name} runs them`
      moveCopy(board, busy, other, coordinator, reason)
      moveCopy(board, given, coordinator, other, `${coordinator.name} takes the busier range ${busy.id} in its place`)
      break
    }
  }
}

export function shareLeads(board: Board): void {
  const { coordinator } = board
  const gap = gapOf(board, board.picture.ranges.length)
  // What is left over when all have the same goes to the coordinator.
  const weight = (seat: Seat): number => seat.leads - (seat === coordinator ? 0.5 : 0)
  const offer = (range: RangeFacts): void => {
    const leader = board.seat(range.leader)
    if (leader === undefined || board.isFull) return
    const seats = board.seatsOf(range.holders)
    const next = least(seats.filter(takesLead), (a, b) => weight(a) - weight(b))
    if (next === undefined || weight(leader) - weight(next) < gap - 0.5 || !board.isCalm(range)) return
    const reason = `${leader.name} leads ${counted(leader.leads, 'range')}, ${next.name} ${next.leads}`
    if (leader !== coordinator || leader.leads - next.leads >= gap) board.place('lead', range, seats, reason, next)
  }
  const own = coordinator.held.toSorted((a, b) => writesOf(a) - writesOf(b))
  for (const range of own) if (range.leader === coordinator.id) offer(range)
  for (const range of own.toReversed()) if (range.leader !== coordinator.id) offer(range)
  for (const range of board.picture.ranges) if (!range.holders.includes(coordinator.id)) offer(range)
}

export function tradeLeads(board: Board): void {
  const { coordinator } = board
  const quiet = coordinator.held
    .filter(({ isYoung, leader }) => !isYoung && leader === coordinator.id)
    .sort((a, b) => writesOf(a) - writesOf(b))
  const isOthers = ({ leader, holders }: RangeFacts) => leader !== coordinator.id && holders.includes(coordinator.id)
  for (const busy of busiest(board, writesOf, isOthers)) {
    const other = board.seat(busy.leader)
    if (!board.hasRoomFor(3) || !takesLead(coordinator) || other === undefined || !takesLead(other)) continue
    const offered = quiet.filter((each) => isWorth(busy, each, writesOf) && board.isCalm(each))
    const back = leadsBack(board, offered, other)
    if (back === undefined) continue
    const reason = `it takes ${counted(busy.writes, 'write')} a second, and ${coordinator.name} commits them`
    board.place('lead', busy, board.seatsOf(busy.holders), reason, coordinator)
    const instead = `${coordinator.name} takes the lead of the busier range ${busy.id} from ${other.name}`
    for (const [range, seat] of back) board.place('lead', range, board.seatsOf(range.holders), instead, seat)
  }
}

/** How `other` comes to lead one more and the coordinator one less: directly, or by way of a third node. */
function leadsBack(board: Board, offered: readonly RangeFacts[], other: Seat): [RangeFacts, Seat][] | undefined {
  const direct = offered.find(({ holders }) => holders.includes(other.id))
  if (direct !== undefined) return [[direct, other]]
  for (const passed of other.held) {
    const third = board.seat(passed.leader)
    if (third === undefined || third === board.coordinator || !takesLead(third) || !board.isCalm(passed)) continue
    const given = offered.find(({ holders }) => holders.includes(third.id))
    if (given !== undefined)
      return [
        [given, third],
        [passed, other],
      ]
  }
  return undefined
}

type Measure = (range: RangeFacts) => number
const writesOf: Measure = ({ writes }) => writes

const isWorth = (busy: RangeFacts, quiet: RangeFacts, measure: Measure): boolean =>
  measure(busy) >= 2 * measure(quiet) + GAIN_MIN

function busiest(board: Board, measure: Measure, isWanted: (range: RangeFacts) => boolean): readonly RangeFacts[] {
  return board.picture.ranges
    .filter((range) => measure(range) >= GAIN_MIN && !range.isYoung && isWanted(range) && board.isCalm(range))
    .sort((a, b) => measure(b) - measure(a))
    .slice(0, TRADES_TRIED)
}
