/**
 * Where a database is that is moved: a store's folder, opened here or joined where another process has it open, or a server.
 * Either way a client of node-postgres speaks to it.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import { ConfigError } from '../config/config.ts'
import { connectTo } from '../connect.ts'
import { Config, Database } from '../library/alopex.ts'
import { inMaintenanceDatabase } from '../maintenance-database.ts'
import { warnOfSilence } from './changes/silence.ts'
import { quoted } from './formats.ts'
import { mayHaveCommitted } from './unanswered.ts'

export type Where = { readonly folder: string; readonly database: string } | { readonly server: pg.ClientConfig }

/** RocksDB's, in every store's folder. */
const STORE_FILE = 'CURRENT'

export function requireStore(folder: string): void {
  if (!existsSync(join(folder, STORE_FILE))) throw new ConfigError(`there is no store in ${folder}`)
}

/** A mistyped name of a folder would go unnoticed otherwise. */
export function tellOfNewStore(folder: string): void {
  if (!existsSync(join(folder, STORE_FILE)))
    process.stderr.write(`there is no store in ${folder} yet: the import goes into a new one\n`)
}

/** What the server says against it is for the user. */
export async function withClient<T>(
  where: Where,
  work: (client: pg.ClientBase) => Promise<T>,
  beforeTransaction?: (client: pg.ClientBase) => Promise<void>,
): Promise<T> {
  try {
    return await reached(where, async (client) => {
      await beforeTransaction?.(client)
      return await inTransaction(client, work)
    })
  } catch (error) {
    throw forUser(error)
  }
}

/** As `withClient`, for work that adds rows: whoever takes a lost answer for a failure would add them twice. */
export async function importInto<T>(where: Where, load: (client: pg.ClientBase) => Promise<T>): Promise<T> {
  let isLoaded = false
  try {
    return await connected(where, async (client) => {
      const result = await load(client)
      isLoaded = true
      return result
    })
  } catch (error) {
    if (!isLoaded || !mayHaveCommitted(error)) throw forUser(error)
    throw new ConfigError(
      `the commit was not confirmed (${(error as Error).message}): either everything was imported or nothing. Look at the tables before you import again`,
    )
  }
}

function forUser(error: unknown): unknown {
  if (!(error instanceof pg.DatabaseError)) return error
  const { message, detail, hint, where: context } = error
  const more = [detail, hint, context].filter((part) => part !== undefined && part !== '')
  return new ConfigError([message, ...more].join('\n  '))
}

/** Makes the database where there is none of that name. */
export async function makeDatabase(where: Where): Promise<void> {
  const name = 'server' in where ? where.server.database! : where.database
  const make = async (client: pg.ClientBase): Promise<void> => {
    const { rows } = await client.query('SELECT 1 FROM pg_database WHERE datname = $1', [name])
    if (rows.length === 0) await client.query(`CREATE DATABASE ${quoted(name)}`)
  }
  await inMaintenanceDatabase((database) =>
    reached('server' in where ? { server: { ...where.server, database } } : { ...where, database }, make),
  )
}

const connected = <T>(where: Where, work: (client: pg.ClientBase) => Promise<T>): Promise<T> =>
  reached(where, (client) => inTransaction(client, work))

async function reached<T>(where: Where, work: (client: pg.ClientBase) => Promise<T>): Promise<T> {
  if ('server' in where) {
    const client = await connectTo({ ...where.server, application_name: 'alopex-cli' })
    try {
      await warnOfSilence(client, where.server)
      return await work(client)
    } finally {
      await client.end()
    }
  }
  const db = await Database.open(Config.default().path(where.folder).database(where.database).sessions(1))
  try {
    const client = await db.pool.connect()
    try {
      return await work(client)
    } finally {
      client.release(true)
    }
  } finally {
    await db.close()
  }
}

/** All of it, as of one moment, or nothing: policies that would leave rows out are an error. */
async function inTransaction<T>(client: pg.ClientBase, work: (client: pg.ClientBase) => Promise<T>): Promise<T> {
  await client.query(`SET statement_timeout = 0; SET idle_in_transaction_session_timeout = 0; SET client_encoding = 'UTF8';
    SET search_path = ''; SET check_function_bodies = off; SET row_security = off; SET standard_conforming_strings = on;
    SET array_nulls = on; SET xmloption = content`)
  await client.query('BEGIN ISOLATION LEVEL REPEATABLE READ')
  try {
    const result = await work(client)
    // For deferred triggers: see users-path.ts.
    await client.query('SET LOCAL search_path TO DEFAULT; COMMIT')
    return result
  } catch (error) {
    await client.query('ROLLBACK').catch(() => {})
    throw error
  }
}
