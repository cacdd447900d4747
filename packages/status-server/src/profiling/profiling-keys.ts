import { keyTypes } from '@stratakv/server'

const { duration, flag, integer, online, size } = keyTypes

/**
 * Config keys for `@stratakv/profiler`. In TiDB clusters these settings belong to NgMonitoring, which does not read
 * them from a file.
 */
export const profilingKeys = {
  'continuous-profiling.enable': online(
    flag(true, 'Continuously records CPU and heap profiles for the Profiles page of the dashboard.'),
  ),
  'continuous-profiling.interval': online(
    duration('60s', '10s', 'Duration of each stored profile. Intervals are aligned across nodes.', '30m'),
  ),
  'continuous-profiling.frequency': integer(
    23,
    { min: 1, max: 1000 },
    'CPU samples per second. Sampling is continuous, so the default yields more samples than the usual 99 Hz for 10 seconds per minute.',
  ),
  'continuous-profiling.overload-delay': online(
    duration(
      '1s',
      '10ms',
      'Event loop delay above which the process is considered overloaded. The first profile of an overload is stored, and later profiles are dropped until the overload ends.',
    ),
  ),
  'continuous-profiling.retention': online(duration('72h', '1h', 'Retention period of profiles.')),
  'continuous-profiling.merged-retention': online(
    duration('720h', '1h', 'Retention period of hourly profiles, each of which merges all profiles of its hour.'),
  ),
  'continuous-profiling.size-limit': online(
    size(
      '500MiB',
      { min: '1MiB' },
      'Maximum total size of all profiles. The oldest are deleted first. With storage.engine = "memory", profiles are kept in memory and limited to 16MiB.',
    ),
  ),
} as const
