#!/usr/bin/env node
import { useHugePages } from './huge-pages.js'
import { collectLessOften, load } from './run.js'

useHugePages()
const { main } = await load('server/main.ts')
await main(process.argv.slice(2))
collectLessOften()
