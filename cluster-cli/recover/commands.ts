/** `alopex-cluster recover`: when a majority is lost for good, the folders that are left become a new cluster, or a single server's. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type Command, Option } from 'commander'
import { sayStarted, upTo } from '../distributed/cluster-commands.ts'
import { LocalCluster, NODES_MAX } from '../distributed/local-cluster.ts'
import { inNewFolder } from '../distributed/new-folder.ts'

interface RecoverOptions {
  readonly data: string
  readonly nodes: number
  readonly port: number
  readonly clusterPort: number
  readonly single?: true
}

export function addRecoveryCommands(program: Command): void {
  program
    .command('recover')
    .description('Makes a new cluster of the folders that are left of one, and says what may be missing.')
    .argument('<folder...>', "of stopped nodes, or a cluster's that init has made; their rows stay as they are")
    .requiredOption('--data <folder>', "the new cluster's folder")
    .option('--nodes <number>', 'how many it has', upTo(NODES_MAX), 3)
    .option('--port <port>', 'as for init', upTo(65_535), 5432)
    .option('--cluster-port <port>', 'as for init', upTo(65_535), 7000)
    .addOption(
      new Option('--single', 'start nothing: --data becomes a folder for alopex-server').conflicts([
        'nodes',
        'port',
        'clusterPort',
      ]),
    )
    .action(async (given: readonly string[], { data, nodes, port, clusterPort, single }: RecoverOptions) => {
      const folders = given.flatMap(nodesIn)
      const fill = (store: string): Promise<void> => recover(folders, resolve(store))
      if (single) {
        await inNewFolder(data, () => fill(data))
        say(`start it by: alopex-server --data ${data}`)
        return
      }
      if (LocalCluster.isIn(data)) throw new Error(`${data} holds a cluster: --data names a new folder`)
      const cluster = await LocalCluster.init(data, nodes, port, clusterPort, fill)
      sayStarted(cluster, cluster.nodes)
    })
}

function nodesIn(folder: string): readonly string[] {
  if (!LocalCluster.isIn(folder)) return [folder]
  const all = new LocalCluster(folder).nodes.map(({ name }) => join(folder, name))
  const left = all.filter((each) => existsSync(join(each, 'node.json')))
  if (left.length === 0) throw new Error(`no node's folder is left in ${folder}`)
  return left
}

async function recover(folders: readonly string[], target: string): Promise<void> {
  const [{ assemble }, { mendAndReport }] = await Promise.all([import('./assemble.ts'), import('./report.ts')])
  const { putTogether } = await import('../backup/restore.ts')
  await putTogether(target, (coming) =>
    assemble(folders, coming, async (store, ranges) => say(await mendAndReport(store, ranges))),
  )
}

const say = (text: string): void => void process.stdout.write(`${text}\n`)
