import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { systemClock } from '@stratakv/core'

const clock = systemClock()

/**
 * A TCP proxy between two loopback ports, which can delay or cut the traffic. Unlike the proxy of the chaos tests, it
 * affects both directions of a connection, and also holds back the connection's end. It applies no backpressure, so it
 * is for light loads only.
 */
export class Link {
  readonly port: number
  /** The one-way delay. Lowering it while data is in flight would reorder that data. */
  delayMs = 0
  readonly #targetPort: number
  readonly #server = createServer({ noDelay: true }, (socket) => this.#accept(socket))
  readonly #sockets = new Set<Socket>()
  /** Set while the link is cut. */
  #heldDeliveries: (() => void)[] | undefined

  constructor(port: number, targetPort: number) {
    this.port = port
    this.#targetPort = targetPort
  }

  /** The number of deliveries that the current cut has held back. */
  get heldCount(): number {
    return this.#heldDeliveries?.length ?? 0
  }

  async listen(): Promise<void> {
    if (!this.#server.listening) await once(this.#server.listen(this.port, '127.0.0.1'), 'listening')
  }

  /** Closes all connections and refuses new ones, like the port of a process that has exited. */
  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Delivers nothing until `restore`. Neither side gets an error. */
  cut(): void {
    this.#heldDeliveries ??= []
  }

  /** Delivers what was held back, as TCP's retransmissions would. */
  restore(): void {
    const deliveries = this.#heldDeliveries ?? []
    this.#heldDeliveries = undefined
    for (const deliver of deliveries) deliver()
  }

  #accept(source: Socket): void {
    const target = connect({ host: '127.0.0.1', port: this.#targetPort, noDelay: true })
    this.#forward(source, target)
    this.#forward(target, source)
  }

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from)
    from.on('error', () => {})
    from.on('data', (chunk) => this.#send(() => to.write(chunk)))
    from.on('close', () => {
      this.#sockets.delete(from)
      this.#send(() => to.destroySoon())
    })
  }

  #send(deliver: () => void): void {
    if (this.#heldDeliveries !== undefined) this.#heldDeliveries.push(deliver)
    else if (this.delayMs > 0) clock.after(this.delayMs, deliver)
    else deliver()
  }
}
