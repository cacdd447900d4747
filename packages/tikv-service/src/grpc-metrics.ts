import type { Clock, Counter, Histogram, Telemetry } from '@stratakv/core'
import type { Context } from '@stratakv/proto/kvrpcpb'
import type { SlowCommandLog } from './slow-command-log.ts'

export interface GrpcMetricsDeps {
  readonly clock: Clock
  readonly telemetry: Telemetry
  /** The slow log. If omitted, slow commands are not recorded. */
  readonly slowCommands?: SlowCommandLog | undefined
}

/** Records TiKV's per-command metrics: duration and failure count. */
export class GrpcMetrics {
  readonly #clock: Clock
  readonly #duration: Histogram
  readonly #failures: Counter
  readonly #slowCommands: SlowCommandLog | undefined
  /** TiKV's metric labels by command name, such as `raw_get` for `rawGet`. */
  readonly #labels = new Map<string, string>()

  constructor(deps: GrpcMetricsDeps) {
    this.#clock = deps.clock
    this.#slowCommands = deps.slowCommands
    this.#duration = deps.telemetry.histogram({
      name: 'tikv_grpc_msg_duration_seconds',
      help: 'Duration of gRPC messages by type.',
      labels: ['type'],
    })
    this.#failures = deps.telemetry.counter({
      name: 'tikv_grpc_msg_fail_total',
      help: 'gRPC messages whose call failed, by type.',
      labels: ['type'],
    })
  }

  /**
   * Records a command's duration, and adds the command to the slow log if it was slow.
   * @param request the client's request message
   */
  observe(command: string, startedAt: number, request: unknown): void {
    const durationMs = this.#clock.now() - startedAt
    const label = this.#labelOf(command)
    this.#duration.observe(durationMs / 1000, label)
    if (this.#slowCommands === undefined || durationMs < this.#slowCommands.thresholdMs) return
    const { context } = request as { readonly context?: Context | undefined }
    this.#slowCommands.recordCommand(label, context?.regionId, startedAt, durationMs)
  }

  recordFailure(command: string): void {
    this.#failures.add(1, this.#labelOf(command))
  }

  #labelOf(command: string): string {
    let label = this.#labels.get(command)
    if (label === undefined) {
      const snake = command.replace(/[A-Z]+/g, (capitals) => `_${capitals.toLowerCase()}`)
      // In BatchCommands, the names of transactional commands lack the `kv` prefix of TiKV's labels: `get` is counted
      // as `kv_get`.
      label = /^(raw|kv|mvcc|unsafe|split|coprocessor|batch_commands|empty)/.test(snake) ? snake : `kv_${snake}`
      this.#labels.set(command, label)
    }
    return label
  }
}
