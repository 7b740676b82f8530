/** A pool as the library uses it for work of its own, which comes at any moment: no part of what the program has begun, and not its end. */
import type { Client } from './client.ts'
import { type Outcome, Runner, type Values } from './runner.ts'
import { inTransaction, type Sessions, type Transaction, type TransactionOptions } from './transaction.ts'

export class Aside extends Runner {
  readonly #sessions: Sessions

  constructor(connect: () => Promise<Client>, loseTransaction: () => void) {
    const run = async (text: string, values: Values, isSingle?: boolean): Promise<Outcome> => {
      const client = await connect()
      let isMissed = false
      try {
        return await client.run(text, values, isSingle)
      } catch (error) {
        isMissed = client.hasMissed(error)
        if (!isMissed) throw error
      } finally {
        client.release(isMissed || client.isReplaceable || client.hasEnded)
      }
      return await run(text, values, isSingle)
    }
    super({ run })
    this.#sessions = { run, connect, loseTransaction }
  }

  transaction<T>(work: (transaction: Transaction) => Promise<T>, options: TransactionOptions = {}): Promise<T> {
    return inTransaction(this.#sessions, work, options)
  }
}
