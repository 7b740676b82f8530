/** As in the servers that tests start (server/bin/run.js). */
import { setFlagsFromString } from 'node:v8'

const calls = process.env.ALOPEX_TEST_OPTIMIZER_CALLS
if (calls !== undefined) setFlagsFromString(`--invocation-count-for-turbofan=${calls}`)
