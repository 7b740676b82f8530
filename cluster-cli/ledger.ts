/**
 * `alopex-cli verify --ledger`: follows the chain of hashes from the first record to the last. They are computed here, since
 * whoever could change records could change the database's own alopex.ledger_verify too.
 */
import { createHash } from 'node:crypto'
import type pg from 'pg'
import { BEHIND, hasCaughtUp } from './replication/catch-up.ts'
import { connected } from './replication/replication.ts'

const PAGE = 200

interface LedgerRow {
  readonly seq: string
  readonly at_ms: string
  readonly flags: number
  readonly key: string | null
  readonly undoes: string | null
  readonly payload: Buffer
  readonly previous_hash: string
  readonly record_hash: string
}

/** `known`: a chain that was cut short, or written anew, is whole in itself, but does not have this hash. Throws where it is broken. */
export const verifyLedger = (connection: pg.ClientConfig, known: string | undefined): Promise<string> =>
  connected(connection, async (client) => {
    const isCurrent = await hasCaughtUp(client)
    await client.query('begin read only')
    await client.query('declare chain cursor for select * from alopex.ledger order by seq')
    let tip = '0'.repeat(64)
    let count = 0
    let isKnown = known === undefined
    for (let isOver = false; !isOver;) {
      const { rows } = await client.query<LedgerRow>(`fetch ${PAGE} from chain`)
      for (const row of rows) {
        if (row.seq !== String(++count)) throw new Error(`the ledger is broken: record ${count} is missing`)
        if (row.previous_hash !== tip || row.record_hash !== hashOf(row))
          throw new Error(`the ledger is broken: record ${count} does not fit its hash, or the one before`)
        tip = row.record_hash
        isKnown ||= tip === known
      }
      isOver = rows.length < PAGE
    }
    if (!isKnown && !isCurrent) throw new Error(`the hash ${known} may be that of a later record: ${BEHIND}`)
    if (!isKnown) throw new Error(`the ledger is broken: none of its ${count} records has the hash ${known}`)
    return `the ledger is whole: ${count} ${count === 1 ? 'record' : 'records'}, tip ${tip}${isCurrent ? '' : `. There may be more: ${BEHIND}`}`
  })

function hashOf({ previous_hash, seq, at_ms, flags, key, undoes, payload }: LedgerRow): string {
  const parts = [Buffer.from(key ?? ''), Buffer.from(undoes ?? ''), payload].map((bytes) => bytes.toString('hex'))
  return createHash('sha256')
    .update([previous_hash, seq, at_ms, flags, ...parts].join(':'))
    .digest('hex')
}
