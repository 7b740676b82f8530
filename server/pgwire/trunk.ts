/**
 * The socket of a session on another node, or of a bundle of them, read and written as a client's is: what a turn has for it leaves in one write, and the
 * pump does both where it can.
 */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type Pumped, type Pumping, pumpSocket } from '../socket-pump.ts'
import { readInto } from './read-buffer.ts'
import { Strand } from './strand.ts'
import type { TlsChannel } from './tls-channel.ts'
import { Output } from './writer.ts'

export class Trunk implements Pumped {
  readonly received: Pumped['received']
  readonly #socket: Socket
  readonly #output: Output
  #pumped: Pumping | undefined

  constructor(socket: Socket, isPumped: boolean, received: Pumped['received'], tls?: TlsChannel) {
    this.received =
      tls === undefined
        ? received
        : (chunk, start, end) => {
            const plain = tls.decrypt(chunk, start, end)
            received(plain, 0, plain.length)
            if (tls.state !== 'open') this.destroy()
          }
    this.#socket = socket
    this.#output = new Output(socket)
    this.#output.tls = tls
    const whole = (chunk: Buffer): void => this.received(chunk, 0, chunk.length)
    const isKept = isPumped && !(socket instanceof TLSSocket) && readInto(socket, whole)
    socket.on('close', () => this.#unpump())
    if (!isKept) socket.on('data', whole)
    socket.pause()
    if (socket instanceof Strand) this.#pumped = socket.pump(this)
    else if (isKept) this.#pumped = pumpSocket(socket, this)
    this.#output.pumped = this.#pumped
    if (this.#pumped === undefined) socket.resume()
  }

  /** What is written is kept until `flush`. */
  get to(): Output['to'] {
    return this.#output.to
  }
  write(bytes: Buffer): void {
    this.#output.to.bytes(bytes)
  }
  flush(): void {
    this.#output.flush()
  }

  /** A promise while the other node has much to read. It resolves also when the socket closes. */
  flow(): Promise<void> | undefined {
    // Whoever listens for the socket's end is told.
    return this.#output.crowded() ? this.#output.flow()?.catch(() => {}) : undefined
  }

  /** Nothing is read until the client has caught up. */
  holdFor(client: Promise<void>): void {
    const reading = () => this.#pumped ?? this.#socket
    reading().pause()
    client.then(
      () => reading().resume(),
      () => this.destroy(),
    )
  }

  inputOver(): void {
    this.#unpump()
    this.#socket.resume()
  }

  end(): void {
    this.flush()
    this.inputOver()
    this.#socket.end()
  }
  destroy(): void {
    this.flush()
    this.#unpump()
    this.#socket.destroy()
  }

  #unpump(): void {
    this.#pumped?.detach()
    this.#pumped = this.#output.pumped = undefined
  }
}
