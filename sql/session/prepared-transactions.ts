/**
 * PREPARE TRANSACTION, COMMIT PREPARED and ROLLBACK PREPARED: transactions that have left their session and wait for word from
 * whoever coordinates several databases. The store keeps them over a start (storage/kv/prepared.ts); here is who may end them.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv, Txn } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { lockedRelation, relationLock } from '../catalog/lock-names.ts'
import { notSupported, sqlError } from '../types/error.ts'
import type { Value } from '../types/value.ts'
import { clockMicros } from './call-context.ts'
import type { SessionSettings } from './settings/settings.ts'
import { toSqlError } from './sqlstate-of.ts'
import type { Transaction } from './transaction.ts'

/** What the store keeps about it. */
export interface About {
  /** The number that it was prepared under. Earlier releases kept none. */
  readonly id?: number
  readonly owner: Oid
  readonly database: Oid
  /** Microseconds since 2000-01-01 UTC. */
  readonly at: number
}
interface Prepared extends About {
  readonly txn: Txn
  /** Somebody is ending it. */
  isEnding: boolean
}

/** What it has to know of the session: of a Backend, which knows these transactions. */
interface Preparing {
  readonly kv: Kv
  readonly pid: number
  readonly databaseOid: Oid
  readonly userOid: Oid
  readonly isSuperuser: boolean
  readonly catalog: Catalog
  readonly settings: SessionSettings
  readonly transaction: Transaction
  reportToken(): void
}

const NAME_BYTES = 200 // shorter than this
const storedName = (name: string): string => Buffer.from(name).toString('latin1')
export const shownName = (stored: string): string => Buffer.from(stored, 'latin1').toString()

export class PreparedTransactions {
  readonly #byName = new Map<string, Prepared>()
  /** Names of those that are being written. */
  readonly #coming = new Set<string>()
  /** A replica has only their records. */
  readonly #copy: Kv | undefined

  /** Takes up those of before the start, where there are writes. */
  constructor(kv: Kv, isReplica: boolean) {
    this.#copy = isReplica ? kv : undefined
    for (const { name, about, txn, objects } of isReplica ? [] : kv.prepared()) {
      const prepared = { ...(JSON.parse(about) as About), txn, isEnding: false }
      if (prepared.id !== undefined) txn.resumeNumber(prepared.id)
      this.#byName.set(shownName(name), prepared)
      for (const [target, mode] of objects) {
        const locked = lockedRelation(target)
        if (locked !== undefined && locked.database === undefined)
          void txn.lockTarget(relationLock({ databaseOid: prepared.database }, locked.relation), mode, 'nowait')
      }
    }
  }

  countOf(database: Oid): number {
    return [...this.#byName.values()].filter((prepared) => prepared.database === database).length
  }

  /** Of pg_prepared_xact(). */
  *rows(): Iterable<readonly Value[]> {
    for (const [name, { txn, owner, database, at }] of this.#byName)
      yield [txn.takeNumber() % 2 ** 32, name, at, owner, database]
    for (const [name, { about }] of this.#copy?.preparedRecords() ?? []) {
      const { id = 0, owner, database, at } = JSON.parse(about) as About
      yield [id % 2 ** 32, shownName(name), at, owner, database]
    }
  }

  async prepare(session: Preparing, name: string): Promise<void> {
    const { transaction, kv } = session
    await transaction.prepare(async (txn) => {
      this.#check(session, name)
      this.#coming.add(name)
      try {
        const about: About = {
          id: txn.takeNumber(),
          owner: session.userOid,
          database: session.databaseOid,
          at: clockMicros(),
        }
        await kv.prepare(txn, storedName(name), JSON.stringify(about))
        this.#byName.set(name, { ...about, txn, isEnding: false })
        session.reportToken()
      } finally {
        this.#coming.delete(name)
      }
    })
  }

  #check(session: Preparing, name: string): void {
    if (this.#copy !== undefined) throw sqlError('25006', 'cannot execute PREPARE TRANSACTION during recovery')
    if (Buffer.byteLength(name) >= NAME_BYTES) throw sqlError('22023', `transaction identifier "${name}" is too long`)
    const most = session.settings.number('max_prepared_transactions')
    if (most === 0)
      throw sqlError('55000', 'prepared transactions are disabled', {
        hint: 'Set max_prepared_transactions to a nonzero value.',
      })
    if (this.#byName.has(name) || this.#coming.has(name))
      throw sqlError('42710', `transaction identifier "${name}" is already in use`)
    if (this.#byName.size + this.#coming.size >= most)
      throw sqlError('53200', 'maximum number of prepared transactions reached', {
        hint: `Increase max_prepared_transactions (currently ${most}).`,
      })
    const refusal = refusalOf(session)
    if (refusal !== undefined) throw sqlError('0A000', `cannot PREPARE a transaction that has ${refusal}`)
    if (session.transaction.isolation === 'serializable')
      throw notSupported('PREPARE TRANSACTION at the level SERIALIZABLE')
  }

  async end(session: Preparing, name: string, isCommit: boolean): Promise<void> {
    const prepared = this.#byName.get(name)
    if (prepared === undefined) throw sqlError('42704', `prepared transaction with identifier "${name}" does not exist`)
    if (prepared.isEnding) throw sqlError('55000', `prepared transaction with identifier "${name}" is busy`)
    if (prepared.owner !== session.userOid && !session.isSuperuser)
      throw sqlError('42501', 'permission denied to finish prepared transaction', {
        hint: 'Must be superuser or the user that prepared the transaction.',
      })
    if (prepared.database !== session.databaseOid)
      throw sqlError('0A000', 'prepared transaction belongs to another database', {
        hint: 'Connect to the database where the transaction was prepared to finish it.',
      })
    prepared.isEnding = true
    try {
      await session.kv.endPrepared(prepared.txn, isCommit, session.transaction.onCommitting)
      this.#byName.delete(name)
      session.reportToken()
    } catch (error) {
      throw toSqlError(error)
    } finally {
      prepared.isEnding = false
    }
  }
}

/** What only its session could end. */
function refusalOf({ kv, pid, catalog, transaction }: Preparing): string | undefined {
  const isTemporary = ({ pid: holder, target }: { readonly pid: number; readonly target: string }): boolean => {
    const locked = holder === pid ? lockedRelation(target) : undefined
    return locked !== undefined && catalog.relation(locked.relation)?.session !== undefined
  }
  if (kv.locks().some(isTemporary)) return 'operated on temporary objects'
  if (transaction.hasCatalogChanges) return 'changed the catalog'
  return transaction.marked.map((each) => each.keepsHere?.()).find((what) => what !== undefined)
}
