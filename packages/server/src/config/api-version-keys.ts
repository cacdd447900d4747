import * as v from 'valibot'
import { duration, integer, oneOf, schema } from './key-types.ts'

/** Config keys for the storage format of raw data. A running store reports the values that `auto` stands for. */
export const apiVersionKeys = {
  'storage.api-version': oneOf<1 | 2 | 'auto'>(
    'auto',
    [1, 2, 'auto'],
    'The storage format of keys and values. 2 = API V2: raw, transactional and TiDB data have separate key prefixes, and raw data is versioned. "auto" = the version of the existing data directory or cluster; a new cluster gets 2 from StorageNode.open, and 1, as in TiKV, from the stratakv command. It can be changed only on an empty cluster of one store.',
  ),
  'storage.enable-ttl': schema<boolean | 'auto'>(v.union([v.boolean(), v.literal('auto')]), {
    default: 'auto',
    doc: 'Enables TTL for raw data. With API V1, this disables transactions. API V2 always has TTL, so false selects API V1. "auto" = false with storage.api-version = 1, and otherwise the setting of the API version in use. It can be changed only on an empty cluster of one store.',
    expected: 'true or false or "auto"',
  }),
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
