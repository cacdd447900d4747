import { type ChildProcess, fork } from 'node:child_process'
import { extname, join } from 'node:path'
import { type Clock, sleep } from '@stratakv/core'
import type { LinkState } from './link-proxy.ts'
import type { NetworkRequest } from './network-process.ts'

/**
 * The proxies between the nodes, each named by its port. They run in a process of their own, because the runner's
 * workloads would otherwise delay every message of the cluster, also on links without a fault. That process exits with
 * this one.
 */
export class Network {
  readonly #child: ChildProcess
  readonly #clock: Clock
  readonly #pending = new Map<number, (result: number) => void>()
  #requestCount = 0

  /** @param fail called if the process exits unexpectedly */
  constructor(clock: Clock, fail: (error: Error) => void) {
    this.#clock = clock
    const path = join(import.meta.dirname, `network-process${extname(import.meta.filename)}`)
    // `detached` has the purpose of `ProgramOptions.hasOwnSession`.
    this.#child = fork(path, { detached: true, execArgv: [] })
    this.#child.on('error', fail)
    this.#child.on('exit', (code, signal) => code === 0 || fail(new Error(`the proxies exited with ${code ?? signal}`)))
    this.#child.on('message', ({ id, result }: { id: number; result: number }) => {
      this.#pending.get(id)!(result)
      this.#pending.delete(id)
    })
  }

  /** Starts a proxy for a loopback port. @returns the port to connect to */
  addProxy(targetPort: number): Promise<number> {
    return this.#call({ kind: 'add', targetPort })
  }

  /** Puts the proxies into `state` for `durationMs`. @returns whether traffic was blocked */
  async block(ports: readonly number[], state: LinkState, durationMs: number): Promise<boolean> {
    const countBefore = await this.#call({ kind: 'set', ports, state })
    await sleep(this.#clock, durationMs)
    return (await this.#call({ kind: 'set', ports, state: 'open' })) > countBefore
  }

  close(): void {
    this.#child.disconnect()
  }

  #call(request: NetworkRequest): Promise<number> {
    const id = this.#requestCount++
    this.#child.send({ id, request })
    return new Promise((resolve) => this.#pending.set(id, resolve))
  }
}
