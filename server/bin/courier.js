/** Where the courier of a distributed cluster's node begins (server/cluster/far). */
import { load } from './run.js'

const { serveCourier } = await load('server/cluster/far/thread.ts')
await serveCourier()
