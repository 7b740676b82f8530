/** A client for the length of one command. One that only looks leaves a folder that does not sync as it is. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Database } from '../library/alopex.ts'
import { Client } from './client.ts'
import { hasSchema, MARK } from './ledger.ts'
import { ClientOptions } from './options.ts'

export interface CommandFolder {
  readonly path: string
  readonly nodeId: string | undefined
  readonly secret: string | undefined
  /** The command makes the store and its schema of sync where they are missing. */
  readonly begins: boolean
}

class CommandClient extends Client {
  protected override readonly isCommand = true
}

/** `onUnused` is called when nothing syncs in the folder; then `work` gets an empty node. */
export async function withClient<T>(
  { path, nodeId = '', secret, begins }: CommandFolder,
  onUnused: () => void,
  work: (client: Client) => Promise<T>,
): Promise<T> {
  const isUsed = begins || (await syncs(path))
  if (!isUsed) onUnused()
  const options = isUsed ? ClientOptions.persistent(nodeId, path) : ClientOptions.memory(nodeId)
  options.enableTransport = true
  options.secret = secret
  const client = new CommandClient(options)
  ;(await client.open()).value()
  try {
    return await work(client)
  } finally {
    ;(await client.close()).value()
  }
}

async function syncs(path: string): Promise<boolean> {
  if (existsSync(join(path, MARK))) return true
  if (!existsSync(join(path, 'CURRENT'))) return false
  const database = await Database.open(path)
  try {
    return await hasSchema(database)
  } finally {
    await database.close()
  }
}
