/**
 * A database of the shared cluster in place of a new one in memory. What earlier tests have left is dropped first, and `postgres` is made
 * anew. While another is open that cannot be done: the new one then has another name, and shares its roles.
 */
import pg from 'pg'
import { onTestFinished, TestRunner } from 'vitest'
import type { Database, Session } from '../../sql/session/session.ts'
import { connectOverWire } from './wire-session.ts'

const address = { host: '127.0.0.1', port: Number(process.env.TEST_CLUSTER_PORT) }

/** Each gives statements. */
const CLEARING = [
  `select format('alter database %I is_template false', datname) from pg_database where datistemplate and oid >= 16384`,
  `select format('drop database %I (force)', datname) from pg_database where not datistemplate and datname <> 'alopex'`,
  `select format('drop tablespace %I', spcname) from pg_tablespace where oid >= 16384`,
  `select format('drop owned by %1$I; drop role %1$I', rolname) from pg_roles where oid >= 16384`,
  `values ('alter role postgres reset all'), ('alter system reset all'), ('select pg_reload_conf()')`,
]

const open = new Set<string>()
let others = 0

/** It can be connected to and closed, and no more. */
export async function openOnCluster(): Promise<Database> {
  const isAlone = open.size === 0
  const name = isAlone ? 'postgres' : `postgres_${++others}`
  open.add(name)
  // Also one that a failed test has not closed.
  if (TestRunner.getCurrentTest() !== undefined) onTestFinished(() => void open.delete(name))
  await create(name, isAlone)
  const sessions: Session[] = []
  const database: Pick<Database, 'connect' | 'close'> = {
    async connect(options) {
      const asked = options.database === 'postgres' ? { ...options, database: name } : options
      const session = await connectOverWire(address, asked)
      sessions.push(session)
      return session
    },
    async close() {
      await Promise.all(sessions.map(async (session) => await session.close()))
      open.delete(name)
    },
  }
  return database as Database
}

async function create(name: string, mayClear: boolean): Promise<void> {
  const client = new pg.Client({ ...address, user: 'postgres', database: 'template1' })
  await client.connect()
  try {
    for (const text of mayClear ? CLEARING : [])
      for (const [statement] of (await client.query<[string]>({ text, rowMode: 'array' })).rows)
        await client.query(statement)
    await client.query(`create database ${name} template template0`)
  } finally {
    await client.end()
  }
}
