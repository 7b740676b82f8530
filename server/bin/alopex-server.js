#!/usr/bin/env node
import { keepHeapReserve, useHugePages } from './heap.js'
import { collectLessOften, load } from './run.js'

useHugePages()
keepHeapReserve()
const { main } = await load('server/main.ts')
await main(process.argv.slice(2))
collectLessOften()
