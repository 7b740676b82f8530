/** As in the servers that tests start (server/bin/run.js). */
import { setFlagsFromString } from 'node:v8'

const ticks = process.env.ALOPEX_TEST_OPTIMIZER_TICKS
if (ticks !== undefined) setFlagsFromString(`--ticks-before-optimization=${ticks}`)
