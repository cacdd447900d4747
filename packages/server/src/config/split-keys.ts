import type { LoadSplitOptions } from '@stratakv/raftstore'
import * as v from 'valibot'
import { type ConfigValues, integer, online, schema, size } from './key-types.ts'

const fraction = (defaultValue: number, doc: string) =>
  schema(v.pipe(v.number(), v.minValue(0), v.maxValue(1)), {
    default: defaultValue,
    doc,
    expected: 'a number from 0 to 1',
  })

/** Config keys of load-based splitting, with TiKV's names and defaults. */
export const splitKeys = {
  'split.qps-threshold': online(
    integer(
      3000,
      { min: 0, max: 1_000_000_000 },
      'A region is split if it keeps receiving more requests per second than this. TiKV counts only reads; here writes count too if the region has other replicas or the machine has several stores. 0 = no limit.',
    ),
  ),
  'split.byte-threshold': online(
    size(
      '30MiB',
      { min: '0B' },
      'A region is split if more than this keeps being read from it per second. 0 = no limit.',
    ),
  ),
  'split.detect-times': online(
    integer(10, { min: 1, max: 100 }, 'Number of consecutive seconds for which a region must exceed a threshold.'),
  ),
  'split.sample-num': online(
    integer(20, { min: 1, max: 100 }, 'Number of requests per second whose keys are sampled in such a region.'),
  ),
  'split.sample-threshold': online(
    integer(
      100,
      { min: 0, max: 10_000 },
      'Minimum number of samples for a split. Sampling continues until there are this many.',
    ),
  ),
  'split.split-balance-score': online(
    fraction(0.25, 'A split key must divide the requests evenly: |left - right| / (left + right) must be below this.'),
  ),
  'split.split-contained-score': online(
    fraction(0.5, 'The fraction of requests that access both sides of a split key must be below this.'),
  ),
}

export function loadSplitOptions(
  config: ConfigValues<typeof splitKeys> & { 'storage.stores-per-disk': number },
): LoadSplitOptions {
  return {
    qpsThreshold: config['split.qps-threshold'],
    sharesMachine: config['storage.stores-per-disk'] > 1,
    byteThreshold: config['split.byte-threshold'],
    detectCount: config['split.detect-times'],
    samplesPerCheck: config['split.sample-num'],
    minSampleCount: config['split.sample-threshold'],
    maxBalanceScore: config['split.split-balance-score'],
    maxContainedScore: config['split.split-contained-score'],
  }
}
