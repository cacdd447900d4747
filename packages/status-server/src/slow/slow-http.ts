import type { SlowCommand, SlowCommandLog } from '@stratakv/tikv-service'
import type { LoopStallMonitor } from './loop-stall-monitor.ts'

export interface SlowCommandReport {
  /** Arrival time, in Unix milliseconds. */
  readonly unix_ms: number
  /** Such as `raw_put`. */
  readonly command: string
  /** 0 if the command has no region. */
  readonly region_id: number
  /** The name of the region's keyspace, if the node has the module `keyspace-control` and API V2. */
  readonly keyspace?: string | undefined
  readonly duration_ms: number
  /** Wait times by stage; `null` for reads and for writes that never reached the storage layer. */
  readonly waits: {
    readonly latches_ms: number
    readonly snapshot_ms: number
    readonly read_ms: number
    readonly flow_control_ms: number
    /** Time in Raft: log append, replication and apply. */
    readonly log_ms: number
  } | null
}

/** The body of `GET /slow`. Entries are oldest first. */
export interface SlowReport {
  readonly command_threshold_ms: number
  readonly commands: readonly SlowCommandReport[]
  readonly stall_threshold_ms: number
  /** Event loop stalls. */
  readonly stalls: readonly { readonly unix_ms: number; readonly duration_ms: number }[]
}

/** Lists recent slow commands and event loop stalls. */
export function slowReport(
  slowCommands: SlowCommandLog,
  stalls: LoopStallMonitor,
  keyspaceOf: (regionId: number) => string | undefined = () => undefined,
): SlowReport {
  return {
    command_threshold_ms: slowCommands.thresholdMs,
    commands: slowCommands
      .list()
      .map((command) => ({ ...commandReport(slowCommands, command), keyspace: keyspaceOf(command.regionId) })),
    stall_threshold_ms: stalls.thresholdMs,
    stalls: stalls.list().map(({ unixMs, durationMs }) => ({ unix_ms: unixMs, duration_ms: Math.round(durationMs) })),
  }
}

function commandReport(
  slowLog: SlowCommandLog,
  { name, regionId, startedAt, durationMs, waits }: SlowCommand,
): SlowCommandReport {
  return {
    unix_ms: slowLog.toUnixMs(startedAt),
    command: name,
    region_id: regionId,
    duration_ms: roundToTenth(durationMs),
    waits:
      waits === undefined
        ? null
        : {
            latches_ms: roundToTenth(waits.latchesMs),
            snapshot_ms: roundToTenth(waits.snapshotMs),
            read_ms: roundToTenth(waits.readMs),
            flow_control_ms: roundToTenth(waits.flowControlMs),
            log_ms: roundToTenth(waits.raftMs),
          },
  }
}

function roundToTenth(ms: number): number {
  return Math.round(ms * 10) / 10
}
