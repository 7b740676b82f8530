/** The viewer's thread: first what the engine finds in files elsewhere, then the engine, then queries from the page. */
import type { Answer } from './answer.ts'
import { data, openData } from './host/data.ts'
import { openGrammar } from './host/grammar.ts'
import { inflated } from './host/inflate.ts'
import { laterParts } from './host/later.ts'
import { crc32 } from './host/node.ts'
import type { SnapshotReader } from './reader.ts'
import { openSource, type Source } from './source.ts'

/** From the page: open first, then queries. */
export type Request = { readonly number: number } & (
  | { readonly open: string | Blob }
  | { readonly text: string; readonly values: readonly unknown[] | undefined; readonly isExact?: boolean }
)
export interface Failure {
  readonly message: string
  readonly code: string
  readonly fields: Readonly<Record<string, unknown>>
}
export type Response = { readonly number: number; readonly loadedBytes: number } & (
  | { readonly answer: Answer | undefined }
  | { readonly failure: Failure }
)

/** After so long without a query, the deferred code is fetched: it is then there if the network goes. */
const IDLE_MS = 3000
let idle: ReturnType<typeof setTimeout> | undefined
let source: Source | undefined
let reader: SnapshotReader | undefined

async function answered(request: Request): Promise<Answer | undefined> {
  if ('text' in request) {
    const { columns, rows } = await reader!.query(request.text, request.values, request.isExact)
    return { columns, rows }
  }
  await Promise.all([
    openGrammar(() => import('pack:grammar')),
    openData(
      () => import('pack:first'),
      () => import('pack:others'),
    ),
  ])
  const engine = await import('./reader.ts')
  source = await openSource(request.open)
  reader = await engine.SnapshotReader.open(source, { crc32, inflate: inflated }, [data, laterParts])
  return undefined
}

async function failureOf(error: unknown): Promise<Failure> {
  const { name, message, code, fields = {} } = error as Error & Partial<Failure>
  if (name !== 'SnapshotDamage') return { message, fields, code: typeof code === 'string' ? code : '58000' }
  try {
    await source?.forget?.()
    return { message, fields, code: 'XX001' }
  } catch (cause) {
    return { message, fields: { detail: `The cache could not be cleared: ${(cause as Error).message}` }, code: 'XX001' }
  }
}

const { self } = globalThis as unknown as { readonly self: Worker }
self.onmessage = async ({ data: request }: { data: Request }) => {
  let response: Response
  clearTimeout(idle)
  const about = () => ({ number: request.number, loadedBytes: reader?.loadedBytes ?? 0 })
  try {
    const answer = await answered(request)
    response = { ...about(), answer }
  } catch (error) {
    response = { ...about(), failure: await failureOf(error) }
  }
  self.postMessage(response)
  // A failure is reported by the query that needs the code.
  if (reader !== undefined && navigator.onLine)
    idle = setTimeout(() => void import('deferred:all').catch(() => {}), IDLE_MS)
}
