/**
 * The network between nodes on one machine, which can be cut. Each node listens on a loopback address of its own, and the others know
 * it by 127.0.0.1, where everything is passed on:
 *
 *     a ─▶ 127.0.0.1, b's port ─▶ 127.0.0.3, b's port: b
 *
 * What is cut is held back, as when packets are lost: nobody's connection closes, and what was on its way arrives when the
 * network has healed. One way can be cut alone.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect, createServer, type Server, type Socket } from 'node:net'

/** Whether anything gets from one node to another. */
export type Cut = (from: string, to: string) => boolean

/** Where a node listens, how the others know it, and what starts it there. */
export interface Place {
  readonly host: string
  readonly advertised: string
  readonly launcher: readonly string[]
}

export interface Network {
  place(name: string, ports: readonly number[]): Promise<Place>
  cut(cut: Cut): void
  heal(): void
  close(): void
}

interface Connection {
  /** undefined: no node, but a client. */
  readonly dialler: string | undefined
  readonly listener: string
  readonly near: Socket
  readonly far: Socket
}

export class Proxies implements Network {
  readonly #pids: () => ReadonlyMap<string, number>
  readonly #servers: Server[] = []
  readonly #connections = new Set<Connection>()
  #cut: Cut = () => false
  /** Of each connection, in each direction. */
  bytesPerSecond: number | undefined
  /** What this node sends gets stuck for good at the first large piece, as where packets are too large for a tunnel. */
  choked: string | undefined
  readonly #resting = new Set<Socket>()

  constructor(pids: () => ReadonlyMap<string, number>) {
    this.#pids = pids
  }

  async place(name: string, ports: readonly number[]): Promise<Place> {
    // Other tests' nodes may have the same port at the same time.
    const host = `127.${100 + (process.pid % 100)}.0.${this.#pids().size + 1}`
    for (const port of ports) await this.#open(name, host, port)
    return { host, advertised: '127.0.0.1', launcher: [] }
  }

  #open(listener: string, host: string, port: number): Promise<void> {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host, port, noDelay: true })
      const connection = { dialler: this.#ownerOf(near), listener, near, far }
      this.#connections.add(connection)
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        from.on('data', (data) => {
          if (!this.#connections.has(connection)) return
          const isChoked = from === near && this.choked !== undefined && connection.dialler === this.choked
          if (isChoked && data.length > 9000) return void this.#resting.add(from.pause())
          if (!to.write(data)) from.pause()
          if (this.bytesPerSecond === undefined) return
          this.#resting.add(from.pause())
          const goOn = () => this.#resting.delete(from) && this.#hold(connection)
          setTimeout(goOn, (1000 * data.length) / this.bytesPerSecond)
        })
        to.on('drain', () => this.#hold(connection))
        from.on('error', () => {}) // 'close' follows
        from.on('close', () => {
          if (this.#connections.delete(connection)) to.destroySoon()
        })
      }
      this.#hold(connection)
    })
    this.#servers.push(server)
    return new Promise((resolve, reject) => {
      server.once('error', reject)
      server.listen(port, '127.0.0.1', resolve)
    })
  }

  cut(cut: Cut): void {
    this.#cut = cut
    for (const connection of this.#connections) this.#hold(connection)
  }
  heal(): void {
    this.cut(() => false)
  }

  /** The connections to these ports stay open, and carry nothing any more. New ones work. */
  forget(ports: readonly number[]): void {
    for (const connection of this.#connections)
      if (ports.includes(connection.near.localPort!)) this.#connections.delete(connection)
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const { near, far } of this.#connections) {
      near.destroy()
      far.destroy()
    }
  }

  #hold({ dialler, listener, near, far }: Connection): void {
    const isHeld = (from: string | undefined, to: string | undefined) =>
      from !== undefined && to !== undefined && this.#cut(from, to)
    if (isHeld(dialler, listener)) near.pause()
    else if (!far.writableNeedDrain && !this.#resting.has(near)) near.resume()
    if (isHeld(listener, dialler)) far.pause()
    else if (!near.writableNeedDrain && !this.#resting.has(far)) far.resume()
  }

  /** The node whose process has the other end. */
  #ownerOf({ remotePort, localPort }: Socket): string | undefined {
    const [from, to] = [remotePort, localPort].map((port) => port?.toString(16).toUpperCase().padStart(4, '0'))
    const line = readFileSync('/proc/net/tcp', 'utf8')
      .split('\n')
      .map((text) => text.trim().split(/\s+/))
      .find(([, local, remote]) => local?.endsWith(`:${from}`) && remote?.endsWith(`:${to}`))
    if (line === undefined) return undefined
    return [...this.#pids()].find(([, pid]) => hasSocket(pid, line[9]!))?.[0]
  }
}

function hasSocket(pid: number, inode: string): boolean {
  const folder = `/proc/${pid}/fd`
  try {
    return readdirSync(folder).some((file) => {
      try {
        return readlinkSync(`${folder}/${file}`) === `socket:[${inode}]`
      } catch {
        return false // closed meanwhile
      }
    })
  } catch {
    return false // the process has ended
  }
}
