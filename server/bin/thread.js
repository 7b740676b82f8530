/** Where a thread of the server begins (server/threads). */
import { load } from './run.js'

const { serveThread } = await load('server/threads/thread.ts')
await serveThread()
