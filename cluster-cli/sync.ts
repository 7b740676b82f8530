/**
 * `alopex-cli store`, `sync` and `peers`: the calls of `alopex/sync` on a folder, also while a program or a server has it open.
 * The client is loaded when one of them runs.
 */
import { Argument, type Command, InvalidArgumentError } from 'commander'
import type { Client } from '../server/sync/sync.ts'

export interface Folder {
  readonly data: string
  readonly node?: string
}
type Work = (client: Client) => Promise<string>

export function addSync(program: Command): void {
  const command = (parent: Command, name: string, description: string, isDefault = false): Command =>
    parent
      .command(name, { isDefault })
      .description(description)
      .option('--data <folder>', "the node's folder (ALOPEX_DATA)", process.env.ALOPEX_DATA ?? './data')
      .option('--node <id>', "the node's id, if the folder has none yet")

  const store = program.command('store').description('Keys and values that sync with peers.')
  command(store, 'put <key> <value>', 'Writes a value here; peers get it later.').action(
    (key: string, value: string, folder: Folder) =>
      run(folder, true, async (client) => {
        ;(await client.put(key, value)).value()
        return ''
      }),
  )
  command(store, 'get <key>', 'Prints a value.').action((key: string, folder: Folder) =>
    run(folder, false, async (client) => `${(await client.get(key)).value()}\n`),
  )
  command(store, 'remove <key>', 'Removes a key.').action((key: string, folder: Folder) =>
    run(folder, false, async (client) => {
      if (!(await client.remove(key)).value()) throw new Error('key not found')
      return ''
    }),
  )

  const sync = program.command('sync').description('What waits for peers, and what could not be merged.')
  command(sync, 'status', 'Counts the operations in each state.').action((folder: Folder) => run(folder, false, status))
  command(sync, 'tick', 'Exchanges one batch with each peer.')
    .option('--prune', 'and removes the entries that all peers have acknowledged')
    .action(({ prune, ...folder }: Folder & { readonly prune?: true }) =>
      run(folder, false, (client) => tick(client, prune === true)),
    )
  command(sync, 'wait', 'Exchanges everything with the peers; fails when it cannot.')
    .option('--peer <id>', 'only this one')
    .option('--timeout <seconds>', 'how long at most', wholeNumber, 30)
    .action(({ peer, timeout, ...folder }: Folder & { readonly peer?: string; readonly timeout: number }) =>
      run(folder, false, async (client) => {
        ;(await client.wait({ timeoutMs: timeout * 1000, ...(peer === undefined ? {} : { peer }) })).value()
        return await status(client)
      }),
    )
  command(sync, 'conflicts', 'Lists what has lost a merge.').action((folder: Folder) => run(folder, false, conflicts))
  command(sync, 'decide <conflict>', 'Ends a conflict with one of its values.')
    .addArgument(new Argument('<choice>').choices(['kept', 'lost']))
    .action((id: string, choice: 'kept' | 'lost', folder: Folder) =>
      run(folder, false, async (client) => {
        ;(await client.decide(id, choice)).value()
        return ''
      }),
    )
  command(sync, 'failed', 'Lists the dead letters.').action((folder: Folder) => run(folder, false, deadLetters))
  command(sync, 'retry', 'Tries again what has failed.').action((folder: Folder) =>
    run(folder, false, async (client) => {
      ;(await client.retryFailed()).value()
      return await deadLetters(client)
    }),
  )

  const peers = program.command('peers').description('The nodes that this one syncs with.')
  command(peers, 'list', 'Lists them.', true).action((folder: Folder) => run(folder, false, listPeers))
  command(peers, 'add <id> <host>', 'Calls a peer and remembers it. The secret, if any: ALOPEX_SYNC_SECRET.')
    .argument('<port>', '', wholeNumber)
    .action((id: string, host: string, port: number, folder: Folder) =>
      run(folder, true, async (client) => {
        const connected = await client.connect({ id, host, port })
        if (connected.isOk()) return `connected to ${id}\n`
        const { code, message } = connected.error()
        if (code === 'no_node_id') throw new Error(`${message}: give it one with --node`)
        process.exitCode = 1
        return `peer connection failed\n${fields({ peer: id, address: `${host}:${port}`, error: message })}`
      }),
    )
  command(peers, 'remove <id>', 'Forgets a peer: nothing waits for it any more.').action((id: string, folder: Folder) =>
    run(folder, false, async (client) => {
      if (!(await client.forget(id)).value()) throw new Error(`no peer ${id}`)
      return ''
    }),
  )
}

async function run({ data, node }: Folder, begins: boolean, work: Work): Promise<void> {
  const { withClient } = await import('../server/sync/command.ts')
  const folder = { path: data, nodeId: node, secret: process.env.ALOPEX_SYNC_SECRET, begins }
  const onUnused = (): boolean => process.stderr.write(`alopex-cli: nothing syncs in ${data} yet\n`)
  process.stdout.write(await withClient(folder, onUnused, work))
}

async function status(client: Client): Promise<string> {
  const state = (await client.syncState()).value()
  return `Sync status\n\n${fields({
    outbox: state.outboxSize,
    queued: state.queuedCount,
    'in flight': state.inFlightCount,
    acknowledged: state.acknowledgedCount,
    failed: state.failedCount,
    retries: state.totalRetries,
  })}`
}

async function tick(client: Client, prune: boolean): Promise<string> {
  const { retriedCount, prunedCount, batchSize } = (await client.tick({ prune })).value()
  for (const { id, error } of (await client.peers()).value())
    if (error !== null) process.stderr.write(`alopex-cli: ${id}: ${printable(error)}\n`)
  return `Sync tick\n\n${fields({ retried: retriedCount, pruned: prunedCount, batch: batchSize })}`
}

async function listPeers(client: Client): Promise<string> {
  const peers = (await client.peers()).value()
  const lines = peers.map(
    ({ id, host, port, behind }) =>
      `${id}  ${host === null ? 'calls this node' : `${host}:${port}`}  behind: ${behind}`,
  )
  return list('Peers', lines, 'no peers found')
}

async function conflicts(client: Client): Promise<string> {
  const lines = (await client.conflicts()).value().map(({ id, table, key, column, ...each }) => {
    const shown = (value: string | null): string => (column === null ? (value ?? 'the delete') : JSON.stringify(value))
    const place = [table, JSON.stringify(key), ...(column === null ? [] : [column])].join(' ')
    return `${id}  ${place}: kept ${shown(each.kept)} of ${each.keptBy}, lost ${shown(each.lost)} of ${each.lostBy}`
  })
  return list('Conflicts', lines, 'no conflicts found')
}

async function deadLetters(client: Client): Promise<string> {
  const letters = (await client.deadLetters()).value()
  const lines = letters.map(({ table, key, code, message }) => `${table} ${JSON.stringify(key)}: ${message} (${code})`)
  return list('Dead letters', lines, 'no dead letters found')
}

const list = (title: string, lines: readonly string[], none: string): string =>
  `${title}\n\n${(lines.length === 0 ? [none] : lines).map((line) => `  ${printable(line)}\n`).join('')}`

function fields(values: Readonly<Record<string, string | number>>): string {
  const width = Math.max(...Object.keys(values).map((name) => name.length))
  return Object.entries(values)
    .map(([name, value]) => `  ${name.padEnd(width)} : ${printable(String(value))}\n`)
    .join('')
}

/** Peers' texts must not steer the terminal. */
const printable = (text: string): string =>
  text.replaceAll(/\p{Cc}/gu, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`)

function wholeNumber(text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new InvalidArgumentError('It must be a number from 1 on.')
  return Number(text)
}
