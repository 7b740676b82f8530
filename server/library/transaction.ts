/**
 * A transaction is a function: it commits when the function's promise resolves and rolls back when it rejects. One inside
 * another is a savepoint.
 */

import type pg from 'pg'
import { sqlError } from '../../sql/types/error.ts'
import { reported } from './reported.ts'
import { Runner, type Target } from './runner.ts'
import { Scope } from './scope.ts'

export interface TransactionOptions {
  readonly isolation?: 'read committed' | 'repeatable read' | 'serializable'
  readonly readOnly?: boolean
  /** How often it is begun again when it met another transaction (40001, 40P01). The function runs anew each time. */
  readonly retries?: number
}

/** What is needed of client.ts, which the package's declarations must not reach. */
interface Session extends Pick<pg.PoolClient, 'query' | 'release'>, Target {
  readonly isInTransaction: boolean
  readonly readyForQuery: boolean
  readonly isReplaceable: boolean
  hasMissed(error: unknown): boolean
}

export interface Sessions extends Target {
  connect(): Promise<Session>
  loseTransaction(): void
}

export class Transaction extends Runner {
  readonly #scope: Scope
  constructor(scope: Scope) {
    super(scope)
    this.#scope = scope
  }
  transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    return this.#scope.savepoint((scope) => work(new Transaction(scope)))
  }
}

const ISOLATIONS = ['read committed', 'repeatable read', 'serializable']
const MET_ANOTHER = ['40001', '40P01']

const OPTIONS = ['isolation', 'readOnly', 'retries']
const warnedOf = new Set<string>()

/** Other libraries call them otherwise, and a program must not believe that it has an isolation which it lacks. */
function checked(options: TransactionOptions): TransactionOptions {
  const unknown =
    typeof options === 'object' ? Object.keys(options).filter((name) => !OPTIONS.includes(name)) : [String(options)]
  for (const name of unknown.filter((each) => !warnedOf.has(each))) {
    warnedOf.add(name)
    process.emitWarning(`a transaction's options are { ${OPTIONS.join(', ')} }: ${JSON.stringify(name)} is ignored`)
  }
  return options
}

export async function inTransaction<T>(
  pool: Sessions,
  work: (transaction: Transaction) => Promise<T>,
  options: TransactionOptions,
): Promise<T> {
  const { isolation, readOnly, retries = 0 } = checked(options)
  if (isolation !== undefined && !ISOLATIONS.includes(isolation))
    throw new RangeError(`isolation must be one of: ${ISOLATIONS.join(', ')}`)
  const modes = [isolation && `ISOLATION LEVEL ${isolation}`, readOnly && 'READ ONLY'].filter(Boolean).join(', ')
  for (let left = retries; ; left--) {
    try {
      return await once(pool, `BEGIN ${modes}`, work)
    } catch (error) {
      if (left <= 0 || !MET_ANOTHER.includes((error as { code?: string }).code ?? '')) throw error
    }
  }
}

/** The function caught a statement's error and resolved: it must not look as if its work had been kept. */
function rolledBack(): Error {
  const hint = 'To go on after an error, run the statement inside tx.transaction().'
  return reported(sqlError('25P02', 'the transaction was rolled back because a statement failed', { hint }), 'ERROR')
}

async function once<T>(pool: Sessions, begin: string, work: (transaction: Transaction) => Promise<T>): Promise<T> {
  const client = await pool.connect()
  const scope = new Scope(client, pool)
  const wasOpen = client.isInTransaction && client.readyForQuery
  let isBroken = client.isReplaceable
  let hasBegun = false
  try {
    await client.query(begin)
    hasBegun = true
    const result = await work(new Transaction(scope))
    const { command } = await scope.commit('COMMIT')
    if (command === 'ROLLBACK') throw rolledBack()
    return result
  } catch (error) {
    if (wasOpen) pool.loseTransaction()
    await scope.rollBack('ROLLBACK').catch(() => {
      isBroken = true
    })
    if (hasBegun || !client.hasMissed(error)) throw error
  } finally {
    scope.end()
    client.release(isBroken)
  }
  return await once(pool, begin, work)
}
