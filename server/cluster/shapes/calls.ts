/** Nodes ask each other's helm where clients connect, as members: that way is open whatever shape either has. */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { SHAPES_VERSION, versionOf } from '../../../replication/transport/version.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import { addressOf, type Contact } from '../members/contact.ts'
import { connectAsMember } from '../store/copy.ts'
import type { Answers, Request } from './helm.ts'

/** The longest request lets peers exchange all that they have written. */
const ANSWER_MS = 3_600_000
/** A node that is only slow must not be taken for gone: what it alone has would be left behind. */
const LAST_CALL_MS = 20_000
const WATCH_MS = 1000

export class Call {
  readonly #to: Contact
  readonly #secret: string
  readonly #timeoutMs: number
  #client: Promise<pg.Client> | undefined

  constructor(to: Contact, secret: string, timeoutMs = ANSWER_MS) {
    this.#to = to
    this.#secret = secret
    this.#timeoutMs = timeoutMs
  }

  /** Throws the other's error, or 57P03. */
  async ask<R extends Request>(request: R): Promise<Answers[R['kind']]> {
    const { name, address, host } = this.#to
    try {
      const secret = Buffer.from(this.#secret, 'hex')
      this.#client ??= connectAsMember(addressOf(address), secret, host !== undefined, this.#timeoutMs)
      const text = 'select pg_catalog.alopex_node_ask($1) as answer'
      const { rows } = await (await this.#client).query<{ answer: string }>(text, [JSON.stringify(request)])
      return JSON.parse(rows[0]!.answer) as Answers[R['kind']]
    } catch (error) {
      this.close()
      const { severity, code, message, detail, hint } = error as pg.DatabaseError
      throw severity === 'ERROR'
        ? sqlError(code!, message, { detail, hint })
        : outOfReach(name, message.replace('to the primary at', 'to'))
    }
  }

  close(): void {
    // One that never came about has told its caller.
    this.#client?.then((client) => client.end()).catch(() => {})
    this.#client = undefined
  }
}

export const outOfReach = (name: string, detail?: string): SqlError =>
  sqlError('57P03', `the node "${name}" cannot be reached`, { detail })

/** Throws 55000 for a node that has no helm to ask. */
export function refuseOlder(nodes: readonly Contact[]): void {
  const older = nodes.find((node) => versionOf(node) < SHAPES_VERSION)
  if (older !== undefined)
    throw sqlError('55000', `the node "${older.name}" is of an earlier release`, { hint: 'Upgrade it first.' })
}

export async function askOnce<R extends Request>(
  to: Contact,
  secret: string,
  request: R,
  timeoutMs?: number,
): Promise<Answers[R['kind']]> {
  const call = new Call(to, secret, timeoutMs)
  try {
    return await call.ask(request)
  } finally {
    call.close()
  }
}

export const answersAtAll = (to: Contact, secret: string): Promise<boolean> =>
  askOnce(to, secret, { kind: 'state' }, LAST_CALL_MS).then(
    () => true,
    () => false,
  )

/** Throws 57P03 once one of the nodes has gone silent: `work` would wait for it for long, while nobody writes. */
export async function whileAllAnswer<N extends Contact, T>(
  nodes: readonly N[],
  isThere: (node: N) => Promise<boolean>,
  work: (givenUp: AbortSignal) => Promise<T>,
): Promise<T> {
  const over = new AbortController()
  const watch = async (node: N): Promise<never> => {
    do await sleep(WATCH_MS, undefined, { signal: over.signal })
    while (await isThere(node))
    throw outOfReach(node.name)
  }
  try {
    return await Promise.race([work(over.signal), ...nodes.map(watch)])
  } finally {
    over.abort()
  }
}
