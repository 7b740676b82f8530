/** With TEST_NODES=3: one cluster for the whole run, on which tests get the databases that are otherwise in memory (cluster-database.ts). */
import { isCluster, startThreeNodes } from './target.ts'

export async function setup(): Promise<(() => Promise<void>) | undefined> {
  if (!isCluster) return undefined
  const server = await startThreeNodes([])
  process.env.TEST_CLUSTER_PORT = `${server.port}`
  return () => server.dispose()
}
