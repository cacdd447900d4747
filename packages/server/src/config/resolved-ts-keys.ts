import { duration, flag } from './key-types.ts'

/** Config keys for the resolved timestamps of `@stratakv/change-feed`. */
export const resolvedTsKeys = {
  'resolved-ts.enable': flag(
    true,
    'Lets replicas serve stale reads. When false, such reads are rejected, and the store does not start tracking locks or resolving abandoned locks until it receives its first CDC subscription.',
  ),
  'resolved-ts.advance-ts-interval': duration(
    '5s',
    '10ms',
    'Interval at which leaders advance the resolved timestamp and send it to their followers. A stale read is rejected if its timestamp is less than about one interval old. TiKV defaults to 20s.',
  ),
  'raftstore.report-min-resolved-ts-interval': duration(
    '0s',
    '0s',
    'Interval at which the store reports its minimum resolved timestamp to PD, for `/pd/api/v1/min-resolved-ts`. 0s = disabled.',
  ),
} as const
