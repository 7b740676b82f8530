/**
 * A client that keeps an answer as the text a person would read: rows, command tags, errors and notices in the order in
 * which they came. The rows of one result are sorted, since only the plan decides on their order where a query does not; rows
 * that an error follows are dropped, as clients do.
 * Simple queries over one connection, trust authentication.
 *
 *     await client.ask('update t set v = 2 returning *; select 1/0')
 *     1|2
 *     UPDATE 1
 *     ERROR 22012: division by zero
 */
import { connect, type Socket } from 'node:net'

export class TextClient {
  readonly #socket: Socket
  #rest: Buffer = Buffer.alloc(0)
  #rows: string[] = []
  #lines: string[] = []
  #finish: ((answer: string) => void) | undefined
  /** For pg_blocking_pids. */
  pid = 0
  /** From the last ReadyForQuery: idle, in a transaction, or in one that has failed. */
  status: 'I' | 'T' | 'E' = 'I'
  isClosed = false

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => this.#read(chunk))
    socket.on('error', () => {})
    socket.on('close', () => {
      this.isClosed = true
      this.#end('the server closed the connection')
    })
  }

  /** `options` is the startup packet's: '-c name=value'. */
  static async connect(to: { host: string; port: number }, database: string, options = ''): Promise<TextClient> {
    const client = await TextClient.open(to, database, options)
    if (client === undefined) throw new Error(`nobody answers on port ${to.port}`)
    return client
  }

  /** Undefined when there is no server, or when it ends meanwhile. */
  static async open(
    to: { host: string; port: number },
    database: string,
    options = '',
  ): Promise<TextClient | undefined> {
    const socket = connect({ host: to.host, port: to.port, noDelay: true })
    const client = new TextClient(socket)
    const fields = ['user', 'postgres', 'database', database, ...(options === '' ? [] : ['options', options])]
    const body = Buffer.from(`\0\x03\0\0${fields.join('\0')}\0\0`, 'latin1')
    const packet = Buffer.alloc(4 + body.length)
    packet.writeInt32BE(packet.length)
    body.copy(packet, 4)
    const answer = await client.#exchange(packet)
    if (client.isClosed) return undefined
    if (answer !== '') throw new Error(answer)
    return client
  }

  ask(sql: string): Promise<string> {
    const text = Buffer.from(sql)
    const packet = Buffer.alloc(text.length + 6)
    packet[0] = 0x51
    packet.writeInt32BE(text.length + 5, 1)
    text.copy(packet, 5)
    return this.#exchange(packet)
  }

  close(): void {
    this.#socket.destroy()
  }

  #exchange(packet: Buffer): Promise<string> {
    this.#lines = []
    this.#rows = []
    if (this.isClosed) return Promise.resolve('the connection is closed')
    return new Promise((resolve) => {
      this.#finish = resolve
      this.#socket.write(packet)
    })
  }

  #end(more?: string): void {
    if (more !== undefined) this.#lines.push(more)
    const finish = this.#finish
    this.#finish = undefined
    finish?.(this.#lines.join('\n'))
  }

  #read(chunk: Buffer): void {
    const data = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk])
    let at = 0
    while (data.length - at >= 5) {
      const end = at + 1 + data.readInt32BE(at + 1)
      if (data.length < end) break
      this.#message(String.fromCharCode(data[at]!), data.subarray(at + 5, end))
      at = end
    }
    this.#rest = data.subarray(at)
  }

  #message(type: string, body: Buffer): void {
    if (type === 'D') this.#rows.push(rowText(body))
    else if (type === 'C') {
      this.#lines.push(...this.#rows.sort(), body.toString('utf8', 0, body.length - 1))
      this.#rows = []
    } else if (type === 'E') {
      this.#lines.push(noticeText(body))
      this.#rows = []
    } else if (type === 'N') this.#lines.push(noticeText(body))
    else if (type === 'K') this.pid = body.readInt32BE(0)
    else if (type === 'Z') {
      this.status = String.fromCharCode(body[0]!) as 'I'
      this.#end()
    }
  }
}

function rowText(body: Buffer): string {
  const values: string[] = []
  let at = 2
  for (let column = body.readInt16BE(0); column > 0; column--) {
    const length = body.readInt32BE(at)
    at += 4
    if (length < 0) values.push('∅')
    else {
      values.push(body.toString('utf8', at, at + length))
      at += length
    }
  }
  return values.join('|')
}

function noticeText(body: Buffer): string {
  const fields = new Map(
    body
      .toString('utf8')
      .split('\0')
      .map((text) => [text[0], text.slice(1)]),
  )
  // That of a deadlock names processes.
  const detail = fields.get('C') === '40P01' ? undefined : fields.get('D')
  return `${fields.get('S')} ${fields.get('C')}: ${fields.get('M')}${detail === undefined ? '' : `\nDETAIL: ${detail}`}`
}
