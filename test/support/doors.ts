/** Clients for the doors of a test's own server, at the ports that its ready line names. */
import { execFile } from 'node:child_process'
import { type IncomingHttpHeaders, request } from 'node:http'
import { type RequestOptions, request as secureRequest } from 'node:https'
import { connect } from 'node:net'
import pg from 'pg'
import type { TestServer } from './server.ts'

export function doorOf({ readyLine }: TestServer, door: 'HTTP' | 'gRPC'): string {
  const port = new RegExp(`${door} on \\S+:(\\d+)`).exec(readyLine)?.[1]
  if (port === undefined) throw new Error(`no ${door} in: ${readyLine}`)
  return `127.0.0.1:${port}`
}
export const urlOf = (server: TestServer): string => `http://${doorOf(server, 'HTTP')}`

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
  readonly json: ReturnType<typeof JSON.parse>
}

/** `line`: 'GET /health'. A body that is no string or buffer goes as JSON. */
export function http(
  server: TestServer,
  line: string,
  body?: unknown,
  headers: Record<string, string> = {},
  options: RequestOptions = {},
): Promise<Answer> {
  const [method, path] = line.split(' ')
  const isRaw = body === undefined || typeof body === 'string' || Buffer.isBuffer(body)
  const [host, port] = doorOf(server, 'HTTP').split(':')
  const all = {
    host,
    port,
    method,
    path,
    headers: { ...(!isRaw && { 'content-type': 'application/json' }), ...headers },
    ...options,
  }
  return new Promise((resolve, reject) => {
    const sent = (options.ca === undefined ? request : secureRequest)(all, (response) => {
      let text = ''
      response.setEncoding('utf8').on('data', (chunk) => (text += chunk))
      response.on('error', (error) => reject(Object.assign(error, { text })))
      response.on('end', () => {
        const isJson = response.headers['content-type']?.startsWith('application/json')
        resolve({
          status: response.statusCode!,
          headers: response.headers,
          text,
          json: isJson ? JSON.parse(text) : undefined,
        })
      })
    })
    sent.on('error', reject).end(isRaw ? body : JSON.stringify(body))
  })
}

/** The statuses of the answers, until the server closes the connection. */
export async function sendAhead(server: TestServer, requests: readonly string[]): Promise<number[]> {
  const [host, port] = doorOf(server, 'HTTP').split(':')
  const socket = connect(Number(port), host!)
  socket.write(requests.join(''))
  let answers = ''
  for await (const chunk of socket) answers += chunk
  return Array.from(answers.matchAll(/HTTP\/1\.1 (\d{3}) /g), ([, status]) => Number(status))
}

/** By PostgreSQL's protocol; the rows of the last statement. */
export async function sql(server: TestServer, text: string, config: pg.ClientConfig = {}): Promise<unknown[][]> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'alopex', database: 'alopex', ...config })
  client.on('error', () => {}) // the query throws it too
  await client.connect()
  try {
    return [await client.query({ text, rowMode: 'array' })].flat().at(-1)!.rows
  } finally {
    await client.end()
  }
}

export const program = (
  file: string,
  args: readonly string[],
  input = '',
): Promise<{ code: number; out: string; err: string }> =>
  new Promise((resolve) => {
    const child = execFile(file, args, { maxBuffer: 2 ** 26 }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    )
    // One that reads nothing may have ended already.
    child.stdin!.on('error', () => {}).end(input)
  })

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
export const cli = (server: TestServer, ...args: string[]): ReturnType<typeof program> =>
  program(process.execPath, [CLI, ...args, '-h', server.host, '-p', String(server.port)])

export const basic = (user: string, password = ''): Record<string, string> => ({
  authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`,
})
