/** The viewer's page for one snapshot, served on this machine only. */
import { spawn } from 'node:child_process'
import { createReadStream, existsSync, readdirSync, statSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, extname, join } from 'node:path'
import { pipeline } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { BackupError } from '../backup/archive.ts'

const PAGE = fileURLToPath(new URL('../../viewer/built/', import.meta.url))
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
}

export interface Served {
  readonly address: string
  close(): void
}

export async function viewSnapshot(file: string, port: number, page = PAGE): Promise<Served> {
  if (!existsSync(file) || !statSync(file).isFile()) throw new BackupError(`there is no file ${file}`)
  if (!existsSync(page)) throw new BackupError('the viewer is not built: npm run build:viewer')
  const scripts = new Set(readdirSync(page))
  const server = createServer((request, response) => {
    // Pages of other sites, whose name somebody points to this machine, get nothing.
    if (!/^(127\.0\.0\.1|localhost):\d+$/.test(request.headers.host ?? '')) {
      response.writeHead(403).end()
      return
    }
    const name = (request.url ?? '/').split('?')[0]!.slice(1) || 'index.html'
    if (name === encodeURIComponent(basename(file)) && existsSync(file)) sendPart(file, request, response)
    else if (!scripts.has(name)) response.writeHead(404).end()
    else sendFile(join(page, name), response)
  })
  await new Promise<void>((resolve, reject) => server.on('error', reject).listen(port, '127.0.0.1', resolve))
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/?snapshot=${encodeURIComponent(basename(file))}`
  if (process.stdout.isTTY && (process.env.DISPLAY ?? process.env.WAYLAND_DISPLAY) !== undefined)
    // Without such a command, the address is there to click on.
    spawn('xdg-open', [address], { stdio: 'ignore', detached: true })
      .on('error', () => {})
      .unref()
  return { address, close: () => server.close() }
}

function sendFile(path: string, response: ServerResponse): void {
  response.setHeader('Content-Type', TYPES[extname(path)] ?? 'application/octet-stream')
  send(path, response)
}

/** One range, as viewers ask for; the whole file to anybody else. */
function sendPart(file: string, request: IncomingMessage, response: ServerResponse): void {
  const { size, mtimeMs } = statSync(file)
  response.setHeader('ETag', `"${size}-${mtimeMs}"`)
  response.setHeader('Accept-Ranges', 'bytes')
  if (request.method === 'HEAD') {
    response.writeHead(200, { 'Content-Length': size }).end()
    return
  }
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(request.headers.range ?? '') ?? []
  if (first === '' && last === '') {
    response.setHeader('Content-Length', size)
    send(file, response)
    return
  }
  const start = first === '' ? Math.max(0, size - Number(last)) : Number(first)
  const end = first === '' || last === '' ? size - 1 : Math.min(size - 1, Number(last))
  if (start > end) {
    response.writeHead(416, { 'Content-Range': `bytes */${size}` }).end()
    return
  }
  response.writeHead(206, { 'Content-Range': `bytes ${start}-${end}/${size}`, 'Content-Length': end - start + 1 })
  send(file, response, { start, end })
}

/** Where the file cannot be read, the answer breaks off. */
function send(path: string, response: ServerResponse, range?: { start: number; end: number }): void {
  pipeline(createReadStream(path, range), response, (error) => {
    const isTold = error && error.code !== 'ERR_STREAM_PREMATURE_CLOSE'
    if (isTold) process.stderr.write(`could not send ${path}: ${error.message}\n`)
  })
}
