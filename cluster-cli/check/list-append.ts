/**
 * Was what these transactions saw allowed at their isolation level? Each appends numbers to lists and reads lists. No number is
 * appended twice, so a list that somebody read tells who wrote before whom, and with that who must have come before whom:
 *
 *     ww   b appended right behind what a had appended
 *     wr   b read a list that ended with what a had appended
 *     rw   a read a list that lacked what b appended next
 *     time a was answered before b began
 *
 * Where these go round in a circle, no order explains them. Which circles are allowed is what the levels differ in
 * (Adya's names; Kingsbury and Alvaro, "Elle", 2020).
 */
export type Step = readonly ['append', list: string, value: number] | readonly ['read', list: string, readonly number[]]

export interface Transaction {
  /** Unknown: no answer came. It counts as committed once somebody has read what it wrote. */
  readonly outcome: 'committed' | 'aborted' | 'unknown'
  readonly began: number
  readonly ended: number
  readonly steps: readonly Step[]
}

export type Level = 'read committed' | 'repeatable read' | 'serializable'

export interface Anomaly {
  readonly name: string
  readonly story: string
}

export interface Options {
  /** False where reads may be of any age, as on a replica. */
  readonly inTime?: boolean
}

type Kind = 'ww' | 'wr' | 'rw' | 'time'
interface Edge {
  readonly from: number
  readonly to: number
  readonly kind: Kind
  readonly list: string
}

/** What PostgreSQL promises not to show at that level and was shown; of circles the worst one. */
export function anomalies(history: readonly Transaction[], level: Level, { inTime = true }: Options = {}): Anomaly[] {
  const found = new Map<string, Anomaly>()
  const report = (name: string, story: string) => {
    if (!found.has(name)) found.set(name, { name, story })
  }
  checkOwn(history, level, report)
  const edges = relate(history, inTime, report)
  const circle = worstCircle(history.length, edges, level)
  if (circle !== undefined) {
    const members = [...new Set(circle.map(({ from }) => from))]
    const way = circle.map(({ from, kind, list }) => `${from} ${kind}${list && ` ${list}`}`)
    report(nameOf(circle), [`${way.join(' → ')} → ${circle[0]!.from}`, ...members.map(tell(history))].join('\n'))
  }
  return [...found.values()]
}

const tell =
  (history: readonly Transaction[]) =>
  (number: number): string => {
    const { outcome, began, ended, steps } = history[number]!
    const words = steps.map(([what, list, value]) => `${what} ${list} ${JSON.stringify(value)}`)
    return `  ${number} (${outcome}, ${began} to ${ended}): ${words.join('; ')}`
  }

type Report = (name: string, story: string) => void

// ── Within one transaction ───────────────────────────────────────────────────────────────────────────────────────

interface Read {
  readonly list: string
  readonly values: readonly number[]
  /** What the reader itself had appended before. */
  readonly own: readonly number[]
  /** What lies before that. */
  readonly others: readonly number[]
}

function readsOf({ steps }: Transaction): Read[] {
  const reads: Read[] = []
  const appended = new Map<string, readonly number[]>()
  for (const [what, list, value] of steps) {
    const own = appended.get(list) ?? []
    if (what === 'append') appended.set(list, [...own, value])
    else reads.push({ list, values: value, own, others: value.slice(0, Math.max(0, value.length - own.length)) })
  }
  return reads
}

/** A list ends with what the transaction itself appended. From REPEATABLE READ on, what lies before it never changes. */
function checkOwn(history: readonly Transaction[], level: Level, report: Report): void {
  for (const [number, transaction] of history.entries()) {
    if (transaction.outcome !== 'committed') continue
    const known = new Map<string, readonly number[]>()
    for (const { list, values, own, others } of readsOf(transaction)) {
      const before = known.get(list) ?? (level === 'read committed' ? [] : others)
      const goesOn = startsWith(others, before) && (level === 'read committed' || others.length === before.length)
      if (!goesOn || !startsWith(values.slice(others.length), own)) report('internal', tell(history)(number))
      known.set(list, others)
    }
  }
}

const startsWith = (list: readonly number[], start: readonly number[]): boolean =>
  start.length <= list.length && start.every((value, at) => list[at] === value)

// ── Between transactions ─────────────────────────────────────────────────────────────────────────────────────────

/** All that is known of one list. */
interface List {
  /** Who appended which value. */
  readonly writers: Map<number, number>
  /** The last value that each appended. */
  readonly last: Map<number, number>
  /** As the longest read has it. */
  order: readonly number[]
  readonly reads: { readonly reader: number; readonly values: readonly number[] }[]
}

function listsOf(history: readonly Transaction[]): Map<string, List> {
  const lists = new Map<string, List>()
  const listOf = (name: string): List => {
    const known = lists.get(name) ?? { writers: new Map(), last: new Map(), order: [], reads: [] }
    lists.set(name, known)
    return known
  }
  for (const [number, transaction] of history.entries()) {
    for (const [what, name, value] of transaction.steps) {
      if (what !== 'append') continue
      const { writers, last } = listOf(name)
      if (writers.has(value)) throw new Error(`${value} is appended twice to ${name}: that history tells nothing`)
      writers.set(value, number)
      last.set(number, value)
    }
    if (transaction.outcome !== 'committed') continue
    for (const { list, values, others } of readsOf(transaction)) {
      const known = listOf(list)
      known.reads.push({ reader: number, values: others })
      if (values.length > known.order.length) known.order = values
    }
  }
  return lists
}

function relate(history: readonly Transaction[], inTime: boolean, report: Report): Edge[] {
  const told = tell(history)
  const edges: Edge[] = []
  const relateTwo = (from: number | undefined, to: number | undefined, kind: Kind, list: string) => {
    if (from !== undefined && to !== undefined && from !== to) edges.push({ from, to, kind, list })
  }
  for (const [name, list] of listsOf(history)) {
    const { writers, last, order, reads } = list
    const seen = new Set(order)
    if (seen.size < order.length) report('duplicate elements', `${name}: ${order}`)
    for (const [at, value] of order.entries()) {
      const writer = writers.get(value)
      if (writer === undefined) report('garbage read', `nobody appended ${value} to ${name}`)
      else if (history[writer]!.outcome === 'aborted') {
        report('G1a', `${value} in ${name} was read, and its transaction aborted:\n${told(writer)}`)
      }
      if (at > 0) relateTwo(writers.get(order[at - 1]!), writer, 'ww', name)
    }
    // Nobody has read these: they come behind everything that was read.
    const unread = [...writers]
      .filter(([value, writer]) => !seen.has(value) && history[writer]!.outcome === 'committed')
      .map(([, writer]) => writer)
    for (const writer of unread) relateTwo(writers.get(order.at(-1)!), writer, 'ww', name)
    for (const { reader, values } of reads) {
      if (!startsWith(order, values)) {
        report('incompatible order', `${name} was read as ${order}, and differently in\n${told(reader)}`)
        continue
      }
      const newest = values.at(-1)
      const writer = newest === undefined ? undefined : writers.get(newest)
      if (writer !== undefined && writer !== reader && last.get(writer) !== newest) {
        report('G1b', `${name} was read in the midst of a transaction:\n${told(writer)}\n${told(reader)}`)
      }
      relateTwo(writer, reader, 'wr', name)
      if (values.length < order.length) relateTwo(reader, writers.get(order[values.length]!), 'rw', name)
      else for (const next of unread) relateTwo(reader, next, 'rw', name)
    }
    if (inTime) checkLost(history, name, list, report)
  }
  return inTime ? edges.concat(inOrderOfTime(history)) : edges
}

/** A place behind all that was read. */
const UNREAD = Number.MAX_SAFE_INTEGER

/** What a transaction wrote or saw that had ended before another one began is there for that one, at every level. */
function checkLost(
  history: readonly Transaction[],
  name: string,
  { writers, order, reads }: List,
  report: Report,
): void {
  const places = new Map(order.map((value, at) => [value, at]))
  const known = [
    ...[...writers].map(([value, by]) => ({ value, by, at: places.get(value) ?? UNREAD })),
    ...reads.map(({ reader, values }) => ({ value: values.at(-1), by: reader, at: values.length - 1 })),
  ]
    .filter(({ by }) => history[by]!.outcome === 'committed')
    .map((each) => ({ ...each, ended: history[each.by]!.ended }))
    .sort((a, b) => a.at - b.at)
  // From each place on, what was known first.
  const first = known.slice()
  for (let at = first.length - 2; at >= 0; at--) if (first[at + 1]!.ended < first[at]!.ended) first[at] = first[at + 1]!
  let next = 0
  for (const { reader, values } of reads.toSorted((a, b) => a.values.length - b.values.length)) {
    while (next < known.length && known[next]!.at < values.length) next++
    const missing = first[next]
    if (missing === undefined || missing.ended >= history[reader]!.began) continue
    const story = `${missing.value} was in ${name}, and is not there later:`
    const kind = missing.at === UNREAD ? 'lost append' : 'stale read'
    report(kind, [story, ...[missing.by, reader].map(tell(history))].join('\n'))
  }
}

/** Who was answered before another one began; without what follows from the others. */
function inOrderOfTime(history: readonly Transaction[]): Edge[] {
  const edges: Edge[] = []
  const moments = history
    .flatMap(({ outcome, began, ended }, number) => [
      ...(outcome === 'aborted' ? [] : [{ number, at: began, isEnd: false }]),
      ...(outcome === 'committed' ? [{ number, at: ended, isEnd: true }] : []),
    ])
    .sort((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))
  /** Nobody who began after one of them has ended yet. */
  let latest = new Set<number>()
  const before = new Map<number, readonly number[]>()
  for (const { number, isEnd } of moments) {
    if (isEnd) {
      const old = before.get(number)!
      latest = new Set([...latest].filter((other) => !old.includes(other)))
      latest.add(number)
    } else {
      const those = [...latest]
      before.set(number, those)
      for (const from of those) edges.push({ from, to: number, kind: 'time', list: '' })
    }
  }
  return edges
}

// ── Circles ──────────────────────────────────────────────────────────────────────────────────────────────────────

/**
 * The worst first. `isApart`: with snapshots, two rw in a row are allowed (write skew), others are not. That is told by a second
 * copy of each transaction: rw leads into it, and no rw leads out.
 */
const CIRCLES: readonly { readonly kinds: readonly Kind[]; readonly isApart: boolean; readonly level: Level }[] = [
  { kinds: ['ww'], isApart: false, level: 'read committed' },
  { kinds: ['ww', 'wr'], isApart: false, level: 'read committed' },
  { kinds: ['ww', 'wr', 'time'], isApart: false, level: 'read committed' },
  { kinds: ['ww', 'wr', 'rw'], isApart: true, level: 'repeatable read' },
  { kinds: ['ww', 'wr', 'rw', 'time'], isApart: true, level: 'repeatable read' },
  { kinds: ['ww', 'wr', 'rw'], isApart: false, level: 'serializable' },
  { kinds: ['ww', 'wr', 'rw', 'time'], isApart: false, level: 'serializable' },
]
const LEVELS: readonly Level[] = ['read committed', 'repeatable read', 'serializable']

function worstCircle(count: number, edges: readonly Edge[], level: Level): readonly Edge[] | undefined {
  const forbidden = CIRCLES.filter((circle) => LEVELS.indexOf(circle.level) <= LEVELS.indexOf(level))
  const search = ({ kinds, isApart }: (typeof CIRCLES)[number]) =>
    shortestCircle(
      count,
      edges.filter(({ kind }) => kinds.includes(kind)),
      isApart,
    )
  // The last one contains all others.
  if (search(forbidden.at(-1)!) === undefined) return undefined
  for (const circle of forbidden) {
    const found = search(circle)
    if (found !== undefined) return found
  }
  return undefined
}

function nameOf(circle: readonly Edge[]): string {
  const kinds = circle.map(({ kind }) => kind)
  const later = kinds.includes('time') ? ' in time' : ''
  const unread = kinds.filter((kind) => kind === 'rw').length
  const isOneList = new Set(circle.map(({ list }) => list)).size === 1
  if (unread === 1) return isOneList && kinds.length === 2 && kinds.includes('ww') ? 'lost update' : `G-single${later}`
  if (unread > 1) {
    const isApart = kinds.every((kind, at) => kind !== 'rw' || kinds[(at + 1) % kinds.length] !== 'rw')
    return `${isApart ? 'G-nonadjacent' : 'G2'}${later}`
  }
  return `${kinds.includes('wr') ? 'G1c' : 'G0'}${later}`
}

/** How many transactions of a knot are tried as a circle's beginning, for a short story. */
const STARTS_MAX = 100

function shortestCircle(count: number, edges: readonly Edge[], isApart: boolean): readonly Edge[] | undefined {
  const out: { readonly to: number; readonly edge: Edge }[][] = Array.from(
    { length: isApart ? 2 * count : count },
    () => [],
  )
  for (const edge of edges) {
    const isUnread = isApart && edge.kind === 'rw'
    const to = isUnread ? edge.to + count : edge.to
    out[edge.from]!.push({ to, edge })
    if (isApart && !isUnread) out[edge.from + count]!.push({ to, edge })
  }
  // Who has nobody before him is in no circle; without him others have nobody.
  const before = new Uint32Array(out.length)
  for (const { to } of out.flat()) before[to]!++
  const free = [...before.keys()].filter((node) => before[node] === 0)
  const isKnotted = new Uint8Array(out.length).fill(1)
  for (let node = free.pop(); node !== undefined; node = free.pop()) {
    isKnotted[node] = 0
    for (const { to } of out[node]!) if (--before[to]! === 0) free.push(to)
  }
  let shortest: readonly Edge[] | undefined
  let starts = 0
  for (const start of isKnotted.keys()) {
    if (isKnotted[start] === 0) continue
    if (shortest !== undefined && starts++ >= STARTS_MAX) break
    const circle = wayBack(out, start)
    if (circle !== undefined && circle.length < (shortest?.length ?? Infinity)) shortest = circle
  }
  return shortest
}

function wayBack(
  out: readonly (readonly { readonly to: number; readonly edge: Edge }[])[],
  start: number,
): readonly Edge[] | undefined {
  const reached = new Map<number, { readonly from: number; readonly edge: Edge }>()
  const queue = [start]
  for (const node of queue) {
    for (const { to, edge } of out[node]!) {
      if (reached.has(to)) continue
      reached.set(to, { from: node, edge })
      if (to !== start) {
        queue.push(to)
        continue
      }
      const circle: Edge[] = []
      for (let at = start; circle.length === 0 || at !== start;) {
        const step = reached.get(at)!
        circle.unshift(step.edge)
        at = step.from
      }
      return circle
    }
  }
  return undefined
}
