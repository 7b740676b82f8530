/** The rules that give each range the holders that it needs: alive, staying, so many, and far apart. One copy changes in a step. */
import { ARRIVING_MAX, type Board, COPIES_SAFE, counted, least, type Seat, takesCopy, takesLead } from './board.ts'
import { copiesWanted, loadOf, type RangeFacts, USUAL_WISH } from './picture.ts'
import { cheapest, costOf, costOfAll, OUTSIDE, type Rings, SAME_HOST } from './spread.ts'

/** Also of a range that is on its way: its new holder may be the one that died. */
export function repair(board: Board, rings: Rings): void {
  const { ranges, isBalancing } = board.picture
  for (const range of ranges) {
    if (board.isFull) return
    if (!range.isLed || !(range.isPlaced || (isBalancing && range.holders.length >= COPIES_SAFE))) continue
    const seats = board.seatsOf(range.holders)
    const dead = seats.find(({ state }) => state === 'dead')
    if (seats.length < range.holders.length) replaceRemoved(board, rings, range, seats)
    else if (dead !== undefined) replace(board, rings, 'repair', range, dead, `${dead.name} is dead`)
    else if (seats.length < Math.min(COPIES_SAFE, board.copiesFor(range)) && board.isFree(range) && !range.isPinned)
      addCopy(board, rings, 'repair', range)
  }
}

function replaceRemoved(board: Board, rings: Rings, range: RangeFacts, seats: readonly Seat[]): void {
  const next = seats.length < board.copiesFor(range) ? newHolder(board, rings, range, seats) : undefined
  const holders = next !== undefined && takesCopy(next) ? [...seats, next] : seats
  if (holders.length > 0) board.place('repair', range, holders, 'one of its nodes was removed')
}

export function drain(board: Board, rings: Rings): void {
  for (const seat of board.seats.filter(({ isDraining }) => isDraining))
    for (const range of seat.held) {
      if (board.isFull) return
      if (!board.isFree(range) || (!range.isPlaced && range.holders.length < COPIES_SAFE)) continue
      const reason = `${seat.name} is draining`
      replace(board, rings, 'drain', range, seat, reason)
      const seats = board.seatsOf(range.holders)
      if (!board.isTaken(range) && range.leader === seat.id && seats.some(takesLead))
        board.place('lead', range, seats, reason)
    }
}

/** The copy stays where no other node could take it. */
function replace(board: Board, rings: Rings, kind: 'repair' | 'drain', range: RangeFacts, old: Seat, reason: string) {
  const others = board.seatsOf(range.holders).filter((seat) => seat !== old)
  const isSpare = others.length >= board.copiesFor(range)
  const next = isSpare ? undefined : newHolder(board, rings, range, others)
  if (!isSpare && next === undefined) return
  const holders = next === undefined ? others : [...others, next]
  // A change needs a majority of those who come out of it.
  if (2 * holders.filter(({ state }) => state === 'ready').length > holders.length)
    board.place(kind, range, holders, reason)
}

function addCopy(board: Board, rings: Rings, kind: 'repair' | 'move', range: RangeFacts): void {
  const seats = board.seatsOf(range.holders)
  const next = newHolder(board, rings, range, seats)
  if (next === undefined) return
  const reason = `it has ${counted(seats.length, 'copy', 'copies')} and wants ${copiesWanted(range, board.picture)}`
  board.place(kind, range, [...seats, next], reason)
}

/** The best node beside `others`, which may be busy copying. */
function newHolder(board: Board, rings: Rings, range: RangeFacts, others: readonly Seat[]): Seat | undefined {
  const { wish = USUAL_WISH } = range
  const isNew = (seat: Seat): boolean => takesLead(seat) && !range.holders.includes(seat.id)
  const onRing = wish.ringKey === undefined ? undefined : rings.holdersOf(wish, board.copiesFor(range)).find(isNew)
  const busy = (seat: Seat): number => Number(seat.arriving >= ARRIVING_MAX)
  return (
    onRing ??
    least(
      board.usable.filter(isNew),
      (a, b) => costOf(wish, a, others) - costOf(wish, b, others) || busy(a) - busy(b) || a.copies - b.copies,
    )
  )
}

/** As many copies as its table wants, on the nodes that suit it. Spare copies of quiet ranges go first: so the coordinator keeps the busy ones. */
export function fit(board: Board, rings: Rings): void {
  const bestCosts = new Map<string, number>()
  const surplus: RangeFacts[] = []
  for (const range of board.picture.ranges) {
    if (board.isFull) return
    if (!board.isCalm(range)) continue
    const { wish = USUAL_WISH } = range
    const count = board.copiesFor(range)
    if (wish.ringKey !== undefined) followRing(board, range, rings.holdersOf(wish, count))
    else if (range.holders.length < count) addCopy(board, rings, 'move', range)
    else if (range.holders.length > count) surplus.push(range)
    else {
      const name = `${count} ${wish.regions.join()}`
      if (!bestCosts.has(name)) bestCosts.set(name, costOfAll(wish, cheapest(wish, board.usable, count)))
      if (costOfAll(wish, board.seatsOf(range.holders)) > bestCosts.get(name)!) spread(board, rings, range)
    }
  }
  for (const range of surplus.sort((a, b) => loadOf(a) - loadOf(b))) if (!board.isFull) dropCopy(board, range)
}

function dropCopy(board: Board, range: RangeFacts): void {
  const { wish = USUAL_WISH } = range
  const seats = board.seatsOf(range.holders)
  const kept = (seat: Seat): number => Number(seat === board.coordinator)
  const worst = least(
    seats,
    (a, b) => costOf(wish, b, seats) - costOf(wish, a, seats) || b.copies - a.copies || kept(a) - kept(b),
  )
  const reason = `it has ${counted(seats.length, 'copy', 'copies')} and wants ${copiesWanted(range, board.picture)}`
  board.place(
    'move',
    range,
    seats.filter((seat) => seat !== worst),
    reason,
  )
}

function spread(board: Board, rings: Rings, range: RangeFacts): void {
  const { wish = USUAL_WISH } = range
  const seats = board.seatsOf(range.holders)
  for (const old of seats.toSorted((a, b) => costOf(wish, b, seats) - costOf(wish, a, seats) || b.copies - a.copies)) {
    const others = seats.filter((seat) => seat !== old)
    const next = newHolder(board, rings, range, others)
    const gain = next === undefined ? 0 : costOf(wish, old, others) - costOf(wish, next, others)
    if (next === undefined || gain <= 0) continue
    const reason =
      gain > OUTSIDE / 2
        ? `${old.name} is in none of its regions (${wish.regions.join(', ')})`
        : `${old.name} shares its ${gain > SAME_HOST / 2 ? 'host' : 'region'} with another of its nodes`
    board.place('move', range, [...others, next], reason)
    return
  }
}

function followRing(board: Board, range: RangeFacts, wanted: readonly Seat[]): void {
  if (wanted.length < board.copiesFor(range) || !wanted.every(takesLead)) return
  const seats = board.seatsOf(range.holders)
  const next = wanted.find((seat) => !seats.includes(seat))
  const old = seats.length < wanted.length ? undefined : seats.find((seat) => !wanted.includes(seat))
  if (next === undefined && old === undefined) return
  const holders = [...seats.filter((seat) => seat !== old), ...(next === undefined ? [] : [next])]
  board.place('move', range, holders, `the ring puts its partition on ${wanted.map(({ name }) => name).join(', ')}`)
}
