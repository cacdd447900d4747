import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@stratakv/client/grpc'
import { nextMessage } from '../child-message.ts'
import type { Command, StopResult, Usage } from './profiled-node.ts'

type Client = Awaited<ReturnType<typeof connect>>

/** A `profiled-node.ts` child process, and a client connected to it. */
export class ProfiledProcess {
  readonly client: Client
  readonly #process: ChildProcess

  private constructor(process: ChildProcess, client: Client) {
    this.#process = process
    this.client = client
  }

  /** @param directory parent directory: the profiles are written under `directory/name` */
  static async start(directory: string, name: string, intervalMs: number): Promise<ProfiledProcess> {
    const file = fileURLToPath(new URL('./profiled-node.js', import.meta.url))
    const process = fork(file, [join(directory, name), String(intervalMs)])
    try {
      const { pd } = await nextMessage<{ pd: string }>(process)
      return new ProfiledProcess(process, await connect({ pd: [pd] }))
    } catch (error) {
      process.kill()
      throw error
    }
  }

  /** @returns how long switching the profiler blocked the node, in milliseconds */
  async switchProfiler(to: 'on' | 'off'): Promise<number> {
    return (await this.#send<{ switchDurationMs: number }>(to)).switchDurationMs
  }

  async beginUsage(): Promise<void> {
    await this.#send('begin')
  }

  endUsage(): Promise<Usage> {
    return this.#send('end')
  }

  stop(): Promise<StopResult> {
    return this.#send('stop')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    // A node that has handled `stop` has closed everything already.
    if (this.#process.connected) this.#process.kill()
    if (this.#process.exitCode === null && this.#process.signalCode === null) await once(this.#process, 'exit')
  }

  async #send<T>(command: Command): Promise<T> {
    this.#process.send(command)
    return nextMessage<T>(this.#process)
  }
}
