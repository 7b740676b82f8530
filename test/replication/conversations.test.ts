/**
 * Conversations in the extended protocol, made up by seed: a replica, which answers some messages and passes others on, must say
 * what the primary says to the same ones.
 */
import { expect, onTestFinished, test } from 'vitest'
import { type Chance, chance } from '../concurrency/random.ts'
import * as wire from '../server/raw-client.ts'
import { ask, following, LIMIT_MS, nodeStarter, waitForReplicas } from '../support/cluster.ts'
import { rounds } from '../support/rounds.ts'
import type { TestServer } from '../support/server.ts'

const SEEDS = Number(process.env.SEEDS ?? rounds(30, 80))
const STATEMENTS = [
  'select count(*) from t',
  'select 1 / count(*) from t where n < 0',
  "select current_setting('app.tenant'), current_setting('search_path'), current_setting('application_name')",
  'insert into t values (1) returning n',
  "insert into t values (length(current_setting('app.tenant'))) returning n",
  'insert into t values (null)',
  'delete from t where n > 1',
  'select hides(2)',
  'select hides(null)',
  "select set_config('app.tenant', 'a longer one', true)",
]
const COMMANDS = [
  'begin',
  'commit',
  'rollback',
  'rollback',
  'deallocate all',
  'discard all',
  'discard all; select 1',
  'deallocate a; deallocate b',
  'reset all',
  'listen here',
  'execute a',
  'execute b',
]
const NAMES = ['a', 'b', 'c']
const PG_CLIENT_ENCODING = 810

/** What is sent at once; the next is sent when `answered` ReadyForQuery have come. */
interface Turn {
  readonly said: string[]
  readonly bytes: Buffer[]
  answered: number
}

function conversation(seeded: Chance): Turn[] {
  const turns: Turn[] = []
  const run = (name: string) => [wire.bind('', name), wire.describe_('P'), wire.execute()]
  let turn: Turn = { said: [], bytes: [], answered: 0 }
  const say = (text: string, ...bytes: Buffer[]) => {
    turn.said.push(text)
    turn.bytes.push(...bytes)
  }
  const endBatch = (text: string, ...bytes: Buffer[]) => {
    say(text, ...bytes)
    turn.answered++
  }
  while (turns.length < 25) {
    const [name, sql] = [seeded.pick(NAMES), seeded.pick(STATEMENTS)]
    const kind = seeded.pick(['batch', 'batch', 'batch', 'query', 'command', 'prepare', 'deallocate', 'call'])
    if (kind === 'query') endBatch(sql, wire.query(sql))
    else if (kind === 'command' || kind === 'deallocate') {
      const command = kind === 'command' ? seeded.pick(COMMANDS) : `deallocate ${name}`
      if (command.includes(';') || seeded.percent(60)) endBatch(command, wire.query(command))
      else endBatch(`run ${command}; sync`, wire.parse('', command), ...run(''), wire.sync)
    } else if (kind === 'prepare' && seeded.percent(30))
      endBatch(`parse ${name}: ${sql}; sync`, wire.parse(name, sql), wire.sync)
    else if (kind === 'prepare')
      endBatch(`close and parse ${name}: ${sql}; sync`, wire.close('S', name), wire.parse(name, sql), wire.sync)
    else if (kind === 'call') {
      const call = Buffer.alloc(10)
      call.writeInt32BE(PG_CLIENT_ENCODING)
      endBatch('function call', wire.message('F', call))
    } else {
      do {
        const [known, unnamed] = [seeded.pick(NAMES), seeded.pick(STATEMENTS)]
        if (seeded.percent(50)) say(`run ${known}`, ...run(known))
        else say(`run ${unnamed}`, wire.parse('', unnamed), ...run(''))
      } while (seeded.percent(40))
      endBatch('sync', wire.sync)
    }
    // What is prepared is known to the client before it is used.
    if (kind !== 'prepare' && seeded.percent(30)) continue
    turns.push(turn)
    turn = { said: [], bytes: [], answered: 0 }
  }
  return turns
}

async function open(server: TestServer): Promise<wire.RawClient> {
  const options = '-c app.tenant=one\\ two -c search_path=talk'
  return await wire.RawClient.start(server.port, {
    user: 'postgres',
    database: 'postgres',
    application_name: 'talker',
    options,
  })
}

async function hold(server: TestServer, turns: readonly Turn[]): Promise<string[]> {
  const client = await open(server)
  const lines: string[] = []
  client.send(wire.query('delete from t'))
  await client.until('Z')
  for (const { said, bytes, answered } of turns) {
    client.send(...bytes)
    lines.push(...said.map((text) => `> ${text}`))
    for (let i = 0; i < answered; i++) lines.push(...(await client.until('Z')))
  }
  client.close()
  return lines.filter((line) => !line.startsWith('S '))
}

async function pair(): Promise<readonly [TestServer, TestServer]> {
  const start = nodeStarter()
  const primary = await start('primary', '--mode', 'primary')
  await ask(primary, 'create schema talk; create table talk.t (n int not null)')
  await ask(
    primary,
    `create function talk.writes(int) returns int language sql as 'insert into talk.t values ($1) returning n';
    create function talk.hides(int) returns int stable language plpgsql as 'begin return talk.writes($1); end'`,
  )
  const replica = await start('replica', '--mode', 'replica', ...following(primary))
  await waitForReplicas(primary, '1h')
  return [primary, replica]
}

test(
  'a replica answers as the primary does',
  async () => {
    const [primary, replica] = await pair()
    for (let seed = 1; seed <= SEEDS; seed++) {
      const turns = conversation(chance(seed))
      expect(await hold(replica, turns), `seed ${seed}`).toEqual(await hold(primary, turns))
    }

    // A batch that is begun behind another one is committed by its own Sync.
    const client = await open(replica)
    onTestFinished(() => client.close())
    const insert = (n: number) => [wire.parse('', `insert into t values (${n})`), wire.bind('', ''), wire.execute()]
    client.send(...insert(101), wire.sync, ...insert(102), wire.flush)
    await client.until('Z')
    await client.until('C')
    client.send(wire.sync)
    await client.until('Z')
    expect(await ask(primary, 'select n from talk.t where n > 100 order by n')).toEqual([[101], [102]])

    // A statement's first way to the primary is skipped behind an error; the next batch is on its way already.
    const run = [wire.bind('', 'seven'), wire.execute(), wire.sync]
    client.send(wire.parse('seven', 'select 7'), wire.sync)
    await client.until('Z')
    client.send(...insert(Number.NaN), ...run, ...run)
    expect(await client.until('Z')).toContainEqual(expect.stringContaining('42703'))
    expect(await client.until('Z')).toContain('D 7')

    // A Query that is skipped gets no ReadyForQuery, and nothing waits for one.
    client.send(...insert(Number.NaN), ...run.slice(0, 2), wire.query('select 1'), ...run)
    await client.until('Z')
    client.send(wire.query('deallocate all'), wire.query('select 8'))
    await client.until('Z')
    expect(await client.until('Z')).toContain('D 8')
  },
  LIMIT_MS,
)
