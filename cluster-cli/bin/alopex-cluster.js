#!/usr/bin/env node
import { load } from '../../server/bin/run.js'

const { main } = await load('cluster-cli/alopex-cluster.ts')
await main(process.argv.slice(2))
