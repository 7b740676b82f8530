/** Where a thread of the server begins (server/threads). */
import { keepHeapReserve } from './heap.js'
import { load } from './run.js'

keepHeapReserve()
const { serveThread } = await load('server/threads/thread.ts')
await serveThread()
