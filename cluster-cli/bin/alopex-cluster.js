#!/usr/bin/env node
import { keepCode, load } from '../../server/bin/run.js'

const { alopexCluster } = await load('cluster-cli/programs.ts')
const { main } = await alopexCluster()
const server = await main(process.argv.slice(2))
keepCode()
if (server !== undefined) {
  process.argv = [...process.argv.slice(0, 2), ...server]
  await import('../../server/bin/alopex-server.js')
}
