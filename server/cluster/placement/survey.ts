/**
 * What only a range's holders know: how large it is, and which key lies in its middle. The coordinator asks one of them, which may be
 * itself.
 */
import { setImmediate as pause } from 'node:timers/promises'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { isRest, nextRow, rowKey } from '../../../storage/engine/page.ts'
import { type Key, type NodeId, timestamp } from '../../../storage/keys/brand.ts'
import { between, type KeySpan } from '../../../storage/keys/map.ts'
import { keyBehind } from '../../../storage/router/far/reads.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Roster } from '../members/roster.ts'

const ANSWER_MS = 3000
/** Estimates of less are too rough: so much of a range is read before they are trusted. */
const READ_BYTES = 4 << 20
const PAGE_ROWS = 4096
/** Keys with a long common beginning take eight for each byte of it. */
const HALVINGS_MAX = 512
/** Keys of cuts are kept in memory. The beginning of a row's key parts the rows as well. */
export const CUT_BYTES_MAX = 2048
const NEWEST = timestamp(Number.MAX_SAFE_INTEGER)

type Question =
  | { readonly spans: readonly KeySpan[] }
  /** A span with fewer bytes in its rows has no middle. */
  | { readonly span: KeySpan; readonly bytesMin: number }
interface Answer {
  readonly bytes?: readonly number[]
  readonly middle?: Key | undefined
}
export type SurveyMessage = { readonly survey: number } & (
  | { readonly question: Question }
  | { readonly answer: Answer }
)

export interface SurveyOptions {
  readonly roster: Roster
  readonly mesh: Mesh
  readonly log: Log
  /** Undefined while the store is being closed or replaced. */
  engine(): Engine | undefined
}

export class Survey {
  readonly #options: SurveyOptions
  readonly #waiting = new Map<number, (answer: Answer) => void>()
  #questions = 0

  constructor(options: SurveyOptions) {
    this.#options = options
  }

  /** Estimated, with old versions. Undefined: the node has not answered. */
  async bytes(node: NodeId, spans: readonly KeySpan[]): Promise<readonly number[] | undefined> {
    return (await this.#ask(node, { spans: spans.map(({ from, to }) => ({ from, to })) })).bytes
  }

  /** The key of a row that is not the first. Undefined: there is none, or no answer. */
  async middle(node: NodeId, { from, to }: KeySpan, bytesMin: number): Promise<Key | undefined> {
    return (await this.#ask(node, { span: { from, to }, bytesMin })).middle
  }

  receive(message: SurveyMessage, from: NodeId): void {
    const { roster, mesh, log } = this.#options
    const { survey } = message
    if ('answer' in message) this.#waiting.get(survey)?.(message.answer)
    // Any message would count as a sign that this node takes part.
    else if (!roster.group.isClosed)
      this.#answer(message.question).then(
        (answer) => mesh.send(from, { survey, answer }),
        (error: unknown) => log.warn({ err: error }, 'could not measure a range'),
      )
  }

  #ask(node: NodeId, question: Question): Promise<Answer> {
    if (node === this.#options.roster.self) return this.#answer(question)
    const survey = ++this.#questions
    return new Promise((resolve) => {
      const answered = (answer: Answer): void => {
        clearTimeout(timer)
        this.#waiting.delete(survey)
        resolve(answer)
      }
      const timer = setTimeout(answered, ANSWER_MS, {}).unref()
      this.#waiting.set(survey, answered)
      this.#options.mesh.send(node, { survey, question })
    })
  }

  async #answer(question: Question): Promise<Answer> {
    const { engine } = this.#options
    if ('span' in question) return { middle: await middleOf(engine, question.span, question.bytesMin) }
    const open = engine()
    return open === undefined ? {} : { bytes: question.spans.map(({ from, to }) => open.approximateBytes(from, to)) }
  }
}

type EngineNow = SurveyOptions['engine']
type Sized = readonly [key: Key, bytes: number]

export async function middleOf(engineNow: EngineNow, span: KeySpan, bytesMin: number): Promise<Key | undefined> {
  const keys: Key[] = []
  const before: number[] = []
  let bytes = 0
  for (; ; await pause()) {
    const from = keys.length === 0 ? span.from : keyBehind(keys.at(-1)!)
    const rows = await rowsFrom(engineNow, { from, to: span.to }, PAGE_ROWS)
    if (rows === undefined) return undefined
    for (const [key, size] of rows) {
      keys.push(key)
      before.push(bytes)
      bytes += size
    }
    if (rows.length > 0 && bytes < READ_BYTES) continue
    if (rows.length === 0 && bytes < bytesMin) return undefined
    const read = keys[before.findIndex((sum) => 2 * sum >= bytes)] ?? keys.at(-1)
    const estimated = rows.length > 0 ? await estimatedMiddle(engineNow, { from: keys[0]!, to: span.to }) : undefined
    const middle = (estimated !== undefined && estimated > read! ? estimated : read)?.slice(0, CUT_BYTES_MAX) as Key
    return middle > keys[0]! ? middle : undefined
  }
}

async function estimatedMiddle(engineNow: EngineNow, { from, to }: KeySpan): Promise<Key | undefined> {
  const engine = engineNow()
  if (engine === undefined) return undefined
  const all = engine.approximateBytes(from, to)
  let [low, high] = [from, to]
  for (let halvings = 0; halvings < HALVINGS_MAX; halvings++) {
    const key = between(low, high)
    const share = engine.approximateBytes(from, key) / all
    if (share > 0.55) high = key
    else low = key
    if (share >= 0.45 && share <= 0.55) break
  }
  return (await rowsFrom(engineNow, { from: low, to }, 1))?.[0]?.[0]
}

/** The first few. It pauses among deleted ones: a leader that is silent for long counts as gone. Undefined: the store has gone. */
async function rowsFrom(
  engineNow: EngineNow,
  { from, to }: KeySpan,
  count: number,
): Promise<readonly Sized[] | undefined> {
  for (let engine = engineNow(); engine !== undefined; await pause(), engine = engineNow()) {
    const rows: Sized[] = []
    const scanner = engine.scan({ from, to, at: NEWEST, rests: true })
    try {
      let page = scanner.next(count)
      while (page?.count === 0) page = scanner.next(count)
      for (let at = 0; page !== undefined && at < page.bytes; at = nextRow(page.buffer, at))
        if (isRest(page.buffer, at)) from = keyBehind(rowKey(page.buffer, at))
        else rows.push([rowKey(page.buffer, at), nextRow(page.buffer, at) - at])
      if (page === undefined || rows.length > 0) return rows
    } finally {
      scanner.close()
    }
  }
  return undefined
}
