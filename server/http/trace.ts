/**
 * With `trace=true` a request about a key says where its time went, in the header Server-Timing:
 *
 *     receive ─▶ session ─▶ route ─▶ execute ─▶ answer
 *
 * The route is looked up for the trace's sake: without one, the statement finds its range by itself.
 */
import type { Link } from '../doors/link.ts'
import { type Call, inFeature, trueOrFalse } from './route.ts'

export const TRACE = { trace: 'true: the header Server-Timing tells the steps of the request' }

type Work<T> = (link: Link, call: Call) => Promise<T>

/** `where`: the key's place, in words. */
export function traced(where: Work<string>, work: Work<string>): (call: Call) => Promise<string> {
  const plain = inFeature('kv', work)
  return (call) => (call.query.trace === undefined ? plain(call) : tracing(call))

  async function tracing(call: Call): Promise<string> {
    if (!trueOrFalse(call.query.trace, 'trace')) return plain(call)
    const spans: string[] = []
    let since = call.arrivedAt!
    const ended = (step: string, words?: string): void => {
      spans.push(spanOf(step, performance.now() - since, words))
      since = performance.now()
    }
    ended('receive', call.house.nodeName)
    try {
      return await inFeature('kv', async (link) => {
        ended('session')
        ended('route', await where(link, call))
        return work(link, call).finally(() => ended('execute'))
      })(call)
    } finally {
      ended('answer')
      call.reply.header('server-timing', spans.join(', '))
    }
  }
}

/** A node's name may have any characters; a header may not. */
function spanOf(step: string, ms: number, words: string | undefined): string {
  const told = words?.replace(/[^\w .:-]/gu, encodeURIComponent)
  return `${step};dur=${ms.toFixed(2)}${told === undefined ? '' : `;desc="${told}"`}`
}
