#!/usr/bin/env node
import { load } from '../../server/bin/run.js'

const { alopexCli } = await load('cluster-cli/programs.ts')
const { main } = await alopexCli()
await main(['snapshot', 'view', ...process.argv.slice(2)])
