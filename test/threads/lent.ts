/** A server in this process whose connections another thread borrows. A test sees the messages between the two, and may hold some up. */
import { afterAll, afterEach, beforeAll, expect } from 'vitest'
import { defaultRules } from '../../server/auth/hba.ts'
import { createListener, type Listener } from '../../server/listening/listener.ts'
import { createLog } from '../../server/monitoring/log.ts'
import type { TlsFiles } from '../../server/pgwire/tls-channel.ts'
import type { Link } from '../../sql/executor/exchange/threads.ts'
import { bind, describe_, execute, parse, query, RawClient, sync } from '../server/raw-client.ts'
import { openWithThread } from './in-process.ts'

/** The loans that have not come back. */
export const loans = new Set<number>()
export const rig = {
  opened: undefined as unknown as Awaited<ReturnType<typeof openWithThread>>,
  admin: undefined as unknown as RawClient,
  link: undefined as unknown as Link,
  /** Then only shared memory tells the thread that its loans are over. */
  losesRecalls: false,
  /** What the sessions' thread is said to have worked, of each millisecond. */
  busy: 0,
  /** Requests of which the draft was entered, and those that the session has answered. */
  entered: 0,
  passed: 0,
  /** While there is this list, drafts wait in it, and all that the thread reports behind them. */
  held: undefined as (() => void)[] | undefined,
}
let listener: Listener
export let port: number
const clients: RawClient[] = []

export const LENT = '-c force_parallel_mode=on'
export const NEVER_LENT = '-c max_parallel_workers_per_gather=0'
export async function connect(options = LENT, user = 'postgres'): Promise<RawClient> {
  clients.push(await RawClient.start(port, { user, database: 'alopex', options }))
  return clients.at(-1)!
}
export async function ask(client: RawClient, ...messages: Buffer[]): Promise<string[]> {
  client.send(...messages)
  const lines: string[] = []
  for (const [type] of messages) if (type === 0x51 || type === 0x53) lines.push(...(await client.until('Z')))
  return lines
}
export const rowsOf = (lines: string[]) => lines.filter((line) => /^[DE] /.test(line)).map((line) => line.slice(2))
export const rows = async (client: RawClient, sql: string) => rowsOf(await ask(client, query(sql)))
export const unnamed = (sql: string, values: (string | null)[] = [], maxRows = 0) => [
  parse('', sql),
  bind('', '', values),
  describe_('P'),
  execute('', maxRows),
  sync,
]

/** Asks until the other thread has answered, by itself. */
export async function onThread(client: RawClient, ...messages: Buffer[]): Promise<string[]> {
  let lines: string[] = []
  const isAnswered = async () => {
    const [[loan], { passed }] = [loans, rig]
    lines = await ask(client, ...messages)
    return loan !== undefined && loans.has(loan) && rig.passed === passed
  }
  await expect.poll(isAnswered).toBe(true)
  return lines
}

export function withTables(script: string, tls?: TlsFiles): void {
  beforeAll(async () => {
    rig.opened = await openWithThread(
      (real) => ({
        ...real,
        workedMs: () => performance.now() * rig.busy,
        freeCores: () => 2,
        start(events) {
          const report: typeof events.report = (each) => {
            const isDraft = each.kind === 'requests' && each.requests.some(([, , , work]) => work !== undefined)
            if (rig.held !== undefined && (isDraft || rig.held.length > 0)) {
              rig.held.push(() => report(each))
              return
            }
            if (each.kind === 'returned') loans.delete(each.loan)
            events.report(each)
          }
          const started = (rig.link = real.start({ ...events, report }))
          const order: Link['order'] = (each) => {
            if (each.kind === 'lend') loans.add(each.loan)
            if (each.kind === 'replies')
              for (const [, isEntered] of each.replies) rig[isEntered ? 'entered' : 'passed']++
            if (each.kind !== 'recall' || !rig.losesRecalls) started.order(each)
          }
          return { ...started, order, workedMs: () => 0 }
        },
      }),
      // An ANALYZE would take all loans back.
      [
        ['max_prepared_transactions', '1'],
        ['autovacuum', 'off'],
      ],
    )
    listener = createListener({
      database: rig.opened.database,
      log: createLog('silent'),
      hba: defaultRules(false),
      tls,
    })
    ;({ port } = (await listener.listen({ host: '127.0.0.1', port: 0 })) as { port: number })
    rig.admin = await RawClient.start(port, { user: 'postgres', database: 'alopex', options: NEVER_LENT })
    expect(await rows(rig.admin, script)).toEqual([])
  })
  afterEach(async () => {
    Object.assign(rig, { losesRecalls: false, busy: 0 })
    release()
    for (const client of clients.splice(0)) client.close()
    await expect.poll(() => [loans.size, rig.opened.database.sessions]).toEqual([0, 1])
    expect(rig.opened.warnings.splice(0)).toEqual([])
  })
  afterAll(async () => {
    rig.admin?.close()
    await listener.close(0)
    await rig.opened.close()
  })
}

export function release(): void {
  const held = rig.held ?? []
  rig.held = undefined
  for (const deliver of held) deliver()
}
