#!/usr/bin/env node
import { collectLessOften, load } from './run.js'

const { main } = await load('server/main.ts')
await main(process.argv.slice(2))
collectLessOften()
