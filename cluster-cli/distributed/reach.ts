/**
 * People ask a cluster most when something is wrong with it. So a node that is dead, frozen or cut off is passed over, and a question
 * whose session has ended with the coordinator is put again.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { connected } from '../replication/replication.ts'

/** How long a node has to answer, round after round: one that is only busy gets its turn again. */
const PATIENCES_MS = [2000, 8000, 30_000]
const TRIES = 5
const AGAIN_MS = 500

/** With `cluster`, whoever has that address counts only as a node of the cluster with this id. */
export type Candidate = pg.ClientConfig & { readonly cluster?: string | undefined }

/** Gives the first of them that answers. `noneRuns` is thrown in place of the last refused connection. */
export async function firstAnswering(
  nodes: readonly Candidate[],
  noneRuns?: Error,
  patiencesMs: readonly number[] = PATIENCES_MS,
): Promise<pg.ClientConfig> {
  let failure: unknown = noneRuns
  let asked = nodes
  for (const patienceMs of patiencesMs) {
    const silent: Candidate[] = []
    for (const node of asked) {
      try {
        const hasty = { ...node, connectionTimeoutMillis: patienceMs, query_timeout: patienceMs }
        // One that is cut off from the others lets clients in, and refuses their queries.
        const isMeant = await connected(hasty, async (client) => {
          if (nodes.length > 1) await client.query('select')
          return node.cluster === undefined || node.cluster === (await clusterOf(client))
        })
        if (isMeant) return node
        if (failure === noneRuns)
          failure = new Error(
            `${node.host}:${node.port} is another server than this cluster's node, which does not run`,
          )
      } catch (error) {
        const { code, message } = error as { code?: string; message: string }
        if (message === 'timeout expired' || message === 'Query read timeout') silent.push(node)
        else if (code === 'ECONNREFUSED') failure ??= error
        else if (code === '57P03' || isSessionLost(error)) failure = error
        else throw error
      }
    }
    if (silent.length === 0) throw failure
    asked = silent
  }
  if (failure instanceof pg.DatabaseError) throw failure
  const addresses = asked.map((node) => new pg.Client(node)).map(({ host, port }) => `${host}:${port}`)
  throw new Error(`no answer from ${addresses.join(', ')}: frozen, or cut off?`)
}

async function clusterOf(client: pg.Client): Promise<string | undefined> {
  const known = await client.query("select where pg_catalog.to_regclass('pg_catalog.alopex_replication') is not null")
  if (known.rowCount === 0) return undefined
  return (await client.query<{ cluster: string }>('select cluster from pg_catalog.alopex_replication')).rows[0]?.cluster
}

/** For work that may be done twice. */
export async function overFailovers<T>(work: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await work()
    } catch (error) {
      if (!isSessionLost(error) || tries === TRIES) throw error
      await sleep(AGAIN_MS)
    }
  }
}

function isSessionLost(error: unknown): boolean {
  const { code = '', message } = error as { code?: string; message?: string }
  return /^(?:57P01|08006|08007|ECONNRESET|EPIPE)$/.test(code) || message === 'Connection terminated unexpectedly'
}
