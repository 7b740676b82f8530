#!/usr/bin/env node
import { keepCode, load } from '../../server/bin/run.js'

const { main } = await load('cluster-cli/alopex-cli.ts')
await main(process.argv.slice(2))
keepCode()
