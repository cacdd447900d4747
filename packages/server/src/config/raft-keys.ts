import { duration, flag, integer, oneOf, online, optionalPath, size } from './key-types.ts'

/**
 * Config keys for replication and the Raft log. Names and defaults are TiKV's, unless the description explains a
 * difference.
 */
export const raftKeys = {
  'raftstore.raft-base-tick-interval': duration('1s', '10ms', 'Duration of one Raft tick.'),
  'raftstore.raft-heartbeat-ticks': integer(2, { min: 1, max: 1000 }, 'Heartbeat interval of a Raft leader, in ticks.'),
  'raftstore.raft-election-timeout-ticks': integer(
    10,
    { min: 3, max: 10_000 },
    'Election timeout in ticks. The actual timeout is randomized, up to twice this value. It must be greater than raft-heartbeat-ticks. A failed store is replaced sooner: see store-failure-timeout.',
  ),
  'raftstore.raft-store-max-leader-lease': duration(
    '1500ms',
    '0s',
    "Maximum leader lease, during which a leader serves reads locally. It is capped at 1.5 s, and below the election timeout. TiKV's is 9 s, which every failover would have to wait for.",
  ),
  'raftstore.store-failure-timeout': duration(
    '2s',
    '200ms',
    'A store loses its leaders when it has been silent for this long, or its disk has stalled, and so does the embedded PD. A higher value tolerates longer pauses, up to the election timeout, and makes each failover slower. From 200ms to 1h. Not in TiKV.',
    '1h',
  ),
  'raftstore.raft-entry-max-size': size(
    '8MiB',
    { min: '1KiB', max: '64MiB' },
    'Maximum total size of the keys and values of one write.',
  ),
  'raftstore.raft-max-size-per-msg': size(
    '1MiB',
    { min: '1KiB', max: '64MiB' },
    'Maximum size of the entries in one append message.',
  ),
  'raftstore.raft-max-inflight-msgs': integer(
    256,
    { min: 1, max: 16_384 },
    'Maximum number of in-flight append messages per follower of a region.',
  ),
  'raftstore.raft-log-gc-tick-interval': online(
    duration('3s', '100ms', 'Interval between checks for Raft log entries that can be truncated.'),
  ),
  'raftstore.raft-log-gc-threshold': online(
    integer(50, { min: 1, max: 1_000_000 }, 'Minimum number of obsolete entries that triggers Raft log truncation.'),
  ),
  'raftstore.raft-log-gc-count-limit': online(
    integer(
      73_728,
      { min: 1, max: 100_000_000 },
      'Maximum number of entries retained for a lagging follower. A follower that lags further behind receives a Raft snapshot instead.',
    ),
  ),
  'raftstore.raft-log-gc-size-limit': online(
    size(
      '72MiB',
      { min: '1KiB' },
      'Like raft-log-gc-count-limit, but limits the size of the entries. A follower stops accepting entries while it has half as much to apply.',
    ),
  ),
  'raftstore.raft-log-reserve-max-ticks': online(
    integer(
      6,
      { min: 1, max: 1_000_000 },
      'Number of log GC ticks after which the log is truncated even if raft-log-gc-threshold is not reached.',
    ),
  ),
  'raftstore.merge-max-log-gap': integer(
    10,
    { min: 1, max: 1_000_000 },
    'Maximum number of entries that a replica may lag behind when a merge of its region starts.',
  ),
  'raftstore.merge-check-tick-interval': duration(
    '2s',
    '10ms',
    'Interval between checks of a merge in progress. A check resumes a merge whose messages were lost.',
  ),
  'raftstore.consistency-check-interval': duration(
    '0s',
    '0s',
    'Interval between consistency checks. Each check compares the replicas of one region, and a store stops if its data differs from that of the leader. 0 = disabled.',
  ),
  'raftstore.disk-hang-timeout': duration(
    '1m',
    '0s',
    'Time after which a probe write to the data or Raft log disk is considered hung. The server then kills itself, so that other stores take over; a node embedded in an application only resolves its `failed` promise. 0 = no probes. TiKV added this key after 6.1.',
  ),
  'raftstore.raft-log-compact-sync-interval': duration(
    '2s',
    '0s',
    'Interval at which truncated entries are deleted from the Raft log. The KV engine is synced first.',
  ),
  'raftstore.raft-engine-purge-interval': duration(
    '10s',
    '10ms',
    'Interval at which obsolete Raft log files are purged.',
  ),
  'raftstore.store-io-pool-size': integer(
    1,
    { min: 0, max: 16 },
    'Number of Raft log writes that can run asynchronously. 0 = the store waits for each write, which is the default in TiKV 6.1. The default here is 1, because all work shares a single event loop.',
  ),
  'raftstore.hibernate-regions': flag(
    true,
    'Idle regions hibernate: they send no heartbeats until a request or a message wakes them.',
  ),
  'raftstore.max-peer-down-duration': duration(
    '10m',
    '1s',
    'A leader reports a peer as down after receiving no message from it for this long.',
  ),
  'raftstore.max-leader-missing-duration': duration(
    '2h',
    '1s',
    'A peer that has had no leader for this long checks with PD whether it is still a member of its region.',
  ),
  'raftstore.peer-stale-state-check-interval': duration(
    '5m',
    '10ms',
    'Interval between checks for peers without a leader. The leader of a hibernated region also sends a heartbeat at this interval, and its followers start an election if they receive no heartbeat for twice this interval.',
  ),
  'raftstore.split-region-check-tick-interval': duration('10s', '10ms', 'Interval between split checks.'),
  'raftstore.region-split-check-diff': size(
    '6MiB',
    { min: '1B' },
    'Amount of data that must be written to a region before its next split check.',
  ),
  'raftstore.region-compact-check-interval': duration(
    '10s',
    '0s',
    "Interval between checks for ranges with many tombstones, which are then compacted. 0s = disabled. TiKV's default is 5m, because its check is more expensive.",
  ),
  'raftstore.region-compact-min-tombstones': integer(
    10_000,
    { min: 1, max: 1_000_000_000 },
    'Minimum number of tombstones for which a range is compacted. Fewer are enough if they free about 4MiB.',
  ),
  'raftstore.region-compact-tombstones-percent': integer(
    30,
    { min: 1, max: 100 },
    'Minimum share of tombstones among the keys of a range for which it is compacted.',
  ),
  'raftstore.lock-cf-compact-interval': duration(
    '10m',
    '1s',
    'Minimum time between two compactions of a whole column family that has many tombstones, usually the lock CF.',
  ),
  'raftstore.capacity': size(
    '0B',
    { min: '0B' },
    'Disk space that the store may use for its data and Raft log. PD balances regions by it, and storage.reserve-space applies to what is left of it. 0 = the whole disk.',
  ),
  'raftstore.pd-heartbeat-tick-interval': duration('60s', '1s', 'Interval between region heartbeats to PD.'),
  'raftstore.pd-store-heartbeat-tick-interval': duration('10s', '1s', 'Interval between store heartbeats to PD.'),

  'coprocessor.region-max-size': size('144MiB', { min: '1KiB' }, 'A region that is larger than this is split.'),
  'coprocessor.region-split-size': size('96MiB', { min: '1KiB' }, 'Target size of the regions created by a split.'),
  'coprocessor.region-max-keys': integer(
    1_440_000,
    { min: 2, max: 1_000_000_000 },
    'A region with more versions of transactional keys than this is split. Raw keys do not count.',
  ),
  'coprocessor.region-split-keys': integer(
    960_000,
    { min: 1, max: 1_000_000_000 },
    'Target number of keys in the regions created by a split.',
  ),
  'coprocessor.batch-split-limit': integer(
    10,
    { min: 1, max: 1000 },
    'Maximum number of new regions created by one split.',
  ),

  'raft-engine.enable': flag(
    true,
    'Selects the Raft log storage. true: Raft Engine. false: a separate RocksDB, as in TiKV before 6.1. After a change, the log is migrated at the next startup.',
  ),
  'raft-engine.dir': optionalPath('', 'Directory of the Raft log.', {
    whenEmpty: 'the raft-engine subdirectory of storage.data-dir',
  }),
  'raft-engine.recovery-mode': oneOf(
    'tolerate-tail-corruption',
    ['tolerate-tail-corruption', 'absolute-consistency', 'tolerate-any-corruption'],
    'How Raft log corruption is handled at startup. tolerate-tail-corruption: truncate an incomplete tail left by a crash, and fail on other corruption. absolute-consistency: fail on any corruption. tolerate-any-corruption: truncate each file at its first corruption, and keep a copy. That loses acknowledged writes and votes, so use it only if there is no other replica.',
  ),
  'raft-engine.recovery-read-block-size': size(
    '16KiB',
    { min: '512B', max: '1GiB' },
    'Read block size during recovery.',
  ),
  'raft-engine.recovery-threads': integer(
    4,
    { min: 1, max: 256 },
    'Number of log files read concurrently during recovery.',
  ),
  'raft-engine.batch-compression-threshold': size(
    '256B',
    { min: '0B' },
    "Log batches of at least this size are compressed. 0 = disabled. TiKV's default is 8KiB.",
  ),
  'raft-engine.bytes-per-sync': size(
    '4MiB',
    { min: '0B' },
    'The log is synced after this many bytes are written, even if no write requests it. 0 = disabled.',
  ),
  'raft-engine.target-file-size': size('128MiB', { min: '1KiB', max: '2GiB' }, 'Size at which a log file is rotated.'),
  'raft-engine.purge-threshold': size(
    '10GiB',
    { min: '1KiB' },
    'Total log size above which old files are purged. Must be at least target-file-size. It is capped at 1/16 of the disk, but no less than 2MiB. The entries that all regions retain for lagging followers are limited to half of it.',
  ),
  'raft-engine.format-version': oneOf(
    2,
    [1, 2],
    'Format version of new log files. TiKV 6.1 can only read version 1. The default here is 2, which is needed for enable-log-recycle.',
  ),
  'raft-engine.enable-log-recycle': flag(
    true,
    'Reuses obsolete log files instead of deleting them. Has no effect with format-version 1. Not available in TiKV 6.1.',
  ),
  'raft-engine.prefill-for-recycle': flag(
    false,
    'Preallocates recyclable log files at startup, so that the first writes need not create any.',
  ),
} as const
