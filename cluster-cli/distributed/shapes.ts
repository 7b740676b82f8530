/** The commands of `alopex-cluster` that change the shape of a cluster: what ALTER CLUSTER does, and /v1/cluster. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Argument, type Command, Option } from 'commander'
import type pg from 'pg'
import type { Switched } from '../../server/cluster/shapes/helm.ts'

const SETTLE_MS = 60_000
const LOOK_MS = 100

export interface Asking<Place> {
  /** A command with the options that name a node. */
  command(name: string): Command
  ask<T>(place: Place, work: (client: pg.Client) => Promise<T>): Promise<T>
}

export function addShapeCommands<Place>({ command, ask }: Asking<Place>): void {
  const call = (place: Place, text: string, ...values: string[]): Promise<string> =>
    ask(place, async (client) => (await client.query(`select pg_catalog.${text} as said`, values)).rows[0].said)
  command('divide')
    .description('Makes a server that runs and is empty a replica, by pushing the store there.')
    .argument('<endpoint>', 'its HTTP door, http://host:port; a token of a superuser there: ALOPEX_DIVIDE_TOKEN')
    .action(async (endpoint: string, place: Place) => {
      const said = await call(place, 'alopex_divide($1, $2)', endpoint, process.env.ALOPEX_DIVIDE_TOKEN ?? '')
      const { replica_agent_id: name, blocks_pushed: blocks } = JSON.parse(said) as Record<string, unknown>
      say(`${name} at ${endpoint} is a replica: ${blocks} ${blocks === 1 ? 'block' : 'blocks'} pushed`)
    })
  command('remove')
    .description('Takes a node out at once, also one that is gone for good.')
    .argument('<node>', 'its name')
    .action(async (name: string, place: Place) => {
      await call(place, 'alopex_node_remove($1)', name)
      say(`${name} is a member no longer`)
    })
  command('consistency')
    .description('Tells or sets what happens while a node is out of reach.')
    .addArgument(new Argument('[consistency]', 'cp: one history; ap: every node writes').choices(['cp', 'ap']))
    .addOption(new Option('--quorum <quorum>', 'with cp: whom a write needs (all)').choices(['all', 'majority']))
    .action(async (wanted: string | undefined, place: Place & { readonly quorum?: string }) => {
      if (wanted === undefined && place.quorum !== undefined) throw new Error('--quorum goes with cp')
      if (wanted === undefined) return say(await call(place, 'alopex_consistency()'))
      const said = await call(place, 'alopex_set_consistency($1, $2)', wanted, place.quorum ?? '')
      const { previous, read_only: tables, resting } = JSON.parse(said) as Switched
      say(
        previous === wanted ? `the consistency is ${wanted}` : `the consistency becomes ${wanted}; it was ${previous}`,
      )
      if (tables !== undefined) say(`only read meanwhile: ${tables.join(', ')}`)
      if (resting !== undefined)
        say(`subscriptions that rest meanwhile, while their publishers keep all changes: ${resting.join(', ')}`)
      if (previous !== wanted)
        await untilSettled(() => call(place, 'alopex_node_ask($1)', `{"kind":"settled","switched":${said}}`))
    })
}

/** SQL answers before the switch, which ends all sessions: so new ones ask, and are refused at first. */
async function untilSettled(ask: () => Promise<string>): Promise<void> {
  for (const end = performance.now() + SETTLE_MS; performance.now() < end; await sleep(LOOK_MS)) {
    try {
      if ((await ask()) === 'true') return
    } catch (error) {
      // A node of an earlier release cannot tell.
      if ((error as pg.DatabaseError).code === '22023') return
    }
  }
  say('not all nodes have come so far yet: they go on by themselves')
}

const say = (line: string): void => void process.stdout.write(`${line}\n`)
