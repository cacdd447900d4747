import { MessageChannel, type MessagePort } from 'node:worker_threads'
import type { Profile } from 'pprof-format'
import { nanosPerMs, type ProfileTimes } from '../stacks/profile-builder.ts'
import { decodeProfile } from '../stacks/profile-codec.ts'
import { ProfileMerger } from '../stacks/profile-merge.ts'
import type { WorkerCommand, WorkerResponse } from './worker-recorder.ts'

/**
 * The main-thread side of {@link profileThread}: sends commands to the profiled workers and buffers their profiles
 * until they are collected.
 */
export class WorkerProfileCollector {
  readonly #frequencyHz: number
  readonly #ports = new Set<MessagePort>()
  #isRecording = false
  /** Encoded profiles received from the workers and not yet collected. Each worker sends one per `take` command. */
  #received: { readonly role: string; readonly profile: Uint8Array }[] = []

  constructor(frequencyHz: number) {
    this.#frequencyHz = frequencyHz
  }

  /** Returns a port for one worker to pass to `profileThread`. */
  connect(name: string): MessagePort {
    const { port1: mainPort, port2: workerPort } = new MessageChannel()
    const role = threadRole(name)
    mainPort.on('message', ({ profile }: WorkerResponse) => void this.#received.push({ role, profile }))
    mainPort.on('close', () => void this.#ports.delete(mainPort))
    mainPort.unref()
    this.#ports.add(mainPort)
    if (this.#isRecording) mainPort.postMessage(this.#beginCommand)
    return workerPort
  }

  /** Starts recording in all workers. Does nothing if recording has already started. */
  begin(): void {
    if (this.#isRecording) return
    this.#isRecording = true
    this.broadcast(this.#beginCommand)
  }

  end(): void {
    this.#isRecording = false
    this.broadcast({ type: 'end' })
  }

  get #beginCommand(): WorkerCommand {
    return { type: 'begin', frequencyHz: this.#frequencyHz }
  }

  broadcast(command: WorkerCommand): void {
    for (const port of this.#ports) port.postMessage(command)
  }

  /**
   * Yields the profiles received since the last call, merged per thread role. If a busy worker responds late, its
   * profile is included in the next call.
   */
  async *collect(times: ProfileTimes): AsyncGenerator<{ readonly role: string; readonly chunks: Iterable<Profile> }> {
    const received = this.#received
    this.#received = []
    for (const role of new Set(received.map((response) => response.role))) {
      const merger = new ProfileMerger()
      for (const response of received.filter((other) => other.role === role)) {
        const profile = await decodeProfile(response.profile)
        profile.timeNanos = BigInt(times.unixMs) * nanosPerMs
        profile.durationNanos = times.durationMs * 1e6
        merger.add(profile)
      }
      yield { role, chunks: merger.chunks() }
    }
  }

  close(): void {
    for (const port of this.#ports) port.close()
  }
}

/**
 * Returns the role shared by threads of one pool: the name without its numeric suffix, as in TiKV. `flush-3` and
 * `flush_4` are both `flush`.
 */
function threadRole(name: string): string {
  const role = name
    .replace(/[^A-Za-z0-9]+/g, '-')
    .replace(/-?\d+$/, '')
    .replace(/^-|-$/g, '')
  return role === '' || role === 'main' ? 'worker' : role
}
