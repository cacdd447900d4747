import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/**
 * `open` forwards data. `stall` buffers data and delivers it late, as TCP does after packet loss. `reset` closes a
 * connection when data arrives on it, and drops that data.
 */
export type LinkState = 'open' | 'stall' | 'reset'

/**
 * A TCP proxy for the connections from one node to one loopback port of another node. Connections in the opposite
 * direction use a separate proxy.
 */
export class LinkProxy {
  readonly #server = createServer({ noDelay: true }, (socket) => this.#accept(socket))
  readonly #targetPort: number
  readonly #sockets = new Set<Socket>()
  readonly #resumeCallbacks: (() => void)[] = []
  #state: LinkState = 'open'
  #blockedCount = 0

  constructor(targetPort: number) {
    this.#targetPort = targetPort
  }

  /** Number of chunks that were delayed or dropped so far. */
  get blockedCount(): number {
    return this.#blockedCount
  }

  /** @returns the port to connect to */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  setState(state: LinkState): void {
    this.#state = state
    for (const resume of this.#resumeCallbacks.splice(0)) resume()
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(source: Socket): void {
    const target = connect({ host: '127.0.0.1', port: this.#targetPort, noDelay: true })
    for (const [socket, other] of [
      [source, target],
      [target, source],
    ] as const) {
      this.#sockets.add(socket)
      socket.on('error', () => {})
      socket.on('close', () => {
        this.#sockets.delete(socket)
        other.destroySoon()
      })
    }
    target.pipe(source)
    target.on('drain', () => source.resume())
    source.on('data', (chunk) => {
      if (this.#state === 'open') {
        if (!target.write(chunk)) source.pause()
        return
      }
      this.#blockedCount++
      if (this.#state === 'reset') source.destroy()
      else {
        source.pause().unshift(chunk)
        this.#resumeCallbacks.push(() => source.resume())
      }
    })
  }
}
