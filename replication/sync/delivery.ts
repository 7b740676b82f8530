/**
 * What to send to a peer, and when. Every change of a row's history, made here or heard of, gives the row the next sequence number; a
 * peer is sent the rows above the last number that it has acknowledged, one batch at a time. So changes travel over any number of hops,
 * a new peer gets everything, and nothing depends on the outbox's entries, which may be pruned.
 *
 *     0 ── acknowledged ── in flight ── sent ── waiting ──▶ sequence numbers
 */
export interface RetryPolicy {
  readonly batchSize: number
  readonly maxRetries: number
  readonly retryIntervalMs: number
  readonly ackTimeoutMs: number
}

export interface Link {
  readonly acknowledged: number
  readonly sent: number
  /** How often what is in flight was sent again, and when it will be next. */
  readonly attempts: number
  readonly dueAt: number
}
export const NEW_LINK: Link = { acknowledged: 0, sent: 0, attempts: 0, dueAt: 0 }

/** A row whose history is longer is a dead letter; a batch ends before it is longer. */
export const HISTORY_BYTES_MAX: number = 8 << 20
const DOUBLINGS_MAX = 6

export const backoffMs = (attempts: number, { retryIntervalMs }: RetryPolicy): number =>
  attempts === 0 ? 0 : retryIntervalMs * 2 ** Math.min(attempts - 1, DOUBLINGS_MAX)

/** Also when the clock was set back since. */
const isDue = (dueAt: number, now: number, policy: RetryPolicy): boolean =>
  dueAt <= now || dueAt > now + policy.ackTimeoutMs + backoffMs(Number.POSITIVE_INFINITY, policy)

export const isInFlight = ({ sent, acknowledged }: Link): boolean => sent > acknowledged

export const maySend = (link: Link, now: number, policy: RetryPolicy): boolean =>
  !isInFlight(link) || isDue(link.dueAt, now, policy)

/** It is still sent again, at the longest interval: a failure is for showing, and ends with the next acknowledgement. */
export const hasFailed = ({ attempts }: Link, { maxRetries }: RetryPolicy): boolean => attempts > maxRetries

export interface Candidate {
  readonly sequence: number
  readonly bytes: number
  /** The writer of the peer that has this very history, as it came from there. */
  readonly source: string | null
}

/** Of the rows above `link.acknowledged`, in order. Without rows, the link has moved past those that need no sending. */
export function nextBatch<C extends Candidate>(
  link: Link,
  candidates: readonly C[],
  peer: string | undefined,
  now: number,
  policy: RetryPolicy,
): { readonly link: Link; readonly rows: C[] } {
  const rows: C[] = []
  let sent = link.acknowledged
  let bytes = 0
  for (const row of candidates) {
    if (row.source !== peer && row.bytes <= HISTORY_BYTES_MAX) {
      bytes += row.bytes
      if (rows.length === policy.batchSize || bytes > HISTORY_BYTES_MAX) break
      rows.push(row)
    }
    sent = row.sequence
  }
  if (rows.length === 0) return { link: { ...NEW_LINK, acknowledged: sent, sent }, rows }
  const attempts = isInFlight(link) ? link.attempts + 1 : 0
  const dueAt = now + policy.ackTimeoutMs + backoffMs(attempts, policy)
  return { link: { acknowledged: link.acknowledged, sent, attempts, dueAt }, rows }
}

/** The peer has stored the batch that ended with `upTo`. Late and repeated answers change nothing. */
export const acknowledge = (link: Link, upTo: number): Link =>
  upTo <= link.acknowledged || upTo > link.sent ? link : { ...link, acknowledged: upTo, attempts: 0 }
