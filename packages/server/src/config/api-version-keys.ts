import { duration, flag, integer, oneOf } from './key-types.ts'

/** Config keys for the storage format of raw data. */
export const apiVersionKeys = {
  'storage.api-version': oneOf<1 | 2>(
    1,
    [1, 2],
    'The storage format of keys and values. 2 = API V2: raw, transactional and TiDB data have separate key prefixes, and raw data is versioned. It cannot be changed on a store that has data, unless all of it is TiDB data.',
  ),
  'storage.enable-ttl': flag(
    false,
    'Enables TTL for raw data. With storage.api-version = 1, this disables transactions. With storage.api-version = 2, it is always true. It cannot be changed on a store that has data.',
  ),
} as const

/** Config keys for the timestamps of API V2 raw writes. */
export const causalTsKeys = {
  'causal-ts.renew-interval': duration(
    '100ms',
    '1ms',
    'Interval at which the timestamps prefetched from PD for raw writes are renewed. Applies only with storage.api-version = 2.',
  ),
  'causal-ts.alloc-ahead-buffer': duration(
    '3s',
    '1ms',
    'Enough timestamps are prefetched to serve raw writes for this long if PD is unreachable. TiKV has had this key since 6.5.',
  ),
  'causal-ts.renew-batch-min-size': integer(
    100,
    { min: 1, max: 200_000 },
    'Minimum number of timestamps fetched per batch.',
  ),
  'causal-ts.renew-batch-max-size': integer(
    8192,
    { min: 1, max: 200_000 },
    'Maximum number of timestamps fetched per batch. TiKV has had this key since 6.3; earlier versions use 200000.',
  ),
} as const
