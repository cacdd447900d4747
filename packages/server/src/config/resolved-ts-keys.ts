import { duration, flag } from './key-kinds.ts'

/** Keys of `@stratakv/change-feed` about resolved timestamps. */
export const resolvedTsKeys = {
  'resolved-ts.enable': flag(
    true,
    'Lets replicas serve stale reads. When false, such reads are refused, and the store tracks locks and resolves abandoned ones only after its first CDC subscription.',
  ),
  'resolved-ts.advance-ts-interval': duration(
    '5s',
    '10ms',
    'How often leaders tell the other replicas up to which timestamp their data is complete. Stale reads that are younger than about this are refused. TiKV has 20s.',
  ),
  'raftstore.report-min-resolved-ts-interval': duration(
    '0s',
    '0s',
    'How often the store tells the placement driver up to which timestamp its data is complete, for `/pd/api/v1/min-resolved-ts`. 0s = never.',
  ),
} as const
