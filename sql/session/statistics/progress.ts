/**
 * How far a long command has come, for the pg_stat_progress views. Whoever runs one says what it is and how to ask it; the
 * views ask while it runs:
 *
 *     await reporting(session, { command: 'COPY', relation, parameters: () => ({ 1: bytes, 3: rows }) }, work)
 */
import type { Oid } from '../../../storage/keys/brand.ts'

export interface Progress {
  readonly command: 'ANALYZE' | 'COPY' | 'CREATE INDEX' | 'VACUUM'
  readonly relation: Oid
  /** param1 … param20 of pg_stat_get_progress_info by number, as PostgreSQL's view of the command reads them; others are 0. */
  parameters(): Readonly<Record<number, number>>
}

export async function reporting<T>(
  session: { progress: Progress | undefined },
  progress: Progress,
  work: () => Promise<T>,
): Promise<T> {
  const outer = session.progress
  session.progress = progress
  try {
    return await work()
  } finally {
    session.progress = outer
  }
}
