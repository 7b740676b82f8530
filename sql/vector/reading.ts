/** The little that an index asks of its store and of a transaction. A node that holds one range of the entries has no more to give. */
import { overlap } from '../../storage/keys/map.ts'
import type { BeginOptions, Kv, Span, Txn } from '../../storage/kv/kv.ts'

export type Reading = Pick<Txn, 'snapshot' | 'isolation' | 'scan' | 'getMany' | 'eachOwn' | 'noteRead'>
/** At a snapshot of its own, for work in the background. */
export type OwnReading = Reading & Pick<Txn, 'beginStatement' | 'rollback'>

export interface EntryStore extends Pick<Kv, 'now' | 'follow'> {
  begin(options: BeginOptions): OwnReading
}

/** Its scans see nothing outside of the span. */
export const within = (reading: Reading, span: Span): Reading => ({
  snapshot: reading.snapshot,
  isolation: reading.isolation,
  scan: (wanted, options) => reading.scan(overlap(wanted, span), options),
  getMany: (keys) => reading.getMany(keys),
  eachOwn: (prefix, visit) => reading.eachOwn(prefix, visit),
  noteRead: (prefix) => reading.noteRead(prefix),
})
