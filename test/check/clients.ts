/** Each way into a store as a door of the workload (workload.ts): as `alopex`, into the database `alopex`. */
import { readFileSync } from 'node:fs'
import { crc32, inflateRawSync } from 'node:zlib'
import pg from 'pg'
import { Database } from '../../server/library/alopex.ts'
import { SnapshotReader } from '../../viewer/reader.ts'
import { http } from '../support/doors.ts'
import { grpcClient, rowsOf } from '../support/grpc.ts'
import { psql } from '../support/psql.ts'
import type { TestServer } from '../support/server.ts'
import type { Ask, Door } from './workload.ts'

const failure = (message: string, code: unknown): Error => Object.assign(new Error(message), { code })
const firstOf = (rows: readonly object[]): string => String(Object.values(rows[0] ?? {})[0])

/** With `begin`, each statement is in a transaction of several messages. */
export async function driverDoor({ port }: { readonly port: number }, begin?: string): Promise<Door> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: 'alopex', database: 'alopex' })
  client.on('error', () => {}) // the query throws it too
  await client.connect()
  return {
    async ask(text) {
      if (begin !== undefined) await client.query(begin)
      const { rows } = [await client.query(text)].flat().at(-1)!
      if (begin !== undefined) await client.query('commit')
      return firstOf(rows)
    },
    // It does not wait for a node that is frozen.
    close: () => void client.end().catch(() => {}),
  }
}

/** A process and a session for each statement. */
export const psqlDoor = (server: TestServer): Door => ({
  async ask(text) {
    const { code, out, err } = await psql(server, ['-U', 'alopex', '-qAt', '-v', 'VERBOSITY=verbose', '-c', text])
    if (code !== 0) throw failure(err, /(?:ERROR|FATAL): {2}(\w{5}):/.exec(err)?.[1])
    return out.trim()
  },
  close() {},
})

export const httpDoor = (server: TestServer): Door => ({
  async ask(sql) {
    const { status, text, json } = await http(server, 'POST /v1/query', { sql })
    if (status !== 200) throw failure(text, json?.error?.code)
    return firstOf(json.rows)
  },
  close() {},
})

export function grpcDoor(server: TestServer): Door {
  const client = grpcClient(server)
  return {
    ask: (text) =>
      rowsOf(client, text).then(firstOf, (error: Error & { metadata?: { get(name: string): unknown[] } }) => {
        throw failure(error.message, error.metadata?.get('sqlstate')[0])
      }),
    close: () => client.close(),
  }
}

/** The database stays open: a program has one for its life. */
export const libraryDoor = (database: Database): Door => ({
  ask: async (text) => firstOf(await database.query(text)),
  close() {},
})

export async function folderDoor(folder: string): Promise<Door> {
  const database = await Database.open(folder)
  return { ...libraryDoor(database), close: () => database.close() }
}

/** By the viewer's own code, as a browser runs it. */
export async function snapshotDoor(file: string): Promise<Door> {
  const bytes = readFileSync(file)
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, { crc32, inflate: inflateRawSync })
  return { ask: async (text) => firstOf((await reader.query(text)).rows), close: () => reader.close() }
}

export async function through<T>(opening: Door | Promise<Door>, use: (ask: Ask) => Promise<T>): Promise<T> {
  const door = await opening
  try {
    return await use(door.ask)
  } finally {
    await door.close()
  }
}

export const askAt = (server: { readonly port: number }, text: string): Promise<string> =>
  through(driverDoor(server), (ask) => ask(text))

/** Resolves with what `use` makes of a node's own rows, once it has the newest commit. */
export const freshAt = <T>(server: { readonly port: number }, use: (ask: Ask) => Promise<T>): Promise<T> =>
  through(driverDoor(server), async (ask) => {
    await ask('set alopex.max_staleness = 0')
    return await use(ask)
  })
