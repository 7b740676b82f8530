#!/usr/bin/env node
import { keepCode, load } from '../../server/bin/run.js'

const { alopexCli } = await load('cluster-cli/programs.ts')
const { main } = await alopexCli()
await main(process.argv.slice(2))
keepCode()
