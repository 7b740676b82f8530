/**
 * A query's rows, and again after each commit that may have changed them. Changes that come while the program looks at the last
 * rows are one.
 *
 *     for await (const rows of db.live('SELECT count(*)::int AS n FROM docs')) show(rows)
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { Question, withVectors } from './parameters.ts'
import type { Pool } from './pool.ts'
import type { Row, Values } from './runner.ts'

const CHANNEL = 'alopex_follow'
const NAME = 'live'
const AGAIN_MS = 100
const FAILURES_MAX = 20
/** A server that says it is starting may be taking a new copy. */
const STARTING_MS = 600_000

export function live<R = Row>(
  pool: Pool,
  closing: AbortSignal,
  text: string,
  values: Values = [],
): AsyncGenerator<R[], void> {
  const ending = new AbortController()
  const end = (): void => ending.abort()
  async function* untilClosed(): AsyncGenerator<R[], void> {
    if (closing.aborted) return
    closing.addEventListener('abort', end)
    try {
      yield* inSessions<R>(pool, ending.signal, text, values)
    } finally {
      closing.removeEventListener('abort', end)
    }
  }
  const rows = untilClosed()
  // A generator queues these behind a pending `next`, which may wait for a commit for ever.
  const afterEnd =
    <A, T>(leave: (argument: A) => T) =>
    (argument: A): T => {
      end()
      return leave(argument)
    }
  rows.return = afterEnd(rows.return.bind(rows))
  rows.throw = afterEnd(rows.throw.bind(rows))
  return rows
}

/** Goes on in a new session when the process that had the store ends, or the types of the query's columns or parameters change. */
async function* inSessions<R>(
  pool: Pool,
  closing: AbortSignal,
  text: string,
  values: Values = [],
): AsyncGenerator<R[], void> {
  for (let failures = 0; !closing.aborted; await sleep(AGAIN_MS)) {
    try {
      for await (const rows of inOneSession<R>(pool, closing, text, values)) {
        failures = 0
        yield rows
      }
      return
    } catch (error) {
      const most = (error as NodeJS.ErrnoException).code === '57P03' ? STARTING_MS / AGAIN_MS : FAILURES_MAX
      if (hasMoved(error as Error)) throw error
      if (!(isCutOff(error as Error) || hasOtherTypes(error as Error)) || ++failures > most) throw error
    }
  }
}

const isCutOff = ({ code = '', message }: NodeJS.ErrnoException): boolean =>
  /^(57P0[13]|ECONN\w+|EPIPE|ENOENT)$/.test(code) || /^Connection terminated|is not queryable$/.test(message)

/** To another server: waiting would only leave the program with old rows. */
const hasMoved = ({ message }: Error): boolean => /^database ".*" has moved to /s.test(message)

const hasOtherTypes = ({ message }: Error): boolean =>
  /^cached plan must not change (result|parameter) type$/.test(message)

/** A named statement keeps the types that its parameters had before an ALTER TABLE. */
async function requireTypes(client: pg.ClientBase, text: string, types: string): Promise<void> {
  if (String(await Question.ask(client, text)) !== types) throw new Error('cached plan must not change parameter type')
}

/** Holds a session until the program leaves the loop, or `closing` ends it. */
async function* inOneSession<R>(
  pool: Pool,
  closing: AbortSignal,
  text: string,
  values: Values = [],
): AsyncGenerator<R[], void> {
  const client = await pool.connectReplaceable()
  let changed: () => void = () => {}
  let fail: (error: Error) => void = () => {}
  const onNotice = ({ channel }: pg.Notification): void => {
    if (channel === CHANNEL) changed()
  }
  const onEnd = (error: Error): void => fail(error)
  client.on('notification', onNotice)
  client.on('error', onEnd)
  // Nothing else may keep the program running, and another process may yet commit.
  const awake = setInterval(() => {}, 2 ** 30).unref()
  let isReleased = false
  const release = (): void => {
    // What was followed and prepared ends with the session.
    if (!isReleased) client.release(true)
    isReleased = true
    clearInterval(awake)
    changed()
  }
  closing.addEventListener('abort', release)
  try {
    const given = await withVectors(client, text, values)
    const types = String(await Question.ask(client, text, NAME))
    const rows = async (): Promise<R[]> => {
      try {
        await client.query('SELECT alopex_follow($1)', [NAME])
        return (await client.query({ name: NAME, text, values: given })).rows as R[]
      } finally {
        if (values.length > 0) await requireTypes(client, text, types)
      }
    }
    while (!closing.aborted) {
      const change = new Promise<void>((resolve, reject) => {
        changed = resolve
        fail = reject
      })
      // It is waited for when the program asks for the next rows.
      change.catch(() => {})
      yield await rows()
      awake.ref()
      await change
      awake.unref()
    }
  } catch (error) {
    // Closing cuts off the query that was running.
    if (!closing.aborted) throw error
  } finally {
    client.off('notification', onNotice)
    client.off('error', onEnd)
    closing.removeEventListener('abort', release)
    release()
  }
}
