import { duration, flag, oneOf, optionalPath, size, whole } from './key-kinds.ts'

/** Keys about replication and the Raft log. Names and defaults are TiKV's. Where a default differs, its description says why. */
export const raftKeys = {
  'raftstore.raft-base-tick-interval': duration('1s', '10ms', 'Length of a tick, the unit in which Raft counts time.'),
  'raftstore.raft-heartbeat-ticks': whole(2, { min: 1, max: 1000 }, 'Ticks between two heartbeats of a leader.'),
  'raftstore.raft-election-timeout-ticks': whole(
    10,
    { min: 3, max: 10_000 },
    'Ticks without a leader after which a follower starts an election. The real number is random, up to twice this. Use the same value on all stores, and more than raft-heartbeat-ticks.',
  ),
  'raftstore.raft-store-max-leader-lease': duration(
    '9s',
    '0s',
    'Longest time for which a leader may answer reads without asking other replicas. It is never longer than the election timeout minus one tick.',
  ),
  'raftstore.raft-entry-max-size': size(
    '8MiB',
    { min: '1KiB', max: '64MiB' },
    'Largest size of the keys and values of one write.',
  ),
  'raftstore.raft-max-size-per-msg': size(
    '1MiB',
    { min: '1KiB', max: '64MiB' },
    'Largest size of the entries in one message to a follower.',
  ),
  'raftstore.raft-max-inflight-msgs': whole(
    256,
    { min: 1, max: 16_384 },
    'Largest number of messages with entries that are on their way to one follower of a region.',
  ),
  'raftstore.raft-log-gc-tick-interval': duration(
    '3s',
    '100ms',
    'Time between two checks for entries of the Raft log that no replica needs any more.',
  ),
  'raftstore.raft-log-gc-threshold': whole(
    50,
    { min: 1, max: 1_000_000 },
    'Old entries are dropped when at least this many can be.',
  ),
  'raftstore.raft-log-gc-count-limit': whole(
    73_728,
    { min: 1, max: 100_000_000 },
    'Largest number of entries that are kept for a follower that is behind. Beyond it the follower gets a Raft snapshot instead.',
  ),
  'raftstore.raft-log-gc-size-limit': size(
    '72MiB',
    { min: '1KiB' },
    'The same limit as size of the entries that are in memory.',
  ),
  'raftstore.raft-log-reserve-max-ticks': whole(
    6,
    { min: 1, max: 1_000_000 },
    'After this many checks old entries are dropped even if they are fewer than raft-log-gc-threshold.',
  ),
  'raftstore.merge-max-log-gap': whole(
    10,
    { min: 1, max: 1_000_000 },
    'Largest number of entries that a replica may lack when a merge of its region begins.',
  ),
  'raftstore.merge-check-tick-interval': duration(
    '2s',
    '10ms',
    'Time between two checks of a running merge. They continue a merge whose messages were lost.',
  ),
  'raftstore.consistency-check-interval': duration(
    '0s',
    '0s',
    'Time between two consistency checks. Each compares the replicas of one region, and a store whose data differs from that of the leader stops. 0 = no checks.',
  ),
  'raftstore.disk-hang-timeout': duration(
    '1m',
    '0s',
    'Time after which a probe write to the data or Raft log disk counts as hung. The server then kills itself, so that other stores take over; an embedded node only resolves `failed`. 0 = no probes. From a TiKV later than 6.1.',
  ),
  'raftstore.raft-log-compact-sync-interval': duration(
    '2s',
    '0s',
    'Time between two removals of dropped entries from the Raft log. The engine is synced before each.',
  ),
  'raftstore.raft-engine-purge-interval': duration(
    '10s',
    '10ms',
    'Time between two searches for files of the Raft log that are not needed any more.',
  ),
  'raftstore.store-io-pool-size': whole(
    1,
    { min: 0, max: 16 },
    'Writes of the Raft log that can run while the store does other work. 0 = the store waits for each write, which is the default of TiKV 6.1. The default here is 1, because a single event loop serves everything.',
  ),
  'raftstore.hibernate-regions': flag(
    true,
    'Regions without requests hibernate: they send no heartbeats until a request or a message wakes them.',
  ),
  'raftstore.max-peer-down-duration': duration(
    '10m',
    '1s',
    'A leader reports a replica as down when it has not heard from it for this long.',
  ),
  'raftstore.max-leader-missing-duration': duration(
    '2h',
    '1s',
    'A replica without a leader for this long asks the placement driver whether it still belongs to its region.',
  ),
  'raftstore.peer-stale-state-check-interval': duration(
    '5m',
    '10ms',
    'Time between two checks for replicas without a leader. The leader of a hibernating region also sends a heartbeat after this time, and its followers look for a new leader after twice this time without one.',
  ),
  'raftstore.split-region-check-tick-interval': duration(
    '10s',
    '10ms',
    'Time between two checks for regions that have to be split.',
  ),
  'raftstore.region-split-check-diff': size(
    '6MiB',
    { min: '1B' },
    'A region is checked again only after this much has been written to it.',
  ),
  'raftstore.pd-heartbeat-tick-interval': duration(
    '60s',
    '1s',
    'Time between two reports of a region to the placement driver.',
  ),
  'raftstore.pd-store-heartbeat-tick-interval': duration(
    '10s',
    '1s',
    'Time between two reports of the store to the placement driver.',
  ),

  'coprocessor.region-max-size': size('144MiB', { min: '1KiB' }, 'A region that is larger than this is split.'),
  'coprocessor.region-split-size': size('96MiB', { min: '1KiB' }, 'Size of the regions that a split makes.'),
  'coprocessor.region-max-keys': whole(
    1_440_000,
    { min: 2, max: 1_000_000_000 },
    'A region with more keys than this is split.',
  ),
  'coprocessor.region-split-keys': whole(
    960_000,
    { min: 1, max: 1_000_000_000 },
    'Number of keys in the regions that a split makes.',
  ),
  'coprocessor.batch-split-limit': whole(
    10,
    { min: 1, max: 1000 },
    'Largest number of new regions that one split makes.',
  ),

  'raft-engine.enable': flag(
    true,
    'Where the Raft log is kept. true: in Raft Engine. false: in a LevelDB of its own, like the second RocksDB of TiKV before 6.1. After a change the next start copies the log.',
  ),
  'raft-engine.dir': optionalPath('', 'The folder of the Raft log.', { whenEmpty: 'raft-engine in storage.data-dir' }),
  'raft-engine.recovery-mode': oneOf(
    'tolerate-tail-corruption',
    ['tolerate-tail-corruption', 'absolute-consistency', 'tolerate-any-corruption'],
    'What to do when the log is damaged at the start. tolerate-tail-corruption: cut off an incomplete end, as a crash leaves it, and refuse other damage. absolute-consistency: refuse any damage. tolerate-any-corruption: cut off each file at its first damage.',
  ),
  'raft-engine.recovery-read-block-size': size(
    '16KiB',
    { min: '512B', max: '1GiB' },
    'Size of one read when the log is read at the start.',
  ),
  'raft-engine.recovery-threads': whole(
    4,
    { min: 1, max: 256 },
    'Number of files that are read at the same time at the start.',
  ),
  'raft-engine.batch-compression-threshold': size(
    '8KiB',
    { min: '0B' },
    'Entries that are written together are compressed if they have at least this size. 0 = never.',
  ),
  'raft-engine.bytes-per-sync': size(
    '4MiB',
    { min: '0B' },
    'The log is synced after this many written bytes, even if no write requires it. 0 = never.',
  ),
  'raft-engine.target-file-size': size(
    '128MiB',
    { min: '1KiB', max: '2GiB' },
    'A log file that has reached this size is full, and a new one begins.',
  ),
  'raft-engine.purge-threshold': size(
    '10GiB',
    { min: '1KiB' },
    'Old files are removed when all files of the log are larger than this. At least target-file-size. On a small disk the limit is a sixteenth of the disk, but at least 16MiB.',
  ),
  'raft-engine.format-version': oneOf(
    2,
    [1, 2],
    'Format version of new log files. TiKV 6.1 can only read version 1. The default here is 2, which is needed for enable-log-recycle.',
  ),
  'raft-engine.enable-log-recycle': flag(
    true,
    'Uses old log files again instead of removing them. Has no effect with format-version 1. TiKV 6.1 cannot do this.',
  ),
  'raft-engine.prefill-for-recycle': flag(
    false,
    'Creates spare log files at the start, so that the first writes need not create any.',
  ),
} as const
