import { AsyncResource } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { Duplex } from 'node:stream'
import { randomFraction } from '@stratakv/core'
import { type SimulatedProcess, systemError } from './simulated-process.ts'

const maxLatencyMs = 0.5

/** One end of a connection, in place of a `net.Socket`. */
export class SimulatedSocket extends Duplex {
  peer: SimulatedSocket | undefined
  readonly #process: SimulatedProcess
  readonly #file: SocketFile
  /** As in Node, events run in the asynchronous context in which the socket was created. */
  readonly #context = new AsyncResource('SimulatedSocket')
  readonly #inbox: (() => void)[] = []

  constructor(process: SimulatedProcess, file: SocketFile) {
    super()
    this.#process = process
    this.#file = file
    process.exitListeners.add(this.#closePeer)
  }

  /** Runs `event` in the peer's process, after all that was sent before, unless the peer has closed by then. */
  send(event: () => void): void {
    this.#file.messageCount++
    if (!this.destroyed && this.peer !== undefined) this.peer.#receive(event)
  }

  unref(): this {
    return this
  }

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.send(() => this.peer?.push(chunk))
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#process.exitListeners.delete(this.#closePeer)
    this.#closePeer()
    done(error)
  }

  readonly #closePeer = (): void => {
    const { peer } = this
    if (peer !== undefined) peer.#receive(() => peer.destroy())
  }

  #receive(event: () => void): void {
    const { scheduler, random } = this.#process
    this.#inbox.push(event)
    scheduler.after(maxLatencyMs * randomFraction(random), () => {
      const oldest = this.#inbox.shift()!
      if (!this.destroyed) this.#context.runInAsyncScope(oldest)
    })
  }
}

interface Listener {
  readonly process: SimulatedProcess
  readonly accept: (socket: SimulatedSocket) => void
}

/** The Unix socket in the data directory. It is the only one, so paths are ignored. */
export class SocketFile {
  messageCount = 0
  /** While set, `listen` fails with this error code. */
  listenError: string | undefined
  #listener: Listener | undefined

  /** Like `net.createServer`. */
  createServer(process: SimulatedProcess, accept: Listener['accept']): EventEmitter {
    const listener = { process, accept }
    const server = new EventEmitter()
    const bind = () => {
      const code = process.lacksDescriptor() ? 'EMFILE' : this.listenError
      if (code !== undefined) return server.emit('error', systemError(code, 'listen'))
      this.#listener = listener
      return server.emit('listening')
    }

    return Object.assign(server, {
      unref: () => server,
      listen: () => {
        process.clock.immediate(bind)
        return server
      },
      close: () => {
        if (this.#listener === listener) this.#listener = undefined
      },
    })
  }

  /** Like `net.connect`. It succeeds even if the listener's process is paused. */
  connect(process: SimulatedProcess): SimulatedSocket {
    const socket = new SimulatedSocket(process, this)
    process.clock.immediate(() => {
      if (process.lacksDescriptor()) socket.destroy(systemError('EMFILE', 'connect'))
      else if (this.#listener?.process.isAlive) this.#establish(socket, this.#listener)
      else socket.destroy(systemError('ECONNREFUSED', 'connect'))
    })
    return socket
  }

  #establish(socket: SimulatedSocket, listener: Listener): void {
    const peer = new SimulatedSocket(listener.process, this)
    peer.peer = socket
    socket.peer = peer

    socket.send(() => {
      // Without descriptors, libuv closes the connections that wait to be accepted.
      if (this.#listener !== listener || listener.process.lacksDescriptor()) peer.destroy()
      else listener.accept(peer)
    })
    socket.emit('connect')
  }
}
