import { duration, flag, online } from '../config/key-types.ts'

export const gcKeys = {
  'gc.enable': online(
    flag(
      true,
      'Lets this node advance the GC safe point, so that stores delete old versions. The node leaves the safe point alone once TiDB or another application manages it. Corresponds to tidb_gc_enable in TiDB.',
    ),
  ),
  'gc.run-interval': online(
    duration(
      '10m',
      '1s',
      'Interval at which the GC safe point is advanced. Corresponds to tidb_gc_run_interval in TiDB.',
    ),
  ),
  'gc.snapshot-idle-timeout': online(
    duration(
      '24h',
      '0s',
      "Built-in GC keeps a snapshot of one of TiKV's own clients until it has not been used for this long, because TiKV never ends one by itself. While such a client runs transactions, old versions therefore use disk space for this long. With 0, only `gc.life-time` applies.",
    ),
  ),
  'gc.snapshot-max-age': online(
    duration(
      '168h',
      '1s',
      "Built-in GC removes a snapshot of one of TiKV's own clients at this age, even if it is still in use. Its reads then fail. Not in TiKV.",
    ),
  ),
  'gc.blocked-threshold': online(
    duration(
      '1h',
      '1s',
      'The health checks report GC as blocked if a transaction, a service safe point or failures hold the safe point this far behind `gc.life-time`, or a reader this far beyond `gc.snapshot-idle-timeout`.',
    ),
  ),
  'storage.ttl-check-poll-interval': online(
    duration(
      '12h',
      '1s',
      'Interval between scans that delete expired data. Until it is deleted, expired data uses disk space but cannot be read.',
    ),
  ),
} as const
