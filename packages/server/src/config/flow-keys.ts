import { flag, integer, oneOf, online, size } from './key-types.ts'

/** Values of `storage.flow-control.policy`. */
export type FlowPolicyName = 'adaptive' | 'tikv-6.1'

/** Config keys for `@stratakv/flow-control`. */
export const flowKeys = {
  'storage.flow-control.enable': online(
    flag(
      true,
      'Throttles writes when compaction falls behind, and limits replication to a store whose disk cannot keep up. Without throttling, the engine stalls all writes, sometimes for minutes.',
    ),
  ),
  'storage.flow-control.policy': online(
    oneOf<FlowPolicyName>(
      'adaptive',
      ['adaptive', 'tikv-6.1'],
      'The throttling algorithm. adaptive: matches the write rate to the compaction rate. tikv-6.1: the algorithm of TiKV 6.1. TiKV does not have this key.',
    ),
  ),
  'storage.flow-control.memtables-threshold': online(
    integer(
      5,
      { min: 1, max: 1_000 },
      'Number of immutable memtables waiting to be flushed at which throttling starts. The adaptive policy starts earlier and stays below this number, or below 3 if it is smaller.',
    ),
  ),
  'storage.flow-control.l0-files-threshold': online(
    integer(
      20,
      { min: 1, max: 10_000 },
      'Number of level 0 files at which throttling starts. It is lowered automatically to stay below the write stall threshold of the engine. The adaptive policy starts earlier and stays below this number, or below 8 if it is smaller.',
    ),
  ),
  'storage.flow-control.soft-pending-compaction-bytes-limit': online(
    size(
      '192GiB',
      { min: '1B' },
      'Pending compaction bytes above which some write commands are rejected. The adaptive policy instead throttles writes to stay below this size, and below the write stall threshold of the engine.',
    ),
  ),
  'storage.flow-control.hard-pending-compaction-bytes-limit': online(
    size(
      '1TiB',
      { min: '1B' },
      'Pending compaction bytes above which all write commands are rejected. Must be at least the soft limit. Not used by the adaptive policy.',
    ),
  ),
} as const
